//! The one place where a job enters or changes: submits, their components, `--test-only`, crontabs and updates.
//!
//! It has the rules that need the leader: the name service, sizes, and the site's filters. The rules of the state are checked by apply.

use std::net::IpAddr;
use std::time::Duration;

use muster_dialect::errno;
use muster_dialect::het::COMPONENTS_MAX;
use muster_model::cluster::Feature;
use muster_proto::durable::{JobKind, JobSpec, SubmitJob, TaskOptions, UpdateJob, command};

use super::call::{ApiResult, Call, done};
use super::disk_space::Purpose;
use super::job_lists::trim_mail_addresses;
use crate::filters::with_message;
use crate::request::{ENVIRONMENT_BYTES_MAX, Refusal};
use crate::services::users::User;

/// Longest name of a job, bytes. Names are kept in memory on every replica.
const NAME_BYTES_MAX: usize = 1_024;

/// How long a submit waits for the addresses of a host of `AllocNodes`.
const LOOKUP_MAX: Duration = Duration::from_secs(5);

impl Call<'_> {
    /// Checks a new job of `user`, and passes it through the site's filters. Nothing is stored. `number`: of the job within its request.
    pub(super) async fn admit(&self, job: SubmitJob, user: &User, number: usize) -> Result<SubmitJob, Refusal> {
        let mut job = Box::pin(self.filter_job(self.complete(job, user).await?, number)).await?;
        if let (Some(filtered), Some(spec)) = (&job.filtered, &mut job.spec) {
            let sizes = self.check_sizes(spec, &job.components, job.script.len(), job.environment.len());
            sizes.map_err(|refusal| with_message(refusal, &filtered.message))?;
            // Its partitions may allow other groups now.
            self.set_user(spec, &job.components, user).await?;
        }
        if let Some(spec) = &job.spec {
            self.check_array_tasks(spec)?;
        }
        name_cpu_frequency(&mut job);
        for spec in job.spec.iter_mut().chain(&mut job.components) {
            self.expand_job_lists(spec);
            self.drop_closed_partitions(spec);
            trim_mail_addresses(spec);
            self.create_site_names(spec).await;
        }
        // Only the filters read it, so it is not stored.
        task_options(job.spec.iter_mut().chain(&mut job.components)).for_each(|it| it.requested_context.clear());
        if let Err(refusal) = self.admit_buffers(&mut job).await {
            self.confirm_refusal().await?;
            return Err(refusal);
        }
        Ok(job)
    }

    /// Checks a new job of `user`, and completes it with what only the leader knows.
    pub(super) async fn complete(&self, job: SubmitJob, user: &User) -> Result<SubmitJob, Refusal> {
        let SubmitJob { spec, script, mut environment, mut components, filtered: _ } = job;
        if components.len() >= COMPONENTS_MAX as usize {
            return Err(Refusal::slurm(errno::ESLURM_INVALID_HET_JOB_COMP_TOO_LARGE));
        }
        let mut spec = spec.ok_or_else(|| Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR))?;
        // It comes as a batch job without a script.
        if spec.request.external {
            if !script.is_empty() || spec.script.is_some() {
                return Err(Refusal::slurm(errno::ESLURM_INVALID_EXTERNAL_JOB));
            }
            (environment, spec.exec.environment) = Default::default();
            spec.set_kind(JobKind::Alloc);
        }
        if components.iter().chain([&spec]).any(|it| !it.admin_comment.is_empty()) {
            self.caller.require_admin()?;
        }
        self.set_user(&mut spec, &components, user).await?;
        self.check_sizes(&spec, &components, script.len(), environment.len())?;
        if spec.alloc_host.is_empty() {
            spec.alloc_host = self.caller.host.clone();
        }
        components.iter_mut().for_each(|component| component.alloc_host.clone_from(&spec.alloc_host));
        if !self.is_from_listed_host(&spec.alloc_host).await {
            // With a token, the address may be that of a controller that has forwarded the request.
            let address = if self.caller.has_web_token { "" } else { &self.caller.address };
            components.iter_mut().chain([&mut spec]).for_each(|it| address.clone_into(&mut it.alloc_host));
        }
        // Only a filter may choose it.
        task_options(components.iter_mut().chain([&mut spec])).for_each(|it| it.selinux_context.clear());
        Ok(SubmitJob { spec: Some(spec), components, script, environment, filtered: None })
    }

    /// Stores script and environment if they are large. Returns the job as a command has it.
    pub(super) async fn store(&self, job: SubmitJob) -> Result<SubmitJob, Refusal> {
        let SubmitJob { spec, components, script, environment, filtered } = job;
        let mut spec = spec.unwrap_or_default();
        let (script, script_ref) = self.store_blob(spec.identity.uid, script, Purpose::NewWork).await?;
        let (environment, environment_ref) = self.store_blob(spec.identity.uid, environment, Purpose::NewWork).await?;
        spec.script = script_ref.or(spec.script);
        spec.exec.environment = environment_ref.or(spec.exec.environment);
        Ok(SubmitJob { spec: Some(spec), script, environment, components, filtered })
    }

    pub(super) async fn update_job(&self, update: UpdateJob) -> ApiResult {
        if let Some(first) = self.first_answer().await? {
            return Ok(done(first.message, first.count, first.version));
        }
        let mut update = Box::pin(self.filter_update(UpdateJob { filtered: None, ..update })).await?;
        update.spec.iter().try_for_each(check_name)?;
        if let Some(spec) = &mut update.spec {
            self.expand_job_lists(spec);
            self.drop_closed_partitions(spec);
            trim_mail_addresses(spec);
            self.create_site_names(spec).await;
        }
        let message = update.filtered.clone().unwrap_or_default().message;
        self.check_shrink(&update).await.map_err(|refusal| with_message(refusal, &message))?;
        self.change(command::Body::UpdateJob(update)).await.map_err(|refusal| with_message(refusal, &message))
    }

    pub(super) fn has(&self, feature: Feature) -> bool {
        self.member.local.read(|cluster| cluster.has(feature))
    }

    /// `false`: `AllocNodes` of a partition names `host`, and the connection does not come from an address of it.
    async fn is_from_listed_host(&self, host: &str) -> bool {
        let is_listed = self.member.local.read(|cluster| cluster.partitions.iter().any(|it| it.lists_host(host)));
        let peer =
            self.caller.address.parse().ok().filter(|peer: &IpAddr| is_listed && !peer.to_canonical().is_loopback());
        let Some(peer) = peer else { return true };
        let found =
            tokio::time::timeout(LOOKUP_MAX, muster_channel::look_up(&muster_dialect::address::join(host, 0))).await;
        found.into_iter().flatten().flatten().any(|address| address.ip() == peer.to_canonical())
    }

    fn check_sizes(
        &self,
        spec: &JobSpec,
        components: &[JobSpec],
        script: usize,
        environment: usize,
    ) -> Result<(), Refusal> {
        self.check_script(spec, script, environment)?;
        components.iter().chain([spec]).try_for_each(check_name)?;
        components.iter().chain([spec]).try_for_each(|it| self.check_sampling(it))
    }

    /// `--acctg-freq` cannot make samples rarer for a job that has a limit of memory.
    fn check_sampling(&self, spec: &JobSpec) -> Result<(), Refusal> {
        let Some(asked_s) = spec.exec.task_options.as_ref().and_then(|options| options.sample_s) else { return Ok(()) };
        let site_s = self.member.local.read(|cluster| cluster.config().map_or(0, |config| config.conf.task_sample_s));
        let has_limit = [spec.request.mem_per_node_mib, spec.request.mem_per_cpu_mib]
            .iter()
            .any(|mib| mib.is_some_and(|mib| mib > 0));
        if has_limit && site_s != 0 && !(1..=site_s).contains(&asked_s) {
            return Err(Refusal::slurm(errno::ESLURMD_INVALID_ACCT_FREQ));
        }
        Ok(())
    }

    fn check_script(&self, spec: &JobSpec, script: usize, environment: usize) -> Result<(), Refusal> {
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
}

