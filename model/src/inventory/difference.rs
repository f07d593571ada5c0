//! What differs between two inventories of one configuration.

use std::collections::BTreeSet;

use crate::inventory::{Inventory, InventoryNode};

/// See the module. Weights and licenses are left out: they decide where and when a job starts, and not whether it may.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct InventoryDifference {
    /// There are other nodes, or they have other resources, places in a topology or rules of power.
    pub(crate) nodes: bool,
    /// Nodes have other features, or another `Extra`.
    pub(crate) features: bool,
    /// The lowest `PriorityTier` or the highest `PriorityJobFactor` is another, which matters in all partitions.
    pub(crate) ranks: bool,
    /// The partitions that are new, gone or changed.
    pub(crate) partitions: BTreeSet<String>,
}

impl Inventory {
    pub(crate) fn difference(&self, old: &Self) -> InventoryDifference {
        let pairs = || self.nodes.iter().zip(&old.nodes);
        let types = |(new, was): (&InventoryNode, &InventoryNode)| {
            (&self.node_types[new.node_type as usize], &old.node_types[was.node_type as usize])
        };
        let has_same_nodes = self.nodes.len() == old.nodes.len()
            && pairs().all(|(new, was)| (new.index, &new.name) == (was.index, &was.name))
            && pairs().map(types).all(|(new, was)| new.total == was.total)
            && (self.counts_memory, &self.external) == (old.counts_memory, &old.external)
            && (&self.topologies, &self.power) == (&old.topologies, &old.power);
        let has_same_features = self.extras.nodes == old.extras.nodes
            && pairs().map(types).all(|(new, was)| (&new.features, &new.inactive) == (&was.features, &was.inactive));
        let is_changed = |name: &&String| {
            self.partitions.get(*name).map(|it| &it.rules) != old.partitions.get(*name).map(|it| &it.rules)
        };
        InventoryDifference {
            nodes: !has_same_nodes,
            features: !has_same_features,
            ranks: self.lowest_tier() != old.lowest_tier() || self.priority != old.priority,
            partitions: self.partitions.keys().chain(old.partitions.keys()).filter(is_changed).cloned().collect(),
        }
    }

    /// The lowest `PriorityTier` of a partition.
    pub(crate) fn lowest_tier(&self) -> u32 {
        self.partitions.values().map(|it| it.rules.priority_tier).min().unwrap_or(0)
    }
}
