//! Holds a job.

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::adoption_row::Outcome;
use muster_proto::durable::{Attempt, HoldKind, JobRow};

use super::ending::{clear_plan, held_reason};
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// A job waits again. If a node has told of a later run since a restore, it is held, and keeps the number of that run.
    pub(super) fn hold_after_later_run(&mut self, sluid: u64) {
        let noted = self.adoptions.get(&sluid).filter(|row| self.has_current_rules() && row.outcome() == Outcome::Held);
        let Some((number, job)) = noted.map(|row| row.attempt).zip(self.jobs.get(sluid).cloned()) else { return };
        if job.newest_attempt().is_some_and(|newest| newest.number < number) {
            if !job.spec().cron {
                self.hold_as_run_before(sluid);
            }
            self.edit_job(sluid, |row| {
                (row.attempts, row.restarts) = (vec![Attempt { number, ..Attempt::default() }], number);
            });
        }
    }

    pub(crate) fn hold_as_run_before(&mut self, sluid: u64) {
        self.edit_job(sluid, |row| {
            hold_as(row, HoldKind::Admin);
            row.reason = u32::from(Reason::JobHeldAdmin.code());
            "ran after the snapshot, held".clone_into(&mut row.reason_detail);
        });
    }
}

/// A job that runs is held when it is requeued.
pub(crate) fn hold_as(row: &mut JobRow, kind: HoldKind) {
    row.set_hold(kind);
    row.claim = None;
    (row.priority, row.priority_fixed) = (0, false);
    if row.state != JobState::Pending.code() {
        return;
    }
    (row.eligible_ms, row.accrue_ms) = (0, 0);
    row.reason = u32::from(held_reason(kind).code());
    row.reason_detail.clear();
    clear_plan(row);
}
