//! The adapter to openraft: its log storage, state machine, network and runtime, on the types of this crate.
//!
//! Muster depends on the following behaviour of openraft. Check each point when you update the library.
//!
//! - It counts an answer only for the earliest append that ends at the same entry. Muster passes each answer on
//!   unchanged, so a late answer confirms no read of a replaced leader (P7).
//! - It ignores its lease if a request for a vote names the voter's present vote. Muster repeats a refused request
//!   with that vote (`replica/peer_requests.rs`).
//! - It starts no election while `enable_elect` is off. Muster starts all elections itself (`replica/election.rs`).
//! - It cancels no request, even after its leadership has ended. Muster gives each request a timeout (`network.rs`),
//!   and ignores late answers to an earlier leadership (`acknowledgements.rs`).
//! - It handles no message while it truncates the log, or waits for room in a queue. Muster answers heartbeats itself
//!   meanwhile (`replica/append.rs`).
//! - It reads entries ahead of the state machine without counting their bytes, and uses `entries_stream` for nothing
//!   else. Muster gives it empty commands there, and reads each command when it is applied (`read_ahead.rs`).
//! - It adds or removes one voter with one entry, after the leader has committed an entry of its own. Muster also
//!   completes a change in two steps, of which a store may hold the first (`replica/members.rs`).

mod acknowledgements;
mod applier;
mod convert;
mod copies;
mod log_storage;
mod network;
mod notices;
mod patience;
mod read_ahead;
mod runtime;
mod snapshot;
mod snapshot_reader;
mod snapshot_receiver;
mod state_machine;
mod stored_log;
#[cfg(test)]
mod suite;

pub(crate) use acknowledgements::PeerAcknowledgements;
pub(crate) use applier::{BEYOND, POISON, TOO_OLD};
pub(crate) use convert::{
    decode_append, decode_vote_reply, encode_append_reply, encode_snapshot_reply, encode_transfer_reply,
    encode_vote_reply, encode_vote_request, position, transfer_request, vote_request,
};
pub(crate) use copies::Copies;
pub(crate) use log_storage::{Log, LogStorage, Voting};
pub(crate) use network::{HEARTBEAT_ANSWER_MS_MAX, Network};
pub(crate) use patience::Patience;
pub(crate) use runtime::seed_this_thread;
pub use snapshot::CHUNK_BYTES_MAX;
pub(crate) use snapshot::{CHUNK_ROW_BYTES_MAX, SnapshotData, chunks};
pub(crate) use snapshot_reader::{Received, RowReader, SnapshotLoader};
pub(crate) use snapshot_receiver::receive;
pub(crate) use state_machine::{StateMachine, check_log_covers, snapshot_meta};
pub(crate) use stored_log::StoredLog;

use crate::command::{Command, Outcomes};

openraft::declare_raft_types!(
    /// One leader in a term. A command is a whole batch.
    pub(crate) Types:
        D = Command,
        R = Outcomes,
        NodeId = u64,
        Node = Member,
        Term = u64,
        LeaderId = openraft::impls::leader_id_std::LeaderId<u64, u64>,
        AsyncRuntime = runtime::Runtime,
);

/// The address of a member's Raft port.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) address: String,
}

pub(crate) type Raft = openraft::Raft<Types, StateMachine>;
pub(crate) type LogId = openraft::type_config::alias::LogIdOf<Types>;
pub(crate) type Vote = openraft::type_config::alias::VoteOf<Types>;
pub(crate) type Entry = openraft::type_config::alias::EntryOf<Types>;
pub(crate) type Membership = openraft::Membership<u64, Member>;
pub(crate) type StoredMembership = openraft::type_config::alias::StoredMembershipOf<Types>;
pub(crate) type SnapshotMeta = openraft::type_config::alias::SnapshotMetaOf<Types>;
pub(crate) type Snapshot = openraft::type_config::alias::SnapshotOf<Types, SnapshotData>;
