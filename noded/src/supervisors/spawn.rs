//! Starts a supervisor in a session of its own, so that signals to the daemon or its terminal do not reach it.

use std::ffi::{CString, OsStr};
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::Path;

use muster_dialect::step::StepId;
use nix::libc;
use nix::spawn::{PosixSpawnAttr, PosixSpawnFileActions, PosixSpawnFlags, posix_spawn};
use nix::sys::signal::SigSet;
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;
use rustix::net::{AddressFamily, SocketFlags, SocketType, socketpair};
use rustix::process::{PidfdFlags, pidfd_open};
use tokio::io::unix::AsyncFd;
use tokio::net::UnixStream;
use tokio::signal::unix::{SignalKind, signal};
use tracing::warn;

use super::context::StepSettings;
use super::idle_guards::{GuardKind, IdleGuards};
use crate::containment::daemon_children;
use crate::step_protocol::messages::Launch;
use crate::step_protocol::next_step;

/// Starts `program stepd DIR`, or has an idle guard become that. `streams` are its standard input, output and error: the locked file,
/// its end of the connection, and the socket on which it listens. Returns the pid of the guard.
pub(super) fn supervisor(
    idle_guards: &IdleGuards,
    kind: GuardKind,
    launch: &Launch,
    dir: &Path,
    streams: [BorrowedFd<'_>; 3],
) -> io::Result<i32> {
    let program = kind.settings.program.as_path();
    let text = |text: &OsStr| CString::new(text.as_bytes()).map_err(io::Error::other);
    // Health checks and exporters know a step's supervisor by the start of this title.
    let job_id = launch.facts().map_or(0, |facts| facts.job_id);
    let title = format!("slurmstepd: [{job_id}.{}] {}", StepId(launch.step), program.display());
    let arguments = [text(title.as_ref())?, c"stepd".to_owned(), text(dir.as_os_str())?];
    let command_line = arguments.each_ref().map(CString::as_bytes_with_nul).concat();
    if let Some(pid) = idle_guards.give(&kind, &command_line, &streams) {
        return Ok(pid);
    }
    let (own, its) = socketpair(AddressFamily::UNIX, SocketType::SEQPACKET, SocketFlags::CLOEXEC, None)?;
    rustix::io::ioctl_fionbio(&own, true)?;
    let own = UnixStream::from_std(own.into())?;
    let pid = new_guard(&kind.settings, &arguments, streams, its.as_fd())?;
    idle_guards.expect(pid, kind, own);
    Ok(pid)
}

/// On `socket`, the guard gets further steps.
fn new_guard(
    settings: &StepSettings,
    arguments: &[CString],
    streams: [BorrowedFd<'_>; 3],
    socket: BorrowedFd<'_>,
) -> io::Result<i32> {
    let variable = |(mut name, value): (std::ffi::OsString, std::ffi::OsString)| {
        name.push("=");
        name.push(value);
        CString::new(name.into_vec()).ok()
    };
    let variables = std::env::vars_os().chain(settings.confinement.supervisor_variable());
    let variables = variables.chain([(next_step::VARIABLE.into(), "1".into())]);
    let environment: Vec<CString> = variables.filter_map(variable).collect();
    let mut descriptors = PosixSpawnFileActions::init()?;
    for (number, stream) in (0..).zip(streams) {
        descriptors.add_dup2(stream.as_raw_fd(), number)?;
    }
    descriptors.add_dup2(socket.as_raw_fd(), next_step::DESCRIPTOR)?;
    let mut attributes = PosixSpawnAttr::init()?;
    attributes.set_sigmask(&SigSet::empty())?;
    let own_session = PosixSpawnFlags::from_bits_retain(i32::from(libc::POSIX_SPAWN_SETSID));
    attributes.set_flags(own_session | PosixSpawnFlags::POSIX_SPAWN_SETSIGMASK)?;
    let spawn = || Ok(posix_spawn(settings.program.as_path(), &descriptors, &attributes, arguments, &environment)?);
    let pid = daemon_children::start(spawn, |pid: &Pid| Some(pid.as_raw()))?;
    muster_channel::spawn(reap(pid));
    Ok(pid.as_raw())
}

/// Waits for the children that this process had before it restarted into this program.
pub fn reap_inherited() {
    for pid in daemon_children::inherit() {
        muster_channel::spawn(reap(Pid::from_raw(pid)));
    }
}

/// Waits for the guard, which ends soon after its last step.
async fn reap(pid: Pid) {
    let waited = match end_by_pidfd(pid).await {
        Ok(()) => waitpid(pid, None).map(drop).map_err(io::Error::from),
        Err(_) => reap_by_signal(pid).await,
    };
    daemon_children::forget(pid.as_raw());
    if let Err(e) = waited {
        warn!("cannot wait for the supervisor with pid {pid}: {e}");
    }
}

async fn end_by_pidfd(pid: Pid) -> io::Result<()> {
    let number = rustix::process::Pid::from_raw(pid.as_raw()).ok_or(io::ErrorKind::InvalidInput)?;
    let pidfd = pidfd_open(number, PidfdFlags::NONBLOCK)?;
    // SAFETY: an OwnedFd names the same open file for as long as it lives, and it lives inside the AsyncFd.
    let pidfd = unsafe { AsyncFd::register(pidfd) }?;
    pidfd.readable().await.map(drop)
}

/// For kernels before 5.10, such as that of RHEL 8. The end of each child wakes all who wait here.
async fn reap_by_signal(pid: Pid) -> io::Result<()> {
    let mut children = signal(SignalKind::child())?;
    while waitpid(pid, Some(WaitPidFlag::WNOHANG))? == WaitStatus::StillAlive {
        children.recv().await;
    }
    Ok(())
}
