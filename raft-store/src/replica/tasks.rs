//! The background tasks of a replica.

use std::sync::Arc;

use tokio::sync::watch;
use tokio::task::AbortHandle;

use super::{Inner, agreement, disk_space, election, log_purge, watchdog};
use crate::status::Leadership;

/// They end when this is dropped.
pub(super) struct Tasks(Vec<AbortHandle>);

impl Tasks {
    /// Starts the tasks on the current runtime. They announce changes of the leadership through `leadership`.
    pub(super) fn start(replica: &Arc<Inner>, leadership: watch::Sender<Leadership>) -> Tasks {
        let tasks = [
            tokio::spawn(super::watch::watch_leadership(replica.clone(), leadership)),
            tokio::spawn(election::keep_time(replica.clone())),
            tokio::spawn(super::watch::watch_store(replica.clone())),
            tokio::spawn(agreement::compare_digests(replica.clone())),
            tokio::spawn(watchdog::watch_writes(replica.clone())),
            tokio::spawn(disk_space::watch_disk(replica.clone())),
            tokio::spawn(log_purge::purge_loop(replica.clone())),
        ];
        Tasks(tasks.iter().map(|task| task.abort_handle()).collect())
    }

    pub(super) fn abort(&self) {
        self.0.iter().for_each(AbortHandle::abort);
    }
}

impl Drop for Tasks {
    fn drop(&mut self) {
        self.abort();
    }
}
