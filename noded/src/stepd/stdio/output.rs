//! Reads the tasks' pipes into the outbox, no faster than srun accepts it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::os::fd::OwnedFd;
use std::rc::Rc;

use muster_proto::wire::{Output, TaskExited, from_tasks};
use tokio::io::unix::AsyncFd;
use tokio::sync::oneshot;

use super::outbox::Outbox;
use super::pipe::nonblocking;

/// Largest piece of output in one frame, bytes.
const PIECE_BYTES_MAX: usize = 64 * 1024;
/// Output of one pipe that the exit of its task waits for: all that a user's pipe can hold. More comes from the task's children.
const LAST_OUTPUT_BYTES_MAX: usize = 1024 * 1024;

/// Keeps the exit of each task behind its output, because srun ends an open line at the exit.
#[derive(Default)]
pub(crate) struct TaskOutputs {
    /// By task, one for each pipe.
    readers: RefCell<BTreeMap<u32, Vec<oneshot::Sender<Rc<HeldExit>>>>>,
}

/// It goes into the outbox when the last reader of the task drops it.
struct HeldExit {
    outbox: Rc<Outbox>,
    exited: TaskExited,
}

struct Source {
    outbox: Rc<Outbox>,
    pipe: AsyncFd<OwnedFd>,
    task: u32,
    stderr: bool,
}

impl TaskOutputs {
    /// Reads a pipe of a task until its last writer is gone.
    pub(crate) fn reader(
        &self,
        outbox: Rc<Outbox>,
        pipe: OwnedFd,
        task: u32,
        stderr: bool,
    ) -> impl Future<Output = ()> + use<> {
        let (sender, exit) = oneshot::channel();
        self.readers.borrow_mut().entry(task).or_default().push(sender);
        async move {
            let Ok(pipe) = nonblocking(pipe) else { return };
            let source = Source { outbox, pipe, task, stderr };
            tokio::select! {
                () = source.read_loop() => return,
                Ok(held) = exit => {
                    source.read_present().await;
                    drop(held);
                }
            }
            source.read_loop().await;
        }
    }

    /// Adds a frame about a task to the outbox.
    pub(crate) fn report(&self, outbox: &Rc<Outbox>, body: from_tasks::Body) {
        let from_tasks::Body::TaskExited(exited) = body else { return outbox.push(body) };
        let readers = self.readers.borrow_mut().remove(&exited.task).unwrap_or_default();
        let held = Rc::new(HeldExit { outbox: outbox.clone(), exited });
        for reader in readers {
            let _has_ended = reader.send(held.clone());
        }
    }
}

impl Drop for HeldExit {
    fn drop(&mut self) {
        self.outbox.push(from_tasks::Body::TaskExited(self.exited));
    }
}

/// Reads a pipe that belongs to no task, until its last writer is gone.
pub(super) async fn read_loop(outbox: Rc<Outbox>, pipe: OwnedFd) {
    let Ok(pipe) = nonblocking(pipe) else { return };
    Source { outbox, pipe, task: 0, stderr: false }.read_loop().await;
}

impl Source {
    async fn read_loop(&self) {
        loop {
            let Ok(mut ready) = self.pipe.readable().await else { return };
            // Checked after the wait, because thousands of pipes may become readable at once.
            if !self.outbox.has_room() {
                self.outbox.room.notified().await;
                continue;
            }
            // A terminal whose last user is gone gives EIO.
            if let Ok(Ok(0) | Err(_)) = ready.try_io(|_| self.forward_piece()) {
                return;
            }
        }
    }

    /// Reads what the pipe holds. The runtime may not have seen it yet.
    async fn read_present(&self) {
        let mut bytes = 0;
        while bytes < LAST_OUTPUT_BYTES_MAX {
            if !self.outbox.has_room_for_last_output() {
                self.outbox.room.notified().await;
                continue;
            }
            let Ok(length @ 1..) = self.forward_piece() else { return };
            bytes += length;
        }
    }

    /// Returns its length; 0: the pipe has ended.
    fn forward_piece(&self) -> io::Result<usize> {
        let data = read(&self.outbox, self.pipe.get_ref())?;
        let length = data.len();
        if length > 0 {
            self.outbox.push(from_tasks::Body::Output(Output {
                task: self.task,
                stderr: self.stderr,
                data: data.into(),
            }));
        }
        Ok(length)
    }
}

/// Reads through one buffer for all pipes.
fn read(outbox: &Outbox, pipe: &OwnedFd) -> io::Result<Vec<u8>> {
    let mut buffer = outbox.read_buffer.borrow_mut();
    buffer.resize(PIECE_BYTES_MAX, 0);
    let length = rustix::io::read(pipe, &mut buffer[..])?;
    Ok(buffer[..length].to_vec())
}