/// Steps take the frequency from the job's environment. sbatch has put it there, but the REST API and filters have not.
fn name_cpu_frequency(job: &mut SubmitJob) {
    const START: &[u8] = b"SLURM_CPU_FREQ_REQ=";
    let Some(options) = job.spec.as_ref().and_then(|spec| spec.exec.task_options.as_ref()) else { return };
    // An empty environment is that of an allocation, or one that was stored ahead.
    if options.cpu_frequency.is_empty() || job.environment.is_empty() {
        return;
    }
    let variable = [START, options.cpu_frequency.as_bytes()].concat();
    let mut variables: Vec<&[u8]> = job.environment.split(|byte| *byte == 0).filter(|it| !it.is_empty()).collect();
    variables.retain(|it| !it.starts_with(START));
    variables.push(&variable);
    let environment = variables.into_iter().flat_map(|it| it.iter().copied().chain([0])).collect();
    job.environment = environment;
}

fn task_options<'a>(jobs: impl Iterator<Item = &'a mut JobSpec>) -> impl Iterator<Item = &'a mut TaskOptions> {
    jobs.filter_map(|job| job.exec.task_options.as_deref_mut())
}

fn check_name(spec: &JobSpec) -> Result<(), Refusal> {
    if spec.name.len() > NAME_BYTES_MAX { Err(Refusal::slurm(errno::ESLURM_PATHNAME_TOO_LONG)) } else { Ok(()) }
}
