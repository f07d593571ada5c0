//! Switches or blocks, with their nodes.

use std::collections::BTreeSet;

use muster_dialect::conf::{Config, NamedTopology, Switch, Topologies, TopologyConf, TopologyKind};
use muster_dialect::hostlist;
use muster_proto::wire::ConfigText;
use schemars::JsonSchema;
use serde::Serialize;

/// The default topology.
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

impl Topology {
    pub fn new(named: &NamedTopology, config: &Config) -> Self {
        let topology = &named.conf;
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
        let plugin = match (named.kind, config.topology_plugin.as_str()) {
            (TopologyKind::Tree, _) => "topology/tree",
            (TopologyKind::Block, _) => "topology/block",
            (TopologyKind::Flat, "topology/tree" | "topology/block") => "topology/flat",
            (TopologyKind::Flat, written) => written,
        };
        let groups = topology.switches.iter().map(switch).chain(topology.blocks.iter().map(block)).collect();
        Self { plugin: plugin.to_owned(), groups }
    }
}

/// The topologies in force. `config` is that of the files in the answer.
pub fn topologies_in_force(config: &Config, answer: &ConfigText) -> Topologies {
    config.topologies().with_places(&answer.node_places)
}

/// The nodes of all leaves of a switch, each once.
pub fn nodes_below<'a>(topology: &'a TopologyConf, switch: &Switch) -> Vec<&'a str> {
    let nodes = switch.leaves.iter().flat_map(|leaf| &topology.switches[*leaf].nodes).map(String::as_str);
    Vec::from_iter(nodes.collect::<BTreeSet<_>>())
}
