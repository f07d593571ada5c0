//! Which requests a controller answers while its state may not be the one that the nodes follow.

use muster_proto::wire::request::Body;

use crate::context::ControllerContext;
use crate::request::Refusal;
use crate::services::health::StateStatus;

/// Makes the caller wait as in an outage of the controllers. Reads wait too: `srun` and workflow tools end their work when
/// they hear that its job does not exist.
pub(super) async fn require_current_state(controller: &ControllerContext, body: &Body) -> Result<(), Refusal> {
    if is_about_controllers(body) {
        return Ok(());
    }
    match controller.health.state_check.result().await {
        StateStatus::Current => Ok(()),
        // A node that fetches its files at its start goes on with the old ones only if there is no leader.
        StateStatus::Outdated(_) if matches!(body, Body::Enroll(_)) => Err(Refusal::any_controller()),
        StateStatus::Unchecked => Err(Refusal::any_controller()),
        StateStatus::Outdated(why) => Err(Refusal::busy(why)),
    }
}

/// What `muster status`, `muster doctor` and `scontrol shutdown` need, and what controllers need to form a majority.
fn is_about_controllers(body: &Body) -> bool {
    matches!(
        body,
        Body::ListReplicas(_)
            | Body::ListNodes(_)
            | Body::ListFences(_)
            | Body::ListPowerRules(_)
            | Body::ListSnapshots(_)
            | Body::ShowConfig(_)
            | Body::Shutdown(_)
            | Body::JoinCluster(_)
    )
}
