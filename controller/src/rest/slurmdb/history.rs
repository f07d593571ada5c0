//! Lists current and past jobs, as `sacct` does.

use std::collections::BTreeMap;

use muster_dialect::errno;
use muster_fields::json::Writer;
use muster_fields::records::{Run, RunQuery};
use muster_fields::{Problem, json};
use muster_proto::durable::JobTarget;
use muster_proto::wire::read_script::Stored;
use muster_proto::wire::{ReadScript, reply, request};
use tokio::runtime::Handle;

use super::found_runs::FoundRuns;
use super::job_filters;
use super::run_reader::RunReader;
use super::source::warn_if_empty;
use crate::rest::answer::{Answer, SHORT_RECORDS_MAX};
use crate::rest::call::{RestCall, invalid_query, unexpected};

/// Scripts in one answer. Each is a request to the cluster, and may have megabytes.
const SCRIPTS_MAX: usize = 16;
/// So many bytes of encoded steps or of a script count as one record of an answer.
const RECORD_BYTES: usize = 1_024;

pub(super) async fn list(call: &mut RestCall) -> Result<Answer, Problem> {
    let query = job_filters::read(call).await?;
    let is_own = |name: &str| name == "all" || name.eq_ignore_ascii_case(call.controller.cluster());
    if call.parameters("cluster").next().is_some() && !call.parameters("cluster").any(is_own) {
        warn_if_empty(call, "jobs", 0);
        return Ok(Answer::new(|out| json::runs(out, &[])));
    }
    let found = FoundRuns::of(call, query).await?;
    let scripts = if call.flag("show_batch_script")? { scripts(call, &found).await? } else { BTreeMap::new() };
    records(call, found, scripts).await
}

pub(super) async fn one(call: &mut RestCall) -> Result<Answer, Problem> {
    let query = RunQuery { jobs: job_filters::ids(&call.name, "#/job_id/")?, ..RunQuery::default() };
    let found = FoundRuns::of(call, query).await?;
    records(call, found, BTreeMap::new()).await
}

/// By SLUID. As in sacct, a script that the caller may not read is left out.
async fn scripts(call: &RestCall, found: &FoundRuns) -> Result<BTreeMap<u64, String>, Problem> {
    if found.runs.len() > SCRIPTS_MAX {
        return Err(invalid_query(format!("More than {SCRIPTS_MAX} jobs match"), "#/show_batch_script/"));
    }
    let mut scripts = BTreeMap::new();
    for run in &found.runs {
        let target = Some(JobTarget { sluid: run.id.sluid, job_id: run.submission.job_id(), ..JobTarget::default() });
        let question = request::Body::ReadScript(ReadScript { target, stored: Stored::Script.into() });
        match call.ask(question, "Unable to query the script").await {
            Ok(reply::Body::Script(script)) => {
                scripts.insert(run.id.sluid, String::from_utf8_lossy(&script.text).into_owned());
            }
            Err(problem) if problem.error == errno::ESLURM_USER_ID_MISSING => {}
            other => return Err(other.err().unwrap_or_else(unexpected)),
        }
    }
    Ok(scripts)
}

async fn records(call: &mut RestCall, found: FoundRuns, scripts: BTreeMap<u64, String>) -> Result<Answer, Problem> {
    warn_if_empty(call, "jobs", found.runs.len());
    answer_with_runs(call, found, scripts, json::fetched_runs).await
}

/// Writes so many runs, whose records it reads through the function that it gets.
type WriteRuns = fn(&mut Writer<'_>, usize, &mut dyn FnMut(&[usize]) -> Result<Vec<Run>, String>);

pub(in crate::rest) async fn answer_with_runs(
    call: &RestCall,
    found: FoundRuns,
    scripts: BTreeMap<u64, String>,
    write: WriteRuns,
) -> Result<Answer, Problem> {
    let count = found.runs.len();
    let mut reader = RunReader::new(call, found, scripts);
    // A short answer is written at once, by a thread that cannot wait for records.
    if (1..=SHORT_RECORDS_MAX).contains(&count) {
        reader.fetch(&Vec::from_iter(0..count)).await?;
    }
    let has_all = count.checked_sub(1).is_none_or(|last| reader.has(last));
    let size = if has_all { count + reader.bytes() / RECORD_BYTES } else { usize::MAX };
    let runtime = Handle::current();
    let mut read = move |positions: &[usize]| {
        if !reader.has(positions[0]) {
            // May wait: a long answer is written by a thread of the blocking pool.
            runtime.block_on(reader.fetch(positions))?;
        }
        reader.lines(positions[0])
    };
    let cause = |problem: Problem| format!("{}: {}", problem.note.description, problem.note.source);
    Ok(Answer::list(size, move |out| write(out, count, &mut |positions| read(positions).map_err(cause))))
}
