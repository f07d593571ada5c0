//! Finds nodes on which a job can start now, beside the planned starts.

use std::borrow::Cow;
use std::cmp::Reverse;

use muster_proto::durable::{Allocation, NodeAllocation};

use crate::placement::capacity::{self, Capacity, FreeNode, Portion};
use crate::placement::choice;
use crate::placement::layout::Candidate;
use crate::policy::reserved::Stay;
use crate::resources::{BitSet, GresKind, NodeFree};
use crate::sched::amounts::Amounts;
use crate::sched::demand::Demand;
use crate::sched::partition_cap::PartitionCap;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::queue::Scope;
use crate::sched::timeline::Time;

/// The result of a search.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Found {
    /// It can start there.
    Nodes(Allocation),
    /// Too few nodes have the least that it requests. So no job starts that requests as much.
    TooFew(Demand),
    /// It cannot start for another reason.
    None,
}

impl Pool {
    /// Whether the job's licenses are free now, and not planned for others while it runs.
    pub(super) fn has_licenses(&self, prepared: &Prepared) -> bool {
        let (asked, own) = (&prepared.request.licenses, prepared.scope.reservation);
        self.licenses.earliest(asked, own, self.now, prepared.time_limit_s) == Some(self.now)
            // Apply does not count on jobs that end before a reservation begins.
            && (asked.is_empty() || self.licenses.missing(asked, own, prepared.time_limit_s).is_empty())
    }

    /// If the free nodes are too scattered for the job's blocks: what is too much for the same reason. So one look rules out
    /// the waiting jobs of all sizes.
    pub(super) fn too_wide(&self, prepared: &Prepared, demand: &Demand, open: &[u32]) -> Option<Demand> {
        let rule = prepared.request.only_block_rule().filter(|_| !prepared.names_its_nodes())?;
        let has_least = |position: &u32| demand.each.fit(prepared.availability(self, *position).now());
        let most = rule.nodes_max(prepared.nodes(self, open).filter(has_least));
        (most < rule.nodes).then(|| demand.above(most))
    }

    /// `open` are the nodes of the partition that have something free, in order of preference.
    pub(super) fn find_nodes(&self, prepared: &Prepared, demand: &Demand, open: &[u32]) -> Found {
        let until = self.now.saturating_add(prepared.time_limit_s);
        let has_least = |position: &u32| demand.each.fit(prepared.availability(self, *position).until(until));
        let enough = |nodes: usize| nodes >= demand.nodes as usize;
        if !enough(open.iter().copied().filter(has_least).take(demand.nodes as usize).count()) {
            return Found::TooFew(demand.anywhere());
        }
        let open = &*self.in_free_leaves(prepared, open);
        let open = &*self.in_order_for(prepared, open);
        if prepared
            .request
            .only_block_rule()
            .is_some_and(|it| !it.has_room(prepared.nodes(self, open).filter(has_least)))
        {
            return Found::TooFew(*demand);
        }
        let goal = prepared.goal_nodes();
        let (mut candidates, mut tasks, mut serve) = (Vec::new(), 0, 0);
        for position in prepared.nodes(self, open).filter(has_least) {
            serve += 1;
            let Some(capacity) = self.capacity(prepared, position, until) else { continue };
            candidates.push((position, capacity));
            tasks += u64::from(capacity.tasks);
            if goal == Some(candidates.len() as u32) && tasks >= u64::from(prepared.request.tasks) {
                break;
            }
        }
        // A job that names its nodes ignores `open`.
        if !enough(serve) || !self.are_leaves_free(prepared, &prepared.request.required) {
            return Found::TooFew(*demand);
        }
        let found = self.allocate(prepared, candidates, until, |at| self.rank(at)).map_or(Found::None, Found::Nodes);
        if self.inventory.helpers.is_none() { found } else { self.find_with_features(prepared, open, found) }
    }

