//! `/healthz` and `/readyz`.

use std::time::Duration;

use muster_dialect::conf::extensions::JOB_SUBMIT;
use muster_proto::wire::Need;

use crate::context::ControllerContext;
use crate::services::health::{StateStatus, describe, worst};
use crate::services::program::ProgramKind;

/// If the quorum does not answer within this time, the controller is not ready.
const READY_WITHIN: Duration = Duration::from_secs(1);

/// `/healthz`: the process works. That is also true while it waits to be admitted, since a restart would not help.
pub(super) fn lives(controller: &ControllerContext) -> Result<String, String> {
    match controller.failure().borrow().as_ref() {
        // The reason is in the log: it may name paths.
        Some(_) => Err("failed: this process is ending".to_owned()),
        None => Ok("ok".to_owned()),
    }
}

/// `/readyz`: the controller has everything that it needs to serve, and can answer a linearizable read now.
pub(super) async fn serves(controller: &ControllerContext) -> Result<String, String> {
    lives(controller)?;
    let mut problems = controller.health.problems();
    // If all controllers lack a program that no job waits for, a balancer must still reach them.
    let needed_by_jobs = [ProgramKind::Prolog.key(), JOB_SUBMIT.name];
    if !needed_by_jobs.into_iter().any(|key| controller.health.troubles.fails_trial(key)) {
        problems.retain(|problem| problem.need() != Need::SitePrograms);
    }
    // Another controller answers a question about damaged rows.
    problems.retain(|problem| problem.need() != Need::History);
    match worst(&problems) {
        Need::None => {}
        need => return Err(format!("cannot serve: {}", describe(need))),
    }
    let member = controller.member().ok_or("not a member of the cluster yet")?;
    if member.config().is_some_and(|config| config.conf.missing_submit_filter().is_some()) {
        return Err("cannot serve: a submit filter is missing".to_owned());
    }
    match tokio::time::timeout(READY_WITHIN, member.local.replica.read_index()).await {
        Ok(Ok(index)) => {
            if controller.health.state_check.result().await != StateStatus::Current {
                return Err("the nodes have not confirmed the state".to_owned());
            }
            let role = if member.leads() { "leader" } else { "follower" };
            Ok(format!("ok: {role}, applied {index}"))
        }
        Ok(Err(_)) | Err(_) => Err("no leader with a quorum is reached, or applying is late".to_owned()),
    }
}
