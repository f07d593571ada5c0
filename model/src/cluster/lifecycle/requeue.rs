//! A job that has ended waits again.

use muster_dialect::state::JobState;

use crate::cluster::lifecycle::ending::make_pending_again;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// The run stays in the history with its final state. Does nothing to a job that has not ended.
    pub(crate) fn requeue_finished(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).filter(|job| job.state().is_finished()) else { return };
        let (pending, now) = (JobState::Pending.code(), self.now_ms());
        if job.live_attempt().is_some() {
            return self.edit_job(sluid, |row| (row.state, row.reason, row.requeue_pending) = (pending, 0, true));
        }
        self.set_steps_aside(sluid);
        let delay_ms = self.requeue_delay_of(sluid);
        self.edit_job_and_spec(sluid, |row, spec| {
            (row.state, row.reason, row.end_ms) = (pending, 0, now);
            row.reason_detail.clear();
            make_pending_again(row, spec, delay_ms);
        });
        self.follow_limits_of(sluid);
        self.restart_age(sluid);
        self.pass_lost_attempt(sluid);
        self.events.push(Event::ScheduleAgain);
    }
}
