//! Records the result of a node's health check.

use muster_model::cluster::{HEALTH_CHECK, Node};
use muster_proto::durable::{GpuHealth, RecordGpuHealth, RecordNodeHealth, command};
use muster_proto::wire::{Heartbeat, KeyVerdict};

use super::answer::RegisteredNode;
use super::holder::silent_epoch;
use crate::context::ControllerContext;
use crate::node_sessions::{drain_refused, is_drained_for_port};
use crate::propose::leader_command;

/// Records the problem that the node has found itself, or else that it cannot read the leader's credentials.
pub(super) fn on_heartbeat(controller: &ControllerContext, registered_node: &RegisteredNode, heartbeat: &Heartbeat) {
    let RegisteredNode { member, node, .. } = registered_node;
    if let Some(test) = heartbeat.key_test {
        member.key_tests.record(*node, test);
    }
    if !heartbeat.problem.is_empty() {
        return record(registered_node, &heartbeat.problem);
    }
    let difference = match heartbeat.key_test.unwrap_or_default().verdict() {
        KeyVerdict::Untested | KeyVerdict::Accepted => return record(registered_node, ""),
        KeyVerdict::OtherKey => "key",
        KeyVerdict::OtherTime => "clock",
    };
    // In doubt no drain is set, and none is lifted: an earlier leader may have set it for this cause.
    if member.key_tests.is_outvoted(*node) {
        record(registered_node, &format!("{} {difference} differs from the leader's", controller.credentials.name()));
    }
}

/// Proposes the result if the state does not have it yet. A lost proposal is repeated with the next heartbeat.
fn record(registered_node: &RegisteredNode, problem: &str) {
    let (node, epoch) = (registered_node.node, registered_node.epoch);
    registered_node.member.heartbeats.problem_received(node, problem);
    if !registered_node.member.local.read(|cluster| cluster.nodes.get(node).is_some_and(|node| is_new(node, problem))) {
        return;
    }
    let health = RecordNodeHealth { node, epoch, problem: problem.to_owned(), ..RecordNodeHealth::default() };
    let body = command::Body::RecordNodeHealth(health);
    let member = registered_node.member.clone();
    // In the background, so that the node's reports do not wait for it.
    muster_channel::spawn(async move { member.proposer.propose_as_leader(body).await.ok() });
}

/// Proposes the health of the node's GPUs if the state does not have it yet. It is queued before the node's next report, so the
/// fault is known when a job that it has ended releases the node.
pub(super) async fn record_gpus(registered_node: &RegisteredNode, health: GpuHealth) {
    let RegisteredNode { member, node, epoch, .. } = registered_node;
    let is_known =
        member.local.read(|cluster| cluster.nodes.get(*node).is_none_or(|node| node.has_gpu_health(&health)));
    if !is_known {
        let body = command::Body::RecordGpuHealth(RecordGpuHealth { node: *node, epoch: *epoch, health: Some(health) });
        // A lost proposal is repeated with the next heartbeat.
        let _ = member.proposer.enqueue(leader_command(body)).await;
    }
}

/// Drains a node that is refused. If its previous machine may still answer, the leader's liveness loop decides that later.
pub(super) async fn record_refusal(controller: &ControllerContext, name: &str, why: &str) {
    if controller.health.state_check.problem().is_some() {
        return;
    }
    let Some(member) = controller.member().filter(|member| member.leads()) else { return };
    let Some(node) = member.local.read(|cluster| cluster.nodes.by_name(name).cloned()) else { return };
    member.heartbeats.refused(node.index(), why);
    let is_silent = silent_epoch(&member, name) == Some(node.row.epoch);
    if let Some(drain) = drain_refused(&node, why).filter(|_| is_silent) {
        // If it is lost, the node's next try proposes it again.
        let _ = member.proposer.propose_as_leader(drain).await;
    }
}

fn is_new(node: &Node, problem: &str) -> bool {
    match problem.is_empty() {
        true => node.row.drain && node.row.reason.ends_with(HEALTH_CHECK) && !is_drained_for_port(node),
        false => !node.row.drain,
    }
}
