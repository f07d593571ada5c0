//! The workers of `job_submit.lua`. Scripts keep caches and counters in their globals, so the first worker gets all calls
//! while it keeps up. The others serve while a call is stuck.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use tokio::sync::{Mutex, OwnedMutexGuard, OwnedSemaphorePermit, Semaphore};

use super::script::Worker;

/// Processes that run the script at the same time.
const WORKERS_MAX: usize = 4;
/// One user whose jobs make the script hang leaves workers for the others.
const WORKERS_OF_USER_MAX: usize = 2;
/// Users whose uids differ by a multiple of this share their workers.
const USER_CLASSES: usize = 251;
/// How long a call waits for the first worker alone.
const FIRST_WAIT_MAX: Duration = Duration::from_secs(1);

/// A worker, with the version of the configuration and the number of reloads at its start.
pub(crate) type WorkerSlot = Option<([u64; 2], Worker)>;

pub(crate) struct WorkerPool {
    /// A reconfiguration loads the script again even if it is the same: its modules may have changed.
    pub(crate) reloads: AtomicU64,
    slots: [Arc<Mutex<WorkerSlot>>; WORKERS_MAX],
    users: Vec<Arc<Semaphore>>,
}

impl Default for WorkerPool {
    fn default() -> Self {
        let users = (0..USER_CLASSES).map(|_| Arc::new(Semaphore::new(WORKERS_OF_USER_MAX))).collect();
        Self { reloads: AtomicU64::new(0), slots: Default::default(), users }
    }
}

impl WorkerPool {
    /// Waits for a slot. The permit is the user's share of the pool.
    pub(crate) async fn take(&self, uid: u32) -> (OwnedMutexGuard<WorkerSlot>, OwnedSemaphorePermit) {
        let permit = self.users[uid as usize % USER_CLASSES].clone().acquire_owned().await.expect("it is never closed");
        let mut waits = self.slots.clone().map(|slot| Box::pin(slot.lock_owned()));
        match tokio::time::timeout(FIRST_WAIT_MAX, &mut waits[0]).await {
            Ok(first) => (first, permit),
            Err(_) => (futures::future::select_all(waits).await.0, permit),
        }
    }
}
