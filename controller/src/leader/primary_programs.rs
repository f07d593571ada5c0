//! Runs `SlurmctldPrimaryOnProg` when this controller begins to lead, and `SlurmctldPrimaryOffProg` when it stops.
//!
//! The two alternate, and never overlap on one host. No duty waits for them.

use std::sync::Arc;
use std::time::Duration;

use muster_raft_store::Role;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::context::{ControllerContext, ReplicaContext};
use crate::services::health::StateStatus;
use crate::services::program::ProgramKind;

/// Longest run of one program. A controller that stops may wait for both, and systemd gives it 90 seconds.
const RUN_MAX: Duration = Duration::from_secs(30);
/// A leader whose majority is late keeps its address for so long. After that, the others have probably elected another.
const LATE_MAJORITY_MAX: Duration = Duration::from_secs(5);

/// Returns after `stop`, when the last program has ended.
pub(crate) async fn follow_leadership(controller: Arc<ControllerContext>, mut stop: watch::Receiver<bool>) {
    loop {
        let member = tokio::select! {
            biased;
            _ = stop.wait_for(|stops| *stops) => return,
            member = until_leading(&controller) => member,
        };
        controller.run_program_of(ProgramKind::PrimaryOn, &[], RUN_MAX).await;
        tokio::select! {
            biased;
            _ = stop.wait_for(|stops| *stops) => {}
            _ = controller.while_member(&member, until_deposed(&member)) => {}
            () = controller.health.state_check.until_outdated() => {}
        }
        controller.run_program_of(ProgramKind::PrimaryOff, &[], RUN_MAX).await;
    }
}

async fn until_leading(controller: &ControllerContext) -> Arc<ReplicaContext> {
    loop {
        let member = controller.until_member().await;
        if controller.while_member(&member, until_it_leads(controller, &member)).await.is_some() {
            return member;
        }
    }
}

async fn until_it_leads(controller: &ControllerContext, member: &ReplicaContext) {
    let mut changes = member.local.leadership_changes();
    loop {
        if changes.wait_for(|now| now.leads()).await.is_err() {
            // The replica has stopped.
            return std::future::pending().await;
        }
        // A leader that the nodes do not follow must not take the site's address from the one that they follow.
        let is_current = controller.health.state_check.result().await == StateStatus::Current;
        // Only after the read does the state have the version in force, which names the programs.
        if is_current && member.local.replica.read_index().await.is_ok() && member.leads() {
            return;
        }
        tokio::time::sleep(controller.settings.timers.look_again).await;
    }
}

async fn until_deposed(member: &ReplicaContext) {
    let mut changes = member.local.leadership_changes();
    loop {
        if changes.wait_for(|now| !now.leads()).await.is_err() {
            return;
        }
        let decided = changes.wait_for(|now| now.leads() || now.role != Role::Leader);
        drop(timeout(LATE_MAJORITY_MAX, decided).await);
        if !member.leads() {
            return;
        }
    }
}
