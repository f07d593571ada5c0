//! A leader whose worker threads make no progress stops leading, whatever has blocked them.
//!
//! Raft has its own thread, which would go on sending heartbeats while no request is answered. So this task runs on Raft's thread.
//! It must not wait for a worker, and must not take the lock of the state.

use std::sync::Arc;

use muster_proto::wire::Need;
use tokio::runtime::Handle;
use tokio::time::{Duration, sleep};

use crate::context::{ControllerContext, ReplicaContext};

/// A probe that has not ended after so many rounds of checks is a failed check. The health state needs three of them.
/// Rounds are counted and not timed, because a pause of the whole process says nothing about the workers.
const LATE_ROUNDS: u32 = 3;

pub(super) async fn watch_workers(controller: Arc<ControllerContext>, member: Arc<ReplicaContext>, workers: Handle) {
    let pause = controller.settings.timers.health_check;
    loop {
        // The probe needs a free worker, and the timers and sockets that the workers drive.
        let probe = workers.spawn(async { sleep(Duration::from_millis(1)).await });
        sleep(pause).await;
        let mut rounds = 1;
        while !probe.is_finished() {
            if rounds >= LATE_ROUNDS {
                let seconds = (pause * rounds).as_secs();
                let why = format!("the threads that serve requests have made no progress for {seconds} s");
                controller.health.add(Need::Workers, Err(why));
            }
            if controller.health.worst() == Need::Workers && member.leads() {
                hand_over(&member).await;
            }
            sleep(pause).await;
            rounds += 1;
        }
        controller.health.add(Need::Workers, Ok(()));
    }
}

/// If the workers of all other controllers hang too, this one keeps leading.
async fn hand_over(member: &ReplicaContext) {
    // The task that usually asks for these reports runs on the workers.
    member.peer_health.refresh(&member.transport, &member.peers()).await;
    if let Some(next) = member.healthier_successor(Need::Workers) {
        tracing::warn!(replica = next.replica, "this leader makes no progress, and hands leadership over");
        // A failure is logged, and the next round tries again.
        let _ = member.local.hand_over_to(next.replica).await;
    }
}
