//! Lists current and past jobs, as `sacct` does.

use std::sync::Arc;

use muster_dialect::errno;
use muster_fields::records::{Job, RunQuery};
use muster_fields::{Problem, json};
use muster_proto::durable::JobTarget;
use muster_proto::wire::read_script::Stored;
use muster_proto::wire::{JobList, ListHistory, ReadScript, reply, request};

use super::job_filters;
use super::source::{in_background, warn_if_empty};
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query, unexpected};

/// Scripts in one answer. Each is a request to the cluster, and may have megabytes.
const SCRIPTS_MAX: usize = 16;

pub(super) async fn list(call: &mut RestCall) -> Result<Answer, Problem> {
    let query = Arc::new(job_filters::read(call).await?);
    let is_own = |name: &str| name == "all" || name.eq_ignore_ascii_case(call.controller.cluster());
    let is_here = call.parameters("cluster").next().is_none() || call.parameters("cluster").any(is_own);
    let mut jobs = if is_here { jobs(call, query.clone()).await? } else { Vec::new() };
    if call.flag("show_batch_script")? {
        add_scripts(call, &mut jobs).await?;
    }
    Ok(records(call, query, jobs))
}

pub(super) async fn one(call: &mut RestCall) -> Result<Answer, Problem> {
    let query = Arc::new(RunQuery { jobs: job_filters::ids(&call.name, "#/job_id/")?, ..RunQuery::default() });
    let jobs = jobs(call, query.clone()).await?;
    Ok(records(call, query, jobs))
}

/// The jobs that the query takes, in the order of their submission.
pub(super) async fn jobs(call: &RestCall, query: Arc<RunQuery>) -> Result<Vec<Job>, Problem> {
    let (mut list, cluster) = (ask(call, query.question()).await?, call.controller.cluster().to_owned());
    if let Some(question) = query.wider_question(&list) {
        list = ask(call, question).await?;
    }
    in_background(call, move || {
        let mut jobs = Job::all(list.jobs, list.now_ms, &cluster);
        jobs.retain(|job| query.takes(job));
        query.arrange(&mut jobs);
        jobs
    })
    .await
}

async fn ask(call: &RestCall, question: ListHistory) -> Result<JobList, Problem> {
    let asked = call.ask(request::Body::ListHistory(question), "Unable to query jobs").await?;
    if let reply::Body::Jobs(list) = asked { Ok(list) } else { Err(unexpected()) }
}

/// As in sacct, a script that the caller may not read is left out.
async fn add_scripts(call: &RestCall, jobs: &mut [Job]) -> Result<(), Problem> {
    if jobs.len() > SCRIPTS_MAX {
        return Err(invalid_query(format!("More than {SCRIPTS_MAX} jobs match"), "#/show_batch_script/"));
    }
    for job in jobs {
        let target = Some(JobTarget { sluid: job.row.sluid, job_id: job.row.job_id, ..JobTarget::default() });
        let question = request::Body::ReadScript(ReadScript { target, stored: Stored::Script.into() });
        match call.ask(question, "Unable to query the script").await {
            Ok(reply::Body::Script(script)) => job.stored_script = String::from_utf8_lossy(&script.text).into_owned(),
            Err(problem) if problem.error == errno::ESLURM_USER_ID_MISSING => {}
            other => return Err(other.err().unwrap_or_else(unexpected)),
        }
    }
    Ok(())
}

fn records(call: &mut RestCall, query: Arc<RunQuery>, jobs: Vec<Job>) -> Answer {
    warn_if_empty(call, "jobs", &jobs);
    // A page of a script is about as long as a record.
    let records = jobs.iter().map(|job| 1 + job.info.steps.len() + job.stored_script.len() / 4_096).sum();
    Answer::list(records, move |out| json::runs(out, &query.lines(jobs)))
}
