//! The replicated state in memory, with everything that applying an entry changes. The handle and the state machine
//! share it.

use std::io;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, RwLock};

use muster_model::cluster::{Cluster, Event};
use muster_proto::durable::Batch;
use tokio::sync::watch;

use crate::apply_progress::ApplyProgress;
use crate::apply_thread::ApplyThread;
use crate::current_rows::CurrentRows;
use crate::digests::Digests;
use crate::durations::Durations;
use crate::encoding::{AppliedRecord, Position};
use crate::fault::Fault;
use crate::notifications::Notifications;
use crate::stall::Stall;
use crate::status::Applied;
use crate::store::Store;

pub(crate) struct ReplicatedState {
    pub(crate) cluster: Arc<RwLock<Cluster>>,
    /// The log index of `cluster`. It changes only under the write lock of `cluster`.
    pub(crate) index: AtomicU64,
    pub(crate) rows: CurrentRows,
    pub(crate) store: Arc<dyn Store>,
    /// The last entry whose rows are written.
    pub(crate) applied: watch::Sender<Applied>,
    pub(crate) notifications: Notifications,
    pub(crate) fault: Fault,
    /// The write of rows that is in progress.
    pub(crate) stall: Stall,
    pub(crate) times: Durations,
    pub(crate) digests: Digests,
    pub(crate) progress: ApplyProgress,
    /// See [`crate::Options`].
    pub(crate) before_apply: fn(&Batch),
    pub(crate) thread: ApplyThread,
}

impl ReplicatedState {
    /// `cluster` was loaded from `rows`, and `applied` is the record in them.
    pub(crate) fn new(
        store: &Arc<dyn Store>,
        rows: CurrentRows,
        applied: Option<&AppliedRecord>,
        cluster: Cluster,
        fault: Fault,
        before_apply: fn(&Batch),
    ) -> io::Result<ReplicatedState> {
        let at = applied.map(|applied| applied.at).unwrap_or_default();
        let digests = Digests::default();
        if applied.is_some() {
            digests.note(at.index, cluster.digest());
        }
        Ok(ReplicatedState {
            cluster: Arc::new(RwLock::new(cluster)),
            index: AtomicU64::new(at.index),
            rows,
            store: store.clone(),
            applied: watch::Sender::new(Applied { index: at.index, term: at.term }),
            notifications: Notifications::new(),
            fault,
            stall: Stall::default(),
            times: Durations::default(),
            digests,
            progress: ApplyProgress::new(store.clone()),
            before_apply,
            thread: ApplyThread::start(store.blocks())?,
        })
    }

    /// Announces that everything up to `at` is applied and stored, and what it changed.
    pub(crate) fn publish(&self, at: Position, events: Vec<Event>) {
        self.applied.send_replace(Applied { index: at.index, term: at.term });
        self.notifications.send_events(at.index, events);
    }
}
