//! Which nodes and cores a reservation gets.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::errno;
use muster_proto::durable::{PutReservation, ReservationFlag as Flag, ReservationRow, ReservedNode};

use crate::cluster::command_result::Refusal;
use crate::cluster::feature::Feature;
use crate::cluster::lifecycle::reserved_nodes::indexes;
use crate::cluster::tables::cluster::Cluster;
use crate::placement::blocks::closest;
use crate::policy::blocks::{BlockRule, Segments};
use crate::policy::reservation::{has_flag, repetition};

impl Cluster {
    /// Chooses the nodes anew if the command says something about them, else checks that they are free at the new time.
    pub(super) fn set_nodes(
        &self,
        row: &mut ReservationRow,
        command: &PutReservation,
        before: Option<&ReservationRow>,
    ) -> Result<(), Refusal> {
        let counts = !command.node_counts.is_empty() || !command.core_counts.is_empty() || command.devices.is_some();
        row.features = command.features.clone().unwrap_or_else(|| row.features.clone());
        row.partition = command.partition.clone().unwrap_or_else(|| row.partition.clone());
        let partition = self.partitions.get(&row.partition);
        if command.partition.is_some() && !row.partition.is_empty() && partition.is_none() {
            return Err(errno::ESLURM_INVALID_PARTITION_NAME.into());
        }
        let leaves = command.partition.is_some() && partition.is_some_and(|it| !indexes(row).is_subset(&it.nodes));
        let has_features = command.features.as_ref().is_some_and(|it| !it.is_empty());
        match before {
            Some(before) if !(counts || command.nodes.is_some() || leaves || has_features) => {
                let times = |it: &ReservationRow| (it.start_ms, it.end_ms, repetition(it));
                if times(before) == times(row) { Ok(()) } else { Ok(self.check_free(row, &row.nodes)?) }
            }
            Some(before) if asks_for_parts(command) || has_parts(before) => {
                Err(errno::ESLURM_CORE_RESERVATION_UPDATE.into())
            }
            _ => match &command.devices {
                Some(wanted) => self.choose_devices(row, command, wanted),
                None => self.choose_nodes(row, command, counts || command.nodes.is_some()),
            },
        }
    }

    fn choose_nodes(
        &self,
        row: &mut ReservationRow,
        command: &PutReservation,
        wants_nodes: bool,
    ) -> Result<(), Refusal> {
        row.flags.retain(|flag| ![Flag::SpecNodes, Flag::AllNodes].map(i32::from).contains(flag));
        if has_flag(row, Flag::AnyNodes) && row.licenses.is_empty() {
            return Err(errno::ESLURM_RESERVATION_INVALID.into());
        }
        if has_flag(row, Flag::AnyNodes) && !wants_nodes {
            return Ok(());
        }
        row.nodes = match command.nodes.as_deref() {
            Some(names)
                if !names.is_empty() && (command.node_counts.is_empty() || self.takes_all_named(row, command)) =>
            {
                self.named_nodes(row, names, &command.core_counts)?
            }
            // Licenses alone need ANY_NODES.
            None if command.create && !wants_nodes && row.partition.is_empty() => {
                return Err(errno::ESLURM_INVALID_NODE_NAME.into());
            }
            None if command.create && !wants_nodes && row.features.is_empty() => {
                row.flags.push(Flag::PartNodes.into());
                self.named_nodes(row, "ALL", &[])?
            }
            names => {
                let named = names.filter(|names| !names.is_empty());
                let named = named.map_or_else(|| Ok(indexes(row)), |names| self.nodes_of(names))?;
                self.counted_nodes(row, command, &named)?
            }
        };
        if row.nodes.is_empty() { Err(errno::ESLURM_INVALID_NODE_COUNT.into()) } else { Ok(()) }
    }

    /// As in Slurm, `Nodes=` of a new reservation overrides `NodeCnt=`. The count holds where the list cannot be had.
    fn takes_all_named(&self, row: &ReservationRow, command: &PutReservation) -> bool {
        command.create
            && !has_flag(row, Flag::Replace)
            && !has_flag(row, Flag::ReplaceDown)
            && self.named_nodes(&mut row.clone(), command.nodes(), &command.core_counts).is_ok()
    }

    pub(super) fn nodes_of(&self, hosts: &str) -> Result<BTreeSet<u32>, Refusal> {
        let inventory = self.inventory();
        let positions = inventory.positions_of(hosts).ok_or(errno::ESLURM_INVALID_NODE_NAME)?;
        Ok(positions.iter().map(|position| inventory.node(*position).index).collect())
    }

