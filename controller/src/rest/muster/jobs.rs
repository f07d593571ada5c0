//! Why a job waits, and what it has used.

use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::own::{JobUsage, Why};
use muster_fields::records::Job;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ListHistory, WhyJob};

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::slurm::target_of;

pub(super) async fn why(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = WhyJob { target: Some(target_of(&call.name)?) };
    let Reply::JobWhy(why) = call.ask(Body::WhyJob(question), &failed(call)).await? else { return Err(unexpected()) };
    Ok(Answer::own(&Why::from(why)))
}

/// The id of an array or a heterogeneous job means the record that has this id itself.
pub(super) async fn usage(call: &mut RestCall) -> Result<Answer, Problem> {
    let target = target_of(&call.name)?;
    let question = ListHistory { targets: vec![target.clone()], ..ListHistory::default() };
    let Reply::Jobs(list) = call.ask(Body::ListHistory(question), &failed(call)).await? else {
        return Err(unexpected());
    };
    let newest =
        list.jobs.into_iter().max_by_key(|it| it.row.as_ref().map(|row| (row.job_id == target.job_id, row.submit_ms)));
    let info = newest.ok_or_else(|| Problem::new(errno::ESLURM_INVALID_JOB_ID, failed(call), "#/job_id/"))?;
    Ok(Answer::own(&JobUsage::from(Job::new(info, list.now_ms, &call.controller.cluster().into()))))
}

fn failed(call: &RestCall) -> String {
    format!("Unable to query JobId={}", call.name)
}
