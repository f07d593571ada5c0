//! `--time-min`: such a job waits, and is planned, with its least time limit. When it starts, it gets the longest one that
//! delays no planned start and breaks no rule.

use std::sync::Arc;

use muster_proto::durable::{Allocation, NodeAllocation};

use super::Cycle;
use crate::accounting::Owner;
use crate::inventory::InventoryPartition;
use crate::policy::limit::Demand;
use crate::policy::reserved::Stay;
use crate::policy::{allocation, partition};
use crate::sched::prepared::Prepared;
use crate::sched::queue::Turn;
use crate::sched::start_now::Found;

impl Cycle<'_> {
    /// Nodes that are free for the whole limit of such a job.
    pub(super) fn find_longest(
        &mut self,
        turn: Turn,
        prepared: &Prepared,
        partition: &InventoryPartition,
    ) -> Option<Allocation> {
        let longest = limited_to(prepared, partition, time_range(prepared)?.1);
        let open = self.known.open_nodes(self.pool, &prepared.scope, partition);
        let Found::Nodes(allocation) = self.pool.find(&longest, &turn.place.demand, open) else { return None };
        Some(allocation)
    }

    /// The job with its longest limit on these nodes. `None`: it leaves no choice.
    pub(super) fn lengthened(
        &self,
        prepared: &Prepared,
        partition: &InventoryPartition,
        allocation: &Allocation,
    ) -> Option<Prepared> {
        let (least_s, most_s) = time_range(prepared)?;
        let with = |minutes: u32| limited_to(prepared, partition, minutes.saturating_mul(60).clamp(least_s, most_s));
        let (mut fits, mut too_long) = (least_s / 60, most_s.div_ceil(60) + 1);
        let mut next = too_long - 1;
        while next > fits {
            let longer = with(next);
            let is_free = self.inventory.select.has_soft_time_min
                || allocation.nodes.iter().all(|part| self.stays_free(part, prepared, &longer));
            if is_free && self.is_allowed(&longer, partition, allocation) {
                fits = next
            } else {
                too_long = next
            }
            next = fits.midpoint(too_long);
        }
        Some(with(fits))
    }

    fn stays_free(&self, part: &NodeAllocation, shortest: &Prepared, longer: &Prepared) -> bool {
        let Some(position) = self.inventory.position_of(part.node) else { return false };
        let free = |job: &Prepared| {
            job.availability(self.pool, position).until(self.pool.now.saturating_add(job.time_limit_s))
        };
        // Cores that the job shares with others are not free even now.
        self.pool.counted.taken(part).min(free(shortest)).fit(free(longer))
    }

    fn is_allowed(&self, job: &Prepared, partition: &InventoryPartition, allocation: &Allocation) -> bool {
        let (class, inventory, reservations) = (&job.class, &self.inventory, &self.pool.reservations);
        let stay = Stay::new(reservations.by_id(job.scope.reservation).map(|it| &**it), self.now_ms, job.time_limit_s);
        let mut positions = allocation.nodes.iter().filter_map(|part| inventory.position_of(part.node));
        let is_reserved = job.scope.reservation != 0 || positions.any(|position| self.pool.is_reserved(position));
        let (owner, demand) =
            (Owner::of(class, &allocation.partition), Demand::of(class, allocation, partition, inventory));
        self.pool.has_licenses(job)
            && self.pool.are_leaves_free(job, &Vec::from_iter(inventory.positions_in(allocation)))
            && self.pool.has_watts(job, allocation)
            && partition::within_limits(class, partition, inventory, self.accounts.accounting()).is_ok()
            && (!is_reserved
                || allocation::accepts(class, partition, inventory, allocation, &stay, &*self.pool).is_ok())
            && (!self.accounts.are_enforced() || self.accounts.exceeded(&owner, &demand, self.now_ms).is_none())
    }
}

/// The least and the most, seconds, if they differ.
fn time_range(prepared: &Prepared) -> Option<(u32, u32)> {
    Some((prepared.class.time_limit_s?, prepared.class.time_max_s)).filter(|(least_s, most_s)| least_s < most_s)
}

pub(super) fn limited_to(prepared: &Prepared, partition: &InventoryPartition, limit_s: u32) -> Prepared {
    prepared.for_class(&Arc::new(prepared.class.limited_to(limit_s)), partition)
}
