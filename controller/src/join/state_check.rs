//! Takes over what other controllers have learnt from the nodes about the state. So an ordinary failover needs no new check,
//! and a change of leader does not hide an outdated state.

use std::sync::Arc;
use std::time::Duration;

use muster_proto::wire::Need;
use tokio::time::sleep;

use crate::context::{ControllerContext, ReplicaContext};
use crate::services::health::StateStatus;

/// Pause between two questions to the leader while requests wait for its result.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Ends when the state is known to be outdated.
pub(super) async fn follow_state_check(controller: Arc<ControllerContext>, member: Arc<ReplicaContext>) {
    let check = &controller.health.state_check;
    while check.problem().is_none() {
        if let Some(why) = reported_by_peer(&member) {
            check.set_outdated(why);
        } else if check.status() == StateStatus::Current {
            sleep(controller.settings.timers.health_check).await;
        } else if is_confirmed_by_leader(&member).await {
            check.set_current();
        } else {
            sleep(POLL_INTERVAL).await;
        }
    }
}

fn reported_by_peer(member: &ReplicaContext) -> Option<String> {
    let peers = member.peers();
    let mut problems = peers.iter().filter_map(|peer| member.peer_health.problems(peer.replica)).flatten();
    problems.find(|problem| problem.need() == Need::CurrentState).map(|problem| problem.why)
}

async fn is_confirmed_by_leader(member: &ReplicaContext) -> bool {
    let mut leadership = member.local.leadership_changes();
    let Some(leader) = leadership.borrow_and_update().leader.clone() else { return false };
    if leader.replica == member.local.identity.replica {
        return false;
    }
    // A leader whose host has fallen silent must not delay the question to its successor.
    tokio::select! {
        biased;
        report = member.transport.health_report(&leader) => report.is_some_and(|it| !it.is_state_unconfirmed),
        _ = leadership.changed() => false,
    }
}
