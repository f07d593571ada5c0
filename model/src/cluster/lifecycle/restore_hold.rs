//! A restored state lacks the newest cancellations and holds. So its jobs wait for a person before they start or restart
//! (docs/internals/recovery.md#restores).
//!
//! This is an administrator's ordinary hold. Its description tells it from other holds, and any later hold or release
//! replaces that.

use std::sync::Arc;

use muster_dialect::state::JobState;
use muster_proto::durable::{CronEntry, CrontabRow, EndCause, HoldKind};

use super::ending::Ending;
use super::hold::hold_as;
use crate::cluster::feature::Feature;
use crate::cluster::tables::changes::Changes;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

const DESCRIPTION: &str = "held after a restore";
/// Stands in `held_by` for the restore, where the description would not outlast a run. No user has this uid.
const HELD_BY_RESTORE: u32 = u32::MAX;

impl Cluster {
    /// Changes the state of a snapshot before a new store begins with it. This is no part of apply, so it needs no
    /// feature level. `changes` gets the changed rows.
    pub fn hold_jobs_of_snapshot(&mut self, changes: &mut Changes) {
        self.hold_waiting_jobs();
        self.hold_crontabs();
        if !self.has(Feature::RestoreGivesNothingBack) {
            self.hold_started_cron_jobs();
        }
        self.collect_changes(changes);
    }

    /// An entry cannot be marked at this level. So its job gets an ordinary hold, which acts when the run is over.
    fn hold_started_cron_jobs(&mut self) {
        let sluids: Vec<u64> = self.crontabs.iter().flat_map(|row| &row.entries).map(|entry| entry.sluid).collect();
        for sluid in sluids {
            if self.jobs.get(sluid).is_some_and(|job| job.row.hold() == HoldKind::None) {
                self.edit_job(sluid, |row| {
                    hold_as(row, HoldKind::Admin);
                    row.held_by = Some(HELD_BY_RESTORE);
                });
            }
        }
    }

    /// The jobs that nothing but a restore or a forced recovery has held. The release of a heterogeneous job reaches all
    /// its components, so none of them may have another hold.
    pub fn held_after_restore(&self) -> impl Iterator<Item = &Arc<Job>> {
        let is_by_restore = |job: &Job| has_hold_of_restore(job) || was_held_during_run(job);
        let has_other_hold = move |job: &Arc<Job>| job.is_held() && !is_by_restore(job);
        let is_held = move |job: &Job| is_by_restore(job) || self.crontabs.is_held(job);
        self.jobs.iter().filter(move |job| is_held(job) && !self.jobs.components(job).any(has_other_hold))
    }

    /// The entries of a user that need the time of their next run. One that a restore holds gets it after its release, so
    /// that it makes up for no run.
    pub fn due_cron_entries(&self, user: u32) -> impl Iterator<Item = &CronEntry> {
        self.crontabs.due(user).filter(|entry| !self.jobs.get(entry.sluid).is_some_and(|job| has_hold_of_restore(job)))
    }

    /// Whether the newest generation holds the jobs from before it.
    pub(crate) fn restore_holds_jobs(&self) -> bool {
        self.meta.adoption.is_some_and(|adoption| adoption.holds_jobs)
    }

    pub(crate) fn hold_waiting_jobs(&mut self) {
        let sluids: Vec<u64> = self.jobs.iter().map(|job| job.sluid()).collect();
        for sluid in sluids {
            self.hold_after_restore(sluid);
        }
    }

    /// An entry may have been removed since the snapshot, and the run that it waits for may be over. A run in progress goes on.
    pub(crate) fn hold_crontabs(&mut self) {
        let marks_entries = self.has(Feature::RestoreGivesNothingBack);
        let rows: Vec<CrontabRow> = self.crontabs.iter().cloned().collect();
        for mut row in rows {
            let sluids: Vec<u64> = row.entries.iter().map(|entry| entry.sluid).collect();
            if marks_entries {
                for entry in &mut row.entries {
                    entry.is_held = true;
                }
                self.crontabs.put(row, &mut self.changed);
            }
            for sluid in sluids {
                self.hold_cron_job(sluid);
            }
        }
    }

    /// Does nothing unless the job waits without a hold.
    pub(super) fn hold_cron_job(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).cloned() else { return };
        if job.state() == JobState::Pending && !job.is_held() {
            self.skip_cron_run(&job);
            self.put_hold_of_restore(sluid);
        }
    }

    /// A person holds or releases the job, which replaces what the restore has decided about its crontab entry.
    pub(crate) fn end_hold_of_cron_entry(&mut self, job: &Job) {
        if !self.crontabs.is_held(job) {
            return;
        }
        let Some((mut row, at)) = self.crontabs.entry_of(job).map(|(row, at)| (row.clone(), at)) else { return };
        row.entries[at].is_held = false;
        self.crontabs.put(row, &mut self.changed);
        if job.state() == JobState::Pending && job.is_held() {
            self.skip_cron_run(job);
        }
    }

    /// Holds a job that has failed with a node, if one of its nodes has not reported since the restore.
    pub(super) fn hold_unreported_run(&mut self, sluid: u64, ending: Ending) {
        if !self.restore_holds_jobs() || ending.cause != EndCause::NodeFail {
            return;
        }
        let Some((_, attempt)) = self.placed(sluid) else { return };
        if self.has_unreported_node(attempt) {
            self.hold_after_restore(sluid);
        }
    }

    /// A job that is held already keeps its hold. [`Self::hold_crontabs`] decides about a crontab entry.
    pub(crate) fn hold_after_restore(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        if job.state() != JobState::Pending || job.is_held() || job.spec().cron {
            return;
        }
        self.put_hold_of_restore(sluid);
    }

    fn put_hold_of_restore(&mut self, sluid: u64) {
        self.edit_job(sluid, |row| {
            hold_as(row, HoldKind::Admin);
            DESCRIPTION.clone_into(&mut row.reason_detail);
        });
    }
}

impl Job {
    /// The uid of the user who has held this job with a command.
    pub fn holder(&self) -> Option<u32> {
        if self.is_held() { self.row.held_by.filter(|uid| *uid != HELD_BY_RESTORE) } else { None }
    }
}

fn was_held_during_run(job: &Job) -> bool {
    job.row.hold() == HoldKind::Admin && job.row.held_by == Some(HELD_BY_RESTORE)
}

fn has_hold_of_restore(job: &Job) -> bool {
    job.state() == JobState::Pending && job.row.hold() == HoldKind::Admin && job.row.reason_detail == DESCRIPTION
}
