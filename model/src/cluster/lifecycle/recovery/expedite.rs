//! What `--requeue=expedite` does when no node is at fault.

use muster_dialect::state::JobState;
use muster_proto::durable::{EndCause, HoldKind};

use crate::cluster::lifecycle::hold::hold_as;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Cluster {
    /// All nodes have released the job without a fault. As in Slurm, an exit code requeues and holds it, and a signal does not.
    pub(crate) fn hold_after_own_failure(&mut self, sluid: u64) {
        let Some(job) = self.expedited_job(sluid) else { return };
        let has_exit_code = job.state() == JobState::Failed && job.row.exit_status >> 8 != 0;
        // Other components may have their history already, and a hold would stop a crontab.
        if !has_exit_code || !job.may_come_back() || job.is_het() || job.spec().cron {
            return;
        }
        self.forfeit_priority(sluid);
        self.edit_attempt(sluid, |attempt| attempt.set_cause(EndCause::Requeued));
        self.edit_job(sluid, |row| {
            row.state = JobState::Pending.code();
            row.requeue_pending = true;
            row.requeue_hold = true;
            hold_as(row, if row.hold() == HoldKind::Admin { HoldKind::Admin } else { HoldKind::User });
            "job requeued in held state".clone_into(&mut row.reason_detail);
        });
    }

    /// The time before the next run of a job, ms. An expedited job that a person starts again has none.
    pub(crate) fn requeue_delay_of(&self, sluid: u64) -> u64 {
        let attempt = self.expedited_job(sluid).and_then(Job::newest_attempt);
        let is_on_request = attempt.is_some_and(|it| {
            it.forfeits_priority && !matches!(it.cause(), EndCause::Preempted | EndCause::LaunchFailed)
        });
        if is_on_request { 0 } else { self.requeue_delay_ms() }
    }

    /// `--auto-resume` has its own rules.
    fn expedited_job(&self, sluid: u64) -> Option<&Job> {
        let job = self.jobs.get(sluid)?;
        (job.spec().expedite && !job.spec().auto_resume).then_some(&**job)
    }
}
