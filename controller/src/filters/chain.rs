//! Passes one request through the plug-ins, in the order of `JobSubmitPlugins`. The first refusal ends it.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use muster_dialect::conf::extensions::{ExtensionFile, JOB_SUBMIT};
use muster_dialect::errno::{self, SlurmError};
use muster_fields::records::Job;
use muster_fields::script::{JobDescription, ScriptValue};
use muster_model::config::InForce;
use muster_proto::durable::{Identity, SubmitJob};
use muster_proto::wire::Failure;

use super::objects::FilterCall;
use crate::context::{ControllerContext, ReplicaContext};
use crate::services::filter_memory::Verdict;
use crate::services::script::{Returned, Worker, one_line, shortened, time_limit};
use crate::services::worker_pool::WorkerSlot;

/// Error numbers below this are those of the operating system.
const FIRST_SLURM_ERROR: u32 = 1_000;

pub(crate) struct Chain {
    pub(crate) controller: Arc<ControllerContext>,
    pub(crate) member: Arc<ReplicaContext>,
    pub(crate) config: Arc<InForce>,
    pub(crate) plugins: Vec<String>,
    /// Runs in place of the script in force.
    pub(crate) candidate: Option<ExtensionFile>,
}

/// A request as it reaches the filters.
pub(crate) struct Subject {
    pub(crate) sender_uid: u32,
    pub(crate) owner: Identity,
    pub(crate) host: String,
    /// The components of a new job, or one change.
    pub(crate) parts: Vec<JobDescription>,
    /// Script and environment of a new job, if the request has them itself.
    pub(crate) files: [bytes::Bytes; 2],
    /// The job that is changed.
    pub(crate) record: Option<Job>,
}

impl Subject {
    pub(crate) fn of_job(sender_uid: u32, job: &SubmitJob) -> Self {
        let parts = Vec::from_iter(job.spec.iter().chain(&job.components).cloned().map(JobDescription::of_job));
        let (owner, host) =
            job.spec.as_ref().map(|it| (it.identity.clone(), it.alloc_host.clone())).unwrap_or_default();
        Self { sender_uid, owner, host, parts, files: [job.script.clone(), job.environment.clone()], record: None }
    }
}

impl Chain {
    /// `None`: no filter acts.
    pub(crate) fn in_force(controller: &Arc<ControllerContext>, member: &Arc<ReplicaContext>) -> Option<Self> {
        let config = member.config()?;
        let plugins = Some(config.conf.plugins("JobSubmitPlugins")).filter(|all| !all.is_empty())?;
        Some(Self { controller: controller.clone(), member: member.clone(), config, plugins, candidate: None })
    }

    /// A worker of another edition is replaced.
    pub(crate) fn edition(&self) -> [u64; 2] {
        [self.config.version, self.member.filter_workers.reloads.load(Ordering::Relaxed)]
    }

    pub(crate) async fn judge(&self, mut subject: Subject, slot: &mut WorkerSlot) -> Verdict {
        if self.candidate.is_none()
            && let Some(why) = self.config.conf.missing_submit_filter()
        {
            let message = format!("the site's submit filter cannot run. {why}\n");
            return Verdict { refusal: Some(failure(errno::ESLURM_PLUGIN_NOT_LOADED)), message, ..Verdict::default() };
        }
        let mut verdict = Verdict { parts: std::mem::take(&mut subject.parts), ..Verdict::default() };
        for at in 0..verdict.parts.len() {
            for plugin in &self.plugins {
                let mut call =
                    FilterCall { chain: self, subject: &subject, verdict: &mut verdict, at, jobs: Arc::default() };
                let (error, message) =
                    if plugin == "lua" { self.run_script(&mut call, slot).await } else { call.run_built_in(plugin) };
                let part = if verdict.parts.len() > 1 { format!("{at}: ") } else { String::new() };
                verdict
                    .message
                    .extend(message.lines().filter(|line| !line.is_empty()).flat_map(|line| [&part, line, "\n"]));
                verdict.message = shortened(verdict.message);
                if error != errno::SLURM_SUCCESS {
                    return Verdict { refusal: Some(failure(error)), parts: Vec::new(), ..verdict };
                }
            }
        }
        verdict
    }

    /// As in Slurm, a result that is no number takes the job.
    async fn run_script(&self, call: &mut FilterCall<'_>, slot: &mut WorkerSlot) -> (SlurmError, String) {
        let Some(file) = self.candidate.as_ref().or(self.config.conf.extension(&JOB_SUBMIT)) else {
            return (errno::ESLURM_PLUGIN_NOT_LOADED, String::new());
        };
        match Box::pin(self.call_script(file, call, slot)).await {
            Ok(Returned { values, message }) => {
                let code = values.first().and_then(ScriptValue::number).unwrap_or(0.0) as i32;
                (SlurmError::new(code.cast_unsigned()), message)
            }
            Err(why) => {
                tracing::error!(uid = call.subject.sender_uid, "a submit filter has failed: {}", one_line(why.clone()));
                (errno::ESLURM_LUA_FUNC_FAILED_RUNTIME_ERROR, why)
            }
        }
    }

    async fn call_script(
        &self,
        file: &ExtensionFile,
        call: &mut FilterCall<'_>,
        slot: &mut WorkerSlot,
    ) -> Result<Returned, String> {
        let (edition, conf) = (self.edition(), &self.config.conf);
        let worker = match slot.take().filter(|(loaded, worker)| *loaded == edition && worker.is_alive()) {
            Some((_, worker)) => worker,
            None => Worker::start(&*self.controller.settings.programs, file, conf).await?,
        };
        let function = JOB_SUBMIT.functions[usize::from(call.subject.record.is_some())];
        slot.insert((edition, worker)).1.call(function, call.arguments(), call, time_limit(conf)).await
    }
}

fn failure(error: SlurmError) -> Failure {
    let of_system = || nix::errno::Errno::from_raw(error.code.cast_signed()).desc().to_owned();
    let message = if error.code < FIRST_SLURM_ERROR { of_system() } else { error.text() };
    Failure { error: error.code, message, is_of_filter: true, ..Failure::default() }
}
