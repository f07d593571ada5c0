//! Finds the longest time limit with which a recovering job fits before a reservation (`policy/shortening.rs`).

use super::Cycle;
use super::time_min::limited_to;
use crate::inventory::InventoryPartition;
use crate::policy::reservation::Reservations;
use crate::policy::shortening::{FullRun, is_coming};
use crate::sched::class_plan::Opening;
use crate::sched::preempt::Room;
use crate::sched::prepared::Prepared;

/// A job that preempts others, or has not ended its last run, starts later. It needs so much more time, so that no run
/// is ended for a start that never comes.
pub(super) const LATE_START_S: u32 = 10 * 60;

impl<'s> Cycle<'s> {
    /// Whether a job may start although its class fits nowhere.
    pub(super) fn may_shorten_some(&self) -> bool {
        self.recovering.keys().any(|sluid| self.jobs.contains_key(sluid) && !self.restarting.contains(sluid))
            && self.pool.reservations.iter().any(|it| is_coming(it, self.now_ms))
    }

    /// The job with its shorter limit, and where `find` has room for it. `prepared` has the full limit, and has no room.
    pub(super) fn shortened(
        &mut self,
        sluid: u64,
        prepared: &Prepared,
        partition: &InventoryPartition,
        margin_s: u32,
        mut find: impl FnMut(&mut Self, &Prepared) -> Option<Room<'s>>,
    ) -> Option<(Prepared, Room<'s>)> {
        let least_s = self.recovering.get(&sluid)?.saturating_add(margin_s);
        let all = self.pool.reservations.clone();
        let full = full_run(&all, prepared, self.now_ms);
        let mut longest = None;
        for limit_s in full.shorter_limits_s(least_s) {
            let shorter = limited_to(prepared, partition, limit_s);
            let Some(room) = find(self, &shorter) else { break };
            if full.reservation_after_ms(&room.allocation, limit_s).is_some() {
                longest = Some((shorter, room));
            }
        }
        longest
    }

    /// The start to plan for a job that has to wait. `opening` is that with its full limit. If a shortened run can start
    /// earlier, this returns that start, and the job with its least limit.
    pub(super) fn earlier_opening(
        &mut self,
        sluid: u64,
        prepared: &Prepared,
        partition: &InventoryPartition,
        opening: Option<Opening>,
        earliest: impl FnOnce(&mut Self, &Prepared) -> Option<Opening>,
    ) -> Option<(Option<Prepared>, Opening)> {
        if let Some((shortest, earlier)) = self.shortened_opening(sluid, prepared, partition, earliest)
            && opening.as_ref().is_none_or(|opening| earlier.start < opening.start)
        {
            return Some((Some(shortest), earlier));
        }
        Some((None, opening?))
    }

    /// `None`: no reservation would shorten the job's run on the first nodes that become free.
    fn shortened_opening(
        &mut self,
        sluid: u64,
        prepared: &Prepared,
        partition: &InventoryPartition,
        earliest: impl FnOnce(&mut Self, &Prepared) -> Option<Opening>,
    ) -> Option<(Prepared, Opening)> {
        let least_s = *self.recovering.get(&sluid)?;
        let all = self.pool.reservations.clone();
        if least_s >= prepared.time_limit_s || !all.iter().any(|it| is_coming(it, self.now_ms)) {
            return None;
        }
        let shortest = limited_to(prepared, partition, least_s);
        let opening = earliest(self, &shortest)?;
        let nodes: Vec<u32> = opening.nodes.iter().map(|(position, _)| self.inventory.node(*position).index).collect();
        let full = full_run(&all, prepared, u64::from(opening.start) * 1_000);
        full.starts_in_the_way_ms(&nodes).next()?;
        Some((shortest, opening))
    }
}

fn full_run<'a>(all: &'a Reservations, prepared: &'a Prepared, start_ms: u64) -> FullRun<'a> {
    let own = all.by_id(prepared.scope.reservation).map(|it| &**it);
    FullRun::new(all, own, &prepared.request.licenses, start_ms, prepared.time_limit_s)
}
