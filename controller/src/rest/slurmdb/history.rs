//! Lists current and past jobs, as `sacct` does.

use muster_dialect::errno;
use muster_fields::records::{PackedJobs, PackedRuns, RunQuery};
use muster_fields::{Problem, json};
use muster_proto::durable::JobTarget;
use muster_proto::wire::read_script::Stored;
use muster_proto::wire::{ListHistory, ReadScript, reply, request};

use super::job_filters;
use super::source::warn_if_empty;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query, unexpected};

/// Scripts in one answer. Each is a request to the cluster, and may have megabytes.
const SCRIPTS_MAX: usize = 16;

pub(super) async fn list(call: &mut RestCall) -> Result<Answer, Problem> {
    let query = job_filters::read(call).await?;
    let is_own = |name: &str| name == "all" || name.eq_ignore_ascii_case(call.controller.cluster());
    if call.parameters("cluster").next().is_some() && !call.parameters("cluster").any(is_own) {
        warn_if_empty(call, "jobs", 0);
        return Ok(Answer::new(|out| json::runs(out, &[])));
    }
    let mut found = runs(call, query).await?;
    if call.flag("show_batch_script")? {
        add_scripts(call, &mut found).await?;
    }
    Ok(records(call, found))
}

pub(super) async fn one(call: &mut RestCall) -> Result<Answer, Problem> {
    let found =
        runs(call, RunQuery { jobs: job_filters::ids(&call.name, "#/job_id/")?, ..RunQuery::default() }).await?;
    Ok(records(call, found))
}

pub(super) async fn runs(call: &RestCall, query: RunQuery) -> Result<PackedRuns, Problem> {
    let mut jobs = ask(call, query.question()).await?;
    // A job that cannot be decoded is in the second answer too, and is reported there.
    let wider = query.wider_question(jobs.jobs(&mut None).map(|job| job.row.het_job_id));
    if let Some(question) = wider {
        jobs = ask(call, question).await?;
    }
    call.in_background(move || PackedRuns::select(query, jobs)).await?.map_err(|_| unexpected())
}

async fn ask(call: &RestCall, question: ListHistory) -> Result<PackedJobs, Problem> {
    call.ask_for_jobs(request::Body::ListHistory(ListHistory { packed: true, ..question }), "Unable to query jobs")
        .await
}

/// As in sacct, a script that the caller may not read is left out.
async fn add_scripts(call: &RestCall, runs: &mut PackedRuns) -> Result<(), Problem> {
    if runs.jobs().len() > SCRIPTS_MAX {
        return Err(invalid_query(format!("More than {SCRIPTS_MAX} jobs match"), "#/show_batch_script/"));
    }
    for job in Vec::from_iter(runs.jobs()) {
        let target = Some(JobTarget { sluid: job.row.sluid, job_id: job.row.job_id, ..JobTarget::default() });
        let question = request::Body::ReadScript(ReadScript { target, stored: Stored::Script.into() });
        match call.ask(question, "Unable to query the script").await {
            Ok(reply::Body::Script(script)) => {
                _ = runs.scripts.insert(job.row.sluid, String::from_utf8_lossy(&script.text).into_owned())
            }
            Err(problem) if problem.error == errno::ESLURM_USER_ID_MISSING => {}
            other => return Err(other.err().unwrap_or_else(unexpected)),
        }
    }
    Ok(())
}

fn records(call: &mut RestCall, runs: PackedRuns) -> Answer {
    warn_if_empty(call, "jobs", runs.line_count);
    // A page of a script is about as long as a record.
    let pages: usize = runs.scripts.values().map(|script| script.len() / 4_096).sum();
    Answer::list(runs.line_count + pages, move |out| json::packed_runs(out, &runs))
}
