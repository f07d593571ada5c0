//! The loop of a PMI server.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;

use muster_proto::wire::mpi_message::Body;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::retry_on_intr;

use super::protocol::{Effect, Protocol};
use crate::mpi_server::srun::{FromSrun, ToSrun};
use crate::mpi_server::world::World;

/// The open connections, by local task number.
type Sockets = BTreeMap<usize, UnixStream>;

/// Returns when the tasks have ended.
pub(in crate::mpi_server) fn serve(
    world: World,
    sockets: Vec<UnixStream>,
    mut from_srun: FromSrun,
    to_srun: &ToSrun,
) -> io::Result<()> {
    let mut protocol = Protocol::new(world);
    let mut sockets: Sockets = sockets.into_iter().enumerate().collect();
    loop {
        let tasks = readable(&sockets, &from_srun)?;
        // The tasks come first, so that their last words count before the end of the input.
        if tasks.is_empty() && !from_srun.read()? {
            return Ok(());
        }
        tasks.into_iter().for_each(|task| read(&mut sockets, task, &mut protocol));
        while let Some(Body::Fence(fence)) = from_srun.decoder.pop()? {
            protocol.on_fence(&fence);
        }
        for effect in protocol.effects.drain(..) {
            match effect {
                Effect::ToSrun(message) => to_srun.send(message),
                // The next read notices a closed connection.
                Effect::Answer(task, text) => _ = sockets.get_mut(&task).map(|to| to.write_all(text.as_bytes())),
            }
        }
    }
}

/// Waits for input. Returns the tasks that have sent some; if there is none, srun has.
fn readable(sockets: &Sockets, from_srun: &FromSrun) -> io::Result<Vec<usize>> {
    let all = sockets.values().map(AsFd::as_fd).chain([from_srun.pipe.as_fd()]);
    let mut polled: Vec<_> = all.map(|fd| PollFd::from_borrowed_fd(fd, PollFlags::IN)).collect();
    retry_on_intr(|| poll(&mut polled, None))?;
    Ok(sockets.keys().zip(&polled).filter(|(_, fd)| !fd.revents().is_empty()).map(|(task, _)| *task).collect())
}

fn read(sockets: &mut Sockets, task: usize, protocol: &mut Protocol) {
    let mut piece = [0; 4_096];
    match sockets.get_mut(&task).map(|socket| socket.read(&mut piece)) {
        Some(Ok(length @ 1..)) => protocol.on_bytes(task, &piece[..length]),
        _ => drop(sockets.remove(&task)),
    }
}
