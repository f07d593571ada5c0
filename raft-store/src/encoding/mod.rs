//! The messages that this crate stores and sends. They are its own protobuf messages, so that a new release of openraft
//! changes neither.
//!
//! DURABLE: newer versions must read the messages of `durable`, so fields are only added. The messages of `rpc` must be
//! compatible between two consecutive releases. `golden.tsv` has sample bytes of both.

mod checksum;
mod durable;
#[cfg(test)]
mod golden;
mod meta_outline;
mod rpc;
mod snapshot;

pub(crate) use checksum::crc32c;
pub(crate) use durable::{
    AppliedRecord, IdentityRecord, LogRecord, MarkRecord, MemberRecord, MembershipRecord, Payload, Position,
    SkipsRecord, VoteRecord, Voters,
};
pub(crate) use meta_outline::MetaOutline;
pub(crate) use rpc::{
    AppendReply, AppendRequest, DigestReply, DigestRequest, ReadIndexReply, ReadIndexRequest, SnapshotReply,
    StatusReply, StatusRequest, TransferReply, TransferRequest, VoteReply, VoteRequest, append_outcome,
};
pub(crate) use snapshot::{
    CHUNK_BYTES_READ_MAX, ChunkBody, Footer, Header, KeyValue, PartOf, RowsOf, SnapshotChunk, open_chunk, seal_chunk,
};
