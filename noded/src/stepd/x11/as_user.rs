//! Runs work on the authority file in a child with the user's rights.

use std::io::{self, Write};
use std::os::fd::AsFd;
use std::time::Duration;

use nix::sys::signal::{Signal, killpg};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;
use tokio::time::{sleep, timeout};

use crate::job_user::JobUser;
use crate::stepd::mpi::read_to_end;
use crate::stepd::state::StepState;
use crate::stepd::task::child::fork_child;
use crate::stepd::task::opening::close_others;

/// For a change of an authority file. xauth waits up to 20 s for its lock.
const XAUTHORITY_WAIT_MAX: Duration = Duration::from_secs(25);
/// The text of an error about an authority file, bytes.
const XAUTHORITY_ERROR_BYTES_MAX: u64 = 1_024;
const REAP_AGAIN: Duration = Duration::from_millis(1);

pub(super) async fn run(state: &StepState, work: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    let user = JobUser::of(state.launch.job().ok_or(io::ErrorKind::InvalidData)?);
    let work = || {
        crate::namespace::enter(&state.launch.namespace)?;
        user.take_identity()?;
        work()
    };
    let (errors, mut report) = io::pipe()?;
    let child = fork_child(true, move || {
        close_others([report.as_fd()]);
        i32::from(work().inspect_err(|e| _ = write!(report, "{e}")).is_err())
    })?;
    state.display.writer_group.set(Some(child.as_raw()));
    let ended = timeout(XAUTHORITY_WAIT_MAX, result_of(child, errors)).await;
    state.display.writer_group.set(None);
    ended.inspect_err(|_| _ = killpg(child, Signal::SIGTERM))?
}

async fn result_of(child: Pid, errors: io::PipeReader) -> io::Result<()> {
    let error = read_to_end(errors, XAUTHORITY_ERROR_BYTES_MAX).await?;
    loop {
        match waitpid(child, Some(WaitPidFlag::WNOHANG))? {
            WaitStatus::StillAlive => sleep(REAP_AGAIN).await,
            WaitStatus::Exited(_, 0) => return Ok(()),
            WaitStatus::Exited(..) => return Err(io::Error::other(String::from_utf8_lossy(&error))),
            _ => return Err(io::ErrorKind::Interrupted.into()),
        }
    }
}
