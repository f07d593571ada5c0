//! Finds the longest time limit with which a recovering job fits before a reservation (`policy/shortening.rs`).

use super::Cycle;
use super::time_min::limited_to;
use crate::inventory::InventoryPartition;
use crate::policy::reserved::Stay;
use crate::policy::shortening::{is_coming, reservation_after_ms, shorter_limits_s};
use crate::sched::preempt::Room;
use crate::sched::prepared::Prepared;

impl<'s> Cycle<'s> {
    /// Whether a job may start although its class fits nowhere.
    pub(super) fn may_shorten_some(&self) -> bool {
        self.recovering.iter().any(|sluid| self.jobs.contains_key(sluid) && !self.restarting.contains(sluid))
            && self.pool.reservations.iter().any(|it| is_coming(it, self.now_ms))
    }

    /// The job with its shorter limit, and where `find` has room for it. `prepared` has the full limit, and has no room.
    pub(super) fn shortened(
        &mut self,
        sluid: u64,
        prepared: &Prepared,
        partition: &InventoryPartition,
        mut find: impl FnMut(&mut Self, &Prepared) -> Option<Room<'s>>,
    ) -> Option<(Prepared, Room<'s>)> {
        if !self.recovering.contains(&sluid) {
            return None;
        }
        let all = self.pool.reservations.clone();
        let own = all.by_id(prepared.scope.reservation).map(|it| &**it);
        let full = Stay::new(own, self.now_ms, prepared.time_limit_s);
        let mut longest = None;
        for limit_s in shorter_limits_s(&all, &full) {
            let shorter = limited_to(prepared, partition, limit_s);
            let Some(room) = find(self, &shorter) else { break };
            if reservation_after_ms(&all, &full, &room.allocation, &prepared.request.licenses, limit_s).is_some() {
                longest = Some((shorter, room));
            }
        }
        longest
    }
}
