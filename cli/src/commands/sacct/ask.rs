//! The question, and its listing: a line a job, and a line a step.

use muster_fields::json;
use muster_fields::records::{Job, RunQuery, Submission};
use muster_fields::text::Durations;
use muster_proto::wire::read_script::Stored;
use muster_proto::wire::{JobList, ListAccounting, reply, request};

use super::query::HistoryQuery;
use super::stored;
use crate::connect::{Reach, Refusal, Reporter, listing_to_stdout};
use crate::listing::Options;

pub(super) async fn run(reach: &Reach, query: &HistoryQuery, options: Options<'_>, reporter: Reporter) -> u8 {
    let list = match list(reach, &query.runs).await {
        Ok(list) => list,
        Err(refusal) => return refusal.report(reporter, &refusal.text),
    };
    let mut jobs = Job::all(list.jobs, list.now_ms, &reach.cluster);
    jobs.retain(|job| query.runs.takes(job));
    query.runs.drop_duplicates(&mut jobs, Submission::of);
    if jobs.is_empty()
        && let Some(complaint) = unknown_qos(reach, &query.runs.filter.of_job.qos).await
    {
        reporter.error(&complaint);
        reporter.fatal("problem processing qos list");
        return 1;
    }
    let mut jobs = as_listed(jobs, query, options);
    if query.stored != Stored::None {
        if query.notation.is_none() {
            return stored::print(reach, &jobs, query.stored, options, reporter).await;
        }
        jobs = match stored::readable(reach, jobs, query.stored).await {
            Ok(jobs) => jobs,
            Err(refusal) => return refusal.report(reporter, &refusal.text),
        };
    }
    let lines = query.runs.lines(jobs);
    match query.notation {
        Some(notation) => notation.print(reach, |out| json::runs(out, &lines)),
        None => {
            u8::from(!listing_to_stdout([query.listing.print(&lines, &options.printer(list.now_ms, Durations::Long))]))
        }
    }
}

/// The jobs in the form and order that the options ask for.
pub(super) fn as_listed(mut jobs: Vec<Job>, query: &HistoryQuery, options: Options<'_>) -> Vec<Job> {
    jobs.iter_mut().for_each(|job| job.expands_patterns = options.parsed.has("expand-patterns"));
    if options.parsed.has("array") {
        jobs = jobs.into_iter().flat_map(by_task).collect();
    }
    query.runs.arrange(&mut jobs);
    jobs
}

async fn list(reach: &Reach, query: &RunQuery) -> Result<JobList, Refusal> {
    let list = reach.client.history(query.question()).await?;
    match query.wider_question(list.jobs.iter().flat_map(|job| &job.row).map(|row| row.het_job_id)) {
        Some(question) => reach.client.history(question).await,
        None => Ok(list),
    }
}

/// What Slurm says if one of the names is no QOS.
async fn unknown_qos(reach: &Reach, names: &[String]) -> Option<String> {
    names.first()?;
    let answer = reach.client.call(request::Body::ListAccounting(ListAccounting::default())).await;
    let Ok(reply::Body::Accounting(list)) = answer else { return None };
    let known: Vec<String> = list.qos.into_iter().map(|qos| qos.name).collect();
    let name = names.iter().find(|name| !known.contains(name))?;
    Some(format!("You gave a bad qos '{name}'. Valid QOS's are {}", known.join(",")))
}

/// `--array`: a job for each task that has no record of its own.
fn by_task(mut job: Job) -> Vec<Job> {
    let ranges = std::mem::take(&mut job.row.pending_tasks);
    if ranges.is_empty() {
        return vec![job];
    }
    let tasks = ranges.iter().flat_map(|range| (range.first..=range.last).step_by(range.step.max(1) as usize));
    let of_task = |task| {
        job.row.array_task = Some(task);
        job.clone()
    };
    tasks.map(of_task).collect()
}
