//! Holds a job.

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::adoption_row::Outcome;
use muster_proto::durable::{Attempt, HoldKind, JobRow};

use super::ending::{clear_plan, held_reason};
use crate::cluster::tables::cluster::Cluster;

const RAN_BEFORE: &str = "ran after the snapshot, held";

impl Cluster {
    /// An attempt is over, and its job waits again. If a node has told of a later run since a restore, the job is held.
    /// A crontab entry waits for its next time.
    pub(super) fn hold_after_later_run(&mut self, sluid: u64) {
        for component in self.pass_lost_attempt(sluid) {
            if self.jobs.get(component).cloned().is_some_and(|job| !self.skip_cron_run(&job)) {
                self.hold_as_run_before(component);
            }
        }
        self.hold_as_listed(sluid);
    }

    /// When all components wait, they count on from their lost attempt, whose number a node would refuse. Returns them then.
    pub(crate) fn pass_lost_attempt(&mut self, sluid: u64) -> Vec<u64> {
        let job = self.jobs.get(sluid).filter(|job| job.row.lost_attempt > job.row.restarts);
        let Some(job) = job.filter(|job| self.jobs.components(job).all(|it| it.is_startable())) else {
            return Vec::new();
        };
        let (number, components) = (job.row.lost_attempt, job.components());
        components.clone().for_each(|component| self.edit_job(component, |row| count_from(row, number)));
        components.collect()
    }

    /// In stored data, only the list of the restore may have the number of the later run.
    fn hold_as_listed(&mut self, sluid: u64) {
        let noted = self.adoptions.get(&sluid).filter(|row| row.outcome() == Outcome::Held);
        let Some((number, job)) = noted.map(|row| row.attempt).zip(self.jobs.get(sluid).cloned()) else { return };
        if job.row.lost_attempt == 0 && job.newest_attempt().is_some_and(|newest| newest.number < number) {
            if !job.spec().cron {
                self.hold_as_run_before(sluid);
            }
            self.edit_job(sluid, |row| count_from(row, number));
        }
    }

    pub(crate) fn hold_as_run_before(&mut self, sluid: u64) {
        self.edit_job(sluid, |row| {
            hold_as(row, HoldKind::Admin);
            row.reason = u32::from(Reason::JobHeldAdmin.code());
            RAN_BEFORE.clone_into(&mut row.reason_detail);
        });
    }
}

/// Whether the job is held because a restore has lost the result of its run.
pub(crate) fn has_lost_result(row: &JobRow) -> bool {
    row.hold() == HoldKind::Admin && row.reason_detail == RAN_BEFORE
}

/// The next attempt of a waiting job follows this one.
pub(crate) fn count_from(row: &mut JobRow, number: u32) {
    (row.attempts, row.restarts, row.lost_attempt) = (vec![Attempt { number, ..Attempt::default() }], number, 0);
}

/// A job that runs is held when it is requeued.
pub(crate) fn hold_as(row: &mut JobRow, kind: HoldKind) {
    row.set_hold(kind);
    row.claim = None;
    (row.priority, row.priority_fixed, row.expediting) = (0, false, false);
    if row.state != JobState::Pending.code() {
        return;
    }
    // The history of a run that is being ended is not written yet. A run in older stored data has no stored values.
    if !row.requeue_pending || row.run_values.is_none() {
        row.eligible_ms = 0;
    }
    row.accrue_ms = 0;
    row.reason = u32::from(held_reason(kind).code());
    row.reason_detail.clear();
    clear_plan(row);
}
