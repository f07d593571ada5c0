//! `srun --label` for files that tasks open. The task writes into a pipe, and a process beside it copies the pipe into the
//! file. That process is the user's and is in the task's cgroup, so a file system that hangs cannot block the supervisor.
//!
//! A labeller ends when its pipe has no writer left, or when the supervisor says that the tasks are over. The supervisor
//! waits for the labellers before it kills what the tasks have left behind.
//!
//! Labellers report to the supervisor in single bytes: [`STARTED`], [`FINISHED`], or the errno of a failed write.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::net::Shutdown;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;

use muster_dialect::label::Label;
use nix::errno::Errno;
use nix::fcntl::OFlag;
use nix::sys::signal::{SigSet, SigmaskHow, sigprocmask};
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::pipe2;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::stdio::{dup2_stderr, dup2_stdin, dup2_stdout, stderr, stdout};
use tokio::io::AsyncReadExt;
use tokio::task::JoinHandle;

use super::child::fork_child;
use super::opening;
use crate::stepd::stdio::files::{Descriptor, TaskStreams};

/// Bytes of one read.
const PIECE_BYTES_MAX: usize = 64 * 1024;

const STARTED: u8 = u8::MAX;
const FINISHED: u8 = 0;

/// What the labellers of a step on this node share.
pub(crate) struct Labels {
    width: usize,
    is_unbuffered: bool,
    /// The supervisor shuts its end down to say that the tasks are over. It reads the end of the file when all labellers have ended.
    supervisor: UnixStream,
    labellers: UnixStream,
    /// Returns whether each labeller has finished.
    reader: JoinHandle<bool>,
}

impl Labels {
    /// `on_failure` gets the first failed write on this node, as soon as it happens.
    pub(crate) fn new(width: usize, is_unbuffered: bool, on_failure: impl FnOnce(Errno) + 'static) -> io::Result<Self> {
        let (supervisor, labellers) = UnixStream::pair()?;
        supervisor.set_nonblocking(true)?;
        let reports = tokio::net::UnixStream::from_std(supervisor.try_clone()?)?;
        let reader = tokio::task::spawn_local(read_reports(reports, on_failure));
        Ok(Self { width, is_unbuffered, supervisor, labellers, reader })
    }

    /// The descriptor that a task keeps until it has called [`Self::interpose`].
    pub(crate) fn descriptor(&self) -> BorrowedFd<'_> {
        self.labellers.as_fd()
    }

    /// In the task's process, after it has opened its files: puts a labeller before each of them.
    pub(crate) fn interpose(&self, task: u32, streams: &TaskStreams) -> io::Result<()> {
        let label = Label { task, width: self.width };
        if matches!(streams.stdout, Descriptor::Named { .. }) {
            dup2_stdout(self.start(label, stdout())?)?;
        }
        match streams.stderr {
            Descriptor::Named { .. } => dup2_stderr(self.start(label, stderr())?)?,
            Descriptor::AsOutput => dup2_stderr(stdout())?,
            Descriptor::Made(_) => {}
        }
        Ok(())
    }

    /// In the supervisor, after the tasks: waits for all labellers. Returns false if one has not finished its work.
    pub(crate) async fn finish(self) -> bool {
        let Self { supervisor, labellers, reader, .. } = self;
        drop(labellers);
        supervisor.shutdown(Shutdown::Write).is_ok() && reader.await.unwrap_or(false)
    }

    /// Returns the pipe of a new labeller. It is no child of the task, which may wait for all its children.
    fn start(&self, label: Label, file: BorrowedFd<'_>) -> io::Result<OwnedFd> {
        let (read, write) = pipe2(OFlag::O_CLOEXEC)?;
        let labeller = || i32::from(self.run(label, &read, file).is_err());
        let between = fork_child(true, || i32::from(fork_child(true, labeller).is_err()))?;
        match waitpid(between, None)? {
            WaitStatus::Exited(_, 0) => Ok(write),
            _ => Err(ErrorKind::WouldBlock.into()),
        }
    }

    fn run(&self, label: Label, pipe: &OwnedFd, file: BorrowedFd<'_>) -> io::Result<()> {
        // Signals to the step are for its programs, whose last words must still reach the file.
        sigprocmask(SigmaskHow::SIG_SETMASK, Some(&SigSet::all()), None)?;
        let (mut pipe, mut file) = (File::from(pipe.try_clone()?), File::from(file.try_clone_to_owned()?));
        // The task's other streams must end with the task.
        let null = File::options().read(true).write(true).open("/dev/null")?;
        dup2_stdin(&null).and_then(|()| dup2_stdout(&null)).and_then(|()| dup2_stderr(&null))?;
        opening::close_others([pipe.as_fd(), file.as_fd(), null.as_fd(), self.descriptor()]);
        let (mut unfinished, mut piece) = (Vec::new(), vec![0; PIECE_BYTES_MAX]);
        self.report(STARTED);
        // Closing the pipe after a failed write would end the task with SIGPIPE, and a later write may succeed.
        let mut has_failed = false;
        let mut write = |lines: Vec<u8>| {
            if let Err(e) = file.write_all(&lines)
                && !has_failed
            {
                has_failed = true;
                self.report(e.raw_os_error().unwrap_or(Errno::EIO as i32) as u8);
            }
        };
        let mut copy = |pipe: &mut dyn Read| -> io::Result<usize> {
            let length = pipe.read(&mut piece)?;
            write(label.lines(&mut unfinished, &piece[..length], self.is_unbuffered));
            Ok(length)
        };
        while self.awaits_more(&pipe)? && copy(&mut pipe)? > 0 {}
        // Only what is there now: a process that a task has left behind may write without end.
        let waiting = rustix::io::ioctl_fionread(&pipe)?;
        let mut rest = pipe.take(waiting);
        while copy(&mut rest)? > 0 {}
        write(label.lines(&mut Vec::new(), &unfinished, true));
        // A network file system may report a failed write only now.
        if let Err(errno) = nix::unistd::close(file) {
            self.report(errno as u8);
        }
        self.report(FINISHED);
        Ok(())
    }

    fn report(&self, byte: u8) {
        // It fails only if the supervisor is gone.
        let _ = (&self.labellers).write_all(&[byte]);
    }

    /// Waits until the pipe can be read. Returns false once the tasks are over.
    fn awaits_more(&self, pipe: &File) -> io::Result<bool> {
        let mut both = [PollFd::new(pipe, PollFlags::IN), PollFd::new(&self.labellers, PollFlags::IN)];
        rustix::io::retry_on_intr(|| poll(&mut both, None))?;
        Ok(both[1].revents().is_empty())
    }
}

async fn read_reports(mut reports: tokio::net::UnixStream, on_failure: impl FnOnce(Errno)) -> bool {
    let mut on_failure = Some(on_failure);
    let mut working = 0_i64;
    while let Ok(byte) = reports.read_u8().await {
        match byte {
            STARTED => working += 1,
            FINISHED => working -= 1,
            errno => {
                if let Some(report) = on_failure.take() {
                    report(Errno::from_raw(errno.into()));
                }
            }
        }
    }
    working == 0
}
