//! All nodes that were ever configured. Those that have left the configuration are marked. A deleted one is
//! found only by its index, and only if it was not transient.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::conf::NodeKeys;
use muster_proto::durable::{Allocation, Attempt, NodeRow};

use crate::cluster::tables::deleted_nodes::DeletedNodes;
use crate::cluster::tables::node::Node;
use crate::config::NodeLine;
use crate::inventory::Inventory;
use crate::resources::BitSet;

/// Nodes by index and by name, as shared pointers.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeTable {
    pub(super) rows: BTreeMap<u32, Arc<Node>>,
    pub(super) names: BTreeMap<String, u32>,
    pub(crate) deleted: DeletedNodes,
    /// Derived: the topology of each job with `--exclusive=topo`, by the index of each node that it has and its sluid.
    pub(super) leaf_owners: BTreeMap<(u32, u64), String>,
}

impl NodeTable {
    /// One node.
    pub fn get(&self, index: u32) -> Option<&Arc<Node>> {
        self.rows.get(&index)
    }

    /// One node by its name.
    pub fn by_name(&self, name: &str) -> Option<&Arc<Node>> {
        self.rows.get(self.names.get(name)?)
    }

    /// The name of a node of an attempt, also after the node was deleted.
    pub fn name_in<'a>(&'a self, attempt: &'a Attempt, index: u32) -> Option<&'a str> {
        self.get(index).map(|node| node.name()).or_else(|| attempt.node_names.get(&index).map(String::as_str))
    }

    /// The names that an attempt with this allocation has to store.
    pub(crate) fn transient_names(&self, allocation: &Allocation) -> BTreeMap<u32, String> {
        let nodes = allocation.nodes.iter().filter_map(|share| self.get(share.node)).filter(|it| it.row.is_transient);
        nodes.map(|node| (node.index(), node.name().to_owned())).collect()
    }

    /// A row of the table on disk.
    pub(super) fn stored(&self, index: u32) -> Option<&NodeRow> {
        self.get(index).map(|node| &node.row).or_else(|| self.deleted.rows.get(&index).map(|row| &**row))
    }

    /// By index.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<Node>> {
        self.rows.values()
    }

    /// From `index` on, by index.
    pub fn from(&self, index: u32) -> impl Iterator<Item = &Arc<Node>> {
        self.rows.range(index..).map(|(_, node)| node)
    }

    /// The lines of some dynamic nodes, by index.
    pub(crate) fn dynamic_lines(&self, is_wanted: impl Fn(&Node) -> bool) -> Vec<&NodeKeys> {
        self.iter().filter(|node| node.is_dynamic() && is_wanted(node)).map(|node| &node.row.dynamic_keys).collect()
    }

    /// SLUIDs of the jobs that have resources on a node.
    pub(crate) fn jobs_on(&self, index: u32) -> Vec<u64> {
        self.get(index).map_or_else(Vec::new, |node| node.allocations.keys().copied().collect())
    }

    /// The positions among `positions` that jobs with `--exclusive=topo` keep from other jobs.
    pub fn blocked(&self, inventory: &Inventory, positions: impl Iterator<Item = u32>) -> BitSet {
        if self.leaf_owners.is_empty() {
            return BitSet::default();
        }
        let owned_at = |position: &u32| {
            let index = inventory.node(*position).index;
            self.leaf_owners.range((index, 0)..=(index, u64::MAX)).map(|(_, topology)| topology)
        };
        let mut by_leaf = BTreeMap::new();
        let mut is_in_owned_leaf = |position: u32| {
            inventory.topologies.iter().any(|(name, topology)| {
                let leaf = topology.leaf_of[position as usize];
                let is_owned = || topology.members(leaf).iter().flat_map(owned_at).any(|owned| owned == name);
                *by_leaf.entry((name, leaf)).or_insert_with(is_owned)
            })
        };
        positions.filter(|position| owned_at(position).next().is_some() || is_in_owned_leaf(*position)).collect()
    }

    /// Index of each node by name.
    pub(crate) fn indexes(&self) -> &BTreeMap<String, u32> {
        &self.names
    }

    /// The number of nodes, including removed ones, without deleted ones.
    pub fn count(&self) -> usize {
        self.names.len()
    }

    /// Gives each node its line of the configuration in force.
    pub(super) fn give_lines(&mut self, mut line_of: impl FnMut(&Node) -> NodeLine) {
        for shared in self.rows.values_mut() {
            let node = Arc::make_mut(shared);
            node.line = line_of(node);
            node.take_devices();
        }
    }
}
