//! After a restore: passes on what a node says it runs.

use muster_model::cluster::Outcome;
use muster_proto::durable::{AdoptAttempts, command};

use super::answer::RegisteredNode;
use super::report::from_node;

/// Returns when it is committed, because the node's further reports are about these attempts. `None` ends the session:
/// the node repeats everything in the next one.
pub(super) async fn record(registered: &RegisteredNode, report: AdoptAttempts) -> Option<()> {
    let (count, last) = (report.attempts.len(), report.last);
    // The session says whose resources these are, not the message.
    let report = AdoptAttempts { node: registered.node, epoch: registered.epoch, ..report };
    // A snapshot from before an upgrade has a lower level than the jobs that began since. One field of a higher level
    // would have the report refused in every session.
    let level = registered.member.local.read(|cluster| cluster.meta().feature_level);
    let command = from_node(&registered.name, command::Body::AdoptAttempts(report)).limited_to_level(level);
    let outcome = match registered.member.proposer.enqueue(command).await {
        Ok(pending) => pending.outcome().await.map_err(|why| why.to_string()),
        Err(why) => Err(format!("{why:?}")),
    };
    match outcome {
        Ok(Outcome::Done(_)) => tracing::info!(node = registered.name, count, last, "a node told what it runs"),
        Ok(Outcome::Stale(_)) => {}
        other => {
            tracing::warn!(node = registered.name, why = ?other, "what a node runs was not recorded");
            return None;
        }
    }
    Some(())
}
