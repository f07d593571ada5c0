//! The server's messages from and to srun.

use std::io::{self, PipeReader, PipeWriter, Read, Write};
use std::sync::{Mutex, PoisonError};

use muster_proto::mpi::{Decoder, encode};
use muster_proto::wire::mpi_message::Body;

pub(super) struct FromSrun {
    pub(super) pipe: PipeReader,
    pub(super) decoder: Decoder,
}

impl FromSrun {
    /// Waits for the next message. `None`: the tasks have ended.
    pub(super) fn receive(&mut self) -> io::Result<Option<Body>> {
        loop {
            let message = self.decoder.pop()?;
            if message.is_some() || !self.read()? {
                return Ok(message);
            }
        }
    }

    /// Reads one piece. Returns false when the tasks have ended.
    pub(super) fn read(&mut self) -> io::Result<bool> {
        let mut piece = [0; 32 * 1024];
        let length = self.pipe.read(&mut piece)?;
        self.decoder.push(&piece[..length]);
        Ok(length > 0)
    }
}

/// Threads may share it.
pub(super) struct ToSrun(pub(super) Mutex<PipeWriter>);

impl ToSrun {
    pub(super) fn send(&self, message: Body) {
        // If the supervisor is gone, the server's input ends too.
        let _gone = self.0.lock().unwrap_or_else(PoisonError::into_inner).write_all(&encode(message));
    }
}
