//! `assoc_limit_stop`: later jobs do not take the nodes of a job that waits for a limit.
//!
//! The scheduler cannot predict when the limit will allow the job.
//! So it plans the start for the next end of a running job. This start does
//! not count for `bf_job_part_count_reserve`: a job that stays at its limit must not cost the next one its planned start.

use muster_dialect::state::Reason;

use super::Cycle;
use crate::policy::Denial;
use crate::sched::class_plan::ClassPlan;
use crate::sched::queue::Turn;

/// Classes at a limit that get a planned start. Half of the usual `bf_max_job_test` is left for other jobs.
const STOPPED_CLASSES_MAX: usize = 50;

impl Cycle<'_> {
    /// Whether another job at a limit gets a planned start.
    pub(super) fn stops_at_limits(&self) -> bool {
        self.limits.stops_at_limits && self.known.stopped.len() < STOPPED_CLASSES_MAX
    }

    /// Whether a class is at a limit in its partition of this number, and needs no planned start.
    pub(super) fn skips_at_limit(&self, key: (u64, usize)) -> bool {
        self.known.at_limit.contains(&key) && (!self.stops_at_limits() || self.known.stopped.contains(&key))
    }

    /// Keeps nodes free for the job if it waits for a limit.
    pub(super) fn wait_at_limit(&mut self, turn: Turn) {
        let key = (turn.class, turn.place.number);
        let waits = self.jobs.get(&turn.sluid).is_some_and(|job| self.may_start(turn.sluid, job));
        if !waits || !self.known.at_limit.contains(&key) {
            return;
        }
        self.known.stopped.insert(key);
        let scopes = self.scopes.clone();
        let Some(partition) = scopes.get(&turn.place.scope) else { return };
        let Ok(prepared) = self.prepare(turn, partition) else { return };
        let has_nodes = self.known.planned.contains(&turn.sluid) || self.known.contest.claimants.contains(&turn.sluid);
        let keeps_nothing = self.accounts.keep_nothing(&turn, self.limits.reserve_priority);
        if has_nodes || keeps_nothing {
            return;
        }
        // The end of another job brings no lost QOS back.
        if matches!(self.is_within_limits(turn, partition), Ok(()) | Err(Denial::Limit(Reason::InvalidQos))) {
            return;
        }
        let plan = self.plans.entry(key).or_insert_with(|| ClassPlan::new(prepared.clone()));
        if !plan.update(self.pool, partition) {
            return;
        }
        self.known.planned.insert(turn.sluid);
        self.known.await_nodes(self.pool, &prepared, partition);
        if self.limits.max_jobs_backfill == 0 {
            return self.known.withhold_awaited();
        }
        let next_end = self.pool.due.first().map_or(self.pool.now, |(at, _)| *at);
        if let Some(opening) = plan.earliest(self.pool, next_end) {
            self.keep_free(&prepared, &opening);
        }
    }
}
