//! Starts, asks and ends the child process that calls the libraries of GPUs. There is at most one, and requests take turns.
//!
//! A GPU cannot be reset while a process has it open. So the child ends after its answer, unless it collects Xid errors.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use serde_json::json;
use tracing::{debug, warn};

use super::library_server::SHUTDOWN_MAX;
use super::messages::{Request, Vendor};
use crate::containment::{daemon_children, unprotect};

/// A child that has not answered in this time is killed. Without persistence mode, NVML takes seconds to start each GPU.
pub(super) const ANSWER_MAX: Duration = Duration::from_secs(60);
/// A longer answer comes from a child whose memory is damaged.
const ANSWER_BYTES_MAX: u64 = 16 << 20;
/// A child with more open files is replaced. This is half of the usual `RLIMIT_NOFILE`.
const DESCRIPTORS_MAX: usize = 512;
/// A child with more resident memory is replaced, because that memory belongs to jobs.
const RESIDENT_MIB_MAX: usize = 512;
/// The time between two checks whether a child has ended.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(2);
/// This is the running program, also after an upgrade has replaced its file.
const RUNNING_PROGRAM: &str = "/proc/self/exe";

static PROCESS: Mutex<Option<LibraryProcess>> = Mutex::new(None);

#[derive(Debug, thiserror::Error)]
pub(super) enum LibraryError {
    /// The library is missing, or has answered with an error.
    #[error("{0}")]
    Unusable(String),
    /// The child has crashed, hangs or cannot be started. That says nothing about the GPUs.
    #[error("the process for the library of the GPUs {0}")]
    NoAnswer(String),
}

/// Returns the answer of the first vendor whose library can be used.
pub(super) fn ask_vendors<T: DeserializeOwned>(
    vendors: &[Vendor],
    request: fn(Vendor) -> Request,
    timeout: Duration,
) -> Result<T, LibraryError> {
    let mut reasons = Vec::new();
    for vendor in vendors {
        match ask(&request(*vendor), timeout) {
            Err(LibraryError::Unusable(why)) => reasons.push(why),
            answer => return answer,
        }
    }
    Err(LibraryError::Unusable(reasons.join("; ")))
}

/// After a request for faults, the child stays until [`release_gpus`] is called.
pub(super) fn ask<T: DeserializeOwned>(request: &Request, timeout: Duration) -> Result<T, LibraryError> {
    let mut slot = lock();
    let process = running(&mut slot)?;
    let answer = match process.exchange::<Result<T, String>>(request, timeout) {
        Ok(answer) => answer,
        Err(error) => return Err(process.end_after(&error, timeout)),
    };
    if let Request::Faults(_) = request {
        process.state = State::Watching;
    }
    if process.has_leaked() || process.state != State::Watching {
        process.end();
    }
    answer.map_err(LibraryError::Unusable)
}

/// Ends the child, if there is one.
pub(super) fn release_gpus() {
    if let Some(process) = &mut *lock() {
        process.end();
    }
}

fn lock() -> MutexGuard<'static, Option<LibraryProcess>> {
    PROCESS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A child that hangs in the driver survives SIGKILL. It gets no successor, because that would hang too.
fn running(slot: &mut Option<LibraryProcess>) -> Result<&mut LibraryProcess, LibraryError> {
    slot.take_if(LibraryProcess::reap);
    match slot {
        Some(LibraryProcess { state: State::Killed, .. }) => {
            Err(LibraryError::NoAnswer("hangs in the driver, and cannot be killed".to_owned()))
        }
        Some(process) => Ok(process),
        None => match LibraryProcess::start() {
            Ok(process) => Ok(slot.insert(process)),
            Err(why) => Err(LibraryError::NoAnswer(format!("cannot be started: {why}"))),
        },
    }
}

struct LibraryProcess {
    child: Child,
    socket: UnixStream,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Started,
    /// It collects Xid errors between requests.
    Watching,
    Killed,
    /// The status is missing if the wait for it has failed.
    Ended(Option<ExitStatus>),
}

