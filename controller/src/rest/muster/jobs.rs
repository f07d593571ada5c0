//! One view of a job: its records, why it waits or has ended, and what it has used.

use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::own::{JobEfficiency, JobRecords, JobUsage, JobView, Why, explain};
use muster_fields::records::{Job, PackedJobs};
use muster_proto::durable::JobTarget;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ListHistory, LiveUse, MeasureJobs, WhyJob};

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::slurm::{named_job, target_of};

pub(super) async fn view(call: &mut RestCall) -> Result<Answer, Problem> {
    let records = records(call).await?;
    call.in_background(move || Answer::own(&JobView::from(&records))).await
}

pub(super) async fn why(call: &mut RestCall) -> Result<Answer, Problem> {
    let records = advised_records(call).await?;
    let question = WhyJob { target: Some(target(call)?) };
    let of_queue = match call.ask(Body::WhyJob(question), &format!("Unable to query JobId={}", call.name)).await {
        Ok(Reply::JobWhy(why)) => Some(why),
        Err(gone) if gone.error == errno::ESLURM_INVALID_JOB_ID => None,
        other => return Err(other.err().unwrap_or_else(unexpected)),
    };
    let mut canceller = None;
    if let Some(uid) = records.canceller() {
        canceller = call.controller.users.login_name(uid).await;
    }
    Ok(Answer::own(&Why::from(explain(of_queue, &records, canceller.as_deref()))))
}

pub(super) async fn usage(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = |targets| {
        Body::ListHistory(ListHistory {
            targets,
            packed: true,
            in_detail: true,
            with_advice: true,
            ..ListHistory::default()
        })
    };
    let job = named_job(call, question).await?;
    if !call.flag("live")? {
        return Ok(Answer::own(&JobUsage::of(&job, &[], &[])));
    }
    let mut live = measure(call, MeasureJobs { sluids: vec![job.row.sluid] }).await?;
    let live = live.jobs.remove(&job.row.sluid).unwrap_or_default();
    Ok(Answer::own(&JobUsage::of(&job, &live.measures, live.profile.as_slice())))
}

pub(super) async fn efficiency(call: &mut RestCall) -> Result<Answer, Problem> {
    let wants_live = call.flag("live")?;
    let mut records = advised_records(call).await?;
    let live = match records.live_question() {
        Some(question) if wants_live => measure(call, question).await?,
        _ => LiveUse::default(),
    };
    let answer = move || {
        let unmeasured_nodes = records.add_live(live);
        Answer::own(&JobEfficiency::of(&records, unmeasured_nodes))
    };
    call.in_background(answer).await
}

async fn measure(call: &RestCall, question: MeasureJobs) -> Result<LiveUse, Problem> {
    match call.ask(Body::MeasureJobs(question), &format!("Unable to measure JobId={}", call.name)).await? {
        Reply::LiveUse(live) => Ok(live),
        _ => Err(unexpected()),
    }
}

/// All that the id in the path means.
pub(super) async fn records(call: &RestCall) -> Result<JobRecords, Problem> {
    list_records(call, false).await
}

async fn advised_records(call: &RestCall) -> Result<JobRecords, Problem> {
    list_records(call, true).await
}

async fn list_records(call: &RestCall, with_advice: bool) -> Result<JobRecords, Problem> {
    let target = target(call)?;
    let question = ListHistory { packed: true, with_advice, ..JobRecords::question(&target) };
    let jobs = call.ask_for_jobs(Body::ListHistory(question), &format!("Unable to query JobId={}", call.name)).await?;
    let records = call.in_background(move || with_all(&jobs, |jobs| JobRecords::of(&target, jobs.collect())));
    let missing = format!("There is no job {}, or you may not see it", call.name);
    records.await??.ok_or_else(|| Problem::new(errno::ESLURM_INVALID_JOB_ID, missing, "#/job_id/"))
}

fn target(call: &RestCall) -> Result<JobTarget, Problem> {
    let description = format!("{} is not a job id such as 12, 12_3 or 12+1", call.name);
    target_of(&call.name).map_err(|problem| Problem::new(problem.error, description, "#/job_id/"))
}

/// Fails if a job of the list cannot be decoded.
pub(super) fn with_all<T>(
    jobs: &PackedJobs,
    work: impl FnOnce(&mut dyn Iterator<Item = Job>) -> T,
) -> Result<T, Problem> {
    let mut failure = None;
    let result = work(&mut jobs.jobs(&mut failure));
    failure.map_or(Ok(result), |_| Err(unexpected()))
}
