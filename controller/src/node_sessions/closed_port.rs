//! The drain of a node whose port cannot be reached. Only the leader's next probe lifts it, and no heartbeat.

use muster_model::cluster::{HEALTH_CHECK, Node};

/// The beginning of the reason.
pub(crate) const PORT_UNREACHABLE: &str = "Port unreachable: ";

pub(crate) fn is_drained_for_port(node: &Node) -> bool {
    node.row.drain && node.row.reason.starts_with(PORT_UNREACHABLE) && node.row.reason.ends_with(HEALTH_CHECK)
}
