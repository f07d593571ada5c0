//! The replicated state on disk: openraft's log, vote, rows and snapshots on RocksDB, behind [`Replica`].
//!
//! ```text
//! propose ─► Raft ─► log (synced, group commit) ─► quorum ─► apply ─► Cluster in memory
//!                                                              └────► rows + applied record, one write
//! ```
//!
//! This crate knows nothing of jobs: it applies batches, and stores the rows that they change. Only `raft/` and the
//! private parts of the handle use names of openraft. These rules hold here:
//!
//! - The log and the vote are synced before they are acknowledged. A failed write or sync ends the process
//!   ([`Replica::failed`]).
//! - A replica applies an entry only after its own log has stored it durably.
//! - The log is purged only up to an applied record that was read back after a completed flush.
//! - A replica whose log ends before an acknowledged entry never votes again ([`OpenError::Damaged`]).
//! - Replicas that skipped different log entries refuse each other's messages (`skips`).
//! - No entry below the oldest feature level is applied, and only its lift changes such a store ([`OpenError::TooOld`]).

mod appender;
mod apply_progress;
mod apply_thread;
mod background;
mod backup;
mod coalescing;
mod command;
mod current_rows;
mod describe;
mod digests;
mod durations;
mod encoding;
mod errors;
mod evidence;
mod fault;
mod identity;
mod notifications;
mod options;
mod peak;
mod raft;
mod repeats;
mod replica;
mod replicated_state;
mod skips;
mod splitmix64;
mod stall;
mod status;
mod store;
mod transport;

pub use apply_progress::applying_here;
pub use backup::{
    BackupError, Conversion, Converter, OlderJobs, Recovered, Restored, SavedSnapshot, SkippableEntry, SnapshotInfo,
    SoleVoter, convert_snapshot, convert_store, describe_lift, inspect, recover, restore, restore_copy, skip_entry,
    skippable, snapshot_cluster_id, survivor,
};
pub use durations::{DURATION_BUCKETS_US, Durations, Times};
pub use errors::{MemberError, OldLevel, OpenError, ProposeError, ReadError, ReadIndexError};
pub use evidence::{Evidence, find_damage};
pub use fault::Failure;
pub use identity::{Identity, Peer, StoreState};
pub use notifications::Events;
pub use options::{Options, Timers};
pub use raft::CHUNK_BYTES_MAX;
pub use replica::{ENTRY_BYTES_MAX, FoundRows, Proposed, Replica, RowCheckError};
pub use status::{Applied, CopyProgress, IndexedNotification, Leadership, MemberState, Metrics, Notification, Role};
pub use store::{Compactions, KeyAndValue, MemoryDisk, Room, StoreKind, peek};
pub use transport::{PeerExchange, RaftKind, Transport, Unreachable};
