//! Which requests a controller answers while its state may not be the one that the nodes follow.

use muster_dialect::errno;
use muster_proto::wire::request::Body;

use super::call::{ApiReply, Call};
use crate::context::ControllerContext;
use crate::request::Refusal;
use crate::services::health::{READ_ONLY_COPY, StateStatus};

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
        StateStatus::Copy => Err(refusal_of_copy()),
    }
}

impl Call<'_> {
    /// A copy has no other handlers than those of reads, so no request runs a program of the site or writes a file.
    pub(super) async fn read_copy(&self, body: Body) -> Result<ApiReply, Refusal> {
        if matches!(&body, Body::Stats(stats) if stats.reset) {
            return Err(refusal_of_copy());
        }
        match self.read(body).await {
            Err(Refusal::Failed(it)) if it.error == errno::SLURM_UNEXPECTED_MSG_ERROR.code => Err(refusal_of_copy()),
            answer => answer,
        }
    }
}

fn refusal_of_copy() -> Refusal {
    Refusal::with(errno::SLURM_ERROR, READ_ONLY_COPY)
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
