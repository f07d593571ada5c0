//! A node that is refused gets a drain with the cause, so that it does not look idle. Its next heartbeat lifts the drain.

use muster_model::cluster::{Node, REFUSED};
use muster_proto::durable::{NodeBase, RecordNodeHealth, command};

/// Why a node below the oldest feature level is refused.
pub(crate) const TOO_OLD: &str =
    "muster-noded is too old for the cluster: install the controllers' version of Muster, and restart it";

/// Any peer can claim a name, so the caller must know that the node is silent. One that sleeps is left alone: no job would
/// wake it again.
pub(crate) fn drain_refused(node: &Node, why: &str) -> Option<command::Body> {
    let command = RecordNodeHealth {
        node: node.index(),
        suspicion: None,
        replaces: false,
        epoch: node.row.epoch,
        problem: format!("{REFUSED}{why}"),
    };
    let looks_usable = node.row.base() == NodeBase::Up && !node.row.drain && node.is_awake();
    looks_usable.then_some(command::Body::RecordNodeHealth(command))
}
