//! The resources of a running job on each node.

use muster_dialect::errno;
use muster_dialect::state::JobState;
use muster_fields::records::Job;
use muster_fields::{Problem, json};
use muster_proto::wire::ListJobs;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;

use super::jobs::target_of;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};

/// The id of an array or a heterogeneous job means the record that has this id itself.
pub(super) async fn layout(call: &mut RestCall) -> Result<Answer, Problem> {
    let (target, failed) = (target_of(&call.name)?, format!("Unable to query JobId={}", call.name));
    let question = ListJobs { targets: vec![target.clone()], ..ListJobs::default() };
    let Reply::Jobs(list) = call.ask(Body::ListJobs(question), &failed).await? else { return Err(unexpected()) };
    let jobs = Job::all(list.jobs, list.now_ms, call.controller.cluster());
    match jobs.into_iter().max_by_key(|job| job.row.job_id == target.job_id) {
        None => Err(Problem::new(errno::ESLURM_INVALID_JOB_ID, failed, "#/job_id/")),
        Some(job) if job.status().base != JobState::Running => {
            Err(Problem::new(errno::ESLURM_JOB_NOT_RUNNING, failed, "#/job_id/"))
        }
        Some(Job { info, .. }) => {
            Ok(Answer::list(info.num_nodes as usize, move |out| json::resource_layout(out, &info.details)))
        }
    }
}
