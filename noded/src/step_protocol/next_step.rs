//! The socket on which the node daemon gives another step to a guard whose step has ended
//! (docs/internals/steps.md#guards).
//!
//! ```text
//! guard ── the bytes of its command line, a u32 ──► node daemon      "I am idle"
//! guard ◄── a command line of that length, and the three standard streams ──┘
//! ```
//!
//! The guard ends when the daemon closes the socket.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{BorrowedFd, OwnedFd, RawFd};

use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer, SendAncillaryMessage, SendFlags,
    recvmsg, sendmsg,
};

/// A guard with this variable has its end of the socket as [`DESCRIPTOR`].
pub(crate) const VARIABLE: &str = "MUSTER_NEXT_STEP";
pub(crate) const DESCRIPTOR: RawFd = 3;

/// What a new guard would get as arguments and as standard streams.
pub(crate) struct NextStep {
    /// Each argument ends with a zero byte.
    pub(crate) command_line: Vec<u8>,
    pub(crate) streams: [OwnedFd; 3],
}

/// Never waits. If it fails, the guard has got nothing.
pub(crate) fn send(socket: BorrowedFd<'_>, command_line: &[u8], streams: &[BorrowedFd<'_>; 3]) -> io::Result<()> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(3))];
    let mut control = SendAncillaryBuffer::new(&mut space);
    control.push(SendAncillaryMessage::ScmRights(streams));
    sendmsg(socket, &[IoSlice::new(command_line)], &mut control, SendFlags::NOSIGNAL | SendFlags::DONTWAIT)?;
    Ok(())
}

/// Says that this guard is idle, and waits. `None`: the daemon has no further step for it.
pub(crate) fn receive(socket: &OwnedFd, line_bytes: usize) -> Option<NextStep> {
    rustix::net::send(socket, &u32::try_from(line_bytes).ok()?.to_le_bytes(), SendFlags::NOSIGNAL).ok()?;
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(3))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let mut command_line = vec![0; line_bytes];
    let buffers = &mut [IoSliceMut::new(&mut command_line)];
    let received =
        rustix::io::retry_on_intr(|| recvmsg(socket, buffers, &mut control, RecvFlags::CMSG_CLOEXEC)).ok()?;
    let RecvAncillaryMessage::ScmRights(streams) = control.drain().next()? else { return None };
    let streams = streams.collect::<Vec<_>>().try_into().ok()?;
    (received.bytes == line_bytes).then_some(NextStep { command_line, streams })
}
