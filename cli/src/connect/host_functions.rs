//! Asks the cluster which nodes the functions of a host list stand for, as in `feature{gpu}`.

use muster_dialect::hostlist;

use super::{Reporter, Site, block_on};

impl Site {
    /// The list with nodes in place of its functions. `None`: it has none, or the cluster names no node for one.
    pub(crate) fn expand_functions(&self, list: &str, reporter: Reporter) -> Option<String> {
        hostlist::replace_functions(list, |function| {
            let reach = self.reach(reporter).ok()?;
            let nodes = block_on(reach.client.nodes_of(function)).ok()?.nodes;
            let names: Vec<String> = nodes.into_iter().filter_map(|node| node.row).map(|row| row.name).collect();
            (!names.is_empty()).then_some(names)
        })
    }
}
