//! Lists, changes and requeues jobs.

use std::time::Duration;

use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_fields::Problem;
use muster_fields::json::{self, Writer};
use muster_fields::records::{Job, PackedJobs};
use muster_fields::request::{Member, described_change, target};
use muster_proto::durable::{JobField, JobTarget, RequeueJob};
use muster_proto::wire::{ListJobs, reply, request};
use serde_json::{Value as Json, json};
use tokio::time::Instant;

use crate::rest::answer::{Answer, SHORT_RECORDS_MAX, invites_repeat};
use crate::rest::call::{RestCall, invalid_query, unexpected};

/// Ids in one request that changes jobs. Each is a request to the cluster.
pub(in crate::rest) const IDS_MAX: usize = 1_000;
/// Reading one job waits so long for the end of CONFIGURING. Every job has that state for a moment, and clients of slurmrestd
/// expect it only while nodes boot.
const START_WAIT_MAX: Duration = Duration::from_secs(1);

pub(super) async fn list(call: &mut RestCall) -> Result<Answer, Problem> {
    if call.is_unchanged()? {
        call.warnings.add("No job changes since update_time".to_owned(), "#/update_time/");
        return Ok(Answer::new(|out| json::jobs(out, [], 0)));
    }
    // The selection filters by name in any case. A uid only spares it the jobs of all others.
    let user = call.selection.as_ref().and_then(|selection| selection.required("user_name"));
    let users = match user {
        Some(name) => Vec::from_iter(call.controller.users.by_name(name).await.ok().flatten().map(|user| user.uid)),
        None => Vec::new(),
    };
    Ok(records(packed(call, ListJobs { users, ..ListJobs::default() }, "Unable to query jobs").await?))
}

pub(super) async fn one(call: &mut RestCall) -> Result<Answer, Problem> {
    let failed = format!("Unable to query JobId={}", call.name);
    let (question, began) = (ListJobs { targets: vec![target_of(&call.name)?], ..ListJobs::default() }, Instant::now());
    let mut jobs = packed(call, question.clone(), &failed).await?;
    while began.elapsed() < START_WAIT_MAX && is_starting(&jobs) {
        tokio::time::sleep(START_WAIT_MAX / 20).await;
        jobs = packed(call, question.clone(), &failed).await?;
    }
    if jobs.is_empty() {
        return Err(Problem::new(errno::ESLURM_INVALID_JOB_ID, failed, "#/job_id/"));
    }
    Ok(records(jobs))
}

fn is_starting(jobs: &PackedJobs) -> bool {
    let age = |job: &Job| Some(Duration::from_millis(jobs.now_ms.saturating_sub(job.row.attempts.last()?.placed_ms)));
    jobs.len() == 1
        && jobs.reader(false).get(0).is_ok_and(|job| job.info.configuring && age(job) < Some(START_WAIT_MAX))
}

/// Each task of an array has its own entry.
pub(super) async fn states(call: &mut RestCall) -> Result<Answer, Problem> {
    let targets = queried_targets(call)?;
    let question = ListJobs { targets, one_row_a_task: true, brief: true, ..ListJobs::default() };
    let jobs = packed(call, question, "Unable to query job states").await?;
    Ok(Answer::list(jobs.len(), move |out| {
        let mut reader = jobs.reader(false);
        out.key("jobs").list(0..jobs.len(), |out, at| {
            let state = reader.get(at).map(|job| json!({ "job_id": job.id(), "state": job.states() }));
            let state = state.map_err(|why| out.fail(why)).unwrap_or_default();
            out.tree(&state);
        });
    }))
}

pub(super) async fn update(call: &mut RestCall) -> Result<Answer, Problem> {
    let mut update = described_change(&Member::root(&call.body), call.now_ms(), &mut call.warnings)?;
    if let Some(limit_s) = limit_of_end_time(call).await? {
        update.set(JobField::TimeLimit, |spec| spec.timing.time_limit_s = Some(limit_s));
    }
    if update.fields.is_empty() {
        return Err(invalid_query("No changes specified", "#/"));
    }
    update.target = Some(target_of(&call.name)?);
    if let reply::Body::Done(done) = call.ask(request::Body::UpdateJob(update), "Job update requested failed").await? {
        done.message.lines().for_each(|line| call.warnings.add(line.to_owned(), "#/"));
    }
    Ok(Answer::new(no_results))
}

/// The time limit that the member `end_time` of a change stands for, seconds.
async fn limit_of_end_time(call: &mut RestCall) -> Result<Option<u32>, Problem> {
    let members = Member::root(&call.body).members()?;
    let Some(member) = members.iter().find(|it| it.key == "end_time" && !it.is_empty()) else { return Ok(None) };
    let Some(end_s @ 1..) = member.count(&mut call.warnings)? else { return Ok(None) };
    let question = ListJobs { targets: vec![target_of(&call.name)?], max_rows: 1, ..ListJobs::default() };
    let jobs = packed(call, question, "Unable to query the job").await?;
    let refused = |error| Problem::new(error, "Job update requested failed", "#/end_time/");
    if jobs.is_empty() {
        return Err(refused(errno::ESLURM_INVALID_JOB_ID));
    }
    let mut reader = jobs.reader(false);
    let job = reader.get(0).map_err(|_| unexpected())?;
    job.limit_until(u64::from(end_s) * 1_000).map(Some).map_err(refused)
}

pub(super) fn no_results(out: &mut Writer<'_>) {
    out.key("results").tree(&Json::Null);
}