impl LibraryProcess {
    fn start() -> io::Result<Self> {
        // A child that hung before its `exec` would keep copies of the daemon's sockets.
        File::open(RUNNING_PROGRAM)?.read_exact(&mut [0])?;
        let (socket, of_child) = UnixStream::pair()?;
        let mut command = Command::new(RUNNING_PROGRAM);
        command.arg0("muster-noded").arg("gpu-libraries");
        command.stdin(OwnedFd::from(of_child)).stdout(Stdio::null()).stderr(Stdio::null());
        let child = daemon_children::start(|| command.spawn(), |child| Some(child.id() as i32))?;
        unprotect(Some(child.id()));
        Ok(Self { child, socket, state: State::Started })
    }

    fn exchange<T: DeserializeOwned>(&mut self, request: &Request, timeout: Duration) -> io::Result<T> {
        self.socket.set_read_timeout(Some(timeout))?;
        self.socket.write_all(format!("{}\n", json!(request)).as_bytes())?;
        let mut line = String::new();
        BufReader::new((&self.socket).take(ANSWER_BYTES_MAX)).read_line(&mut line)?;
        Ok(serde_json::from_str(&line)?)
    }

    fn has_leaked(&self) -> bool {
        let Some((descriptors, resident_mib)) = self.size() else { return false };
        let size = format!("{descriptors} open files and {resident_mib} MiB");
        let has_leaked = descriptors > DESCRIPTORS_MAX || resident_mib > RESIDENT_MIB_MAX;
        if has_leaked {
            warn!("the process for the library of the GPUs is replaced, because it has {size}");
        } else if self.state != State::Watching {
            debug!("the process for the library of the GPUs ends with {size}");
        }
        has_leaked
    }

    /// Returns the number of its open files, and its resident memory in MiB.
    fn size(&self) -> Option<(usize, usize)> {
        let pid = self.child.id();
        let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).ok()?.count();
        let statm = fs::read_to_string(format!("/proc/{pid}/statm")).ok()?;
        let pages: usize = statm.split(' ').nth(1)?.parse().ok()?;
        Some((descriptors, (pages * rustix::param::page_size()) >> 20))
    }

    /// Ends a child that has given no answer, and explains what has happened to it.
    fn end_after(&mut self, error: &io::Error, timeout: Duration) -> LibraryError {
        if error.kind() == ErrorKind::WouldBlock {
            self.kill();
            return LibraryError::NoAnswer(format!("has not answered within {} s", timeout.as_secs()));
        }
        self.end();
        if let State::Ended(Some(status)) = self.state {
            return LibraryError::NoAnswer(format!("has ended without an answer, with {status}"));
        }
        LibraryError::NoAnswer(format!("has given no answer: {error}"))
    }

    /// The library gets time to shut down, because those of AMD share locks with other processes.
    fn end(&mut self) {
        let _ = self.socket.shutdown(Shutdown::Write);
        if self.state != State::Killed && !self.await_exit() {
            self.kill();
        }
    }

    fn kill(&mut self) {
        let _ = self.child.kill();
        self.state = State::Killed;
        self.await_exit();
    }

    /// Returns whether the child has ended in time.
    fn await_exit(&mut self) -> bool {
        let began = Instant::now();
        while !self.reap() {
            if began.elapsed() > SHUTDOWN_MAX {
                return false;
            }
            std::thread::sleep(EXIT_POLL_INTERVAL);
        }
        true
    }

    /// Returns whether the child has ended. It does not wait.
    fn reap(&mut self) -> bool {
        if let State::Ended(_) = self.state {
            return true;
        }
        let Some(status) = self.child.try_wait().transpose() else { return false };
        daemon_children::forget(self.child.id() as i32);
        self.state = State::Ended(status.ok());
        true
    }
}
