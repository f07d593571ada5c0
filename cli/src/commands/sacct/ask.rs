//! The question, and its listing: a line a job, and a line a step.

use muster_fields::json;
use muster_fields::records::{Job, Run};
use muster_fields::request::target;
use muster_fields::text::Durations;
use muster_proto::durable::{JobRow, JobTarget};
use muster_proto::wire::{JobList, ListAccounting, ListHistory, reply, request};

use super::filter::was_eligible;
use muster_proto::wire::read_script::Stored;

use super::query::HistoryQuery;
use super::stored;
use crate::connect::{Reach, Refusal, Reporter, to_stdout};
use crate::listing::Options;

pub(super) async fn run(reach: &Reach, query: &HistoryQuery, options: Options<'_>, reporter: Reporter) -> u8 {
    let question = ListHistory {
        targets: query.jobs.iter().map(target).collect(),
        users: query.users.clone(),
        accounts: query.accounts.clone(),
        partitions: query.partitions.clone(),
        start_ms: query.start_ms,
        end_ms: query.end_ms,
        states: Vec::new(),
        names: query.names.clone(),
        max_rows: 0,
        duplicates: query.duplicates,
        only_eligible: query.jobs.is_empty(),
    };
    let list = match list(reach, question, options.parsed.last("whole-hetjob")).await {
        Ok(list) => list,
        Err(refusal) => return refusal.report(reporter, &refusal.text),
    };
    let mut jobs = Job::all(list.jobs, list.now_ms, &reach.cluster);
    let period_ms = query.start_ms..=if query.end_ms == 0 { u64::MAX } else { query.end_ms };
    jobs.retain(|job| query.filter.takes(job, &period_ms) && (!query.jobs.is_empty() || was_eligible(job, &period_ms)));
    jobs.iter_mut().for_each(|job| job.expands_patterns = options.parsed.has("expand-patterns"));
    if jobs.is_empty()
        && let Some(complaint) = unknown_qos(reach, query.filter.qos()).await
    {
        reporter.error(&complaint);
        reporter.fatal("problem processing qos list");
        return 1;
    }
    if options.parsed.has("array") {
        jobs = jobs.into_iter().flat_map(by_task).collect();
    }
    if query.is_truncated {
        jobs.iter_mut().for_each(|job| job.truncate(query.start_ms, query.end_ms));
    }
    // As they were submitted; tasks of an array together.
    jobs.sort_by_key(|job| (job.row.submit_ms, job.order(), job.row.sluid));
    if query.stored != Stored::None {
        return stored::print(reach, &jobs, query.stored, options, reporter).await;
    }
    let asked: Vec<u32> = query.jobs.iter().filter_map(|id| id.step).map(|step| step.0).collect();
    let is_shown = |step| !query.allocations && (asked.is_empty() || asked.contains(&step));
    let lines = jobs.into_iter().flat_map(|job| Run::lines(job, asked.is_empty(), is_shown));
    let lines: Vec<Run> = lines.collect();
    match query.notation {
        Some(notation) => notation.print(reach, |out| json::runs(out, &lines)),
        None => u8::from(!to_stdout(&query.listing.print(&lines, &options.printer(list.now_ms, Durations::Long)))),
    }
}

/// `whole`: the value of `--whole-hetjob`. With `no` an id means only one component, else any component means all.
async fn list(reach: &Reach, mut question: ListHistory, whole: Option<Option<&str>>) -> Result<JobList, Refusal> {
    let mut list = reach.client.history(question.clone()).await?;
    let Some(whole) = whole.filter(|_| !question.targets.is_empty()) else { return Ok(list) };
    if whole.is_some_and(|value| value.starts_with(['n', 'N'])) {
        let ids = || question.targets.iter().map(|it| it.job_id.saturating_add(it.het_offset.unwrap_or(0)));
        let is_named = |row: &JobRow| row.het_job_id == 0 || ids().any(|id| id == row.job_id);
        list.jobs.retain(|job| job.row.as_ref().is_some_and(is_named));
        return Ok(list);
    }
    let firsts = list.jobs.iter().flat_map(|job| &job.row).map(|row| row.het_job_id).filter(|id| *id != 0);
    question.targets.extend(firsts.map(|job_id| JobTarget { job_id, ..JobTarget::default() }));
    reach.client.history(question).await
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
