//! Words of slurm.conf that forbid a request. The leader checks them before the log, so apply does not depend on them.

use muster_dialect::conf::Config;
use muster_dialect::{errno, hostlist};
use muster_proto::durable::{JobField, JobSpec, TaskRange, UpdateJob};

use super::call::Call;
use crate::request::Refusal;

impl Call<'_> {
    /// `max_array_tasks` limits the number of tasks, whereas `MaxArraySize` limits their indexes.
    pub(super) fn check_array_tasks(&self, spec: &JobSpec) -> Result<(), Refusal> {
        let Some(array) = &spec.array else { return Ok(()) };
        let tasks: u64 = array.ranges.iter().map(TaskRange::count).sum();
        match self.controller.with_config(array_tasks_max) {
            Some(most) if tasks > most => Err(Refusal::slurm(errno::ESLURM_INVALID_ARRAY)),
            _ => Ok(()),
        }
    }

    /// With `disable_job_shrink`, not even root takes nodes from a running job.
    pub(super) async fn check_shrink(&self, update: &UpdateJob) -> Result<(), Refusal> {
        if !self.controller.with_config(|config| config.scheduler_parameters.contains_key("disable_job_shrink")) {
            return Ok(());
        }
        let (Some(target), Some(kept)) = (&update.target, nodes_kept(update)) else { return Ok(()) };
        let origin = self.caller.origin(&self.caller_name().await);
        let held = self.member.local.read(|cluster| {
            // Apply gives a stranger the answer that says nothing about the job.
            if cluster.may_update(&origin, target) != Some(true) {
                return None;
            }
            let job = cluster.jobs.find(target.sluid, target.job_id, target.array_task)?;
            Some(job.live_attempt()?.allocation.as_ref()?.nodes.len())
        });
        match held {
            Some(held) if (1..held).contains(&kept) => Err(Refusal::slurm(errno::ESLURM_NOT_SUPPORTED)),
            _ => Ok(()),
        }
    }

    /// With `disable_triggers`, the triggers that exist still fire and can be cleared.
    pub(super) fn check_triggers_allowed(&self) -> Result<(), Refusal> {
        if self.controller.with_config(|config| config.slurmctld_parameters.contains_key("disable_triggers")) {
            return Err(Refusal::slurm(errno::ESLURM_DISABLED));
        }
        Ok(())
    }
}

fn array_tasks_max(config: &Config) -> Option<u64> {
    config.scheduler_parameters.get("max_array_tasks")?.parse().ok()
}

/// The number of nodes that a change leaves to a running job. `None`: it says nothing about them.
fn nodes_kept(update: &UpdateJob) -> Option<usize> {
    let request = &update.spec.as_ref()?.request;
    if update.fields().any(|field| field == JobField::RequiredNodes) {
        let mut names = hostlist::parse(&request.required_nodes).ok()?;
        names.sort_unstable();
        names.dedup();
        return Some(names.len());
    }
    if update.fields().any(|field| field == JobField::MinNodes) { Some(request.min_nodes as usize) } else { None }
}
