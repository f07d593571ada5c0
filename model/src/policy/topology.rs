//! What the topology of a partition demands of a job, and what `--exclusive=topo` keeps from other jobs.

use std::collections::BTreeSet;

use muster_proto::durable::{Allocation, JobSpec, Request, Sharing};

use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::Denial;
use crate::policy::blocks::{BlockRule, Segments};

/// The name of the topology whose leaves the job has alone. Empty: that is flat, so the job has only its nodes alone.
pub fn exclusive_topology(request: &Request, partition: &InventoryPartition) -> Option<String> {
    let name = || partition.topology.as_ref().map_or_else(String::new, |it| it.name.clone());
    (request.sharing() == Sharing::Topo || partition.rules.exclusive_topo).then(name)
}

/// The positions of the nodes that an allocation keeps from other jobs, also its own. Empty without `--exclusive=topo`.
pub(crate) fn blocked_by(allocation: &Allocation, inventory: &Inventory) -> Vec<u32> {
    blocked_around(allocation.exclusive_topology.as_deref(), inventory.positions_in(allocation), inventory)
}

/// The same for a job on these nodes, with its [`exclusive_topology`].
pub(crate) fn blocked_around(
    name: Option<&str>,
    positions: impl Iterator<Item = u32>,
    inventory: &Inventory,
) -> Vec<u32> {
    let Some(name) = name else { return Vec::new() };
    let mut all: BTreeSet<u32> = positions.collect();
    if let Some(topology) = inventory.topologies.get(name) {
        all.extend(topology.leaves_of(all.iter().copied()).into_iter().flat_map(|leaf| topology.members(leaf)));
    }
    all.into_iter().collect()
}

/// Whether the topology chooses the job's nodes. With `TopoOptional`, a tree does so only if the job asks for switches.
pub(crate) fn follows_topology(request: &Request, partition: &InventoryPartition, inventory: &Inventory) -> bool {
    !inventory.are_trees_optional
        || request.options().switches != 0
        || partition.topology.as_ref().is_some_and(|it| it.has_blocks())
        || exclusive_topology(request, partition).is_some()
}

/// Whether these nodes may run the job together.
pub(super) fn are_close(request: &Request, partition: &InventoryPartition, positions: &[u32]) -> bool {
    match partition.topology.as_ref().filter(|_| partition.is_divided && positions.len() > 1) {
        Some(blocks) if blocks.has_block_rules() => {
            let rule = BlockRule::new(blocks, Segments::of(request), positions.len() as u32);
            rule.is_some_and(|rule| rule.has_room(positions.iter().copied()))
        }
        Some(tree) => tree.connects(positions.iter().copied()),
        None => true,
    }
}

/// Checks `--segment` against `-N` and `-w`, unless the job may run in a partition without blocks.
pub(crate) fn check_segments(spec: &JobSpec, inventory: &Inventory) -> Result<(), Denial> {
    let (request, size) = (&spec.request, spec.request.options().segment_size);
    let topology_of = |name| inventory.partitions.get(name)?.topology.as_ref();
    let has_blocks = |name| topology_of(name).is_some_and(|it| it.has_block_rules());
    if size == 0 || request.min_nodes <= size || !spec.policy.partitions.split(',').all(has_blocks) {
        return Ok(());
    }
    if request.max_nodes != 0 && request.max_nodes / size * size < request.min_nodes {
        return Err(Denial::SegmentSize);
    }
    let named = inventory.known_positions_of(&request.required_nodes).len() as u32;
    if (1..request.min_nodes).contains(&named) { Err(Denial::SegmentNodes) } else { Ok(()) }
}

/// What the topology demands of a waiting job in a partition, as sentences for `muster why`.
pub fn demands(request: &Request, partition: &InventoryPartition) -> Vec<String> {
    let Some(topology) = &partition.topology else { return Vec::new() };
    let rule = BlockRule::new(topology, Segments::of(request), request.min_nodes).filter(|_| request.min_nodes > 1);
    let alone =
        exclusive_topology(request, partition).map(|_| "blocks or leaf switches without any other job".to_owned());
    let all = rule.map(|rule| rule.describe()).into_iter().chain(alone);
    all.map(|what| format!("In topology {} it needs {what}.", topology.name)).collect()
}