    /// With `pack_serial_at_end`, a job of one CPU takes the nodes of each rank from the last.
    fn in_order_for<'a>(&self, prepared: &Prepared, open: &'a [u32]) -> Cow<'a, [u32]> {
        let request = &prepared.request;
        let is_serial =
            request.want_nodes == 1 && request.tasks == 1 && request.cpus_per_task.max(request.min_cpus) == 1;
        if !self.inventory.select.packs_serial_at_end || !is_serial {
            return Cow::Borrowed(open);
        }
        let ranks = open.chunk_by(|one, next| self.rank(*one) == self.rank(*next));
        Cow::Owned(ranks.flat_map(|equal| equal.iter().rev().copied()).collect())
    }

    /// Jobs get the nodes with the lowest rank.
    pub(super) fn rank(&self, position: u32) -> (u32, u8) {
        if self.avoided.contains(position) {
            return (u32::MAX, u8::MAX);
        }
        (self.inventory.node(position).weight, self.nodes[position as usize].sleep_rank)
    }

    pub(super) fn allocate(
        &self,
        prepared: &Prepared,
        mut candidates: Vec<Candidate>,
        until: Time,
        rank: impl Fn(u32) -> (u32, u8),
    ) -> Option<Allocation> {
        if prepared.least_loaded {
            let idle = |position: u32| self.nodes[position as usize].free.cores.len();
            candidates.sort_by_key(|(position, _)| (rank(*position), Reverse(idle(*position)), *position));
        }
        let portions = choice::choose_by(&prepared.request, &self.inventory, &candidates, &rank)?;
        let part = |&(position, portion): &(u32, Portion)| {
            let node = self.inventory.node(position).index;
            self.with_offer(prepared, position, until, |offer| {
                capacity::allocate(&prepared.request, offer, node, portion)
            })
        };
        let nodes = portions.iter().map(part).collect::<Option<Vec<NodeAllocation>>>()?;
        let Scope { partition, reservation } = &prepared.scope;
        let reservation = self.reservations.by_id(*reservation).map_or_else(String::new, |it| it.row.name.clone());
        Some(Allocation {
            partition: partition.clone(),
            nodes,
            whole_nodes: prepared.request.whole,
            reservation,
            user_nodes: prepared.request.user_exclusive,
            features: Vec::new(),
            exclusive_topology: prepared.request.exclusive_topology.clone(),
        })
    }

    /// How much of the job the node takes now.
    pub(super) fn capacity(&self, prepared: &Prepared, position: u32, until: Time) -> Option<Capacity> {
        let (node, alone) = (&self.nodes[position as usize], prepared.request.user_exclusive);
        let admits = node.occupants().admit_user(prepared.class.user, alone) && node.occupants().admit_beside(false);
        if !admits || node.is_blocked() || (alone && prepared.availability(self, position).is_planned_before(until)) {
            return None;
        }
        self.with_offer(prepared, position, until, |offer| capacity::capacity(&prepared.request, offer))
    }

    /// What is free now, and that no planned start needs before `until`.
    pub(super) fn free_until(&self, prepared: &Prepared, position: u32, until: Time) -> Cow<'_, NodeFree> {
        let (node, availability) = (&self.nodes[position as usize], prepared.availability(self, position));
        match availability.until(until) {
            least if self.is_reserved(position) => {
                Cow::Owned(self.counted.limit(&node.free, least.min(self.unreserved(prepared, position, until))))
            }
            least if least == availability.now() => Cow::Borrowed(&node.free),
            least => Cow::Owned(self.counted.limit(&node.free, least)),
        }
    }

    /// What apply lets the job take beside reservations. Unlike a timeline, it does not count on jobs that end earlier.
    fn unreserved(&self, prepared: &Prepared, position: u32, until: Time) -> Amounts {
        let own = self.reservations.by_id(prepared.scope.reservation).map(|it| &**it);
        // One second more, because `now` is rounded.
        let stay = Stay::new(own, u64::from(self.now) * 1_000, until.saturating_sub(self.now).saturating_add(1));
        let (cores, devices) = self.open_part(position, &stay);
        let count = |kind: &GresKind| devices.iter().find(|(it, _)| it == kind).map_or(u64::MAX, |it| it.1.into());
        self.counted.amounts(cores.unwrap_or(u32::MAX), u64::MAX, count)
    }

    /// Calls `take` with what the node has for a job that runs until then.
    fn with_offer<T>(&self, prepared: &Prepared, position: u32, until: Time, take: impl FnOnce(FreeNode) -> T) -> T {
        let (node, total) = (&self.nodes[position as usize], &self.inventory.node_type(position).total);
        let end = self.now.saturating_add(prepared.time_limit_s);
        let mut cpus_left = PartitionCap::of(self, prepared, position).map_or(u32::MAX, |cap| cap.until(end));
        let mut free = self.free_until(prepared, position, until);
        let mut partition_cores = BitSet::default();
        if prepared.request.core_limits.hold_on(total) {
            // Plans and reservations only count cores. The lowest ones may be closed to the job, so it chooses among all.
            cpus_left = cpus_left.min(free.cores.len() * total.cpus_per_core());
            free.to_mut().cores.clone_from(&node.free.cores);
            partition_cores = node.cores_of(&prepared.scope.partition);
        }
        take(FreeNode {
            select: prepared.request.select,
            total,
            free: &free,
            cpus_left,
            partition_cores: &partition_cores,
        })
    }
}
