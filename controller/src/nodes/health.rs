//! Records the result of a node's health check.

use muster_model::cluster::{HEALTH_CHECK, Node, REFUSED};
use muster_proto::durable::{NodeBase, RecordNodeHealth, command};

use super::answer::RegisteredNode;
use super::holder::silent_epoch;
use crate::context::ControllerContext;

/// Proposes the result if the state does not have it yet. A lost proposal is repeated with the next heartbeat.
pub(super) fn record(registered_node: &RegisteredNode, problem: &str) {
    let (node, epoch) = (registered_node.node, registered_node.epoch);
    if !registered_node.member.local.read(|cluster| cluster.nodes.get(node).is_some_and(|node| is_new(node, problem))) {
        return;
    }
    let body = command::Body::RecordNodeHealth(RecordNodeHealth { node, epoch, problem: problem.to_owned() });
    let member = registered_node.member.clone();
    // In the background, so that the node's reports do not wait for it.
    tokio::spawn(async move { member.proposer.propose_as_leader(body).await.ok() });
}

/// Drains a node that is refused, so that it does not look idle. Its next heartbeat lifts the drain. Any peer can claim a
/// name, so a node that answers is left alone. So is one that sleeps: no job would wake it again.
pub(super) async fn record_refusal(controller: &ControllerContext, name: &str, why: &str) {
    let Some(member) = controller.member().filter(|member| member.leads()) else { return };
    let node = member.local.read(|cluster| cluster.nodes.by_name(name).cloned());
    let node = node.filter(|node| node.row.base() == NodeBase::Up && !node.row.drain && node.is_awake());
    let Some((node, epoch)) = node.zip(silent_epoch(&member, name)) else { return };
    let command = RecordNodeHealth { node: node.index(), epoch, problem: format!("{REFUSED}{why}") };
    // If it is lost, the node's next try proposes it again.
    let _ = member.proposer.propose_as_leader(command::Body::RecordNodeHealth(command)).await;
}

fn is_new(node: &Node, problem: &str) -> bool {
    match problem.is_empty() {
        true => node.row.drain && node.row.reason.ends_with(HEALTH_CHECK),
        false => !node.row.drain,
    }
}
