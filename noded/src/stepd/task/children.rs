//! `srun --wait-for-children`: the task is a process that runs the program, and ends when all its descendants have.

use nix::errno::Errno;
use nix::sys::signal::{SigSet, SigmaskHow, raise, sigprocmask};
use nix::sys::wait::{WaitStatus, waitpid};

use super::child::fork_child;
use super::opening;
use crate::stepd::plan::TaskEnd;

/// Runs `program` in a child, and ends as the child did. Signals for the task reach the child through its process group.
pub(super) fn run_and_wait(end: TaskEnd, program: impl FnOnce() -> i32) -> nix::Result<i32> {
    nix::sys::prctl::set_child_subreaper(true)?;
    sigprocmask(SigmaskHow::SIG_SETMASK, Some(&SigSet::all()), None)?;
    let child = fork_child(false, program)?;
    opening::close_others(None);
    let mut status = WaitStatus::Exited(child, 0);
    loop {
        match waitpid(None, None) {
            Ok(ended) if ended.pid() == Some(child) => status = ended,
            Ok(_) | Err(Errno::EINTR) => {}
            Err(_) => break,
        }
        if end == TaskEnd::WithLastProcessOrFailure && status != WaitStatus::Exited(child, 0) {
            break;
        }
    }
    if let WaitStatus::Signaled(_, signal, _) = status {
        // The core file of the program must not be replaced by one of this process.
        nix::sys::prctl::set_dumpable(false)?;
        raise(signal)?;
        SigSet::from(signal).thread_unblock()?;
    }
    Ok(if let WaitStatus::Exited(_, code) = status { code } else { 1 })
}
