//! The messages between replicas. They must be compatible between two consecutive releases.

use bytes::Bytes;

use super::durable::{Position, VoteRecord};

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct AppendRequest {
    #[prost(message, required, tag = "1")]
    pub(crate) vote: VoteRecord,
    #[prost(message, optional, tag = "2")]
    pub(crate) previous: Option<Position>,
    #[prost(message, optional, tag = "3")]
    pub(crate) committed: Option<Position>,
    /// Encoded `LogRecord`s.
    #[prost(bytes = "bytes", repeated, tag = "4")]
    pub(crate) entries: Vec<Bytes>,
    /// No majority answers the sender. So this message does not keep the receiver from electing another leader.
    #[prost(bool, tag = "5")]
    pub(crate) is_deserted: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct AppendReply {
    /// One of [`append_outcome`].
    #[prost(uint32, tag = "1")]
    pub(crate) outcome: u32,
    #[prost(message, optional, tag = "2")]
    pub(crate) matched: Option<Position>,
    #[prost(message, optional, tag = "3")]
    pub(crate) vote: Option<VoteRecord>,
}

/// The result of an append.
pub(crate) mod append_outcome {
    pub(crate) const SUCCESS: u32 = 1;
    /// Reserved: no release sends it.
    #[cfg(test)]
    pub(crate) const PARTIAL: u32 = 2;
    pub(crate) const CONFLICT: u32 = 3;
    pub(crate) const HIGHER_VOTE: u32 = 4;
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct VoteRequest {
    #[prost(message, required, tag = "1")]
    pub(crate) vote: VoteRecord,
    #[prost(message, optional, tag = "2")]
    pub(crate) last: Option<Position>,
    #[prost(bool, tag = "3")]
    pub(crate) transfer: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct VoteReply {
    #[prost(message, required, tag = "1")]
    pub(crate) vote: VoteRecord,
    #[prost(bool, tag = "2")]
    pub(crate) granted: bool,
    #[prost(message, optional, tag = "3")]
    pub(crate) last: Option<Position>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct TransferRequest {
    #[prost(message, required, tag = "1")]
    pub(crate) from: VoteRecord,
    #[prost(uint64, tag = "2")]
    pub(crate) to: u64,
    #[prost(message, optional, tag = "3")]
    pub(crate) last: Option<Position>,
}

/// If both are absent, the replica starts an election at once.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct TransferReply {
    /// The newer vote that the replica has seen.
    #[prost(message, optional, tag = "1")]
    pub(crate) vote: Option<VoteRecord>,
    #[prost(bool, tag = "2")]
    pub(crate) not_flushed: bool,
    #[prost(message, optional, tag = "3")]
    pub(crate) flushed: Option<Position>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct ReadIndexRequest {}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct ReadIndexReply {
    /// A read is linearizable after this index is applied. 0: `refused` has the reason.
    #[prost(uint64, tag = "1")]
    pub(crate) index: u64,
    #[prost(string, tag = "2")]
    pub(crate) refused: String,
    #[prost(bool, tag = "3")]
    pub(crate) not_leader: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct DigestRequest {
    #[prost(uint64, tag = "1")]
    pub(crate) index: u64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct DigestReply {
    /// The digest of the state at that index: 16 bytes, big endian. Empty: not applied yet, or too old.
    #[prost(bytes = "vec", tag = "1")]
    pub(crate) digest: Vec<u8>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct StatusRequest {}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct StatusReply {
    /// The last entry that is applied and stored.
    #[prost(uint64, tag = "1")]
    pub(crate) applied: u64,
    /// Free space on its disk. If `low_bytes` is 0 too, it is unknown.
    #[prost(uint64, tag = "2")]
    pub(crate) free_bytes: u64,
    /// The disk counts as full if it has less free space than this.
    #[prost(uint64, tag = "3")]
    pub(crate) low_bytes: u64,
    /// The longest of its recent disk writes.
    #[prost(uint64, tag = "4")]
    pub(crate) slowest_write_ms: u64,
    /// Whether it receives or installs a copy of the state.
    #[prost(bool, optional, tag = "5")]
    pub(crate) is_receiving: Option<bool>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct SnapshotReply {
    #[prost(message, required, tag = "1")]
    pub(crate) vote: VoteRecord,
}
