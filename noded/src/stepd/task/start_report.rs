//! The report of a task's process to the supervisor, between fork and exec. The process opens files that the user
//! named, which may take forever, so the supervisor does other work while it waits.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer, SendAncillaryMessage,
    SendFlags, SocketFlags, SocketType, recvmsg, sendmsg, socketpair,
};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

use crate::stepd::stdio::pipe::nonblocking;

/// Largest report, bytes. A path has 4,096 at most.
const REPORT_BYTES_MAX: usize = 8 * 1024;

/// The result of a task's start, before it executes the user's program.
#[derive(Debug)]
pub(crate) enum Report {
    /// Its files are open. If its standard error is a file, the report carries a handle of it.
    Ready(Option<OwnedFd>),
    /// It cannot run: the step's wait status, and the reason.
    Refused(u32, String),
    /// Its process died without a report.
    Died,
}

/// The task's end.
pub(crate) struct Reporter(OwnedFd);

/// The supervisor's end.
pub(crate) struct Reports(AsyncFd<OwnedFd>);

/// Both ends. A task sends one report, and one more before it if it reads the variables of a login.
pub(crate) fn pair() -> io::Result<(Reporter, Reports)> {
    let (task, supervisor) = socketpair(AddressFamily::UNIX, SocketType::SEQPACKET, SocketFlags::CLOEXEC, None)?;
    Ok((Reporter(task), Reports(nonblocking(supervisor)?)))
}

impl AsFd for Reporter {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

impl Reporter {
    pub(crate) fn ready(&self, stderr: Option<&OwnedFd>) {
        let handle = stderr.map(AsFd::as_fd);
        self.send(0, "", handle.as_slice());
    }

    pub(crate) fn refuse(&self, wait_status: u32, why: &str) {
        self.send(wait_status, why, &[]);
    }

    fn send(&self, wait_status: u32, why: &str, handles: &[BorrowedFd<'_>]) {
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
        let mut control = SendAncillaryBuffer::new(&mut space);
        if !handles.is_empty() {
            control.push(SendAncillaryMessage::ScmRights(handles));
        }
        let why = &why.as_bytes()[..why.len().min(REPORT_BYTES_MAX - 4)];
        let wait_status = wait_status.to_le_bytes();
        let message = [IoSlice::new(&wait_status), IoSlice::new(why)];
        // Fails if the supervisor is gone.
        let _ = sendmsg(&self.0, &message, &mut control, SendFlags::NOSIGNAL);
    }
}

impl Reports {
    pub(crate) async fn next(&self) -> Report {
        self.0.async_io(Interest::READABLE, receive).await.unwrap_or(Report::Died)
    }
}

fn receive(socket: &OwnedFd) -> io::Result<Report> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let mut message = [0; REPORT_BYTES_MAX];
    let received = recvmsg(socket, &mut [IoSliceMut::new(&mut message)], &mut control, RecvFlags::CMSG_CLOEXEC)?;
    let Some((status, why)) = message[..received.bytes].split_first_chunk() else { return Ok(Report::Died) };
    let mut handles = control.drain().filter_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut handles) => handles.next(),
        _ => None,
    });
    Ok(match u32::from_le_bytes(*status) {
        0 => Report::Ready(handles.next()),
        status => Report::Refused(status, String::from_utf8_lossy(why).into_owned()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_report_carries_a_handle_or_a_reason_and_a_death_is_noticed() {
        let (task, supervisor) = pair().unwrap();
        let file: OwnedFd = std::fs::File::open("/dev/null").unwrap().into();
        task.ready(Some(&file));
        assert!(matches!(supervisor.next().await, Report::Ready(Some(_))));
        task.ready(None);
        assert!(matches!(supervisor.next().await, Report::Ready(None)));
        task.refuse(53, &"x".repeat(REPORT_BYTES_MAX));
        assert!(matches!(supervisor.next().await, Report::Refused(53, why) if why.len() == REPORT_BYTES_MAX - 4));
        drop(task);
        assert!(matches!(supervisor.next().await, Report::Died));
    }
}
