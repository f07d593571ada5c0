//! The network between replicas: it carries opaque bytes. The controller and the tests each implement it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use thiserror::Error;

use crate::identity::Peer;

/// The kind of a frame. The number is sent with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u32)]
pub enum RaftKind {
    /// Log entries, or a heartbeat.
    Append = 1,
    /// A candidate requests a vote.
    Vote = 2,
    /// A follower asks whether it would get the vote, before it starts an election.
    PreVote = 3,
    /// The leader hands its role over.
    TransferLeader = 4,
    /// A follower requests the index that it must apply before a linearizable read.
    ReadIndex = 5,
    /// A snapshot, as a stream of chunks.
    Snapshot = 6,
    /// Requests the digest of the state at an index.
    Digest = 7,
    /// Requests the applied index and the free disk space.
    Status = 8,
}

impl RaftKind {
    /// The kind with this number.
    pub fn from_number(number: u32) -> Option<RaftKind> {
        use RaftKind::*;
        [Append, Vote, PreVote, TransferLeader, ReadIndex, Snapshot, Digest, Status]
            .into_iter()
            .find(|kind| *kind as u32 == number)
    }
}

/// The peer did not answer in time, cannot be reached, or refused the frame.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{0}")]
pub struct Unreachable(pub String);

/// An open stream to one peer. Frames arrive in the order of the calls; answers may arrive in another order. After an
/// error, all later calls fail too.
pub trait PeerExchange: Send + Sync {
    /// Sends a frame at once, even before the future is polled. The future returns the peer's answer.
    fn call(&self, kind: RaftKind, body: Bytes, timeout: Duration) -> BoxFuture<'static, Result<Bytes, Unreachable>>;
}

/// Carries frames to peers. A call with a time-out ends within it, even if the network hangs.
pub trait Transport: Send + Sync {
    /// Sends a frame, and returns the answer of the peer's [`crate::Replica::handle`].
    fn call(
        &self,
        to: &Peer,
        kind: RaftKind,
        body: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'static, Result<Bytes, Unreachable>>;

    /// The open exchange with this peer, for frequent frames. Opens one if there is none.
    fn exchange(&self, to: &Peer, timeout: Duration) -> BoxFuture<'static, Result<Arc<dyn PeerExchange>, Unreachable>>;

    /// Sends many frames of at most [`crate::CHUNK_BYTES_MAX`], and returns the answer of
    /// [`crate::Replica::handle_stream`]. It takes only few frames ahead of the peer. It has no time-out: the caller
    /// drops the future if no frame is taken for too long, and that drops `chunks`.
    fn stream(
        &self,
        to: &Peer,
        kind: RaftKind,
        chunks: BoxStream<'static, Bytes>,
    ) -> BoxFuture<'static, Result<Bytes, Unreachable>>;
}
