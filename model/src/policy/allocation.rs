//! Whether a job may get an allocation. The scheduler checks this before it places a job, and apply checks it again.

use std::borrow::Cow;

use muster_proto::durable::{Allocation, NodeAllocation, Request};

use crate::config::Partition;
use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::core_limits::{CoreLimits, includes_gpu};
use crate::policy::named_nodes::NamedNodes;
use crate::policy::partition::{node_counts, takes_count, wanted_cpus};
use crate::policy::partition_sizing::in_partition;
use crate::policy::reserved::Stay;
use crate::policy::topology::{are_close, blocked_by, exclusive_topology, follows_topology};
use crate::policy::{Conflict, Denial, Occupants, takes_user_nodes, takes_whole_nodes};
use crate::resources::{BitSet, GresKind, JobClass, Misfit, NodeFree, NodeTotal, devices_in};

/// The current state of a node.
#[derive(Clone, Debug)]
pub struct NodeNow<'a> {
    /// Resources that no job has.
    pub free: Cow<'a, NodeFree>,
    /// The jobs on the node.
    pub occupants: Occupants,
    /// CPUs that jobs of the same partition have there. Counted only if `MaxCPUsPerNode` limits them.
    pub partition_cpus: u32,
    /// Their cores that the job cannot have too. Collected only if `MaxCPUsPerSocket` limits them.
    pub partition_cores: BitSet,
    /// Cores that reservations leave to the job; `None`: there are no reservations.
    pub open_cores: Option<u32>,
    /// Devices that reservations leave to the job, of the kinds that they have there.
    pub open_devices: Vec<(GresKind, u32)>,
}

/// The nodes in a plan under construction, or in the newest state.
pub trait Nodes {
    /// `node` is its index, `partition` and `stay` are those of the job. `None`: the node takes no new work.
    fn now(&self, node: u32, partition: &Partition, stay: &Stay) -> Option<NodeNow<'_>>;

    /// Whether a job has resources on the node, also if that takes no new work.
    fn has_jobs(&self, position: u32) -> bool;

    /// One of these nodes that a job with `--exclusive=topo` keeps from other jobs.
    fn first_blocked(&self, positions: &[u32]) -> Option<u32>;
}

/// Whether a job of `class` may get `allocation` in `partition`.
pub fn accepts(
    class: &JobClass,
    partition: &InventoryPartition,
    inventory: &Inventory,
    allocation: &Allocation,
    stay: &Stay,
    nodes: &impl Nodes,
) -> Result<(), Denial> {
    let (request, rules) = (&class.request, &partition.rules);
    check_size(&in_partition(request, partition, inventory), rules, allocation)?;
    check_names(request, inventory, allocation)?;
    let whole = allocation.whole_nodes || takes_whole_nodes(request, rules, inventory.select);
    let mut seen = BitSet::default();
    for share in &allocation.nodes {
        let conflict = |conflict| Denial::Node(share.node, conflict);
        // Not by index: those grow without end where nodes come and go.
        let position = inventory.position_of(share.node).ok_or(conflict(Conflict::Unusable))?;
        if seen.contains(position) {
            return Err(conflict(Conflict::Twice));
        }
        seen.insert(position);
        let total = &inventory.node_type(position).total;
        let share = &*without_system_cores(request, share, total);
        let now = nodes.now(share.node, rules, stay).filter(|_| rules.nodes.contains(&share.node));
        let now = now.ok_or(conflict(Conflict::Unusable))?;
        check_free(share, &now.free, inventory).map_err(conflict)?;
        check_core_limits(CoreLimits::new(partition, whole), share, total, &now).map_err(conflict)?;
        if now.open_cores.is_some_and(|open| BitSet::from_bytes(&share.cores).len() > open)
            || now.open_devices.iter().any(|(kind, open)| devices_in(share, kind) > *open)
        {
            return Err(conflict(Conflict::Reserved));
        }
        check_occupants(class, rules, share, &now, whole).map_err(conflict)?;
        if !allocation.features.is_empty() {
            check_features(class, inventory, &allocation.features, share, &now).map_err(conflict)?;
        }
    }
    let positions: Vec<u32> = inventory.positions_in(allocation).collect();
    if (follows_topology(request, partition, inventory) && !are_close(request, partition, &positions))
        || allocation.exclusive_topology != exclusive_topology(request, partition)
    {
        return Err(Denial::AllocationTopology);
    }
    if let Some(position) = nodes.first_blocked(&positions) {
        return Err(Denial::Node(inventory.node(position).index, Conflict::Blocked));
    }
    check_leaves(rules, inventory, allocation, stay, nodes)
}

