//! Errors, named by what the caller can do next.

use std::path::{Path, PathBuf};

use muster_model::cluster::FEATURE_LEVEL_MIN;
use thiserror::Error;

use crate::identity::Peer;

/// The page of the manual on data below [`FEATURE_LEVEL_MIN`].
pub(crate) const OLDER_RELEASES_PAGE: &str = "docs/operating/older-releases.md";
/// The release whose newest feature level is [`FEATURE_LEVEL_MIN`]. It can apply the entries of older levels.
const PREVIOUS_RELEASE: &str = "0.6.0";
/// How a controller gets the state of the others.
pub(crate) const JOIN_ANEW: &str = "move this controller's store aside, remove /var/lib/muster/controller.state, and \
    start it: it then gets the state of the others";

/// Why a store cannot be opened.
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
    /// The store's feature level is older than this program runs. Nothing was changed.
    #[error("{path}: {}", found.describe(path))]
    TooOld {
        /// The store.
        path: PathBuf,
        /// What it has.
        found: OldLevel,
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

/// What a store below the oldest feature level has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OldLevel {
    /// The level of its rows, or that of the founding if it has none.
    pub level: u32,
    /// The first entry with commands that its rows lack.
    pub unapplied: Option<u64>,
}

impl OldLevel {
    fn describe(self, store: &Path) -> String {
        let migrate = format!("run \"muster-migrate {}\", and likewise on the other controllers", store.display());
        let steps = match self.unapplied {
            None => format!(
                "Stop all controllers. Then {migrate}.\n\
                 If the other controllers run at level {FEATURE_LEVEL_MIN} or higher already, {JOIN_ANEW}."
            ),
            Some(index) => format!(
                "From entry {index} on, its log has changes that only an older program can apply:\n  \
                 1. Start the controllers whose stores are not converted with the release that last ran them, or with \
                 {PREVIOUS_RELEASE}. Wait for a leader.\n  \
                 2. Stop them together with SIGTERM, while nobody submits.\n  \
                 3. Then {migrate}.\n\
                 If \"muster upgrade finish\" has raised the cluster to level {FEATURE_LEVEL_MIN} already, only start \
                 this controller once with {PREVIOUS_RELEASE}, let it catch up, and stop it with SIGTERM.\n\
                 If a majority of the stores is converted or runs already, {JOIN_ANEW}."
            ),
        };
        format!(
            "it has feature level {}, and this program needs at least level {FEATURE_LEVEL_MIN}. The data is intact.\n\
             {steps}\nSee {OLDER_RELEASES_PAGE}",
            self.level
        )
    }
}

/// Why a running replica ends when `what` has a feature level below the minimum.
pub(crate) fn describe_old_input(what: &str, level: u32) -> String {
    format!(
        "{what} has feature level {level}, and this program needs at least level {FEATURE_LEVEL_MIN}. Run this \
         controller with {PREVIOUS_RELEASE} until \"muster upgrade finish\" has raised the cluster to that level and \
         the controller has caught up, and stop it with SIGTERM. See {OLDER_RELEASES_PAGE}"
    )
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
