//! The nodes that the functions of a host list stand for. Apply never sees one: the leader replaces them first.

use muster_dialect::hostlist;

use crate::inventory::Inventory;

impl Inventory {
    /// The list with nodes in place of its functions. `None`: it has none, or one that is not valid.
    pub fn expand_functions(&self, list: &str) -> Option<String> {
        hostlist::replace_functions(list, |item| {
            // As in Slurm, a block and a switch are the same here, and only the default topology counts.
            let positions = match hostlist::function(item)? {
                ("feature", name) => self.with_feature(name),
                ("block" | "switch", name) => self.below(name)?,
                ("blockwith" | "switchwith", node) => self.in_leaf_of(node)?,
                _ => return None,
            };
            Some(positions.into_iter().map(|position| self.node(position).name.clone()).collect())
        })
    }

    fn with_feature(&self, name: &str) -> Vec<u32> {
        let wanted = [name.to_owned()];
        self.positions.values().copied().filter(|position| self.node_type(*position).offers(&wanted)).collect()
    }

    fn below(&self, name: &str) -> Option<Vec<u32>> {
        let (conf, topology) = (&self.layout.cluster_default()?.conf, self.default_topology()?);
        if topology.has_blocks() {
            let block = conf.blocks.iter().position(|(block, _)| block == name)?;
            return Some(topology.members(block).to_vec());
        }
        let switch = conf.switches.iter().find(|switch| switch.name == name)?;
        Some(switch.leaves.iter().flat_map(|leaf| topology.members(*leaf)).copied().collect())
    }

    fn in_leaf_of(&self, node: &str) -> Option<Vec<u32>> {
        let (topology, position) = (self.default_topology()?, *self.positions.get(node)?);
        Some(topology.members(topology.leaf_of[position as usize]).to_vec())
    }
}
