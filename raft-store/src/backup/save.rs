//! Takes a snapshot of a running replica, as the bytes of a file.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt};
use openraft::async_runtime::WatchReceiver;

use super::file::{MAGIC, framed};
use crate::encoding::Position;
use crate::errors::ReadError;
use crate::raft::{SnapshotData, chunks};
use crate::replica::Replica;

/// A consistent view of the whole state. Later changes do not affect it.
pub struct SavedSnapshot {
    /// The index of its last entry.
    pub index: u64,
    /// The term of that entry.
    pub term: u64,
    /// The bytes of the file, in pieces of about 1 MiB at most. If the stream ends early, the file has no end, and is
    /// refused later.
    pub bytes: BoxStream<'static, Bytes>,
    read_error: Arc<OnceLock<String>>,
}

impl SavedSnapshot {
    /// The error of the read at which `bytes` has ended early.
    pub fn read_error(&self) -> Option<&str> {
        self.read_error.get().map(String::as_str)
    }
}

impl Replica {
    /// Takes a snapshot of the state that this replica has applied. A read that fails does not end the replica.
    ///
    /// # Errors
    /// Nothing was applied yet, or the rows cannot be read.
    pub async fn save_snapshot(&self) -> Result<SavedSnapshot, ReadError> {
        let taken = self.inner.raft.get_snapshot().await.map_err(|error| ReadError(error.to_string()))?;
        let Some(SnapshotData::View(view)) = taken.map(|snapshot| snapshot.snapshot) else {
            return Err(ReadError("nothing was applied yet".into()));
        };
        let vote = self.inner.raft.metrics().borrow_watched().vote;
        let Position { term, index } = view.applied.at;
        let (fault, read_error) = (self.inner.fault.clone(), Arc::new(OnceLock::new()));
        let reported = read_error.clone();
        let chunks = chunks(view, &vote, &self.inner.identity, move |error| {
            fault.note_row_damage(&error);
            reported.get_or_init(|| error.to_string());
        });
        let magic = stream::once(std::future::ready(Bytes::from_static(MAGIC)));
        let bytes = magic.chain(chunks.map(|chunk| framed(&chunk))).boxed();
        Ok(SavedSnapshot { index, term, bytes, read_error })
    }
}
