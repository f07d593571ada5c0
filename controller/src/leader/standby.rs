//! A follower with a long queue keeps the scheduler's form of the state up to date. Otherwise it would read all jobs
//! after its election, for seconds, before it starts one.

use std::sync::Arc;
use std::time::Duration;

use muster_model::sched::Standing;
use tokio::sync::Mutex;

use super::schedule::read;
use crate::context::ReplicaContext;

/// A new leader reads fewer jobs within some tens of milliseconds.
const JOBS_MIN: usize = 10_000;
/// Between two readings.
const PAUSE: Duration = Duration::from_millis(500);

/// What this controller has read as a follower. Clones share it.
#[derive(Clone, Default)]
pub(super) struct Standby(Arc<Mutex<Standing>>);

impl Standby {
    /// Never returns, and may be dropped at any time.
    pub(super) async fn follow(self, member: Arc<ReplicaContext>) {
        let mut standing = self.0.lock().await;
        loop {
            tokio::time::sleep(PAUSE).await;
            if member.local.read(|cluster| cluster.jobs.len()) >= JOBS_MIN {
                read(&member, &mut standing).await;
            } else {
                *standing = Standing::default();
            }
        }
    }

    /// Waits until [`Standby::follow`] was dropped.
    pub(super) async fn take(self) -> Standing {
        std::mem::take(&mut *self.0.lock().await)
    }
}
