//! Frames between replicas that do not belong to Raft, answers, and the audience of credentials.

use bytes::Bytes;
use muster_proto::wire::{Failure, RaftFrame};

/// Asks for the peer's wall clock. The body of the answer is milliseconds since the epoch, 8 bytes, big endian. The number is above
/// every one of `RaftKind`.
pub(crate) const WALL_CLOCK: u32 = 1_000;

/// Asks for the peer's health. The body of the answer is a `HealthReport`.
pub(crate) const HEALTH: u32 = 1_001;

/// Opens a relay. The body is `ip:port` of the host whose connection is relayed.
pub(crate) const RELAY: u32 = 1_013;

/// Asks for the time on the peer's monotonic clock. The body of the answer is a `MonotonicTime`.
pub(crate) const MONOTONIC_CLOCK: u32 = 1_100;

/// The body is a `CallFenceAgents`, and that of the answer a `FenceResult`.
pub(crate) const FENCE: u32 = 1_101;

/// A credential names the replica that it is for by id, because a name can move to another store.
pub(crate) fn audience(replica: u64) -> String {
    format!("replica:{replica}")
}

pub(crate) fn answer(handled: Result<Bytes, Failure>) -> RaftFrame {
    match handled {
        Ok(body) => RaftFrame { body, ..RaftFrame::default() },
        Err(failure) => RaftFrame { failure: Some(failure), ..RaftFrame::default() },
    }
}

pub(crate) fn wall_ms(body: &[u8]) -> Option<u64> {
    body.try_into().ok().map(u64::from_be_bytes)
}
