//! The handle of one replica. It is cheap to clone, and has no type parameters, so its users do not compile openraft.

mod agreement;
mod append;
mod ballot;
mod canvass;
mod disk_space;
mod election;
mod log_purge;
mod members;
mod open;
mod peer_requests;
mod peer_status;
mod propose;
mod read_index;
mod reads;
mod row_check;
mod tasks;
mod watch;
mod watchdog;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock};

use muster_model::cluster::Cluster;
use tokio::sync::{Notify, Semaphore, watch as channel};
use tokio::time::Instant;

use crate::apply_progress::NOT_AWAITED_AFTER;
use crate::coalescing::Coalescer;
use crate::encoding::Position;
use crate::errors::{ProposeError, ReadIndexError};
use crate::fault::{Failure, Fault};
use crate::identity::{Identity, Peer};
use crate::notifications::Events;
use crate::options::Timers;
use crate::raft::{Copies, Log, Patience, PeerAcknowledgements, Raft};
use crate::replicated_state::ReplicatedState;
use crate::skips::SkipMark;
use crate::status::{Applied, Leadership};
use crate::transport::Transport;

pub(crate) use open::load_cluster;
pub use propose::{ENTRY_BYTES_MAX, Proposed};
pub use reads::FoundRows;
pub use row_check::RowCheckError;

/// A running replica. Its tasks end with the last clone of this handle.
#[derive(Clone)]
pub struct Replica {
    pub(crate) inner: Arc<Inner>,
    tasks: Arc<tasks::Tasks>,
}

/// The parts of a replica that its handle and its tasks share.
pub(crate) struct Inner {
    pub(crate) raft: Raft,
    log: Arc<Log>,
    state: Arc<ReplicatedState>,
    pub(crate) identity: Identity,
    timers: Timers,
    /// See [`crate::Options`].
    log_keep: u64,
    copies: Arc<Copies>,
    /// Each copy of the state that this replica receives holds a clone.
    receiving: Arc<()>,
    feature_level_max: u32,
    transport: Arc<dyn Transport>,
    skip_mark: SkipMark,
    leadership: channel::Receiver<Leadership>,
    /// The entries that other members have acknowledged to this leader.
    peer_acknowledgements: Arc<PeerAcknowledgements>,
    /// The entries that this replica has acknowledged to its leader.
    own_acknowledgements: append::OwnAcknowledgements,
    patience: Arc<Patience>,
    ballot: Mutex<ballot::Ballot>,
    /// When this leader last sent heartbeats.
    last_heartbeat: Mutex<Option<Instant>>,
    /// The leader's connection has ended.
    leader_closed: Notify,
    /// This replica leads, and no majority answers it.
    is_deserted: Arc<AtomicBool>,
    /// The term that follows the one whose leader has last asked this replica to take over.
    handed_term: AtomicU64,
    /// Free space for proposals that wait. A permit is one byte.
    proposals: Semaphore,
    /// ReadIndex requests of this replica.
    own_reads: Coalescer<Result<u64, ReadIndexError>>,
    /// ReadIndex requests of followers to this leader.
    follower_reads: Coalescer<Result<u64, String>>,
    pub(crate) fault: Fault,
    disagreement: agreement::Disagreement,
    rooms: disk_space::RoomByReplica,
}

impl Replica {
    /// The identity of this replica.
    pub fn identity(&self) -> &Identity {
        &self.inner.identity
    }

    /// The state. Hold the lock only briefly, because applying waits for it. A read is linearizable only after
    /// [`Replica::read_index`].
    pub fn state(&self) -> Arc<RwLock<Cluster>> {
        self.inner.state.cluster.clone()
    }

    /// The digest of the state, with its log index. Replicas must have the same digest at the same index.
    pub fn digest(&self) -> (u64, u128) {
        let cluster = self.inner.state.cluster.read().unwrap_or_else(PoisonError::into_inner);
        (self.inner.state.index.load(Ordering::SeqCst), cluster.digest())
    }

    /// The last entry that this replica has applied and stored.
    pub fn applied(&self) -> channel::Receiver<Applied> {
        self.inner.state.applied.subscribe()
    }

    /// The term of the entry with this index. `None`: it is not in the log, or the replica has stopped. No disk is read.
    pub async fn term_at(&self, index: u64) -> Option<u64> {
        let id = self.inner.raft.with_raft_state(move |state| state.log_ids.get(index)).await.ok()??;
        Some(crate::raft::position(&id).term)
    }

    /// The changes from now on.
    pub fn events(&self) -> Events {
        self.inner.state.notifications.subscribe()
    }

    /// The present leader.
    pub fn leadership(&self) -> channel::Receiver<Leadership> {
        self.inner.leadership.clone()
    }

    /// Waits until this replica has failed.
    pub async fn failed(&self) -> Failure {
        self.inner.fault.wait().await
    }

    /// Whether a snapshot that is being saved or sent still keeps files open after [`Replica::stop`].
    pub fn has_readers(&self) -> bool {
        self.inner.state.store.has_readers()
    }

    /// Whether the leader before `term` has handed leadership over to this replica.
    pub fn was_handed(&self, term: u64) -> bool {
        self.inner.handed_term.load(Ordering::Relaxed) == term
    }

    /// Describes the entry that is being applied, if it takes much too long. Its thread cannot be interrupted, so the
    /// process has to end without [`Replica::stop`].
    pub fn stuck(&self) -> Option<String> {
        self.inner.state.progress.slower_than(NOT_AWAITED_AFTER)
    }

    /// Stops the replica and closes its store. Hand leadership over before.
    pub async fn stop(self) {
        let inner = &self.inner;
        self.tasks.abort();
        inner.raft.shutdown().await.ok();
        inner.state.thread.close();
        inner.log.stop().await;
        if inner.fault.why().is_none()
            && let Err(error) = inner.state.rows.flush()
        {
            tracing::warn!(%error, "the rows were not flushed at the end: the next start restores them from the log");
        }
        inner.state.store.close();
    }

    fn leader(&self) -> Option<Peer> {
        self.inner.leadership.borrow().leader.clone()
    }

    fn not_leader(&self) -> ProposeError {
        ProposeError::NotLeader { leader: self.leader() }
    }

    fn is_deserted(&self) -> bool {
        self.inner.is_deserted.load(Ordering::Relaxed) && !self.inner.leadership.borrow().quorum
    }

    fn log_end(&self) -> Option<Position> {
        self.inner.log.end()
    }
}