/// The nodes that a job would block have no job. Unless it runs in a reservation, they are not reserved either.
fn check_leaves(
    rules: &Partition,
    inventory: &Inventory,
    allocation: &Allocation,
    stay: &Stay,
    nodes: &impl Nodes,
) -> Result<(), Denial> {
    blocked_by(allocation, inventory).into_iter().try_for_each(|position| {
        let index = inventory.node(position).index;
        match nodes.now(index, rules, stay).filter(|_| allocation.reservation.is_empty()) {
            _ if nodes.has_jobs(position) => Err(Denial::Node(index, Conflict::Shared)),
            Some(now) if now.open_cores.is_some_and(|open| open < now.free.cores.len()) => {
                Err(Denial::Node(index, Conflict::Reserved))
            }
            _ => Ok(()),
        }
    })
}

fn check_size(request: &Request, rules: &Partition, allocation: &Allocation) -> Result<(), Denial> {
    let cpus: u64 = allocation.nodes.iter().map(|share| u64::from(share.cpus)).sum();
    let enough = request.overcommit || cpus >= wanted_cpus(request);
    let nodes = allocation.nodes.len() as u32;
    let allowed = node_counts(request, rules).contains(&nodes) && takes_count(&request.options().node_counts, nodes);
    if enough && allowed { Ok(()) } else { Err(Denial::AllocationSize) }
}

fn check_names(request: &Request, inventory: &Inventory, allocation: &Allocation) -> Result<(), Denial> {
    let has = |position: &u32| allocation.nodes.iter().any(|share| share.node == inventory.node(*position).index);
    let NamedNodes { required, excluded } = NamedNodes::of(request, inventory).ok_or(Denial::AllocationNames)?;
    let is_excluded = |share: &NodeAllocation| {
        inventory.position_of(share.node).is_some_and(|it| excluded.binary_search(&it).is_ok())
    };
    if required.iter().all(has) && !allocation.nodes.iter().any(is_excluded) {
        Ok(())
    } else {
        Err(Denial::AllocationNames)
    }
}

/// `--core-spec` may take the cores of the system. They are never counted as free, and such a job has the whole node.
fn without_system_cores<'a>(
    request: &Request,
    share: &'a NodeAllocation,
    total: &NodeTotal,
) -> Cow<'a, NodeAllocation> {
    if total.system_cores.is_empty() || request.spec_cores().is_none() {
        return Cow::Borrowed(share);
    }
    let mut cores = BitSet::from_bytes(&share.cores);
    cores.subtract(&total.system_cores);
    Cow::Owned(NodeAllocation { cores: cores.to_bytes().into(), cpus: share.cpus.min(total.cpus), ..share.clone() })
}

fn check_free(share: &NodeAllocation, free: &NodeFree, inventory: &Inventory) -> Result<(), Conflict> {
    if BitSet::from_bytes(&share.cores).is_empty() {
        return Err(Conflict::Cores);
    }
    free.fits(share, inventory.counts_memory).map_err(|misfit| match misfit {
        Misfit::Cores => Conflict::Cores,
        Misfit::Memory => Conflict::Memory,
        Misfit::Gres => Conflict::Gres,
    })
}

fn check_core_limits(
    limits: CoreLimits,
    share: &NodeAllocation,
    total: &NodeTotal,
    now: &NodeNow,
) -> Result<(), Conflict> {
    if !limits.hold_on(total) {
        return Ok(());
    }
    let cores = BitSet::from_bytes(&share.cores);
    let allowed = limits.allowed(cores.clone(), total, |gpu| includes_gpu(&share.gres, gpu), &now.partition_cores);
    if cores.is_subset(&allowed) { Ok(()) } else { Err(Conflict::Cores) }
}

/// Features never change under another job.
fn check_features(
    class: &JobClass,
    inventory: &Inventory,
    features: &[String],
    share: &NodeAllocation,
    now: &NodeNow,
) -> Result<(), Conflict> {
    let node_type = inventory.node_type(inventory.position_of(share.node).ok_or(Conflict::Unusable)?);
    let may_change = now.occupants.is_empty() && inventory.may_change_features(class.user, &class.user_name);
    if node_type.has_active(features) || (may_change && node_type.offers(features)) {
        Ok(())
    } else {
        Err(Conflict::Feature)
    }
}

fn check_occupants(
    class: &JobClass,
    rules: &Partition,
    share: &NodeAllocation,
    now: &NodeNow,
    whole: bool,
) -> Result<(), Conflict> {
    let cpus = now.partition_cpus.saturating_add(share.cpus);
    if rules.max_cpus_per_node.is_some_and(|max| cpus > max) {
        return Err(Conflict::PartitionCpus);
    }
    if !now.occupants.admit_user(class.user, takes_user_nodes(&class.request, rules)) {
        return Err(Conflict::OtherUser);
    }
    if now.occupants.admit_beside(whole) { Ok(()) } else { Err(Conflict::Shared) }
}
