//! Which devices a reservation gets, and the cores that go with them: `TRES=gres/gpu=3`.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_dialect::errno;
use muster_dialect::tres::TresName;
use muster_proto::durable::{PutReservation, ReservationFlag as Flag, ReservationRow, ReservedDevices, WantedDevices};

use super::nodes::sum;
use crate::cluster::command_result::Refusal;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;
use crate::policy::reservation::{Reservation, has_flag};
use crate::resources::GresKind;

/// What a node can give to the reservation.
struct Offer {
    node: u32,
    free: Vec<(GresKind, u32)>,
    free_cores: u32,
    /// The node's cores, and its devices of the wanted kinds, free or not.
    total: (u32, u32),
}

impl Cluster {
    /// Takes the devices from the first nodes that have them. `NodeCnt` spreads them evenly.
    pub(super) fn choose_devices(
        &self,
        row: &mut ReservationRow,
        command: &PutReservation,
        wanted: &WantedDevices,
    ) -> Result<(), Refusal> {
        self.check_wanted(row, wanted)?;
        let mut further = command.further_devices.clone();
        let mut names = BTreeSet::from([&wanted.name]);
        for other in &command.further_devices {
            self.check_wanted(row, other)?;
            if !names.insert(&other.name) {
                return Err(errno::ESLURM_NOT_SUPPORTED.into());
            }
        }
        let named = command.nodes.as_deref().filter(|names| !names.is_empty());
        let pool = self.pool_for(row, named)?;
        let nodes = match sum(&command.node_counts) {
            0 if wanted.per_node => named.map_or(1, |_| u32::try_from(pool.len()).unwrap_or(u32::MAX)),
            nodes => nodes,
        };
        let all = if wanted.per_node { wanted.count.saturating_mul(nodes) } else { wanted.count };
        if all < nodes {
            return Err(errno::ESLURM_INVALID_NODE_COUNT.into());
        }
        let (rivals, cores, mut left) = (self.rivals(row), sum(&command.core_counts), all);
        for node in pool.iter().filter_map(|index| self.nodes.get(*index)) {
            let offer = self.offer(row, &rivals, node, wanted);
            let nodes_left = nodes.saturating_sub(u32::try_from(row.nodes.len()).unwrap_or(u32::MAX));
            let count = if nodes == 0 { left.min(offer.count()) } else { left.div_ceil(nodes_left.max(1)) };
            let cores = match cores {
                0 => share(offer.total.0, count, offer.total.1).min(offer.free_cores),
                cores => share(cores, count, all),
            };
            let others: Vec<Offer> = further.iter().map(|other| self.offer(row, &rivals, node, other)).collect();
            let due: Vec<u32> = further.iter().map(|other| due_with(other, count, left)).collect();
            let has_others = others.iter().zip(&due).all(|(offer, due)| offer.count() >= *due);
            if has_others && (1..=offer.count()).contains(&count) && (1..=offer.free_cores).contains(&cores) {
                row.nodes.push(self.reserved_part(offer.node, cores)?);
                row.devices.extend(offer.take(count));
                left -= count;
                for ((other, offer), due) in further.iter_mut().zip(others).zip(due) {
                    row.devices.extend(offer.take(due));
                    if !other.per_node {
                        other.count -= due;
                    }
                }
            }
        }
        if left == 0 { Ok(()) } else { Err(errno::ESLURM_NODES_BUSY.into()) }
    }

    fn check_wanted(&self, row: &ReservationRow, wanted: &WantedDevices) -> Result<(), Refusal> {
        let kind = Some(wanted.r#type.clone()).filter(|kind| !kind.is_empty());
        let name = TresName::Gres { name: wanted.name.clone(), kind };
        if wanted.count == 0 || !self.inventory().tracked_tres.contains(&name) {
            return Err(errno::ESLURM_INVALID_TRES.into());
        }
        let contradicts = has_flag(row, Flag::PartNodes) || has_flag(row, Flag::AnyNodes);
        if contradicts { Err(errno::ESLURM_NOT_SUPPORTED.into()) } else { Ok(()) }
    }

    /// The nodes to choose from.
    fn pool_for(&self, row: &mut ReservationRow, named: Option<&str>) -> Result<BTreeSet<u32>, Refusal> {
        let Some(names) = named else {
            self.give_partition(row)?;
            if !self.reserved_features(row)?.counts.is_empty() {
                return Err(errno::ESLURM_INVALID_FEATURE.into());
            }
            return Ok(self.candidates(row)?.1.into_keys().collect());
        };
        let nodes = self.nodes_of(names)?;
        if self.partitions.get(&row.partition).is_some_and(|partition| !nodes.is_subset(&partition.nodes)) {
            return Err(errno::ESLURM_REQUESTED_NODES_NOT_IN_PARTITION.into());
        }
        row.flags.push(Flag::SpecNodes.into());
        row.flags.sort_unstable();
        Ok(nodes)
    }

    /// A node that shares its GPUs offers nothing: a part of a GPU would block the reserved one.
    fn offer(&self, row: &ReservationRow, rivals: &[Arc<Reservation>], node: &Node, wanted: &WantedDevices) -> Offer {
        let total = node.total_for_jobs();
        let is_wanted = |kind: &GresKind| {
            kind.name == wanted.name && (wanted.r#type.is_empty() || kind.kind == wanted.r#type) && !total.shares_gpus()
        };
        let mut ranked = Vec::from_iter(total.gres.iter().filter(|(kind, _)| is_wanted(kind)));
        ranked.sort_by_key(|(_, pool)| pool.rank);
        let kinds = || ranked.iter().copied();
        let devices = u32::try_from(kinds().map(|(_, pool)| pool.count).sum::<u64>()).unwrap_or(u32::MAX);
        Offer {
            node: node.index(),
            free: kinds().map(|(kind, _)| (kind.clone(), self.devices_left(row, rivals, node, kind))).collect(),
            free_cores: self.cores_left(row, rivals, node).unwrap_or(0),
            total: (total.cores, devices),
        }
    }
}

impl Offer {
    fn count(&self) -> u32 {
        self.free.iter().map(|(_, count)| *count).fold(0, u32::saturating_add)
    }

    fn take(self, mut wanted: u32) -> impl Iterator<Item = ReservedDevices> {
        self.free.into_iter().filter_map(move |(GresKind { name, kind }, free)| {
            let count = free.min(wanted);
            wanted -= count;
            (count != 0).then_some(ReservedDevices { node: self.node, name, r#type: kind, count })
        })
    }
}

/// The devices of another name on a node that gives `count` of the first name, of which `left` are still wanted.
fn due_with(other: &WantedDevices, count: u32, left: u32) -> u32 {
    if other.per_node { other.count } else { share(other.count, count, left).min(other.count) }
}

/// The cores that go with `count` of `all` devices: at least one.
fn share(cores: u32, count: u32, all: u32) -> u32 {
    let share = (u64::from(cores) * u64::from(count)).checked_div(all.into()).unwrap_or(0);
    u32::try_from(share).unwrap_or(u32::MAX).max(1)
}
