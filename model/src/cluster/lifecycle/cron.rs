//! The job of a crontab entry keeps its id, and waits again after each run: scrontab(1).

use muster_dialect::cron::disable;
use muster_proto::durable::{CrontabRow, HoldKind, Identity, RepeatCronJobs};

use crate::cluster::budget::RECORDS_AT_ONCE_MAX;
use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// A job whose run is skipped waits so long, unless the leader gives it its next time before that.
const SKIPPED_WAIT_MS: u64 = 365 * 86_400_000;

impl Cluster {
    /// A job is over. If it was cancelled, or ended while it waited, its entry becomes a comment.
    pub(super) fn end_cron_run(&mut self, job: &Job) {
        let Some((mut row, at)) = self.crontabs.entry_of(job).map(|(row, at)| (row.clone(), at)) else { return };
        if job.row.cancelled_by_set || job.shown_attempt().is_none() {
            disable_entry(&mut row, at);
        } else {
            row.entries[at].over = true;
        }
        self.crontabs.put(row, &mut self.changed);
    }

    /// The run for which the job waits has happened already. Returns whether the job is that of a crontab entry.
    pub(crate) fn skip_cron_run(&mut self, job: &Job) -> bool {
        let Some((mut row, at)) = self.crontabs.entry_of(job).map(|(row, at)| (row.clone(), at)) else { return false };
        row.entries[at].over = true;
        self.crontabs.put(row, &mut self.changed);
        self.begin_at(job.sluid(), self.now_ms() + SKIPPED_WAIT_MS);
        true
    }

    pub(crate) fn repeat_cron_jobs(&mut self, command: &RepeatCronJobs) -> CommandResult {
        for (&sluid, &begin_ms) in command.begin_ms.iter().take(RECORDS_AT_ONCE_MAX) {
            let Some(job) = self.jobs.get(sluid) else { continue };
            let Some((mut row, at)) = self.crontabs.entry_of(job).map(|(row, at)| (row.clone(), at)) else { continue };
            row.entries[at].over = false;
            let is_held = row.entries[at].is_held;
            // The uid may have been given to somebody else.
            if begin_ms == 0 || command.identity.user_name != job.spec().identity.user_name {
                disable_entry(&mut row, at);
            } else if job.is_over() || job.is_startable() {
                self.wait_for_next_run(sluid, begin_ms, &command.identity);
            }
            self.crontabs.put(row, &mut self.changed);
            if is_held {
                self.hold_cron_job(sluid);
            }
        }
        Ok(done())
    }

    fn wait_for_next_run(&mut self, sluid: u64, begin_ms: u64, identity: &Identity) {
        self.requeue_finished(sluid);
        self.edit_job_and_spec(sluid, |_, spec| renew(&mut spec.identity, identity));
        self.begin_at(sluid, begin_ms);
    }

    fn begin_at(&mut self, sluid: u64, begin_ms: u64) {
        self.edit_job_and_spec(sluid, |row, spec| {
            spec.timing.begin_ms = begin_ms;
            row.eligible_ms = if row.hold() == HoldKind::None { begin_ms } else { 0 };
        });
        self.restart_age(sluid);
    }
}

fn disable_entry(row: &mut CrontabRow, at: usize) {
    let entry = row.entries.remove(at);
    row.text = disable(&row.text, &(entry.first_line..=entry.last_line));
}

/// The job keeps its group as long as its user is in it.
fn renew(identity: &mut Identity, fresh: &Identity) {
    let old = std::mem::replace(identity, fresh.clone());
    if fresh.groups.contains(&old.gid) {
        (identity.gid, identity.group_name) = (old.gid, old.group_name);
    }
}
