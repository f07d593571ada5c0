//! Why a job waits, and what it has used.

use muster_fields::Problem;
use muster_fields::own::{JobUsage, NodeMeasures, Why};
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{JobNodes, ListHistory, WhyJob};

use crate::api::ApiServer;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, problem_of, unexpected};
use crate::rest::slurm::{named_job, target_of};

pub(super) async fn why(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = WhyJob { target: Some(target_of(&call.name)?) };
    let failed = format!("Unable to query JobId={}", call.name);
    let Reply::JobWhy(why) = call.ask(Body::WhyJob(question), &failed).await? else { return Err(unexpected()) };
    Ok(Answer::own(&Why::from(why)))
}

pub(super) async fn usage(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = |targets| Body::ListHistory(ListHistory { targets, packed: true, ..ListHistory::default() });
    let job = named_job(call, question).await?;
    let live = if call.flag("live")? { measure(call, job.row.sluid).await? } else { Vec::new() };
    Ok(Answer::own(&JobUsage::of(&job, &live)))
}

async fn measure(call: &RestCall, sluid: u64) -> Result<Vec<NodeMeasures>, Problem> {
    let failed = format!("Unable to measure JobId={}", call.name);
    let signed = call.sign(Body::JobNodes(JobNodes { sluid, ..JobNodes::default() }), &failed).await?;
    let answers = ApiServer::new(call.controller.clone()).measure_here(&signed, &call.peer).await;
    answers.map_err(|refusal| problem_of(refusal, &failed))
}
