//! The drain of a node whose port cannot be reached. A probe or a power-down lifts it, and no heartbeat.

use muster_model::cluster::{HEALTH_CHECK, Node, PORT_UNREACHABLE};

pub(crate) fn is_drained_for_port(node: &Node) -> bool {
    node.row.drain && node.row.reason.starts_with(PORT_UNREACHABLE) && node.row.reason.ends_with(HEALTH_CHECK)
}
