//! Errors, named by what the caller can do next.

use std::path::PathBuf;

use thiserror::Error;

use crate::identity::Peer;

/// Why a store cannot be opened. The process logs it and ends.
#[derive(Debug, Error)]
pub enum OpenError {
    /// Another process uses it.
    #[error("{path}: in use by another process")]
    Locked {
        /// The lock file.
        path: PathBuf,
    },
    /// It belongs to another replica, or to another cluster.
    #[error("{path}: belongs to {found}, this process is {expected}")]
    AnotherIdentity {
        /// The store.
        path: PathBuf,
        /// The identity in the store.
        found: String,
        /// The identity of this process.
        expected: String,
    },
    /// Durable data is missing or wrong. This replica may have forgotten a vote or an acknowledged entry, so it must
    /// not vote again.
    #[error(
        "{path}: damaged: {why}. This store must never be used again. If the other controllers are a majority, move \
         the directory aside: the controller then joins as a new one"
    )]
    Damaged {
        /// The damaged file or directory.
        path: PathBuf,
        /// What is wrong.
        why: String,
    },
    /// It has another format than this program reads. Nothing is damaged.
    #[error("{path}: {}", muster_proto::format::describe_other(*found))]
    OtherFormat {
        /// The store.
        path: PathBuf,
        /// Its format.
        found: u32,
    },
    /// The cluster's feature level is newer than this program.
    #[error(
        "{path}: the cluster is at feature level {level}, this program knows up to {understands}: start the newer version \
         again"
    )]
    TooNew {
        /// The store.
        path: PathBuf,
        /// The level in force.
        level: u32,
        /// The newest level that this program supports.
        understands: u32,
    },
    /// The log has an entry of a newer program. Nothing is damaged.
    #[error("{path}: {why}: start the newer version again")]
    Beyond {
        /// The store.
        path: PathBuf,
        /// What this program does not support.
        why: String,
    },
    /// The log has an entry that this program cannot apply. Nothing is damaged.
    #[error("{path}: {why}")]
    Poisoned {
        /// The store.
        path: PathBuf,
        /// The entry, its sender, and what an operator can do.
        why: String,
    },
    /// A read or write failed.
    #[error("{path}: {why}")]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The error of the system or of RocksDB.
        why: String,
    },
    /// Timers or sizes contradict each other.
    #[error("{0}")]
    Options(String),
}

/// Why a proposal has no outcome.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ProposeError {
    /// Nothing was proposed. Send it to the leader.
    #[error("not the leader")]
    NotLeader {
        /// The leader, if it is known.
        leader: Option<Peer>,
    },
    /// Nothing was proposed, because too many proposals are waiting or this replica is stopping. Try again.
    #[error("{0}")]
    Unavailable(String),
    /// The batch may be applied or not. Send it again with the same request id.
    #[error("outcome unknown: {0}")]
    Unknown(String),
    /// The batch can never be proposed: it is too large for a log entry, or has a command without a body.
    #[error("{0}")]
    Refused(String),
}

/// Why a linearizable read is impossible now.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ReadIndexError {
    /// No leader became known in time.
    #[error("no leader")]
    NoLeader,
    /// There is a leader, but it has no quorum, or this replica did not apply the entries in time.
    #[error("{0}")]
    Unavailable(String),
}

/// Why the membership did not change. All changes are idempotent, so the caller can try again.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum MemberError {
    /// Only the leader can change the membership.
    #[error("not the leader")]
    NotLeader {
        /// The leader, if it is known.
        leader: Option<Peer>,
    },
    /// Another change is in progress, the learner is behind, or no quorum answers.
    #[error("{0}")]
    Unavailable(String),
    /// The replica is unknown, or the cluster would have no voters left.
    #[error("{0}")]
    Refused(String),
}

/// The rows cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{0}")]
pub struct ReadError(pub String);
