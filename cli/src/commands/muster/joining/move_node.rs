//! What `muster node move-in` and `muster node move-back` share. They hand this node from Slurm to Muster, and back.
//!
//! Each changes the host only when the old system has no job left on it. Each step can be repeated.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use muster_channel::SITE_CONF;
use muster_dialect::options::Opt;
use nix::unistd::{AccessFlags, access};

use super::super::command_line::{Subcommand, flag};
use super::super::links::failure_at;
use super::super::{REPORTER, shared_files};
use super::join::{NAME, TOKEN_FILE};
use super::system::renamed_conf;
use super::{move_back, move_in, report};

const WAIT: Opt = flag("wait", "wait for the node's last job. Without it, the exit code is 1 while a job is left");

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("node move-in", |it| report(move_in::run(it)))
        .about("[TOKEN]", "drain this node in Slurm, and hand it to Muster after its last job")
        .options(&[
            TOKEN_FILE,
            NAME,
            WAIT,
            flag("force", "move it although a script of the site would still call Slurm's commands"),
        ]),
    Subcommand::new("node move-back", |it| report(move_back::run(it)))
        .about("", "drain this node in Muster, and hand it back to Slurm after its last job")
        .options(&[WAIT]),
];

/// For jobs that begin with the environment of a login.
pub(super) const PROFILE: &str = "/etc/profile.d/muster.sh";
/// Between two looks at the jobs. Hundreds of nodes may wait.
const PAUSE: Duration = Duration::from_secs(10);

/// The result of one attempt to take the node from the old system.
pub(super) enum Progress<T> {
    Done(T),
    /// The text says what the move waits for.
    Busy(String),
}

/// Repeats `attempt` until it is done, if the command `waits`.
pub(super) fn until_done<T>(waits: bool, attempt: impl Fn() -> Result<Progress<T>, String>) -> Result<T, String> {
    let mut told = String::new();
    loop {
        let text = match attempt()? {
            Progress::Done(result) => return Ok(result),
            Progress::Busy(text) => text,
        };
        if !waits {
            return Err(format!("{text}. Repeat this command later, or add --wait"));
        }
        if text != told {
            REPORTER.info(&text);
            told = text;
        }
        std::thread::sleep(PAUSE);
    }
}

pub(super) fn still_runs(system: &str, node: &str, jobs: &[String]) -> String {
    format!("{node} is drained in {system}, which still runs there: {}", jobs.join(" "))
}

pub(super) fn require_root() -> Result<(), String> {
    if nix::unistd::geteuid().is_root() { Ok(()) } else { Err("only root can move a node".to_owned()) }
}

/// Whether this host can change the file for itself alone.
pub(super) fn is_own(path: &str) -> bool {
    let is_writable = Path::new(path).parent().is_some_and(|folder| access(folder, AccessFlags::W_OK).is_ok());
    is_writable && shared_files::kind_of(path.as_ref()).is_none()
}

/// Gives Slurm's slurm.conf its name again, if it was renamed.
pub(super) fn restore_site_conf() -> Result<(), String> {
    let Some(old) = renamed_conf() else { return Ok(()) };
    fs::rename(&old, SITE_CONF).map_err(failure_at(&old))
}

pub(super) fn remove_if_present(path: &Path) -> Result<(), String> {
    match fs::remove_file(path) {
        Err(why) if why.kind() != ErrorKind::NotFound => Err(failure_at(path)(why)),
        _ => Ok(()),
    }
}
