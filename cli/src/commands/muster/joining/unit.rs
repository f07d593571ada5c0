//! The systemd units of this host.

use std::process::{Command, Output, Stdio};

/// The name of a unit.
#[derive(Clone, Copy)]
pub(super) struct Unit(pub(super) &'static str);

pub(super) const CONTROLLER: Unit = Unit("muster-controller.service");
pub(super) const NODED: Unit = Unit("muster-noded.service");
pub(super) const SACKD: Unit = Unit("muster-sackd.service");
pub(super) const RENEW: Unit = Unit("muster-renew.timer");

impl Unit {
    /// False also where systemd does not run.
    pub(super) fn is_installed(self) -> bool {
        systemctl(&["show", "--property=LoadState", "--value", self.0])
            .is_ok_and(|it| it.stdout.trim_ascii() == b"loaded")
    }

    /// Starts it, now and at each boot. `anew`: also if it runs, because its files have changed.
    pub(super) fn start(self, anew: bool) -> Result<(), String> {
        let name = self.0;
        for verb in ["enable", if anew { "restart" } else { "start" }] {
            let output = systemctl(&[verb, name]).map_err(|why| format!("systemctl: {why}"))?;
            if !output.status.success() {
                let why = String::from_utf8_lossy(&output.stderr);
                return Err(format!(
                    "systemctl {verb} {name} failed: {}\nsee \"journalctl -u {name}\"",
                    why.trim_end()
                ));
            }
        }
        Ok(())
    }
}

fn systemctl(words: &[&str]) -> std::io::Result<Output> {
    Command::new("systemctl").args(words).stdin(Stdio::null()).output()
}
