//! The job of a crontab entry keeps its id, and waits again after each run: scrontab(1).

use muster_dialect::cron::disable;
use muster_proto::durable::{HoldKind, RepeatCronJobs};

use crate::cluster::budget::RECORDS_AT_ONCE_MAX;
use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Cluster {
    /// A job is over. If it was cancelled, or ended while it waited, its entry becomes a comment.
    pub(super) fn end_cron_run(&mut self, job: &Job) {
        let Some((mut row, at)) = self.crontabs.entry_of(job).map(|(row, at)| (row.clone(), at)) else { return };
        if job.row.cancelled_by_set || job.shown_attempt().is_none() {
            let entry = row.entries.remove(at);
            row.text = disable(&row.text, &(entry.first_line..=entry.last_line));
        } else {
            row.entries[at].over = true;
        }
        self.crontabs.put(row, &mut self.changed);
    }

    pub(crate) fn repeat_cron_jobs(&mut self, command: &RepeatCronJobs) -> CommandResult {
        for (&sluid, &begin_ms) in command.begin_ms.iter().take(RECORDS_AT_ONCE_MAX) {
            let Some(job) = self.jobs.get(sluid) else { continue };
            let Some((mut row, at)) = self.crontabs.entry_of(job).map(|(row, at)| (row.clone(), at)) else { continue };
            row.entries[at].over = false;
            if begin_ms == 0 {
                row.entries.remove(at);
            } else if job.is_over() {
                self.wait_for_next_run(sluid, begin_ms);
            }
            self.crontabs.put(row, &mut self.changed);
        }
        Ok(done())
    }

    fn wait_for_next_run(&mut self, sluid: u64, begin_ms: u64) {
        self.requeue_finished(sluid);
        self.edit_job_and_spec(sluid, |row, spec| {
            spec.timing.begin_ms = begin_ms;
            row.eligible_ms = if row.hold() == HoldKind::None { begin_ms } else { 0 };
        });
        self.restart_age(sluid);
    }
}
