//! What a starting job gets because of the network: the order of its nodes, and its IMEX channels.

use muster_dialect::conf::parameters::{BLOCK_AS_NODE_RANK, SWITCH_AS_NODE_RANK};
use muster_proto::durable::{Allocation, JobSpec};

use crate::cluster::tables::cluster::Cluster;

/// The word of `--network` with which each segment has a channel of its own.
const CHANNEL_FOR_EACH_SEGMENT: &str = "unique-channel-per-segment";

impl Cluster {
    /// `SwitchAsNodeRank`, `BlockAsNodeRank`: the nodes of a leaf become neighbours, in the order of the topology's file.
    pub(super) fn rank_nodes(&self, allocation: &mut Allocation) {
        let inventory = self.borrow_inventory();
        let Some((topology, config)) = inventory.default_topology().zip(self.config()) else { return };
        let word = if topology.has_blocks() { BLOCK_AS_NODE_RANK } else { SWITCH_AS_NODE_RANK };
        if config.conf.has_word(&word) {
            allocation
                .nodes
                .sort_by_key(|part| inventory.position_of(part.node).map(|at| topology.leaf_of[at as usize]));
        }
    }

    /// The channel of each node of the allocation. Empty: the site has none. `Err`: too few are free.
    ///
    /// A channel is free when no node of its job is left, because a process that still lives could reach the next job's memory.
    pub(super) fn imex_channels(&self, spec: &JobSpec, allocation: &Allocation) -> Result<Vec<u32>, String> {
        let count = self.config().and_then(|config| config.conf.imex_channels());
        let Some(count) = count.filter(|_| !spec.request.external) else {
            return Ok(Vec::new());
        };
        let segments = self.segments_of(spec, allocation);
        let needed = segments.iter().max().map_or(0, |last| last + 1);
        // NVIDIA's driver gives channel 0 to processes outside of jobs.
        let free: Vec<u32> = (1..count).filter(|channel| !self.jobs.uses_imex_channel(*channel)).take(needed).collect();
        let channels: Option<Vec<u32>> = segments.iter().map(|segment| free.get(*segment).copied()).collect();
        channels.ok_or_else(|| "all IMEX channels are in use".to_owned())
    }

    /// For each node of the allocation, the number of the part of the job that shares a channel.
    fn segments_of(&self, spec: &JobSpec, allocation: &Allocation) -> Vec<usize> {
        let (inventory, size) = (self.borrow_inventory(), spec.request.options().segment_size as usize);
        let mut segments = vec![0; allocation.nodes.len()];
        let topology = inventory.partitions.get(&allocation.partition).and_then(|it| it.topology.as_ref());
        let is_wanted = size != 0 && spec.network.split(',').any(|word| word == CHANNEL_FOR_EACH_SEGMENT);
        let Some(blocks) = topology.filter(|it| is_wanted && it.has_blocks()) else { return segments };
        let mut order: Vec<usize> = (0..segments.len()).collect();
        order.sort_by_key(|at| inventory.position_of(allocation.nodes[*at].node).map(|it| blocks.leaf_of[it as usize]));
        for (rank, at) in order.into_iter().enumerate() {
            segments[at] = rank / size;
        }
        segments
    }
}
