//! Takes the energy and temperature in a node's messages.

use muster_model::cluster::{Cluster, RECORDS_AT_ONCE_MAX};
use muster_proto::durable::NodeReading;

use super::answer::RegisteredNode;

/// Keeps the reading of a heartbeat for the leader's loop. An empty one matters only if it replaces another.
pub(super) fn keep(registered_node: &RegisteredNode, mut reading: NodeReading) {
    let RegisteredNode { member, node, epoch, .. } = registered_node;
    let had_readings = |cluster: &Cluster| cluster.nodes.get(*node).is_some_and(|node| node.row.energy.is_some());
    if reading != NodeReading::default() || member.local.read(had_readings) {
        reading.energy.iter_mut().for_each(|it| it.attempts.truncate(RECORDS_AT_ONCE_MAX));
        member.heartbeats.reading_received(NodeReading { node: *node, epoch: *epoch, ..reading });
    }
}