pub(super) async fn requeue_one(call: &mut RestCall) -> Result<Answer, Problem> {
    let mut flags = Vec::new();
    for key in ["Hold", "SpecialExit", "Incomplete"] {
        flags.extend(call.flag(key)?.then(|| key.to_owned()));
    }
    requeue(call, std::slice::from_ref(&call.name), &flags).await
}

pub(super) async fn requeue_listed(call: &mut RestCall) -> Result<Answer, Problem> {
    let (mut ids, mut flags) = (Vec::new(), Vec::new());
    for member in Member::root(&call.body).members()? {
        match member.key {
            "jobs" => ids = member.texts(&mut call.warnings)?,
            "flags" => flags = member.texts(&mut call.warnings)?,
            _ => return Err(invalid_query("Unknown field. Only \"jobs\" selects the jobs", &member.path)),
        }
    }
    if !(1..=IDS_MAX).contains(&ids.len()) {
        return Err(invalid_query(format!("The field \"jobs\" needs 1 to {IDS_MAX} ids"), "#/jobs/"));
    }
    requeue(call, &ids, &flags).await
}

/// The first job that fails ends it.
async fn requeue(call: &RestCall, ids: &[String], flags: &[String]) -> Result<Answer, Problem> {
    let mut asked = RequeueJob::default();
    for flag in flags {
        match flag.to_ascii_lowercase().as_str() {
            "hold" => asked.hold = true,
            "specialexit" => (asked.hold, asked.special_exit) = (true, true),
            "incomplete" => asked.incomplete = true,
            _ => return Err(Problem::new(errno::ESLURM_DATA_FLAGS_INVALID, "Unknown flag", "#/flags/")),
        }
    }
    for (at, (id, target)) in ids.iter().zip(targets_of(ids)?).enumerate() {
        let body = request::Body::RequeueJob(RequeueJob { target: Some(target), ..asked.clone() });
        call.ask(body, &format!("Unable to requeue JobId={id}")).await.map_err(|problem| after(at, problem))?;
    }
    Ok(Answer::new(|_| {}))
}

/// The problem of a request that has already dealt with `done` jobs. It must not tell the client that nothing has changed.
pub(super) fn after(done: usize, problem: Problem) -> Problem {
    if done == 0 || !invites_repeat(problem.error) {
        return problem;
    }
    let source = format!("only the first {done} ids were carried out: {}", problem.error.text());
    Problem::new(errno::SLURMCTLD_COMMUNICATIONS_RECEIVE_ERROR, problem.note.description, source)
}

/// The jobs of the parameter `job_id`.
pub(in crate::rest) fn queried_targets(call: &RestCall) -> Result<Vec<JobTarget>, Problem> {
    let ids: Vec<&str> = call.whole_parameters("job_id").collect();
    Ok(parse_ids(&ids.join(","))?.iter().map(target).collect())
}

/// The newest record of the job in the path. The id of an array or a heterogeneous job means the record that has this id itself.
pub(in crate::rest) async fn named_job(
    call: &RestCall,
    question: fn(Vec<JobTarget>) -> request::Body,
) -> Result<Job, Problem> {
    let (target, failed) = (target_of(&call.name)?, format!("Unable to query JobId={}", call.name));
    let jobs = call.ask_for_jobs(question(vec![target.clone()]), &failed).await?;
    let newest = call.in_background(move || {
        let mut failure = None;
        // If a task is named, the record with the array's id may be that of an older array.
        let is_own_record = |job: &Job| target.array_task.is_none() && job.row.job_id == target.job_id;
        let newest = jobs.jobs(&mut failure).max_by_key(|job| (is_own_record(job), job.row.submit_ms));
        failure.map_or(Ok(newest), |_| Err(unexpected()))
    });
    newest.await??.ok_or_else(|| Problem::new(errno::ESLURM_INVALID_JOB_ID, failed, "#/job_id/"))
}

/// One for each id.
pub(super) fn targets_of(ids: &[String]) -> Result<Vec<JobTarget>, Problem> {
    let parsed = parse_ids(&ids.join(","))?;
    let is_valid = parsed.len() == ids.len() && parsed.iter().all(|id| id.step.is_none());
    is_valid.then(|| parsed.iter().map(target).collect()).ok_or_else(no_id)
}

/// As one list, so that its limit of array tasks holds for the whole request.
fn parse_ids(list: &str) -> Result<Vec<JobSpec>, Problem> {
    if list.is_empty() { Ok(Vec::new()) } else { JobSpec::parse_list(list).map_err(|_| no_id()) }
}

/// `12`, `12_3`, `12+1` or a SLUID, but no step.
pub(in crate::rest) fn target_of(id: &str) -> Result<JobTarget, Problem> {
    JobSpec::parse(id).ok().filter(|id| id.step.is_none()).as_ref().map(target).ok_or_else(no_id)
}

fn no_id() -> Problem {
    invalid_query("Rejecting request. Failure parsing parameters", "#/job_id/")
}

async fn packed(call: &RestCall, question: ListJobs, failed: &str) -> Result<PackedJobs, Problem> {
    let question = ListJobs { packed: true, shares_parts: true, shares_records: true, ..question };
    call.ask_for_jobs(request::Body::ListJobs(question), failed).await
}

fn records(jobs: PackedJobs) -> Answer {
    // Each node of a job is as long as a record.
    let nodes: usize = jobs.jobs(&mut None).take(SHORT_RECORDS_MAX).map(|job| job.info.num_nodes as usize).sum();
    Answer::list(jobs.len().max(nodes), move |out| json::packed_jobs(out, &jobs))
}
