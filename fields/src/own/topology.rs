//! Switches or blocks, with their nodes.

use std::collections::BTreeSet;

use muster_dialect::conf::{Config, Switch, TopologyConf};
use muster_dialect::hostlist;
use schemars::JsonSchema;
use serde::Serialize;

/// The content of topology.conf.
#[derive(Serialize, JsonSchema)]
pub struct Topology {
    /// TopologyPlugin.
    plugin: String,
    groups: Vec<NodeGroup>,
}

/// A switch or a block.
#[derive(Serialize, JsonSchema)]
struct NodeGroup {
    name: String,
    /// "switch" or "block".
    kind: &'static str,
    /// 0 for a leaf switch and for a block.
    level: u32,
    /// The switches directly below it.
    switches: Vec<String>,
    /// Host list: all nodes below it.
    nodes: String,
}

impl From<&Config> for Topology {
    fn from(config: &Config) -> Self {
        let topology = &config.topology;
        let switch = |it: &Switch| NodeGroup {
            name: it.name.clone(),
            kind: "switch",
            level: it.level,
            switches: it.switches.clone(),
            nodes: hostlist::fold_sorted(&nodes_below(topology, it)),
        };
        let block = |(name, nodes): &(String, Vec<String>)| NodeGroup {
            name: name.clone(),
            kind: "block",
            level: 0,
            switches: Vec::new(),
            nodes: hostlist::fold_sorted(nodes),
        };
        let groups = match config.topology_plugin.as_str() {
            "topology/tree" => topology.switches.iter().map(switch).collect(),
            "topology/block" => topology.blocks.iter().map(block).collect(),
            _ => Vec::new(),
        };
        Self { plugin: config.topology_plugin.clone(), groups }
    }
}

/// The nodes of all leaves of a switch, each once.
pub fn nodes_below<'a>(topology: &'a TopologyConf, switch: &Switch) -> Vec<&'a str> {
    let nodes = switch.leaves.iter().flat_map(|leaf| &topology.switches[*leaf].nodes).map(String::as_str);
    Vec::from_iter(nodes.collect::<BTreeSet<_>>())
}
