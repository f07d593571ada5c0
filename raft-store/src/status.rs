//! The status of a replica, in plain types.

use crate::durations::Times;
use crate::identity::Peer;
use crate::store::Room;

/// The last entry that this replica has applied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Applied {
    /// Its index; 0 before the first.
    pub index: u64,
    /// The term of the leader that proposed it.
    pub term: u64,
}

/// One item of [`crate::Events`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notification {
    /// The state has changed.
    Event(muster_model::cluster::Event),
    /// Events were missed, because the receiver was too slow or a snapshot replaced the state. Derive everything again.
    Missed,
}

/// A [`Notification`] with its place in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IndexedNotification {
    /// Everything up to this index is applied. 0: unknown, because events were missed.
    pub index: u64,
    /// `None`: all events up to `index` were delivered.
    pub notification: Option<Notification>,
}

/// The role of a replica in its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Copies the log, and has no vote.
    Learner,
    /// Copies the log, and votes.
    Follower,
    /// Stands for election.
    Candidate,
    /// Leads its term. Its duties start after a ReadIndex.
    Leader,
}

/// Who leads, as this replica knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leadership {
    /// The role of this replica.
    pub role: Role,
    /// The newest term that it knows.
    pub term: u64,
    /// `None` if no leader is known.
    pub leader: Option<Peer>,
    /// A quorum answered this leader within its lease. Always false on other replicas.
    pub quorum: bool,
}

impl Leadership {
    /// Whether this replica leads with a quorum, so that its duties may run.
    pub fn leads(&self) -> bool {
        self.role == Role::Leader && self.quorum
    }
}

/// One member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberState {
    /// Its id and address.
    pub peer: Peer,
    /// Whether it votes. During a membership change: whether it votes both before and after the change.
    pub voter: bool,
}

/// How far the leader has come with the copy of the state for one member.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CopyProgress {
    /// Bytes that were given to the network.
    pub sent_bytes: u64,
    /// The estimated part of the rows that these bytes have. It stays below 100.
    pub percent: u32,
    /// Why this try has failed. Another one follows after a pause.
    pub failure: Option<String>,
}

/// Numbers for `sdiag` and metrics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metrics {
    /// The newest term.
    pub term: u64,
    /// The role of this replica.
    pub role: Role,
    /// The last entry of the log.
    pub last_index: u64,
    /// The last entry that is known to be committed.
    pub committed_index: u64,
    /// The last applied entry.
    pub applied_index: u64,
    /// The last entry in the flushed rows. The log may be purged up to it.
    pub snapshot_index: u64,
    /// The last purged entry.
    pub purged_index: u64,
    /// On a leader: the last matching entry of each other member, by replica id.
    pub matched: Vec<(u64, u64)>,
    /// On a leader: how long ago a quorum answered.
    pub quorum_acked_ms_ago: Option<u64>,
    /// Syncs of the log since the start.
    pub syncs: u64,
    /// How long each took.
    pub sync_times: Times,
    /// How long it took to apply each group of entries and to write its rows.
    pub apply_times: Times,
    /// The free space on its disk; `None`: unknown.
    pub room: Option<Room>,
    /// How long ago the rows were flushed; `None`: not since the start.
    pub flushed_ms_ago: Option<u64>,
}
