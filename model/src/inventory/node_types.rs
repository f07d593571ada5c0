//! Nodes with the same resources and features have one type. A job that does not fit a type fits none of its nodes.
//!
//! Types that differ only in memory, temporary disk space and features have one *shape*. They are numbered by shape, and
//! then by memory.

use std::collections::{BTreeMap, BTreeSet};

use crate::resources::NodeTotal;

/// The resources and features of a type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeType {
    /// Resources of each node.
    pub total: NodeTotal,
    /// Active features.
    pub features: Vec<String>,
    /// Features that a helper can activate.
    pub inactive: Vec<String>,
    /// The number of its shape.
    pub(crate) shape: u32,
    /// The types are in this order in the configuration.
    pub(super) order: u32,
}

impl NodeType {
    pub(crate) fn has_active(&self, features: &[String]) -> bool {
        features.iter().all(|name| self.features.contains(name))
    }

    /// Whether each of the features is active, or can be activated.
    pub(crate) fn offers(&self, features: &[String]) -> bool {
        features.iter().all(|name| self.features.contains(name) || self.inactive.contains(name))
    }
}

/// Collects node types.
#[derive(Default)]
pub(crate) struct NodeTypes {
    /// The order of each type, by its resources and its active and inactive features.
    known: BTreeMap<(NodeTotal, Vec<String>, Vec<String>), u32>,
}

impl NodeTypes {
    /// The [`NodeType::order`] of the type with these resources and features.
    pub(crate) fn of(&mut self, total: NodeTotal, features: &str, inactive: Vec<String>) -> u32 {
        let features: Vec<String> =
            features.split(',').map(str::trim).filter(|f| !f.is_empty()).map(String::from).collect();
        let next = self.known.len() as u32;
        *self.known.entry((total, features, inactive)).or_insert(next)
    }

    /// The names of GRES that some node has with `no_consume`, and none without.
    pub(crate) fn uncounted_gres(&self) -> BTreeSet<String> {
        let counted: BTreeSet<&String> =
            self.known.keys().flat_map(|(total, ..)| total.gres.keys()).map(|of| &of.name).collect();
        let uncounted = self.known.keys().flat_map(|(total, ..)| total.uncounted_gres.keys()).map(|of| &of.name);
        uncounted.filter(|name| !counted.contains(name)).cloned().collect()
    }

    /// Returns the types by their numbers, and gives these numbers to the nodes.
    pub(crate) fn into_list<'a>(self, of_nodes: impl Iterator<Item = &'a mut u32>) -> Vec<NodeType> {
        let shape_of = |it: &NodeType| NodeTotal { mem_mib: 0, tmp_disk_mib: 0, ..it.total.clone() };
        let mut shapes: BTreeMap<NodeTotal, Vec<NodeType>> = BTreeMap::new();
        let (mut list, mut numbers) = (Vec::new(), vec![0; self.known.len()]);
        for ((total, features, inactive), order) in self.known {
            let node_type = NodeType { total, features, inactive, shape: 0, order };
            shapes.entry(shape_of(&node_type)).or_default().push(node_type);
        }
        for (shape, mut types) in (0..).zip(shapes.into_values()) {
            types.sort_by_key(|it| (it.total.mem_mib, it.order));
            list.extend(types.into_iter().map(|it| NodeType { shape, ..it }));
        }
        (0..).zip(&list).for_each(|(number, it)| numbers[it.order as usize] = number);
        of_nodes.for_each(|node_type| *node_type = numbers[*node_type as usize]);
        list
    }
}
