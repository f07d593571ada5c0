//! The nodes that a list of an administrator means.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::conf::Config;
use muster_dialect::errno::{ESLURM_INVALID_NODE_NAME, SlurmError};
use muster_dialect::hostlist;

/// The names that such a list may have.
#[derive(Clone, Copy)]
pub(crate) struct NodeNames<'a> {
    pub(crate) indexes: &'a BTreeMap<String, u32>,
    /// Has the node sets. `None`: no configuration is in force.
    pub(crate) sets: Option<&'a Config>,
    /// A stored list may name nodes that have left since.
    pub(crate) skips_unknown: bool,
}

impl NodeNames<'_> {
    /// For `Nodes=` of a partition.
    pub(crate) fn indexes_of(self, list: &str) -> Result<BTreeSet<u32>, SlurmError> {
        match list {
            "" => Ok(BTreeSet::new()),
            _ if list.eq_ignore_ascii_case("ALL") => Ok(self.indexes.values().copied().collect()),
            _ => self.in_order(list).map(BTreeSet::from_iter),
        }
    }

    /// A set counts once, however often the list has it.
    pub(crate) fn in_order(self, list: &str) -> Result<Vec<u32>, SlurmError> {
        let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
        for name in hostlist::parse(list).map_err(|_| ESLURM_INVALID_NODE_NAME)? {
            if let Some(index) = self.indexes.get(&name) {
                found.push(*index);
            } else if seen.insert(name.clone()) {
                let members = self.members(&name).or(self.skips_unknown.then(Vec::new));
                found.extend(members.ok_or(ESLURM_INVALID_NODE_NAME)?);
            }
        }
        Ok(found)
    }

    fn members(self, name: &str) -> Option<Vec<u32>> {
        let conf = self.sets?;
        let set = conf.node_sets.iter().find(|set| set.name == name)?;
        Some(set.nodes.iter().filter_map(|at| self.indexes.get(&conf.nodes[*at as usize].name)).copied().collect())
    }
}
