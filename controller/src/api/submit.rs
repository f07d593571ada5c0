//! A new job.

use muster_dialect::hostlist;
use muster_proto::durable::{Answer, JobKind, JobSpec, SubmitJob, command};
use muster_proto::wire::{Submit, Submitted, reply};
use tokio::time::Instant;

use super::call::{ApiResult, Call};
use crate::filters::with_message;
use crate::request::Refusal;
use crate::views;

impl Call<'_> {
    pub(super) async fn submit(&self, request: Submit) -> ApiResult {
        self.require_leader()?;
        let began = Instant::now();
        if let Some(first) = self.first_answer().await? {
            return self.submitted(first);
        }
        let Submit { spec, script, environment, test_only, components } = request;
        let user = self.user_of(spec.as_ref().unwrap_or(&JobSpec::default())).await?;
        let job = self.admit(SubmitJob { spec, script, environment, components, filtered: None }, &user, 0).await?;
        let message = job.filtered.clone().unwrap_or_default().message;
        let told = |refusal| with_message(refusal, &message);
        if test_only {
            self.check_only(&job).await.map_err(told)?;
            let estimate = self.test_only(job.spec.unwrap_or_default(), job.components).await.map_err(told)?;
            return Ok(reply::Body::Submitted(Submitted { message, ..estimate }));
        }
        let job = self.store(job).await?;
        let answer = self.propose(command::Body::SubmitJob(job)).await.map_err(told)?;
        self.log_submit(answer.sluid, began.elapsed().as_micros());
        self.submitted(answer)
    }

    /// Writes Slurm's line. The scheduler places a job after its submit, so that of an allocation names no nodes.
    fn log_submit(&self, sluid: u64, usec: u128) {
        let found = self.member.local.read(|cluster| Some((cluster.jobs.get(sluid)?.clone(), cluster.priorities())));
        let Some((job, priorities)) = found else { return };
        let (id, sluid) = (job.row.job_id, muster_dialect::sluid::sluid(sluid));
        if job.kind() != JobKind::Batch {
            tracing::info!("sched: _slurm_rpc_allocate_resources JobId={id} NodeList=(null) usec={usec}");
        } else if job.row.het_job_id != 0 {
            tracing::info!("_slurm_rpc_submit_batch_het_job: JobId={id} SLUID={sluid} usec={usec}");
        } else {
            let priority = job.priority(&priorities, self.member.now_ms());
            tracing::info!("_slurm_rpc_submit_batch_job: JobId={id} SLUID={sluid} InitPrio={priority} usec={usec}");
        }
    }

    fn submitted(&self, answer: Answer) -> ApiResult {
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

    /// Refuses what a real submit would refuse, so that `--clusters` chooses no cluster in which the account is unknown.
    async fn check_only(&self, job: &SubmitJob) -> Result<(), Refusal> {
        self.read_index().await?;
        let origin = self.caller.origin(&self.caller_name().await);
        let identity = job.spec.as_ref().map(|spec| spec.identity.clone()).unwrap_or_default();
        for spec in job.spec.iter().chain(&job.components) {
            let spec = JobSpec { identity: identity.clone(), ..spec.clone() };
            let checked = self.member.local.read(|cluster| cluster.check_submit(&origin, spec, job.filtered.as_ref()));
            checked.map_err(Refusal::rejected)?;
        }
        Ok(())
    }

    /// When and where the job would start. Nothing is created. The search takes as long as a listing, so it needs the
    /// place of one.
    async fn test_only(&self, spec: JobSpec, components: Vec<JobSpec>) -> Result<Submitted, Refusal> {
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
        Ok(all)
    }
}
