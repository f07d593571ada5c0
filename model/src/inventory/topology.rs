//! Which nodes are close to each other: the switches or blocks of one topology.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::conf::{NamedTopology, TopologyConf, TopologyKind};

/// A tree or a block topology. A *leaf* is a switch with nodes, or a block.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Topology {
    pub(crate) name: String,
    /// By position. A node that is in several leaves counts for the first. Those in none form a leaf of their own.
    pub(crate) leaf_of: Vec<usize>,
    /// From the leaves upwards: the sets of leaves within which a job may lie.
    pub(crate) levels: Vec<BTreeSet<Vec<usize>>>,
    /// For blocks, by level: a job with up to so many nodes must not use a higher level.
    pub(crate) block_sizes: Vec<u32>,
    /// By leaf: the positions of its nodes, ascending.
    members: Vec<Vec<u32>>,
    /// By leaf: the switches from the top down to it, or the name of the block.
    paths: Vec<String>,
}

impl Topology {
    /// `None`: all nodes are equally close.
    pub(super) fn of(named: &NamedTopology, positions: &BTreeMap<String, u32>) -> Option<Self> {
        let conf = &named.conf;
        let (mut topology, leaves): (Self, Vec<&Vec<String>>) = match named.kind {
            TopologyKind::Tree => (Self::tree(conf), conf.switches.iter().map(|switch| &switch.nodes).collect()),
            TopologyKind::Block => (Self::blocks(conf), conf.blocks.iter().map(|(_, nodes)| nodes).collect()),
            TopologyKind::Flat => return None,
        };
        topology.leaf_of = vec![leaves.len(); positions.len()];
        for (leaf, nodes) in leaves.iter().enumerate().rev() {
            nodes.iter().filter_map(|name| positions.get(name)).for_each(|at| topology.leaf_of[*at as usize] = leaf);
        }
        topology.levels.first_mut()?.insert(vec![leaves.len()]);
        let mut members = vec![Vec::new(); leaves.len()];
        (0..)
            .zip(&topology.leaf_of)
            .filter(|(_, leaf)| **leaf < leaves.len())
            .for_each(|(at, leaf)| members[*leaf].push(at));
        Some(Self { name: named.name.clone(), members, ..topology })
    }

    /// Whether some sets of these nodes cannot run a job together.
    pub(super) fn restricts(&self, positions: &[u32]) -> bool {
        self.has_block_rules() || !self.connects(positions.iter().copied())
    }

    /// Whether one switch is above all these nodes.
    pub(crate) fn connects(&self, positions: impl Iterator<Item = u32>) -> bool {
        let used = self.leaves_of(positions);
        self.levels.iter().rev().flatten().any(|leaves| used.iter().all(|leaf| leaves.binary_search(leaf).is_ok()))
    }

    /// Whether jobs follow a `BlockRule`.
    pub(crate) fn has_block_rules(&self) -> bool {
        !self.block_sizes.is_empty()
    }

    /// The leaf of the nodes that the topology does not name. It is the last one.
    pub(crate) fn outside_leaf(&self) -> usize {
        self.members.len()
    }

    /// The positions of a leaf's nodes. Empty for the outside leaf, whose nodes share nothing.
    pub(crate) fn members(&self, leaf: usize) -> &[u32] {
        self.members.get(leaf).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn leaves_of(&self, positions: impl Iterator<Item = u32>) -> BTreeSet<usize> {
        positions.map(|position| self.leaf_of[position as usize]).collect()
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
        let paths = conf.blocks.iter().map(|(name, _)| name.clone()).collect();
        Self { levels, block_sizes: conf.block_sizes.clone(), paths, ..Self::default() }
    }

    /// Whether its leaves are blocks.
    pub fn has_blocks(&self) -> bool {
        !self.block_sizes.is_empty()
    }

    /// The switches above the node at `position`, from the top, as in `top.s1`, or its block. Empty: none.
    pub fn path_to(&self, position: u32) -> &str {
        self.paths.get(self.leaf_of[position as usize]).map_or("", String::as_str)
    }
}
