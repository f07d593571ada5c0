//! Nodes with the same resources and features have one type. A job that does not fit a type fits none of its nodes.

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
    known: BTreeMap<(NodeTotal, Vec<String>, Vec<String>), u32>,
    list: Vec<NodeType>,
}

impl NodeTypes {
    /// The index of the type with these resources and features.
    pub(crate) fn of(&mut self, total: &NodeTotal, features: &str, inactive: Vec<String>) -> u32 {
        let features: Vec<String> =
            features.split(',').map(str::trim).filter(|f| !f.is_empty()).map(String::from).collect();
        let list = &mut self.list;
        *self.known.entry((total.clone(), features.clone(), inactive.clone())).or_insert_with(|| {
            list.push(NodeType { total: total.clone(), features, inactive });
            list.len() as u32 - 1
        })
    }

    /// The names of GRES that some node has with `no_consume`, and none without.
    pub(crate) fn uncounted_gres(&self) -> BTreeSet<String> {
        let counted: BTreeSet<&String> =
            self.list.iter().flat_map(|it| it.total.gres.keys()).map(|of| &of.name).collect();
        let uncounted = self.list.iter().flat_map(|it| it.total.uncounted_gres.keys()).map(|of| &of.name);
        uncounted.filter(|name| !counted.contains(name)).cloned().collect()
    }

    pub(crate) fn into_list(self) -> Vec<NodeType> {
        self.list
    }
}
