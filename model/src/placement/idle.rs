//! What nodes could run if they were idle and up.

use muster_proto::durable::{Allocation, NodeAllocation};

use crate::inventory::{ByType, Inventory, InventoryPartition, TypeFilter};
use crate::placement::capacity::{self, Capacity, FreeNode};
use crate::placement::layout::Candidate;
use crate::placement::request::ResourceRequest;
use crate::placement::{choice, gres};
use crate::resources::{BitSet, NodeTotal};

/// Whether a node has the sockets, cores and threads of `-B`.
pub(crate) fn has_shape(request: &ResourceRequest, total: &NodeTotal) -> bool {
    total.sockets >= request.sockets
        && total.cores_per_socket >= request.cores_per_socket
        && total.threads_per_core >= request.threads_per_core
}

/// How much of a job an idle node of each type can take; `None`: nothing.
pub(crate) fn type_capacities(request: &ResourceRequest, inventory: &Inventory) -> ByType<Capacity> {
    let (constraint, tmp_disk_mib) = (&request.constraint, request.tmp_disk_mib);
    let may_change_features = request.may_change_features && !constraint.sets.is_empty();
    let filter = TypeFilter { features: constraint.text.clone(), may_change_features, tmp_disk_mib };
    let types = inventory.types_that(&filter, |it| {
        constraint.admits(&it.features)
            && (constraint.sets.is_empty() || constraint.sets.iter().any(|set| request.gets_features(set, it)))
            && it.total.tmp_disk_mib >= tmp_disk_mib
    });
    ByType::new(types, |node_type| {
        let total = &inventory.node_types[node_type as usize].total;
        let serves =
            has_shape(request, total) && request.uncounted_gres.iter().all(|it| gres::offers_uncounted(total, it));
        if serves { with_offer(request, total, |offer| capacity::capacity(request, offer)) } else { None }
    })
}

/// All nodes of the partition that could run part of the job if they were idle and up.
pub(crate) fn idle_candidates(
    request: &ResourceRequest,
    inventory: &Inventory,
    partition: &InventoryPartition,
    capacities: &ByType<Capacity>,
) -> Vec<Candidate> {
    let serves = |&position: &u32| {
        let capacity = capacities.get(inventory.node(position).node_type)?;
        request.excluded.binary_search(&position).is_err().then_some((position, capacity))
    };
    partition.positions.iter().filter_map(serves).collect()
}

/// What the job would get in the partition.
pub(crate) fn allocation(
    request: &ResourceRequest,
    inventory: &Inventory,
    partition: &InventoryPartition,
) -> Option<Allocation> {
    let candidates = idle_candidates(request, inventory, partition, &type_capacities(request, inventory));
    let mut nodes: Vec<NodeAllocation> = Vec::new();
    for (position, portion) in choice::choose(request, inventory, &candidates)? {
        let node = inventory.node(position).index;
        let total = &inventory.node_type(position).total;
        nodes.push(with_offer(request, total, |offer| capacity::allocate(request, offer, node, portion))?);
    }
    Some(Allocation { partition: partition.rules.name.clone(), nodes, ..Allocation::default() })
}

fn with_offer<T>(request: &ResourceRequest, total: &NodeTotal, work: impl FnOnce(FreeNode) -> T) -> T {
    work(FreeNode {
        select: request.select,
        total,
        free: &total.free(),
        cpus_left: request.cpus_per_node_max,
        partition_cores: &BitSet::default(),
    })
}
