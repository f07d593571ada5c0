//! Which nodes are free for a reservation, now and when one of its nodes cannot be used any more.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::errno::{self, SlurmError};
use muster_proto::durable::{NodeAllocation, ReservationFlag as Flag, ReservationRow, ReservedNode};

use crate::cluster::feature::Feature;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::is_ending;
use crate::cluster::tables::node::Node;
use crate::placement::constraint::Constraint;
use crate::placement::features::Features;
use crate::policy::reservation::{Reservation, has_flag, repetition, window};
use crate::resources::{BitSet, GresKind, devices_in};

/// How far ahead repetitions are compared, ms.
const AHEAD_MS: u64 = 8 * 24 * HOUR_MS;
const HOUR_MS: u64 = 3_600_000;

impl Cluster {
    /// The number of nodes that the reservation could have, and the free cores of each that it may have.
    pub(crate) fn candidates(&self, row: &ReservationRow) -> Result<(usize, BTreeMap<u32, u32>), SlurmError> {
        let constraint = self.reserved_features(row)?;
        let partition = self.partitions.get(&row.partition).ok_or(errno::ESLURM_INVALID_PARTITION_NAME)?;
        let has_features = |node: &&Arc<Node>| self.has_active_features(node.index(), &constraint.each);
        let nodes = partition.nodes.iter().filter_map(|index| self.nodes.get(*index)).filter(has_features);
        let is_known =
            |name: &str| self.nodes.iter().any(|node| node.active_features().split(',').any(|it| it == name));
        if !constraint.names().all(is_known) {
            return Err(errno::ESLURM_INVALID_FEATURE);
        }
        let (nodes, rivals): (Vec<_>, _) = (nodes.collect(), self.rivals(row));
        let usable = nodes.iter().filter(|node| node.is_usable());
        let free = usable.map(|node| (node.index(), self.cores_left(row, &rivals, node).unwrap_or(0)));
        Ok((nodes.len(), free.filter(|(_, cores)| *cores != 0).collect()))
    }

    /// `Features=` of a reservation, which has no alternatives in square brackets.
    pub(crate) fn reserved_features(&self, row: &ReservationRow) -> Result<Constraint, SlurmError> {
        let constraint = Constraint::parse(&row.features).ok_or(errno::ESLURM_INVALID_FEATURE)?;
        if constraint.alternatives.is_empty() { Ok(constraint) } else { Err(errno::ESLURM_INVALID_FEATURE) }
    }

    pub(crate) fn has_active_features(&self, index: u32, features: &Features) -> bool {
        let Some(node) = self.nodes.get(index) else { return false };
        let active: Vec<String> = node.active_features().split(',').map(str::to_owned).collect();
        features.matches(&active)
    }

