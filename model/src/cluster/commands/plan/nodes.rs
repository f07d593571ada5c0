//! The nodes in the newest state, as a job sees them that is about to start.

use muster_proto::durable::NodeAllocation;

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::can_wait;
use crate::config::Partition;
use crate::policy::allocation::{NodeNow, Nodes};
use crate::policy::cores::{Newcomer, Tenant};
use crate::policy::reservation::Reservation;
use crate::policy::reserved::{Stay, open_cores, open_devices};
use crate::policy::{Extent, Occupants, has_user_nodes};
use crate::resources::{BitSet, GresKind, devices_in};

/// See the module.
pub(super) struct NodesFor<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) newcomer: Newcomer<'a>,
}

impl NodesFor<'_> {
    fn tenant<'t>(&'t self, sluid: u64, share: &'t NodeAllocation) -> Option<Tenant<'t>> {
        let (job, attempt) = self.cluster.placed(sluid)?;
        let reservation = job.own_reservation().and_then(|name| self.cluster.reservations.in_force().get(name));
        Some(Tenant {
            party: self.cluster.party(job),
            cores: &share.cores,
            mates: attempt.core_mates,
            reservation: reservation.map_or(0, |it| it.row.id),
            can_wait: can_wait(attempt),
        })
    }
}

/// The jobs on a node count with the values from their start, because their partition may have changed since.
impl Nodes for NodesFor<'_> {
    fn has_jobs(&self, position: u32) -> bool {
        let node = self.cluster.nodes.get(self.cluster.borrow_inventory().node(position).index);
        node.is_some_and(|node| !node.allocations.is_empty())
    }

    fn first_blocked(&self, positions: &[u32]) -> Option<u32> {
        self.cluster.nodes.blocked(self.cluster.borrow_inventory(), positions.iter().copied()).iter().next()
    }

    fn now(&self, node: u32, partition: &Partition, stay: &Stay) -> Option<NodeNow<'_>> {
        let node = self.cluster.nodes.get(node).filter(|node| node.is_usable())?;
        let open = self.newcomer.open_cores(node.allocations.iter().filter_map(|(sluid, it)| self.tenant(*sluid, it)));
        let (mut occupants, mut partition_cpus) = (Occupants::default(), 0);
        let mut partition_cores = BitSet::default();
        let mut reserved: Vec<(&str, BitSet, &NodeAllocation)> = Vec::new();
        for (sluid, share) in &node.allocations {
            let Some((job, attempt)) = self.cluster.placed(*sluid) else { continue };
            let Some(allocation) = &attempt.allocation else { continue };
            let extent = Extent::of(&share.cores, allocation.whole_nodes, &open);
            occupants.add(job.spec().identity.uid, has_user_nodes(job.request(), allocation), extent);
            if partition.max_cpus_per_node.is_some() && allocation.partition == partition.name {
                partition_cpus += share.cpus;
            }
            if partition.max_cpus_per_socket.is_some() && allocation.partition == partition.name {
                partition_cores.add(&BitSet::from_bytes(&share.cores));
            }
            if !allocation.reservation.is_empty() {
                reserved.push((&allocation.reservation, BitSet::from_bytes(&share.cores), share));
            }
        }
        partition_cores.subtract(&open);
        let (mut free, all) = (node.free_for_jobs(), self.cluster.reservations.in_force());
        if !open.is_empty() {
            free.to_mut().open(&open, &node.total_for_jobs());
        }
        let used = |of: &Reservation| {
            let cores =
                reserved.iter().filter(|(name, ..)| *name == of.row.name).flat_map(|(_, cores, _)| cores.iter());
            cores.filter(|core| !open.contains(*core)).collect::<BitSet>().len()
        };
        let open_cores = (!all.0.is_empty()).then(|| open_cores(all, node.index(), free.cores.len(), stay, used));
        let used = |of: &Reservation, kind: &GresKind| {
            reserved.iter().filter(|(name, ..)| *name == of.row.name).map(|(.., share)| devices_in(share, kind)).sum()
        };
        let open_devices = open_devices(all, node.index(), &free, stay, used);
        Some(NodeNow { free, occupants, partition_cpus, partition_cores, open_cores, open_devices })
    }
}
