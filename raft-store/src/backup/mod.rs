//! Snapshots as files, and the start of a new generation: from such a file, or from the only replica that is left.
//!
//! ```text
//! file = "MUSTSNP1" | { length (4, little endian) | chunk } …
//! ```
//!
//! The chunks are those that replicas send to each other: rows in their stored encoding with numbers and checksums, and
//! the digest of the state at the end. The first entry of the new log is `BeginGeneration`. After it, nodes refuse
//! orders of the old generation, and ids that may have been assigned since the snapshot are not used again.

mod convert;
mod file;
mod inspect;
mod lift;
#[cfg(test)]
mod recorded;
mod recover;
mod restore;
mod save;
mod skip;

use std::path::PathBuf;

use muster_proto::durable::ConfigFiles;
use thiserror::Error;

use crate::encoding::{LogRecord, MemberRecord, MembershipRecord, Payload, Position, Voters};
use crate::errors::OpenError;
use crate::identity::Identity;

pub use convert::{Conversion, Converter, convert_snapshot, convert_store};
pub use inspect::{SnapshotInfo, inspect, snapshot_cluster_id};
pub use lift::describe_lift;
pub use recover::{Recovered, recover, survivor};
pub use restore::{Restored, restore, restore_copy};
pub use save::SavedSnapshot;
pub use skip::{SkippableEntry, skip_entry, skippable};

/// Why a snapshot or a store cannot be used.
#[derive(Debug, Error)]
pub enum BackupError {
    /// The file is cut, damaged, or of a newer version.
    #[error("{0}")]
    Snapshot(String),
    /// The store must be empty.
    #[error("{path}: is not empty: a snapshot is restored into a new store only")]
    NotEmpty {
        /// The store.
        path: PathBuf,
    },
    /// The store never belonged to a replica.
    #[error("{path}: holds no state of any cluster")]
    NoReplica {
        /// The store.
        path: PathBuf,
    },
    /// The caller has refused the restored state.
    #[error("{0}")]
    Refused(String),
    /// The entry cannot be skipped here.
    #[error("{0}")]
    NotSkipped(String),
    /// The store cannot be opened.
    #[error(transparent)]
    Store(#[from] OpenError),
    /// A read or write failed.
    #[error("{0}")]
    Io(#[from] std::io::Error),
}

/// The only voter of the new generation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SoleVoter {
    /// The name in its `SlurmctldHost` line.
    pub name: String,
    /// `host:port` of its Raft port.
    pub address: String,
    /// `host:port` of its port for clients.
    pub client_address: String,
    /// The clock of this host, in seconds since the epoch.
    pub now_s: u64,
}

/// What a new generation does with the jobs from before it that have yet to start or restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OlderJobs {
    /// They wait until a person releases them, because the state may lack their cancellation.
    #[default]
    Hold,
    /// They start when all nodes have reported.
    Start,
}

/// The number of a generation is the second in which it began, counted from this time: the beginning of 2026.
const GENERATIONS_FROM_S: u64 = 1_767_225_600;

/// A number above `old` that is different each time. A snapshot may be restored twice, or two replicas may be recovered
/// at once, and nodes must tell these generations apart.
fn next_generation(old: u64, voter: &SoleVoter) -> u64 {
    voter.now_s.saturating_sub(GENERATIONS_FROM_S).max(old + 1)
}

fn sole_membership(replica: u64, address: &str, at: Option<Position>) -> MembershipRecord {
    MembershipRecord {
        configs: vec![Voters { replicas: vec![replica] }],
        members: vec![MemberRecord { replica, address: address.to_owned() }],
        at,
    }
}

/// The first entry of the generation of `identity`. It puts `files` in force.
fn first_of_generation(
    at: Position,
    identity: &Identity,
    voter: &SoleVoter,
    stamp_ms: u64,
    feature_level: u32,
    files: Option<ConfigFiles>,
    older_jobs: OlderJobs,
) -> LogRecord {
    use muster_proto::durable::{Batch, BeginGeneration, Channel, Command, Origin, command::Body};
    use prost::Message;
    let begin = BeginGeneration {
        generation: identity.generation,
        replica: identity.replica,
        name: voter.name.clone(),
        address: voter.address.clone(),
        client_address: voter.client_address.clone(),
        store_id: identity.store_id.to_vec().into(),
        files,
        holds_jobs: older_jobs == OlderJobs::Hold,
    };
    let origin = Origin { channel: Channel::Leader.into(), admin: true, ..Origin::default() };
    let command = Command { origin: Some(origin), request: None, body: Some(Body::BeginGeneration(begin)) };
    let batch = Batch {
        stamp_ms,
        time_corrections: 0,
        feature_level,
        generation: identity.generation,
        commands: vec![command],
    };
    LogRecord { at, payload: Some(Payload::Batch(batch.encode_to_vec().into())) }
}
