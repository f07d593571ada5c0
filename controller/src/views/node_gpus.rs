//! How many GPUs of a node are allocated, and how many a job could get now.

use muster_dialect::tres::GPU;
use muster_model::cluster::{Cluster, Node};
use muster_model::policy::reservation::Reservation;
use muster_model::policy::reserved::{Stay, open_cores, open_devices};
use muster_model::resources::{BitSet, GresKind, devices_in};
use muster_proto::durable::NodeAllocation;
use muster_proto::wire::GpuCounts;

use super::derived_fields::narrow;

/// One item for each type. `is_blocked`: a job with `--exclusive=topo` keeps others from the node.
pub(super) fn counts(cluster: &Cluster, node: &Node, is_blocked: bool, now_ms: u64) -> Vec<GpuCounts> {
    let (free, reservations) = (node.free_for_jobs(), cluster.reservations.in_force());
    let stay = Stay::new(None, now_ms, 0);
    let used_cores = |of: &Reservation| held_in(cluster, node, of).map(|it| BitSet::from_bytes(&it.cores).len()).sum();
    let used_devices =
        |of: &Reservation, kind: &GresKind| held_in(cluster, node, of).map(|it| devices_in(it, kind)).sum();
    let takes_jobs = node.is_usable()
        && node.is_awake()
        && !is_blocked
        && (free.mem_mib != 0 || !cluster.inventory().counts_memory)
        && open_cores(reservations, node.index(), free.cores.len(), &stay, used_cores) != 0;
    let unreserved = open_devices(reservations, node.index(), &free, &stay, used_devices);
    let mut types: Vec<_> = node.total().gres.iter().filter(|(of, _)| of.name == GPU).collect();
    types.sort_by_key(|(_, pool)| pool.rank);
    let count = |of: &GresKind, total: u32| {
        let left = free.gres.get(of).map_or(0, |pool| narrow(pool.count));
        let open = unreserved.iter().find(|(kind, _)| kind == of).map_or(left, |(_, open)| *open);
        let free = if takes_jobs { open } else { 0 };
        GpuCounts { r#type: of.kind.clone(), total, allocated: total.saturating_sub(left), free }
    };
    types.into_iter().map(|(of, pool)| count(of, narrow(pool.count))).collect()
}

/// What the jobs that run in a reservation have of the node.
fn held_in<'a>(
    cluster: &'a Cluster,
    node: &'a Node,
    reservation: &'a Reservation,
) -> impl Iterator<Item = &'a NodeAllocation> {
    let is_in =
        |sluid: u64| cluster.jobs.get(sluid).is_some_and(|job| job.own_reservation() == Some(&reservation.row.name));
    node.allocations.iter().filter(move |(sluid, _)| is_in(**sluid)).map(|(_, allocation)| allocation)
}
