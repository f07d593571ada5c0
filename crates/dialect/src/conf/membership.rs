//! Adds and removes dynamic nodes without reading the files. The result is that of [`super::parse_changed`].

use std::collections::BTreeSet;

use super::config::Config;
use super::diagnostics::{Findings, Place};
use super::hosts::NODES_MAX;
use super::nodes::NodeConf;
use super::power;

impl Config {
    /// Removes dynamic nodes, and adds nodes of [`Config::dynamic_nodes`] whose names are free. After an error nothing has changed.
    pub fn change_nodes(&mut self, removed: &[String], nodes: Vec<NodeConf>) -> Result<(), String> {
        let names: BTreeSet<&String> = nodes.iter().map(|node| &node.name).collect();
        if let Some(set) = self.node_sets.iter().find(|set| names.contains(&set.name)) {
            return Err(format!("NodeSet {} has the name of a node", set.name));
        }
        if self.nodes.len() + nodes.len() > NODES_MAX {
            return Err(format!("more than {NODES_MAX} nodes"));
        }
        if !removed.is_empty() {
            self.remove_nodes(removed);
        }
        nodes.into_iter().for_each(|node| self.add_node(node));
        self.settle_power();
        Ok(())
    }

    fn remove_nodes(&mut self, names: &[String]) {
        let mut gone: Vec<u32> = names.iter().filter_map(|name| self.node_index.remove(name)).collect();
        gone.sort_unstable();
        // Whether the node stays. If so, it gets its new index.
        let moves_up =
            |index: &mut u32| gone.binary_search(index).inspect_err(|before| *index -= *before as u32).is_err();
        let of_sets = self.node_sets.iter_mut().map(|set| &mut set.nodes);
        self.partitions.iter_mut().map(|it| &mut it.nodes).chain(of_sets).for_each(|list| list.retain_mut(moves_up));
        self.node_index.retain(|_, index| moves_up(index));
        self.nodes.retain(|node| self.node_index.contains_key(&node.name));
    }

    fn add_node(&mut self, node: NodeConf) {
        let (index, mut sets) = (self.nodes.len() as u32, BTreeSet::new());
        for set in &mut self.node_sets {
            if set.has_all || set.feature.as_ref().is_some_and(|feature| node.features.contains(feature)) {
                set.nodes.push(index);
                sets.insert(&set.name);
            }
        }
        let partitions =
            self.partitions.iter_mut().filter(|it| it.has_all || it.node_sets.iter().any(|set| sets.contains(set)));
        partitions.for_each(|partition| partition.nodes.push(index));
        self.node_index.insert(node.name.clone(), index);
        self.nodes.push(node);
    }

    /// The times of nodes that were settled before stay the same.
    fn settle_power(&mut self) {
        self.power.spares.clear();
        power::settle(self, |_| Place::default(), &mut Findings::default());
    }
}
