//! `EndInactiveJob`: `InactiveLimit` ends an allocation whose `salloc` or `srun` is lost.

use muster_dialect::state::Reason;
use muster_proto::durable::{AutomaticRule, EndCause, EndInactiveJob, JobKind, Suspicion};

use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::lifecycle::automation::HELD_BACK;
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// The evidence against a job whose command has been silent. `None`: `InactiveLimit` does not end it.
    pub fn inactivity(&self, command: &EndInactiveJob) -> Option<Suspicion> {
        let limit = self.config()?.conf.inactive_limit()?;
        let job = self.jobs.get(command.sluid).filter(|job| job.running_attempt().is_some() && !job.runs_tasks())?;
        let is_exempt = job.kind() == JobKind::Batch || self.partitions.get(&job.row.last_partition)?.root_only;
        if is_exempt || u128::from(command.silent_ms) < limit.as_millis() {
            return None;
        }
        Some(Suspicion { lasted_ms: command.silent_ms, ..Suspicion::of_job(AutomaticRule::Inactive, command.sluid) })
    }

    pub(crate) fn end_inactive_job(&mut self, command: &EndInactiveJob) -> ReportResult {
        if !self.inactivity(command).is_some_and(|suspicion| self.permit(suspicion)) {
            return Err(stale(HELD_BACK));
        }
        let components = self.jobs.get(command.sluid).into_iter().flat_map(|job| self.jobs.components(job));
        let unfinished: Vec<u64> = components.filter(|job| !job.state().is_finished()).map(|job| job.sluid()).collect();
        for sluid in unfinished {
            self.end_work(sluid, Ending::of(EndCause::Timeout));
            self.edit_job(sluid, |row| row.reason = u32::from(Reason::InactiveLimit.code()));
        }
        Ok(done())
    }
}