    /// Whether these parts of nodes are free for the reservation.
    pub(crate) fn check_free(&self, row: &ReservationRow, parts: &[ReservedNode]) -> Result<(), SlurmError> {
        let rivals = self.rivals(row);
        for part in parts {
            let Some(node) = self.nodes.get(part.node) else { continue };
            let wanted = if part.cores == 0 { node.total_for_jobs().cores } else { part.cores };
            if self.cores_left(row, &rivals, node)? < wanted {
                return Err(errno::ESLURM_NODES_BUSY);
            }
        }
        for wanted in &row.devices {
            let kind = GresKind { name: wanted.name.clone(), kind: wanted.r#type.clone() };
            let node = self.nodes.get(wanted.node);
            if node.is_some_and(|node| self.devices_left(row, &rivals, node, &kind) < wanted.count) {
                return Err(errno::ESLURM_NODES_BUSY);
            }
        }
        Ok(())
    }

    /// Other reservations that want nodes at the same time.
    pub(crate) fn rivals(&self, row: &ReservationRow) -> Vec<Arc<Reservation>> {
        let all = self.reservations.in_force().iter();
        all.filter(|other| other.row.name != row.name && self.collide(row, &other.row)).cloned().collect()
    }

    /// Nodes that any reservation has during the first occurrence of this one.
    pub(crate) fn reserved_with(&self, row: &ReservationRow) -> BTreeSet<u32> {
        let own = window(row, self.now_ms());
        let meets = |other: std::ops::Range<u64>| other.start < own.end && own.start < other.end;
        self.reservations.rows().filter(|other| meets(window(other, self.now_ms()))).flat_map(indexes).collect()
    }

    /// Cores of a node that neither another reservation has at that time, nor a job that runs into it.
    pub(crate) fn cores_left(
        &self,
        row: &ReservationRow,
        rivals: &[Arc<Reservation>],
        node: &Node,
    ) -> Result<u32, SlurmError> {
        let reserved = rivals.iter().filter_map(|other| other.cores_on(node.index()));
        let total = node.total_for_jobs().cores;
        let left = total.saturating_sub(reserved.fold(0, u32::saturating_add));
        if left == 0 {
            return Err(errno::ESLURM_RESERVATION_OVERLAP);
        }
        let taken = self.in_the_way(row, node).map(|allocation| BitSet::from_bytes(&allocation.cores).len()).sum();
        Ok(left.saturating_sub(taken))
    }

    /// The same for its devices of one kind.
    pub(crate) fn devices_left(
        &self,
        row: &ReservationRow,
        rivals: &[Arc<Reservation>],
        node: &Node,
        kind: &GresKind,
    ) -> u32 {
        let total = node.total_for_jobs().gres.get(kind).map_or(0, |pool| pool.count);
        let reserved = rivals.iter().filter_map(|other| other.count_on(node.index(), kind));
        let taken = self.in_the_way(row, node).map(|allocation| devices_in(allocation, kind));
        reserved.chain(taken).fold(u32::try_from(total).unwrap_or(u32::MAX), u32::saturating_sub)
    }

    /// What the jobs have on a node that would run into the reservation.
    fn in_the_way<'a>(&'a self, row: &'a ReservationRow, node: &'a Node) -> impl Iterator<Item = &'a NodeAllocation> {
        let start_ms = window(row, self.now_ms()).start.max(self.now_ms());
        // Commands print the end of a job in whole seconds.
        let unit_ms = if self.has(Feature::ReservationAtEndOfJob) { 1_000 } else { 1 };
        let stays = move |sluid: u64| {
            let Some(job) = self.jobs.get(sluid) else { return false };
            let ends = job.live_attempt().is_some_and(is_ending);
            let is_own = job.own_reservation() == Some(&row.name);
            !ends && !is_own && job.expected_end_ms().is_none_or(|end_ms| end_ms / unit_ms > start_ms / unit_ms)
        };
        let counts = !has_flag(row, Flag::IgnoreJobs);
        node.allocations.iter().filter(move |(sluid, _)| counts && stays(**sluid)).map(|(_, allocation)| allocation)
    }

    /// Whether two reservations want the same time, with their repetitions. MAINT and OVERLAP allow it.
    fn collide(&self, one: &ReservationRow, other: &ReservationRow) -> bool {
        let may_overlap = |row: &ReservationRow| has_flag(row, Flag::Maint) || has_flag(row, Flag::Overlap);
        let never_meet = |one, other| has_flag(one, Flag::Weekday) && has_flag(other, Flag::Weekend);
        if may_overlap(one) || may_overlap(other) || never_meet(one, other) || never_meet(other, one) {
            return false;
        }
        // The week from the later start on shows all that repetitions bring.
        let from = window(one, self.now_ms()).start.max(window(other, self.now_ms()).start);
        let others = occurrences(other, self.now_ms(), from);
        occurrences(one, self.now_ms(), from)
            .iter()
            .any(|one| others.iter().any(|other| one.start < other.end && other.start < one.end))
    }

    /// The nodes of a reservation with substitutes for those that its jobs cannot use. `None`: nothing can be replaced.
    pub(crate) fn with_substitutes(&self, row: &ReservationRow) -> Option<Vec<ReservedNode>> {
        let fixed = [Flag::SpecNodes, Flag::StaticAlloc, Flag::AnyNodes].iter().any(|flag| has_flag(row, *flag));
        let asks_for_substitutes = has_flag(row, Flag::Replace) || has_flag(row, Flag::ReplaceDown);
        let is_maintenance = has_flag(row, Flag::Maint);
        let fixed = fixed || (is_maintenance && !asks_for_substitutes);
        let serves = |part: &ReservedNode| {
            let node = self.nodes.get(part.node).filter(|node| node.is_usable());
            part.cores != 0 || node.is_some_and(|node| !has_flag(row, Flag::Replace) || node.allocations.is_empty())
        };
        if fixed || row.deleted || !row.devices.is_empty() || row.nodes.iter().all(serves) {
            return None;
        }
        let (_, free) = self.candidates(row).ok()?;
        let own = indexes(row);
        let is_idle = |(index, cores): &(u32, u32)| {
            self.nodes
                .get(*index)
                .is_some_and(|node| node.allocations.is_empty() && node.total_for_jobs().cores == *cores)
        };
        let idle = free.into_iter().filter(is_idle).map(|(index, _)| index);
        let mut idle: Vec<u32> = idle.filter(|index| !own.contains(index)).collect();
        self.sort_by_blocks(&mut idle, row);
        // A substitute has the same counted features as the node that it replaces.
        let counts = self.reserved_features(row).ok()?.counts;
        let kind = |index: u32| Vec::from_iter(counts.iter().map(|(it, _)| self.has_active_features(index, it)));
        let mut spare: BTreeMap<Vec<bool>, Vec<u32>> = BTreeMap::new();
        for index in idle.into_iter().rev() {
            spare.entry(kind(index)).or_default().push(index);
        }
        let mut nodes = row.nodes.clone();
        for part in nodes.iter_mut().filter(|part| !serves(part)) {
            part.node = spare.get_mut(&kind(part.node)).and_then(Vec::pop).unwrap_or(part.node);
        }
        nodes.sort_unstable_by_key(|part| part.node);
        (nodes != row.nodes).then_some(nodes)
    }

    /// Puts nodes of the reservation's own blocks first, and then those in the smallest larger block around its first one.
    fn sort_by_blocks(&self, nodes: &mut [u32], row: &ReservationRow) {
        let inventory = self.borrow_inventory();
        let Some(topology) = inventory.partitions.get(&row.partition).and_then(|it| it.topology.as_ref()) else {
            return;
        };
        if !topology.has_block_rules() {
            return;
        }
        let block = |index: u32| inventory.position_of(index).map_or(usize::MAX, |at| topology.leaf_of[at as usize]);
        let own: BTreeSet<usize> = indexes(row).into_iter().map(block).collect();
        let first = own.first().copied().unwrap_or(0);
        // The numbers of the blocks within a larger one differ only in their low bits.
        nodes.sort_by_cached_key(|index| (!own.contains(&block(*index)), block(*index) ^ first));
    }

    /// PART_NODES: the reservation has the nodes that its partition has now.
    pub(crate) fn follow_partitions(&mut self) {
        let follows = |row: &&ReservationRow| has_flag(row, Flag::PartNodes) && !row.deleted;
        let rows: Vec<ReservationRow> = self.reservations.rows().filter(follows).cloned().collect();
        for row in rows {
            let Some(partition) = self.partitions.get(&row.partition) else { continue };
            let nodes: Vec<_> = partition.nodes.iter().map(|node| ReservedNode { node: *node, cores: 0 }).collect();
            if nodes != row.nodes {
                self.reservations.put(ReservationRow { nodes, ..row }, &mut self.changed);
            }
        }
    }
}

/// Its nodes.
pub(crate) fn indexes(row: &ReservationRow) -> BTreeSet<u32> {
    row.nodes.iter().map(|part| part.node).collect()
}

/// The times of a reservation in the week after `from_ms`. Shifts between summer and winter are left out.
fn occurrences(row: &ReservationRow, now_ms: u64, from_ms: u64) -> Vec<std::ops::Range<u64>> {
    let first = window(row, now_ms);
    let period_ms = match repetition(row) {
        None => return vec![first],
        Some(Flag::Hourly) => HOUR_MS,
        Some(Flag::Weekly) => 7 * 24 * HOUR_MS,
        Some(_) => 24 * HOUR_MS,
    };
    let before = from_ms.saturating_sub(first.start) / period_ms;
    let shifted = |by_ms: u64| first.start.saturating_add(by_ms)..first.end.saturating_add(by_ms);
    (before..=before + AHEAD_MS / period_ms).map(|times| shifted(times.saturating_mul(period_ms))).collect()
}
