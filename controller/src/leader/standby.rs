//! A follower with a long queue keeps the scheduler's form of the state up to date. Otherwise it would read all jobs
//! after its election, for seconds, before it starts one.

use std::time::Duration;

use muster_model::sched::Standing;

use super::schedule::read;
use crate::context::ReplicaContext;

/// A new leader reads fewer jobs within some tens of milliseconds.
const JOBS_MIN: usize = 10_000;
/// Between two readings.
const PAUSE: Duration = Duration::from_millis(500);

/// Never returns, and may be dropped at any time.
pub(super) async fn follow(member: &ReplicaContext, standing: &mut Standing) {
    loop {
        tokio::time::sleep(PAUSE).await;
        if member.local.read(|cluster| cluster.jobs.len()) >= JOBS_MIN {
            read(member, standing).await;
        } else {
            *standing = Standing::default();
        }
    }
}
