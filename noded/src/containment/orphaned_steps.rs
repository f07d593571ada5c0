//! Supervisors that the node daemon cannot reach, because they hang or their spool was removed.
//!
//! A new spool does not prove that no job runs: that is certain only after a reboot.

use std::collections::BTreeSet;
use std::fs;
use std::iter;
use std::path::Path;
use std::time::Duration;

use muster_model::agent::StepKey;
use nix::sys::signal::Signal;
use tracing::{error, warn};

use super::process::Process;
use super::search::Search;
use super::{proc_files, process};
use crate::spool::{paths, step_directory};

const ROUND: Duration = Duration::from_millis(20);
/// Rounds of killing before the daemon starts without success. The leader drains the node in any case.
const ROUNDS_MAX: u32 = 250;

/// Ends every supervisor that was started in a spool which no longer exists, after the processes of its step. `spool` is the new one.
pub(crate) async fn end_all(spool: &Path) {
    let steps = paths::steps(spool);
    let mut seen_alone = BTreeSet::new();
    for _ in 0..ROUNDS_MAX {
        let search = Search::default();
        let left = supervisors(&search, &steps);
        if left.is_empty() && search.failure().is_none() {
            return;
        }
        for supervisor in left {
            let members = search.descendants(supervisor.pid);
            warn!("killing {} of a removed spool and {} processes below it", supervisor.describe(), members.len());
            members.iter().for_each(|process| process.signal(Signal::SIGKILL as i32));
            // The supervisor reaps these processes, and their new children stay below it. So it is killed
            // last, when it was seen alone twice.
            if members.is_empty() && search.failure().is_none() && !seen_alone.insert(supervisor.pid) {
                supervisor.signal(Signal::SIGKILL as i32);
            }
        }
        tokio::time::sleep(ROUND).await;
    }
    error!("steps of a removed spool cannot be killed");
}

/// The steps of `spool` that have a living supervisor.
pub(crate) fn supervised(spool: &Path) -> Vec<StepKey> {
    let step_of = |supervisor: Process| {
        let line = fs::read(process::directory(supervisor.pid).join("cmdline")).ok()?;
        let name = line.split(|byte| *byte == 0).nth(2)?.rsplit(|byte| *byte == b'/').next()?;
        StepKey::parse(str::from_utf8(name).ok()?)
    };
    supervisors(&Search::default(), &paths::steps(spool)).into_iter().filter_map(step_of).collect()
}

/// Kills the supervisor that works in `dir` and its descendants. Its guard ends what is not found here.
pub(crate) fn kill(dir: &Path) {
    let mut found = supervisors(&Search::default(), dir);
    // A plug-in may have changed its working directory.
    if found.is_empty() {
        found.extend(guard(dir).into_iter().flat_map(|pid| Search::default().children(pid)).filter_map(process::read));
    }
    for supervisor in found {
        let members = process::descendants(supervisor.pid);
        error!("{} does not answer: killing it and {} processes below it", supervisor.describe(), members.len());
        members.iter().chain([&supervisor]).for_each(|process| process.signal(Signal::SIGKILL as i32));
    }
}

/// Whether the supervisor of a step in `steps` lives above this process. The process belongs to that step then.
pub(super) fn is_supervised(process: &Process, steps: &Path) -> bool {
    let parent = |process: &Process| process::read(process.parent);
    iter::successors(parent(process), parent).any(|ancestor| is_supervisor(&Search::default(), &ancestor, steps))
}

/// The pid of the guard of the step in `dir`, unless another process has it by now.
fn guard(dir: &Path) -> Option<i32> {
    let pid = step_directory::session(dir).ok()??;
    let line = fs::read(process::directory(pid).join("cmdline")).ok()?;
    (line.split(|byte| *byte == 0).nth(2)? == dir.as_os_str().as_encoded_bytes()).then_some(pid)
}

fn supervisors(search: &Search, dir: &Path) -> Vec<Process> {
    search.all().into_iter().filter(|process| is_supervisor(search, process, dir)).collect()
}

/// Whether it is a supervisor whose working directory, removed or not, is `dir` or below it. Users cannot enter these
/// directories.
fn is_supervisor(search: &Search, process: &Process, dir: &Path) -> bool {
    let [cwd, line] = ["cwd", "cmdline"].map(|file| process::directory(process.pid).join(file));
    let is_stepd = |line: Vec<u8>| line.split(|byte| *byte == 0).nth(1) == Some(b"stepd");
    !process.is_zombie()
        && !proc_files::is_in_exec(process.pid)
        && search.note_if_allowed(&cwd, fs::read_link(&cwd)).is_some_and(|cwd| cwd.starts_with(dir))
        && search.note_if_allowed(&line, fs::read(&line)).is_some_and(is_stepd)
}
