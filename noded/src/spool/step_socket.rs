//! The socket in a step's directory, on which its supervisor listens.

use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixListener;
use std::path::Path;
use std::time::Duration;

use muster_proto::durable::Measure;
use muster_proto::wire::PidInfo;
use rustix::fs::{Mode, OFlags};
use tokio::net::UnixStream;
use tokio::time::timeout;

use super::paths;
use crate::step_protocol::messages::{FromStep, Pids, Quiet, ToStep, from_step, to_step};
use crate::step_protocol::{read_frame, write_frame};

/// A supervisor that does not answer within this time counts as hung. Its only thread never blocks for so long.
pub(crate) const ANSWER_MAX: Duration = Duration::from_secs(10);

/// Makes the socket. The node daemon does that before it starts the supervisor, so that connections wait in the socket's queue.
pub(crate) fn listen(dir: &Path) -> io::Result<OwnedFd> {
    let handle = open_directory(dir)?;
    let listener = UnixListener::bind(path_below(&handle))?;
    listener.set_nonblocking(true)?;
    Ok(listener.into())
}

pub(crate) async fn connect(dir: &Path) -> io::Result<UnixStream> {
    let handle = open_directory(dir)?;
    UnixStream::connect(path_below(&handle)).await
}

fn open_directory(dir: &Path) -> io::Result<OwnedFd> {
    Ok(rustix::fs::open(dir, OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?)
}

/// The socket's path through a handle of its directory: the path of a socket is limited to 107 bytes, that of a spool is not.
fn path_below(directory: &OwnedFd) -> String {
    format!("/proc/self/fd/{}/{}", directory.as_raw_fd(), paths::SOCKET)
}

/// The processes of the step, by its supervisor's answer. Fails if there is no answer in time.
pub(crate) async fn list_pids(dir: &Path) -> io::Result<Vec<PidInfo>> {
    Ok(timeout(ANSWER_MAX, ask_pids(dir, to_step::Body::ListPids(true))).await??.pids)
}

/// What the tasks of the step have used until now.
pub(crate) async fn measure(dir: &Path) -> io::Result<Vec<Measure>> {
    Ok(timeout(ANSWER_MAX, ask_pids(dir, to_step::Body::Measure(true))).await??.measures)
}

/// What the tasks use now.
pub(crate) async fn load(dir: &Path) -> io::Result<Option<crate::step_protocol::messages::StepLoad>> {
    Ok(timeout(ANSWER_MAX, ask_pids(dir, to_step::Body::Measure(true))).await??.load)
}

/// For how long the step has made no progress.
pub(crate) async fn quiet_time(dir: &Path) -> io::Result<Quiet> {
    match timeout(ANSWER_MAX, ask(dir, to_step::Body::AskQuiet(true))).await?? {
        from_step::Body::QuietMs(quiet_ms) => Ok(Quiet::of(quiet_ms)),
        from_step::Body::Quiet(quiet) => Ok(quiet),
        _ => Err(io::ErrorKind::InvalidData.into()),
    }
}

/// Lets the supervisor of a step that has ended keep its last output for longer.
pub(crate) async fn await_srun(dir: &Path) -> io::Result<()> {
    let mut stream = timeout(ANSWER_MAX, connect(dir)).await??;
    write_frame(&mut stream, &ToStep { body: Some(to_step::Body::AwaitSrun(true)) }).await
}

/// Makes a process a part of the extern step; `None` only asks whether that is possible.
pub(crate) async fn adopt(dir: &Path, pid: Option<u32>) -> io::Result<()> {
    match timeout(ANSWER_MAX, ask(dir, to_step::Body::Adopt(pid.unwrap_or(0)))).await?? {
        from_step::Body::Adopted(refusal) if refusal.is_empty() => Ok(()),
        from_step::Body::Adopted(refusal) => Err(io::Error::other(refusal)),
        _ => Err(io::ErrorKind::InvalidData.into()),
    }
}

async fn ask_pids(dir: &Path, question: to_step::Body) -> io::Result<Pids> {
    match ask(dir, question).await? {
        from_step::Body::Pids(pids) => Ok(pids),
        _ => Err(io::ErrorKind::InvalidData.into()),
    }
}

async fn ask(dir: &Path, question: to_step::Body) -> io::Result<from_step::Body> {
    let mut stream = connect(dir).await?;
    write_frame(&mut stream, &ToStep { body: Some(question) }).await?;
    let answer = read_frame::<FromStep>(&mut stream).await?.and_then(|frame| frame.body);
    answer.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
}
