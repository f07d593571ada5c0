//! The last faults of nodes, for `muster node faults --json` and the REST API.

use muster_proto::wire::NodeList;
use schemars::JsonSchema;
use serde::Serialize;

use crate::interruption::{KINDS, fault_of_node};

/// The last eight faults of each node.
#[derive(Serialize, JsonSchema)]
pub struct NodeFaults {
    /// By node, and then oldest first.
    faults: Vec<NodeFault>,
}

#[derive(Serialize, JsonSchema)]
struct NodeFault {
    node: String,
    /// Seconds since the epoch.
    time: u64,
    /// As the label of `muster_lost_node_seconds`.
    cause: &'static str,
    /// What the node has done, such as "stopped answering".
    text: String,
}

impl NodeFaults {
    pub fn of(list: &NodeList) -> Self {
        let mut faults = Vec::new();
        for row in list.nodes.iter().filter_map(|node| node.row.as_ref()) {
            for fault in row.fault_record.iter().flat_map(|record| &record.faults) {
                faults.push(NodeFault {
                    node: row.name.clone(),
                    time: fault.at_ms / 1_000,
                    cause: KINDS.iter().find(|(kind, _)| *kind == fault.kind()).map_or("unknown", |(_, name)| name),
                    text: fault_of_node(fault.kind(), &fault.detail),
                });
            }
        }
        Self { faults }
    }
}
