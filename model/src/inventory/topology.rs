//! Which nodes are close to each other: the switches or blocks of topology.conf.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::conf::{Config, TopologyConf};

/// See the module. A *leaf* is a switch with nodes, or a block.
#[derive(Clone, Debug, Default)]
pub struct Topology {
    /// By position. A node that is in several leaves counts for the first. Those in none form a leaf of their own.
    pub(crate) leaf_of: Vec<usize>,
    /// From the leaves upwards: the sets of leaves within which a job may lie.
    pub(crate) levels: Vec<BTreeSet<Vec<usize>>>,
    /// For blocks, by level: a job with up to so many nodes must not use a higher level.
    pub(crate) block_sizes: Vec<u32>,
    /// Whether some sets of nodes cannot run a job together.
    pub(crate) restricts: bool,
    /// For a tree, by leaf: the switches from the top down to it.
    paths: Vec<String>,
}

impl Topology {
    /// `None`: the site has none.
    pub(super) fn of(config: &Config, positions: &BTreeMap<String, u32>) -> Option<Self> {
        let conf = &config.topology;
        let (mut topology, leaves): (Self, Vec<&Vec<String>>) = match config.topology_plugin.as_str() {
            "topology/tree" => (Self::tree(conf), conf.switches.iter().map(|switch| &switch.nodes).collect()),
            "topology/block" => (Self::blocks(conf), conf.blocks.iter().map(|(_, nodes)| nodes).collect()),
            _ => return None,
        };
        topology.leaf_of = vec![leaves.len(); positions.len()];
        for (leaf, nodes) in leaves.iter().enumerate().rev() {
            nodes.iter().filter_map(|name| positions.get(name)).for_each(|at| topology.leaf_of[*at as usize] = leaf);
        }
        topology.levels.first_mut()?.insert(vec![leaves.len()]);
        let used: BTreeSet<usize> = topology.leaf_of.iter().copied().collect();
        let has_all = |leaves: &Vec<usize>| used.iter().all(|leaf| leaves.binary_search(leaf).is_ok());
        topology.restricts = !topology.block_sizes.is_empty() || !topology.levels.iter().flatten().any(has_all);
        Some(topology)
    }

    fn tree(conf: &TopologyConf) -> Self {
        let height = conf.switches.iter().map(|switch| switch.level as usize + 1).max().unwrap_or(0);
        let mut levels = vec![BTreeSet::new(); height];
        let mut above: Vec<BTreeMap<u32, Vec<&str>>> = vec![BTreeMap::new(); conf.switches.len()];
        for switch in &conf.switches {
            levels[switch.level as usize].insert(switch.leaves.iter().copied().collect());
            switch.leaves.iter().for_each(|leaf| above[*leaf].entry(switch.level).or_default().push(&switch.name));
        }
        let path = |by_level: &BTreeMap<u32, Vec<&str>>| {
            by_level.values().rev().map(|names| muster_dialect::hostlist::fold(names)).collect::<Vec<_>>().join(".")
        };
        Self { levels, paths: above.iter().map(path).collect(), ..Self::default() }
    }

    /// A larger block consists of neighbours in the file. Jobs above the largest size may use any blocks.
    fn blocks(conf: &TopologyConf) -> Self {
        let Some(base) = conf.block_sizes.first() else { return Self::default() };
        let all: Vec<usize> = (0..conf.blocks.len()).collect();
        let widths = conf.block_sizes.iter().map(|size| (size / base) as usize).chain([usize::MAX]);
        let levels = widths.map(|width| all.chunks(width).map(<[usize]>::to_vec).collect()).collect();
        Self { levels, block_sizes: conf.block_sizes.clone(), ..Self::default() }
    }

    /// The switches above the node at `position`, from the top: `top.s1`. Empty: none.
    pub fn switches_above(&self, position: u32) -> &str {
        self.paths.get(self.leaf_of[position as usize]).map_or("", String::as_str)
    }
}
