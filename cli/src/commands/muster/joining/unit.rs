//! The systemd units of this host.

use std::process::{Command, Output, Stdio};

/// The name of a unit.
#[derive(Clone, Copy)]
pub(super) struct Unit(pub(super) &'static str);

pub(super) const CONTROLLER: Unit = Unit("muster-controller.service");
pub(super) const NODED: Unit = Unit("muster-noded.service");
pub(super) const SACKD: Unit = Unit("muster-sackd.service");
pub(super) const SLURMD: Unit = Unit("slurmd.service");
pub(super) const RENEW: Unit = Unit("muster-renew.timer");

impl Unit {
    /// False also where systemd does not run.
    pub(super) fn is_installed(self) -> bool {
        self.has_load_state("loaded")
    }

    /// A mask hides whether the unit is installed.
    pub(super) fn is_masked(self) -> bool {
        self.has_load_state("masked")
    }

    /// Starts it, now and at each boot. `anew`: also if it runs, because its files have changed.
    pub(super) fn start(self, anew: bool) -> Result<(), String> {
        self.change(&["enable"])?;
        self.change(&[if anew { "restart" } else { "start" }])
    }

    /// Stops it, now and for each boot.
    pub(super) fn stop(self) -> Result<(), String> {
        self.change(&["disable", "--now"])
    }

    /// Keeps an update of its package from enabling it, or allows that again. A unit in `/etc` cannot be masked, and has no package.
    pub(super) fn set_masked(self, is_masked: bool) {
        let _ = self.change(&[if is_masked { "mask" } else { "unmask" }]);
    }

    /// Whether it runs, or starts at the next boot.
    pub(super) fn is_on(self) -> bool {
        ["is-active", "is-enabled"]
            .into_iter()
            .any(|verb| systemctl(&[verb, self.0]).is_ok_and(|it| it.status.success()))
    }

    /// Whether it is installed under this name, and is no alias of another unit.
    pub(super) fn is_own(self) -> bool {
        let is_named = |it: Output| it.stdout.trim_ascii() == self.0.as_bytes();
        self.is_installed() && systemctl(&["show", "--property=Id", "--value", self.0]).is_ok_and(is_named)
    }

    fn has_load_state(self, state: &str) -> bool {
        systemctl(&["show", "--property=LoadState", "--value", self.0])
            .is_ok_and(|it| it.stdout.trim_ascii() == state.as_bytes())
    }

    fn change(self, words: &[&str]) -> Result<(), String> {
        let (name, verb) = (self.0, words[0]);
        let output = systemctl(&[words, &[name]].concat()).map_err(|why| format!("systemctl: {why}"))?;
        if output.status.success() {
            return Ok(());
        }
        let why = String::from_utf8_lossy(&output.stderr);
        Err(format!("systemctl {verb} {name} failed: {}\nsee \"journalctl -u {name}\"", why.trim_end()))
    }
}

fn systemctl(words: &[&str]) -> std::io::Result<Output> {
    Command::new("systemctl").args(words).stdin(Stdio::null()).output()
}
