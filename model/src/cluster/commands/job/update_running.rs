//! A running job gets other licenses or less memory: `scontrol update` with `Licenses=` or `MinMemoryNode=`.

use muster_dialect::errno;
use muster_dialect::state::JobState;
use muster_proto::durable::{JobField, Origin};

use super::update_fields::Changes;
use crate::cluster::command_result::{Refusal, is_admin};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::resources::licenses;

/// A run with so many sizes keeps its licenses and memory, because its row has each size. It can still give nodes back.
const SIZES_MAX: usize = 1_000;

impl Cluster {
    pub(super) fn changes_running_resources(&self, job: &Job, changes: &Changes<'_>) -> bool {
        job.state() == JobState::Running && changes.are_of_running_resources()
    }

    pub(super) fn check_running_resources(
        &self,
        origin: &Origin,
        job: &Job,
        changes: &Changes<'_>,
    ) -> Result<(), Refusal> {
        let attempt = job.running_attempt().ok_or(errno::ESLURM_TRANSITION_STATE_NO_UPDATE)?;
        if changes.has(JobField::Licenses) && !is_admin(origin) {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        if attempt.earlier_sizes.len() >= SIZES_MAX {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        if !changes.has(JobField::Memory) {
            return Ok(());
        }
        if job.is_external() || !self.settings().is_some_and(|settings| settings.contain) {
            return Err(errno::ESLURM_EXTERN_ONLY.into());
        }
        let shares = attempt.allocation.iter().flat_map(|allocation| &allocation.nodes);
        let highest_mib = shares.map(|share| share.mem_mib).max().unwrap_or(0);
        let is_lower = changes.spec.request.mem_per_node_mib.is_some_and(|mib| (1..highest_mib).contains(&mib));
        if is_lower { Ok(()) } else { Err(errno::ESLURM_INVALID_TASK_MEMORY.into()) }
    }

    /// The job pays for what it has had until now, as when it gives nodes back.
    pub(super) fn change_running_resources(
        &mut self,
        job: &Job,
        changes: &Changes<'_>,
        new_licenses: &str,
    ) -> Result<(), Refusal> {
        let Some(mut allocation) = job.running_attempt().and_then(|it| it.allocation.clone()) else { return Ok(()) };
        let mut open = self.licenses_free();
        open.give(&licenses::held(&job.request().licenses));
        if changes.has(JobField::Licenses) && !open.has(&licenses::held(new_licenses)) {
            return Err(errno::ESLURM_LICENSES_UNAVAILABLE.into());
        }
        if changes.has(JobField::Memory) {
            for share in &mut allocation.nodes {
                share.mem_mib = share.mem_mib.min(changes.spec.request.mem_per_node_mib());
            }
        }
        let (sluid, now_ms) = (job.sluid(), self.now_ms());
        self.charge(sluid);
        if changes.has(JobField::Memory) || new_licenses != job.request().licenses {
            self.end_size(sluid);
        }
        self.edit_job_and_spec(sluid, |_, spec| new_licenses.clone_into(&mut spec.request.licenses));
        let billing = self.billing(sluid, &allocation);
        self.edit_attempt(sluid, |attempt| {
            attempt.allocation = Some(allocation.clone());
            attempt.billing = billing;
            attempt.resized_ms = now_ms;
        });
        for share in &allocation.nodes {
            self.update_allocation_on(sluid, share.node);
        }
        Ok(())
    }
}
