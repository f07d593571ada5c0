//! Asks the log whether the attempts that a node has frozen are still the current ones
//! (docs/internals/failures.md#frozen-jobs).

use muster_model::cluster::Outcome;
use muster_proto::durable::{ThawAttempt, command};
use muster_proto::wire::{ConfirmedAttempt, FrozenAttempt};

use super::answer::RegisteredNode;
use crate::propose::leader_command;

/// The node kills what is not in the result. So an unknown outcome gives `None`, which ends the session.
pub(super) async fn confirm(registered: &RegisteredNode, frozen: &[FrozenAttempt]) -> Option<Vec<ConfirmedAttempt>> {
    let RegisteredNode { member, node, epoch, .. } = registered;
    let mut proposed = Vec::new();
    for &FrozenAttempt { sluid, attempt, frozen_ms } in frozen {
        let thaw = ThawAttempt { sluid, attempt, node: *node, epoch: *epoch, frozen_ms };
        let pending = member.proposer.enqueue(leader_command(command::Body::ThawAttempt(thaw))).await.ok()?;
        proposed.push((sluid, attempt, pending));
    }
    let mut confirmed = Vec::new();
    for (sluid, attempt, pending) in proposed {
        if let Outcome::Done(_) = pending.outcome().await.ok()? {
            let limit_s = member.local.read(|cluster| cluster.jobs.get(sluid)?.time_limit_s());
            confirmed.push(ConfirmedAttempt { sluid, attempt, time_limit_s: limit_s.unwrap_or(u32::MAX) });
        }
    }
    Some(confirmed)
}
