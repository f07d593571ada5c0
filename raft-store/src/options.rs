//! Settings of a replica.

use muster_model::cluster::FEATURE_LEVEL_MAX;
use muster_proto::durable::Batch;

use crate::store::{Compactions, StoreKind};

/// Raft's timers and the longest waits, in milliseconds.
#[derive(Clone, Debug)]
pub struct Timers {
    /// Longest pause between two messages of the leader to a follower.
    pub heartbeat_ms: u64,
    /// Shortest silence after which a follower gives its leader up. Measured delays are added to it.
    pub election_ms: u64,
    /// Longest append on a follower, including its fsync. Heartbeats notice a connection that hangs much sooner.
    pub append_ms_max: u64,
    /// Longest time in which a copy of the state makes no progress. After the last chunk, the network empties its buffers
    /// and the receiver flushes and installs the rows within it.
    pub copy_silence_ms_max: u64,
    /// Longest wait of a proposal for a quorum. After that its outcome is unknown.
    pub propose_ms_max: u64,
    /// Longest wait of a ReadIndex for a leader, a quorum and the local apply.
    pub read_index_ms_max: u64,
    /// Longest membership change, including the time that the learner needs to catch up.
    pub membership_ms_max: u64,
}

impl Default for Timers {
    fn default() -> Self {
        Timers {
            heartbeat_ms: 125,
            election_ms: 400,
            append_ms_max: 60_000,
            copy_silence_ms_max: 300_000,
            propose_ms_max: 10_000,
            read_index_ms_max: 5_000,
            membership_ms_max: 60_000,
        }
    }
}

/// Settings of a replica.
#[derive(Clone, Debug)]
pub struct Options {
    /// Where it stores its data.
    pub store: StoreKind,
    /// See its type.
    pub compactions: Compactions,
    /// Raft's timers.
    pub timers: Timers,
    /// The simulation's seed for openraft's random numbers. It applies to the thread that opens the replica. `None`: random
    /// ones.
    pub random_seed: Option<u64>,
    /// The runtime of Raft. With threads of its own, other work cannot delay heartbeats. `None`: the current runtime.
    pub runtime: Option<tokio::runtime::Handle>,
    /// Entries between two flushes of the rows. After a flush, the entries before it may be purged.
    pub snapshot_every: u64,
    /// Entries that a purge leaves in the log, so that a follower that was away for a short time needs no snapshot.
    pub log_keep: u64,
    /// The newest feature level that this program supports. Tests of rolling upgrades lower it.
    pub feature_level_max: u32,
    /// Runs before a batch is applied. Tests use it to make an entry fail.
    pub before_apply: fn(&Batch),
}

impl Options {
    /// The defaults of a production replica, on the current runtime.
    pub fn new(store: StoreKind) -> Options {
        Options {
            store,
            compactions: Compactions::On,
            timers: Timers::default(),
            random_seed: None,
            runtime: None,
            snapshot_every: 50_000,
            log_keep: 20_000,
            feature_level_max: FEATURE_LEVEL_MAX,
            before_apply: |_| {},
        }
    }
}
