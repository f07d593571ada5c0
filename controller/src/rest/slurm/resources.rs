//! The resources of a running job on each node.

use muster_dialect::errno;
use muster_dialect::state::JobState;
use muster_fields::{Problem, json};
use muster_proto::wire::ListJobs;
use muster_proto::wire::request::Body;

use super::jobs::named_job;
use crate::rest::answer::Answer;
use crate::rest::call::RestCall;

pub(super) async fn layout(call: &mut RestCall) -> Result<Answer, Problem> {
    let job =
        named_job(call, |targets| Body::ListJobs(ListJobs { targets, packed: true, ..ListJobs::default() })).await?;
    if job.status().base != JobState::Running {
        return Err(Problem::new(
            errno::ESLURM_JOB_NOT_RUNNING,
            format!("Unable to query JobId={}", call.name),
            "#/job_id/",
        ));
    }
    Ok(Answer::list(job.info.num_nodes as usize, move |out| json::resource_layout(out, &job.info.details)))
}
