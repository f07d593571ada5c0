//! Ends a run of a restored state that its nodes do not confirm. It may have completed since, so its job is held.

use muster_dialect::state::JobState;
use muster_proto::durable::adoption_row::Outcome;
use muster_proto::durable::{AdoptionRow, Attempt, EndCause};

use super::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, began_ms};

/// Jobs in the list of a restore. Further ones are not adopted: every controller keeps the list in memory.
const ADOPTIONS_MAX: usize = 1_000_000;

impl Cluster {
    /// Ends a run of the snapshot at the time of the snapshot. `found` is its line in the list of the restore.
    pub(crate) fn end_without_result(&mut self, mut found: AdoptionRow) {
        let (sluid, failed) = (found.sluid, Ending::of(EndCause::NodeFail));
        let Some(job) = self.jobs.get(sluid).cloned() else {
            self.note_adoption(found);
            return self.end_work(sluid, failed);
        };
        // An allocation cannot run again. It is held only for the jobs that depend on it.
        let is_held = (job.has_script() || self.jobs.dependents().awaits(sluid)) && !job.spec().cron;
        let at_ms = self.meta.adoption.map(|it| it.restored_ms.max(found.start_ms).max(self.meta.usage_ms));
        if is_held {
            found.set_outcome(Outcome::Held);
        }
        self.note_adoption(found);
        self.end_work(sluid, Ending { requeue: is_held, at_ms, is_unknown: true, ..failed });
        for component in job.components() {
            if self.jobs.get(component).is_some_and(|it| it.state() == JobState::Pending) {
                self.hold_as_run_before(component);
            }
        }
    }

    /// Whether a node of the attempt has not said since the restore what it runs.
    pub(super) fn has_unreported_node(&self, attempt: &Attempt) -> bool {
        attempt.nodes.iter().any(|part| self.nodes.get(part.node).is_some_and(|node| node.row.unreported))
    }

    /// An adoption replaces what was noted before. Anything else does not.
    pub(crate) fn note_adoption(&mut self, row: AdoptionRow) {
        let is_news = row.outcome() == Outcome::Adopted || self.adoptions.get(&row.sluid).is_none();
        if is_news && (self.has_room_to_adopt() || self.adoptions.get(&row.sluid).is_some()) {
            self.adoptions.put(row.sluid, row, &mut self.changed);
        }
    }

    pub(crate) fn has_room_to_adopt(&self) -> bool {
        self.adoptions.len() < ADOPTIONS_MAX
    }
}

/// The line in the list of the restore for a run that a node no longer has.
pub(crate) fn vanished(job: &Job, attempt: &Attempt) -> AdoptionRow {
    AdoptionRow { start_ms: began_ms(attempt), ..row_of_job(job, Outcome::Vanished) }
}

pub(crate) fn row_of_job(job: &Job, outcome: Outcome) -> AdoptionRow {
    AdoptionRow {
        sluid: job.sluid(),
        attempt: job.newest_attempt().map_or(0, |attempt| attempt.number),
        job: job.row.job_text(),
        user: job.spec().identity.user_name.clone(),
        outcome: outcome.into(),
        ..AdoptionRow::default()
    }
}
