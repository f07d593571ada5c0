//! Records the result of a node's feature helpers.

use muster_proto::durable::{RecordFeatures, command};

use super::answer::RegisteredNode;

/// Proposes the result if the state waits for it. If the proposal is lost, the order is repeated, and so is the result.
pub(super) fn record(registered_node: &RegisteredNode, report: RecordFeatures) {
    let (member, node, epoch) = (registered_node.member.clone(), registered_node.node, registered_node.epoch);
    if member.local.read(|cluster| Some(cluster.nodes.get(node)?.helper_call()?.call)) != Some(report.call) {
        return;
    }
    let body = command::Body::RecordFeatures(RecordFeatures { node, epoch, ..report });
    muster_channel::spawn(async move { member.proposer.propose_as_leader(body).await.ok() });
}
