//! A new job.

use muster_dialect::het::COMPONENTS_MAX;
use muster_dialect::{errno, hostlist};
use muster_proto::durable::{JobKind, JobSpec, SubmitJob, command};
use muster_proto::wire::{Submit, Submitted, reply};

use super::call::{ApiResult, Call};
use super::disk_space::Purpose;
use crate::request::{ENVIRONMENT_BYTES_MAX, Refusal};
use crate::views;

/// Longest name of a job, bytes. Names are kept in memory on every replica.
const NAME_BYTES_MAX: usize = 1_024;

impl Call<'_> {
    pub(super) async fn submit(&self, request: Submit) -> ApiResult {
        self.require_leader()?;
        let Submit { spec, script, environment, test_only, components } = request;
        if components.len() >= COMPONENTS_MAX as usize {
            return Err(Refusal::slurm(errno::ESLURM_INVALID_HET_JOB_COMP_TOO_LARGE));
        }
        let mut spec = spec.ok_or_else(|| Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR))?;
        let user = self.user_of(&spec).await?;
        self.set_user(&mut spec, &components, &user).await?;
        self.check_script(&spec, script.len(), environment.len())?;
        check_name(&spec)?;
        if spec.alloc_host.is_empty() {
            spec.alloc_host = self.caller.host.clone();
        }
        if test_only {
            return self.test_only(spec, components).await;
        }
        let (script, script_ref) = self.store_blob(user.uid, script, Purpose::NewWork).await?;
        let (environment, environment_ref) = self.store_blob(user.uid, environment, Purpose::NewWork).await?;
        spec.script = script_ref.or(spec.script);
        spec.exec.environment = environment_ref.or(spec.exec.environment);
        let job = SubmitJob { spec: Some(spec), script, environment, components };
        let answer = self.propose(command::Body::SubmitJob(job)).await?;
        let partition = self.member.local.read(|cluster| {
            cluster.jobs.get(answer.sluid).map(|job| job.spec().policy.partitions.clone()).unwrap_or_default()
        });
        Ok(reply::Body::Submitted(Submitted {
            job_id: answer.job_id,
            sluid: answer.sluid,
            message: answer.message,
            partition,
            ..Submitted::default()
        }))
    }

    pub(super) fn check_script(&self, spec: &JobSpec, script: usize, environment: usize) -> Result<(), Refusal> {
        let stored = spec.script.as_ref().map_or(0, |blob| blob.size);
        let size = stored.max(script as u64);
        if spec.kind() == JobKind::Batch && size == 0 {
            return Err(Refusal::slurm(errno::ESLURM_JOB_SCRIPT_MISSING));
        }
        if size > self.script_bytes_max() {
            return Err(Refusal::with(errno::ESLURM_WRITING_TO_FILE, "the script is larger than max_script_size"));
        }
        if environment > ENVIRONMENT_BYTES_MAX {
            return Err(Refusal::with(errno::ESLURM_WRITING_TO_FILE, "the environment is larger than 2 MiB"));
        }
        Ok(())
    }

    /// When and where the job would start. Nothing is created. The search takes as long as a listing, so it needs the
    /// place of one.
    async fn test_only(&self, spec: JobSpec, components: Vec<JobSpec>) -> ApiResult {
        self.member.local.replica.read_index().await?;
        let _place = self.controller.listings.place(self.caller.holder()).await?;
        let runtime = self.controller.settings.listing_handle();
        let identity = spec.identity.clone();
        let mut all = views::will_run(self.member, spec, &runtime).await?;
        // As in Slurm, each component is estimated by itself.
        for spec in components {
            let one = views::will_run(self.member, JobSpec { identity: identity.clone(), ..spec }, &runtime).await?;
            let nodes = hostlist::parse(&format!("{},{}", all.estimated_nodes, one.estimated_nodes));
            all.estimated_nodes = hostlist::fold_sorted(&nodes.unwrap_or_default());
            all.estimated_start_ms = all.estimated_start_ms.max(one.estimated_start_ms);
            all.estimated_cpus = all.estimated_cpus.saturating_add(one.estimated_cpus);
        }
        Ok(reply::Body::Submitted(all))
    }
}

fn check_name(spec: &JobSpec) -> Result<(), Refusal> {
    if spec.name.len() > NAME_BYTES_MAX { Err(Refusal::slurm(errno::ESLURM_PATHNAME_TOO_LONG)) } else { Ok(()) }
}
