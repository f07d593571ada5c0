//! A job that preempts others gets the watts of those that end. Suspended jobs keep theirs.

use muster_proto::durable::Allocation;

use crate::sched::availability::Precedence;
use crate::sched::pool::{Pool, Running};
use crate::sched::prepared::Prepared;

impl Pool {
    /// Runs `search` as if these jobs had returned their watts, and without planned starts of a lower precedence.
    pub(in crate::sched) fn without_watts_of<'s, T>(
        &mut self,
        ending: impl Iterator<Item = &'s Running> + Clone,
        precedence: Precedence,
        search: impl FnOnce(&mut Self) -> T,
    ) -> T {
        if !self.has_budgets() {
            return search(self);
        }
        ending.clone().for_each(|job| self.watts.remove(job));
        self.watts.least_precedence = Some(precedence);
        let found = search(self);
        self.watts.least_precedence = None;
        ending.for_each(|job| self.watts.add(job));
        found
    }

    /// The first of `candidates` that have to end too, so that the job gets its watts.
    pub(in crate::sched) fn watt_holders<'s>(
        &mut self,
        prepared: &Prepared,
        allocation: &Allocation,
        candidates: impl Iterator<Item = &'s Running>,
    ) -> Vec<&'s Running> {
        let (draw, span, mut holders) = (self.draw(prepared, allocation), prepared.span_from(self.now), Vec::new());
        for job in candidates.take_while(|_| !draw.is_empty()) {
            let is_short = |at: &usize| draw.get(at).is_some_and(|watts| *watts > self.watts_left(*at, &span));
            if job.watts.keys().any(is_short) {
                self.watts.remove(job);
                holders.push(job);
            }
        }
        holders.iter().for_each(|job| self.watts.add(job));
        holders
    }
}
