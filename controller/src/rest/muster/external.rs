//! External jobs that keep their resources until they are released.

use muster_dialect::sluid::sluid;
use muster_dialect::{errno, hostlist};
use muster_fields::Problem;
use muster_fields::records::Job;
use muster_proto::durable::EndAllocation;
use muster_proto::wire::ListJobs;
use muster_proto::wire::request::Body;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::change::change;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::slurm::named_job;

/// The jobs of the queue that were submitted with `await_release`.
#[derive(Serialize, JsonSchema)]
pub(super) struct ExternalJobs {
    /// The oldest is first.
    jobs: Vec<ExternalJob>,
}

/// What the system that runs a job has to know.
#[derive(Serialize, JsonSchema)]
struct ExternalJob {
    job_id: u32,
    /// Never reused.
    sluid: String,
    /// The base state, then flags. The work may start if that is only RUNNING. COMPLETING waits for the release.
    state: Vec<&'static str>,
    /// Why it waits.
    reason: String,
    admin_comment: String,
    /// A host list.
    excluded_nodes: String,
    /// Empty while it waits.
    nodes: Vec<NodeTasks>,
}

/// The number of tasks that the scheduler has planned on a node.
#[derive(Serialize, JsonSchema)]
struct NodeTasks {
    name: String,
    tasks: u32,
}

/// How the work has ended.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Release {
    /// Counts only if the job is still running.
    #[serde(default)]
    exit_code: u8,
}

pub(super) async fn list(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = ListJobs { packed: true, only_awaiting_release: true, ..ListJobs::default() };
    let packed = call.ask_for_jobs(Body::ListJobs(question), "Unable to query jobs").await?;
    let read = call.in_background(move || {
        let mut failure = None;
        let mut jobs: Vec<ExternalJob> = packed.jobs(&mut failure).map(|job| ExternalJob::of(&job)).collect();
        jobs.sort_by(|one, other| one.sluid.cmp(&other.sluid));
        failure.map_or(Ok(ExternalJobs { jobs }), |_| Err(unexpected()))
    });
    Ok(Answer::own(&read.await??))
}

pub(super) async fn release(call: &mut RestCall) -> Result<Answer, Problem> {
    let (Release { exit_code }, failed) = (call.own_body()?, format!("Unable to release JobId={}", call.name));
    let question = |targets| Body::ListJobs(ListJobs { targets, packed: true, ..ListJobs::default() });
    let job = named_job(call, question).await?;
    if !job.spec.request.external {
        return Err(Problem::new(errno::ESLURM_INVALID_EXTERNAL_JOB, failed, "#/job_id/"));
    }
    let end = EndAllocation { sluid: job.row.sluid, wait_status: u32::from(exit_code) << 8 };
    change(call, Body::EndAllocation(end), &failed).await
}

impl ExternalJob {
    fn of(job: &Job) -> Self {
        let allocation = job.row.attempts.last().and_then(|attempt| attempt.allocation.as_ref());
        let names = job.info.details.iter().flat_map(|detail| hostlist::parse(&detail.nodes).unwrap_or_default());
        let shares = allocation.into_iter().flat_map(|allocation| &allocation.nodes);
        Self {
            job_id: job.row.job_id,
            sluid: sluid(job.row.sluid),
            state: job.states(),
            reason: job.reason().into_owned(),
            admin_comment: job.spec.admin_comment.clone(),
            excluded_nodes: job.spec.request.excluded_nodes.clone(),
            nodes: names.zip(shares).map(|(name, share)| NodeTasks { name, tasks: share.tasks }).collect(),
        }
    }
}