    fn named_nodes(&self, row: &mut ReservationRow, names: &str, cores: &[u32]) -> Result<Vec<ReservedNode>, Refusal> {
        let is_all = names.eq_ignore_ascii_case("ALL");
        let partition = self.partitions.get(&row.partition);
        let nodes = match (is_all, partition) {
            (true, Some(partition)) => partition.nodes.clone(),
            (true, None) => self.nodes.iter().filter(|node| !node.row.removed).map(|node| node.index()).collect(),
            (false, _) => self.nodes_of(names)?,
        };
        if partition.is_some_and(|partition| !nodes.is_subset(&partition.nodes)) {
            return Err(errno::ESLURM_REQUESTED_NODES_NOT_IN_PARTITION.into());
        }
        if has_flag(row, Flag::PartNodes) && !(is_all && partition.is_some()) {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        if !cores.is_empty() && cores.len() != nodes.len() {
            return Err(errno::ESLURM_INVALID_CORE_CNT.into());
        }
        let mut cores = cores.iter().copied();
        let part = |node| self.reserved_part(node, cores.next().unwrap_or(0));
        let parts = nodes.into_iter().map(part).collect::<Result<Vec<_>, _>>()?;
        self.check_free(row, &parts)?;
        row.flags.push(Flag::SpecNodes.into());
        row.flags.extend((is_all && partition.is_none()).then_some(i32::from(Flag::AllNodes)));
        row.flags.sort_unstable();
        row.flags.dedup();
        Ok(parts)
    }

    /// All cores of a node are the whole node.
    pub(super) fn reserved_part(&self, index: u32, cores: u32) -> Result<ReservedNode, Refusal> {
        let total = self.nodes.get(index).map_or(0, |node| node.total_for_jobs().cores);
        match cores {
            cores if cores > total => Err(errno::ESLURM_INVALID_CORE_CNT.into()),
            cores => Ok(ReservedNode { node: index, cores: if cores == total { 0 } else { cores } }),
        }
    }

    /// Nodes that are not named come from one partition.
    pub(super) fn give_partition(&self, row: &mut ReservationRow) -> Result<(), Refusal> {
        if row.partition.is_empty() {
            let default = self.partitions.default().ok_or(errno::ESLURM_DEFAULT_PARTITION_NOT_SET)?;
            row.partition.clone_from(&default.name);
        }
        Ok(())
    }

    /// `NodeCnt`, `CoreCnt`, or all nodes of the partition. `first` are preferred.
    fn counted_nodes(
        &self,
        row: &mut ReservationRow,
        command: &PutReservation,
        first: &BTreeSet<u32>,
    ) -> Result<Vec<ReservedNode>, Refusal> {
        self.give_partition(row)?;
        let (all, free) = self.candidates(row)?;
        let (cores, count) = (sum(&command.core_counts), sum(&command.node_counts));
        let constraint = self.reserved_features(row)?;
        let least = constraint.least_nodes() as usize;
        let count = match (count, cores) {
            (0, 0) if !first.is_empty() => first.len(),
            (0, 0) => all,
            (0, _) if least != 0 => least,
            (0, _) => return packed_cores(&free, cores).ok_or_else(|| errno::ESLURM_NODES_BUSY.into()),
            (count, _) if count as usize > all && !row.features.is_empty() => {
                return Err(errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE.into());
            }
            (count, _) if self.has(Feature::WholeNodeCounts) => count as usize,
            (count, _) => all.min(count as usize),
        };
        let count = count.max(least);
        let each = if cores == 0 { 0 } else { cores.div_ceil(u32::try_from(count).unwrap_or(u32::MAX).max(1)) };
        let is_enough = |index: &u32| {
            let total = self.nodes.get(*index).map_or(0, |node| node.total_for_jobs().cores);
            free.get(index).is_some_and(|left| *left >= if each == 0 { total } else { each })
        };
        let mut others: Vec<&u32> = free.keys().filter(|index| !first.contains(index)).collect();
        // Where reservations may overlap, they do so only if they must.
        let reserved = self.reserved_with(row);
        let overlaps = |index: &u32| each == 0 && reserved.contains(index);
        let usable = free.keys().copied().filter(|index| first.is_empty() && is_enough(index) && !overlaps(index));
        let close = self.in_fewest_blocks(&row.partition, usable, count as u32).unwrap_or_default();
        others.sort_by_key(|index| (overlaps(index), !close.contains(index)));
        let mut open: Vec<u32> = first.iter().chain(others).copied().filter(is_enough).collect();
        let mut chosen: Vec<u32> = Vec::new();
        for (features, wanted) in &constraint.counts {
            chosen
                .extend(open.extract_if(.., |index| self.has_active_features(*index, features)).take(*wanted as usize));
        }
        chosen.extend(open.into_iter().take(count - least));
        if chosen.len() < count {
            return Err(errno::ESLURM_NODES_BUSY.into());
        }
        chosen.sort_unstable();
        chosen.into_iter().map(|node| self.reserved_part(node, each)).collect()
    }

    /// So many of the `usable` nodes on which one job can run, if the partition has blocks.
    fn in_fewest_blocks(
        &self,
        partition: &str,
        usable: impl Iterator<Item = u32>,
        count: u32,
    ) -> Option<BTreeSet<u32>> {
        if count == 0 {
            return None;
        }
        let inventory = self.borrow_inventory();
        let rule = BlockRule::new(inventory.partitions.get(partition)?.topology.as_ref()?, Segments::default(), count)?;
        let positions = closest(&rule, usable.filter_map(|index| inventory.position_of(index)))?;
        Some(positions.into_iter().map(|position| inventory.node(position).index).collect())
    }
}

pub(super) fn sum(counts: &[u32]) -> u32 {
    counts.iter().copied().fold(0, u32::saturating_add)
}

fn asks_for_parts(command: &PutReservation) -> bool {
    !command.core_counts.is_empty() || command.devices.is_some()
}

fn has_parts(row: &ReservationRow) -> bool {
    !row.devices.is_empty() || row.nodes.iter().any(|node| node.cores != 0)
}

/// So many cores on as few nodes as possible, in their order.
fn packed_cores(free: &BTreeMap<u32, u32>, mut cores: u32) -> Option<Vec<ReservedNode>> {
    let mut parts = Vec::new();
    for (node, left) in free {
        let taken = cores.min(*left);
        if taken != 0 {
            parts.push(ReservedNode { node: *node, cores: taken });
        }
        cores -= taken;
    }
    (cores == 0).then_some(parts)
}
