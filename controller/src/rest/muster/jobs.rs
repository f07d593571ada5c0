//! Why a job waits, and what it has used.

use muster_fields::Problem;
use muster_fields::own::{JobUsage, Why};
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ListHistory, WhyJob};

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::slurm::{named_job, target_of};

pub(super) async fn why(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = WhyJob { target: Some(target_of(&call.name)?) };
    let failed = format!("Unable to query JobId={}", call.name);
    let Reply::JobWhy(why) = call.ask(Body::WhyJob(question), &failed).await? else { return Err(unexpected()) };
    Ok(Answer::own(&Why::from(why)))
}

pub(super) async fn usage(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = |targets| Body::ListHistory(ListHistory { targets, packed: true, ..ListHistory::default() });
    Ok(Answer::own(&JobUsage::from(named_job(call, question).await?)))
}
