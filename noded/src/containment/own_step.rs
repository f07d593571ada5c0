//! The processes of this supervisor's own step: all of its descendants.
//!
//! The supervisor is a subreaper. When a process dies, the kernel gives its children to the nearest living subreaper above it, so
//! every living process of the step hangs on a chain of living processes that ends here. A supervisor without a child therefore
//! has no descendant, and one system call proves that. /proc is read only to find out whom to signal; a process that forked
//! meanwhile is found in the next round.

use std::ffi::CStr;
use std::io;
use std::time::{Duration, Instant};

pub(crate) use muster_dialect::step_marker::MARKER;
use muster_model::agent::StepKey;
use muster_proto::durable::Usage;
use nix::errno::Errno;
use nix::libc;
use nix::sys::prctl::set_child_subreaper;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use rustix::process::{WaitId, WaitIdOptions, waitid};

use super::consumption::{Consumption, own_io};
use super::killing::kill;
use super::process::{self, Process};

/// The name of a supervisor's process, as in Slurm. Its children have it too until they execute a program.
pub(crate) const SUPERVISOR_NAME: &CStr = c"slurmstepd";
/// Between two rounds of killing.
const ROUND_FIRST: Duration = Duration::from_millis(1);
/// Longest pause between two searches for processes.
const ROUND_MAX: Duration = Duration::from_millis(200);

/// Makes this process the root of the step: its descendants cannot leave it.
pub(crate) fn create() -> io::Result<()> {
    Ok(set_child_subreaper(true)?)
}

/// The marker's value. `spool_mark` tells spools apart: several nodes, and several clusters, may share a host.
pub(crate) fn marker(spool_mark: &str, step: StepKey) -> String {
    format!("{spool_mark}/{step}")
}

/// All living processes of the step, and those that were not reaped yet.
pub(crate) fn members() -> Vec<Process> {
    process::descendants(std::process::id() as i32)
}

/// Whether a member runs a program, and is no helper of the supervisor, such as the MPI server.
pub(crate) fn is_program(member: &Process) -> bool {
    member.name.as_bytes() != SUPERVISOR_NAME.to_bytes()
}

/// Reaps every dead child and passes on its pid, raw status and usage. Returns whether a child is left.
pub(crate) fn reap(mut on_reaped: impl FnMut(i32, i32, Consumption)) -> bool {
    let mut status = 0;
    // SAFETY: the struct has only integers.
    let mut used: libc::rusage = unsafe { std::mem::zeroed() };
    loop {
        // This look reaps nothing, and is far cheaper than the counters below.
        let any_end = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        match waitid(WaitId::All, any_end | WaitIdOptions::from_bits_retain(libc::__WALL.cast_unsigned())) {
            Ok(None) => return true,
            Err(rustix::io::Errno::CHILD) => return false,
            Ok(Some(_)) | Err(_) => {}
        }
        let io_before = own_io();
        // __WALL: clones that were made without SIGCHLD are children too.
        // SAFETY: the pointers are to live variables. nix's waitpid would lose the raw status that the cluster keeps.
        let waited = unsafe { libc::wait4(-1, &mut status, libc::WNOHANG | libc::__WALL, &mut used) };
        match Errno::result(waited) {
            Err(Errno::EINTR) => {}
            Err(Errno::ECHILD) => return false,
            Ok(pid) if pid > 0 => on_reaped(pid, status, Consumption::of_reaped(&used, &io_before)),
            Ok(_) | Err(_) => return true,
        }
    }
}

/// Sends SIGKILL until nothing is left. `reap` is called in each round, and returns whether a child is left.
pub(crate) async fn kill_all(mut reap: impl FnMut() -> bool) {
    let (began, mut pause) = (Instant::now(), ROUND_FIRST);
    while reap() {
        kill(&members(), began.elapsed());
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(ROUND_MAX);
    }
}

/// The most resident memory that the supervisor itself has had, bytes.
pub(crate) fn supervisor_peak_bytes() -> u64 {
    getrusage(UsageWho::RUSAGE_SELF).ok().and_then(|used| u64::try_from(used.max_rss()).ok()).unwrap_or(0) * 1_024
}

/// Processor time of all processes that were reaped.
pub(crate) fn usage() -> Usage {
    let Ok(used) = getrusage(UsageWho::RUSAGE_CHILDREN) else { return Usage::default() };
    let unsigned = |number: i64| u64::try_from(number).unwrap_or(0);
    Usage {
        user_us: unsigned(used.user_time().num_microseconds()),
        system_us: unsigned(used.system_time().num_microseconds()),
        ..Usage::default()
    }
}

#[cfg(test)]
mod tests {
    use muster_model::agent::AttemptKey;

    use super::*;

    /// A daemon that was upgraded finds the processes of the previous version.
    #[test]
    fn the_marker_does_not_change_between_versions() {
        let step = StepKey { attempt: AttemptKey { sluid: 7, attempt: 2 }, step: 3 };
        assert_eq!((MARKER, &*marker("m", step)), ("MUSTER_STEP", "m/7.2.3"));
        assert_eq!(muster_dialect::step_marker::run_of(&marker("m", step)), Some((7, 2)));
    }
}
