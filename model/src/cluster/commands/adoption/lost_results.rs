//! Runs that ended after the snapshot, and that their nodes have forgotten.
//!
//! Their exit codes are lost. So their jobs are held: no dependent job starts or is cancelled, no mail is sent,
//! and nothing runs again, until a person cancels or releases them.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::adoption_row::Outcome;
use muster_proto::durable::{AdoptAttempts, AdoptionRow};

use crate::cluster::lifecycle::hold::count_from;
use crate::cluster::lifecycle::lost_result::row_of_job;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::resources::array;

/// Tasks that the report of one node takes out of their arrays: as many jobs as a node remembers.
const FORGOTTEN_TASKS_MAX: usize = 10_000;

impl Cluster {
    /// Holds a waiting job that a node has run. Its next attempt gets a higher number, or the node would refuse it.
    pub(super) fn hold_after_run(&mut self, sluid: u64, number: u32) {
        let is_older = |job: &Job| job.newest_attempt().is_none_or(|newest| newest.number < number);
        let job = self.jobs.get(sluid).filter(|job| self.is_restored(job) && is_older(job));
        let Some(job) = job.filter(|_| number < u32::MAX / 2).cloned() else { return };
        if !self.jobs.components(&job).all(|it| it.is_startable()) {
            return self.note_lost_attempt(&job, number);
        }
        let is_skipped = self.skip_cron_run(&job);
        if !is_skipped {
            self.note_adoption(AdoptionRow { attempt: number, ..row_of_job(&job, Outcome::Held) });
        }
        for component in job.components() {
            if !is_skipped {
                self.hold_as_run_before(component);
            }
            self.edit_job(component, |row| count_from(row, number));
        }
    }

    /// The job does not wait. It keeps the number until it does.
    fn note_lost_attempt(&mut self, job: &Job, number: u32) {
        for component in job.components() {
            self.edit_job(component, |row| row.lost_attempt = row.lost_attempt.max(number));
        }
        if !job.spec().cron && self.jobs.components(job).any(|it| !it.state().is_finished()) {
            self.note_adoption(AdoptionRow { attempt: number, ..row_of_job(job, Outcome::Held) });
        }
    }

    /// A task that left its array after the snapshot had a sluid that the state does not know.
    pub(super) fn hold_forgotten_tasks(&mut self, report: &AdoptAttempts) {
        let mut of_arrays: BTreeMap<u32, BTreeSet<u32>> = BTreeMap::new();
        let unknown = self.meta.adoption.map(|it| it.first_sluid..it.end_sluid).unwrap_or_default();
        let forgotten = report.forgotten_tasks.range(unknown).filter(|(sluid, _)| !report.kept.contains_key(sluid));
        for (_, it) in forgotten.take(FORGOTTEN_TASKS_MAX) {
            of_arrays.entry(it.array_job_id).or_default().insert(it.task);
        }
        for (array_job_id, tasks) in of_arrays {
            for sluid in self.waiting_tasks(array_job_id, &tasks) {
                let Some(job) = self.jobs.get(sluid) else { continue };
                self.note_adoption(row_of_job(job, Outcome::Held));
                self.hold_as_run_before(sluid);
            }
        }
    }

    /// Those of `tasks` that have never started, each in a record of its own.
    fn waiting_tasks(&mut self, array_job_id: u32, tasks: &BTreeSet<u32>) -> Vec<u64> {
        let waits = |job: &Job| self.is_restored(job) && job.is_startable() && job.newest_attempt().is_none();
        let own = tasks.iter().flat_map(|task| self.jobs.tasks_between(array_job_id, *task, *task));
        let mut sluids: Vec<u64> =
            own.map(|(_, sluid)| sluid).filter(|sluid| self.jobs.get(*sluid).is_some_and(|job| waits(job))).collect();
        if let Some(whole) = self.jobs.by_job_id(array_job_id, None).filter(|job| job.is_array() && waits(job)).cloned()
        {
            let inside: Vec<u32> =
                tasks.iter().copied().filter(|task| array::contains(&whole.row.pending_tasks, *task)).collect();
            sluids.extend(self.split_tasks(whole.sluid(), &inside));
        }
        sluids
    }
}
