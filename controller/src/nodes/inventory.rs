//! Compares what a node has with the state. Dispatch orders what should run there. This module handles the rest: attempts that are
//! unknown to the state, or have ended there according to it, must end or be forgotten.

use muster_model::cluster::Cluster;
use muster_proto::durable::{Attempt, EndCause, NodePhase};
use muster_proto::wire::{AttemptHere, EndAttempt, Forget, Inventory, order};

/// Attempts in one inventory. A node never has more.
const ATTEMPTS_MAX: usize = 100_000;

/// Orders for attempts that `node` should not have: job sluid, attempt, order.
pub(super) fn reconcile(cluster: &Cluster, node: u32, inventory: &Inventory) -> Vec<(u64, u32, order::Body)> {
    let here = inventory.attempts.iter().take(ATTEMPTS_MAX);
    here.filter_map(|here| Some((here.sluid, here.attempt, order_for(cluster, node, here)?))).collect()
}

fn order_for(cluster: &Cluster, node: u32, here: &AttemptHere) -> Option<order::Body> {
    let attempt = cluster.jobs.get(here.sluid).and_then(|job| job.newest_attempt().cloned());
    let phase = attempt.as_ref().filter(|attempt| attempt.number == here.attempt).and_then(|it| phase_of(it, node));
    let over_here = here.tombstone || here.phase() == NodePhase::Released;
    let is_given_up =
        phase == Some(NodePhase::ProvenDead) || attempt.is_some_and(|newest| newest.number > here.attempt);
    match phase {
        // It is alive there: dispatch takes care of it.
        Some(NodePhase::Placed | NodePhase::Prepared | NodePhase::Running | NodePhase::Completing) => None,
        // The state waits for proof that it has ended. The node's own report is that proof.
        Some(NodePhase::Lost) => None,
        Some(NodePhase::Released | NodePhase::ProvenDead) | None if over_here => Some(order::Body::Forget(Forget {})),
        // The job may run elsewhere. At SIGTERM this run would save its state, and its srun would end the step of the new one.
        Some(NodePhase::Released | NodePhase::ProvenDead) | None if is_given_up => {
            Some(order::Body::EndAttempt(EndAttempt {
                cause: EndCause::NodeFail.into(),
                kill_wait_s: 0,
                ..EndAttempt::default()
            }))
        }
        Some(NodePhase::Released | NodePhase::ProvenDead) | None => Some(order::Body::EndAttempt(EndAttempt {
            cause: EndCause::Cancelled.into(),
            kill_wait_s: cluster.config().map_or(0, |config| config.settings.kill_wait_s),
            ..EndAttempt::default()
        })),
    }
}

fn phase_of(attempt: &Attempt, node: u32) -> Option<NodePhase> {
    attempt.part_on(node).map(|part| part.phase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_attempts_end_and_tombstones_are_forgotten() {
        let inventory = Inventory {
            attempts: vec![
                AttemptHere { sluid: 5, attempt: 1, phase: NodePhase::Running.into(), ..AttemptHere::default() },
                AttemptHere { sluid: 6, attempt: 1, tombstone: true, ..AttemptHere::default() },
            ],
        };
        let orders = reconcile(&Cluster::new(), 0, &inventory);
        assert!(matches!(orders[0], (5, 1, order::Body::EndAttempt(_))));
        assert!(matches!(orders[1], (6, 1, order::Body::Forget(_))));
    }
}
