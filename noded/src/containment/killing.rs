//! SIGKILL, also to what holds up its effect. A process that was killed stays for as long as another one wants:
//!
//! | the killed process | is held by |
//! |---|---|
//! | stopped on its way out, or dead and not reaped | its tracer (ptrace) |
//! | waits for a file system in user space (FUSE) | the server of that file system |
//!
//! A user can hold his own processes like this, and so keep a job from ending. So the holder is killed too if it
//! belongs to the same user, whichever job it is in. Nothing of root is killed for another process, because it may
//! serve the whole site.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::sys::signal::Signal;
use tracing::warn;

use super::proc_files;
use super::process::{self, Process};
use super::search::Search;

/// Most processes are gone a few milliseconds after SIGKILL. One that is still there after this time is held.
const HELD_AFTER: Duration = Duration::from_secs(2);
/// The kernel function in which a process waits for the server of its file system. No signal ends that.
const WAITS_FOR_SERVER: &str = "request_wait_answer";
/// Every such server has this file open.
const SERVERS_FILE: &str = "/dev/fuse";

/// Sends SIGKILL. `tried_for` is the time since that was done first.
pub(crate) fn kill(processes: &[Process], tried_for: Duration) {
    let send = |process: &Process| process.signal(Signal::SIGKILL as i32);
    processes.iter().for_each(send);
    if tried_for >= HELD_AFTER {
        for holder in holders(processes) {
            warn!("killing {}, because processes that were killed cannot end before it", holder.describe());
            send(&holder);
        }
    }
}

/// Processes that hold one of these, and those that hold them in turn.
fn holders(prepared: &[Process]) -> Vec<Process> {
    let mut seen: BTreeSet<i32> = prepared.iter().map(|process| process.pid).collect();
    let is_held = |process: &&Process| !matches!(process.state, 'R' | 'S');
    let mut open: Vec<i32> = prepared.iter().filter(is_held).map(|process| process.pid).collect();
    let (search, mut found) = (Search::default(), Vec::new());
    while let Some(pid) = open.pop() {
        let Some(uid) = search.owner(pid).filter(|uid| *uid != 0) else { continue };
        for holder in tracers(&search, pid).into_iter().chain(servers(&search, pid, uid)) {
            if search.owner(holder) == Some(uid) && seen.insert(holder) {
                open.push(holder);
                found.extend(process::read(holder));
            }
        }
    }
    found
}

/// Each thread may have a tracer of its own.
fn tracers(search: &Search, pid: i32) -> Vec<i32> {
    let number = |dir: &Path, field| i32::try_from(search.status_number(dir, field)?).ok();
    let tracer = |thread: &PathBuf| number(thread, "TracerPid:").filter(|tracer| *tracer != 0);
    // The tracer is a thread too.
    let process_of = |thread: i32| number(&process::directory(thread), "Tgid:");
    search.threads(pid).iter().filter_map(tracer).filter_map(process_of).collect()
}

/// The user's servers of file systems, if the process waits for one. It does not say for which.
fn servers(search: &Search, pid: i32, uid: u32) -> Vec<i32> {
    let waits = |thread: &Path| fs::read_to_string(thread.join("wchan")).is_ok_and(|name| name == WAITS_FOR_SERVER);
    let threads = search.threads(pid);
    if proc_files::bounded(move || threads.iter().any(|thread| waits(thread))) != Some(true) {
        return Vec::new();
    }
    let users = search.all().into_iter().map(|process| process.pid).filter(|pid| search.owner(*pid) == Some(uid));
    users.filter(|pid| !proc_files::is_in_exec(*pid) && has_open(*pid, SERVERS_FILE)).collect()
}

fn has_open(pid: i32, file: &str) -> bool {
    let Ok(mut descriptors) = fs::read_dir(process::directory(pid).join("fd")) else { return false };
    descriptors
        .any(|entry| entry.and_then(|entry| fs::read_link(entry.path())).is_ok_and(|path| path == Path::new(file)))
}
