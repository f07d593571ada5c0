//! Current and past jobs, as `sacct` lists them: the records in memory, merged with the accounting history.

use std::collections::BTreeMap;

use muster_dialect::errno;
use muster_model::cluster::{Job, Table};
use muster_proto::durable::StepRecord;
use muster_proto::wire::{JobInfo, JobList, ListHistory};
use muster_raft_store::ReadError;
use prost::Message;

use super::advice::advice;
use super::amendments::Amendments;
use super::context::DisplayContext;
use super::imported::with_imported;
use super::job::info;
use super::past_runs::past_runs;
use super::past_steps::PastSteps;
use super::step::with_resources;
use super::target::means;
use super::walk;
use super::withheld::step_record;
use crate::context::ReplicaContext;
use crate::request::{Refusal, Visibility};
use crate::services::limits::ReservedMemory;

/// Jobs and steps after which other work gets a turn.
const CHUNK_ROWS: usize = 1_000;

/// A run of a job, which may not have started: sluid and number of the run.
type Run = (u64, u32);

/// The oldest first. Returns the rows, and the list without them. Rows that are read from the table are counted in `memory`.
pub(crate) async fn history(
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ListHistory,
    memory: &mut ReservedMemory,
) -> Result<(impl Iterator<Item = JobInfo> + use<>, JobList), Refusal> {
    let index = member.local.applied();
    let wanted = |job: &Job| is_wanted(request, job) && visibility.shows(job);
    let living = walk::records(member, visibility, &request.targets, &request.users).await;
    let context = DisplayContext::of(member);
    let mut found: BTreeMap<Run, Job> = BTreeMap::new();
    let (accounting, enforced) = member.local.read(|cluster| (cluster.accounting.clone(), cluster.enforced()));
    for job in living.iter().filter(|job| (request.in_detail || !enforced.no_jobs) && wanted(job)) {
        let mut job = Job::clone(job);
        job.row.association = job.association(&accounting);
        found.insert((job.sluid(), job.run()), job);
    }
    let (replica, failed) =
        (&member.local.replica, |why: ReadError| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()));
    let rows = |table, from: &[u8], to: &[u8], limit| replica.rows(table, from, Some(to), limit).map_err(failed);
    let row = |key: &[u8]| replica.row(Table::History, key).map_err(failed);
    let mut last_runs: BTreeMap<u64, u32> = BTreeMap::new();
    past_runs(rows, row, visibility, request, |job, bytes| {
        if job.row.array_sluid == job.sluid() && job.row.restarts != 0 {
            let last = last_runs.entry(job.sluid()).or_default();
            *last = job.run().max(*last);
        }
        if wanted(&job) {
            memory.take(bytes)?;
            // The association may have been deleted since the run ended.
            let association = job.row.association;
            found.entry((job.sluid(), job.run())).or_insert(job).row.association = association;
        }
        Ok(())
    })
    .await?;
    // The record of a cancelled array had other tasks before its requeue, so a filter may take only its earlier run.
    let has_later_run = |job: &Job| {
        let living = member.local.read(|cluster| cluster.jobs.get(job.sluid()).map(|it| it.run()));
        living.max(last_runs.get(&job.sluid()).copied()) > Some(job.run())
    };
    found.retain(|_, job| request.duplicates || !job.is_array() || !has_later_run(job));
    let jobs: Vec<Job> = if request.duplicates { found.into_values().collect() } else { newest_of_each(found) };
    let mut jobs = with_steps(member, jobs, request, memory).await?;
    jobs.sort_by_key(|(job, _)| (job.row.submit_ms, job.row.job_id, job.row.array_task));
    let rows_max = if request.max_rows == 0 { usize::MAX } else { request.max_rows as usize };
    let list = JobList { index, now_ms: context.now_ms, ..JobList::default() };
    let in_detail = request.in_detail;
    let advice = advice(member, request, jobs.iter().map(|(job, steps)| listed(&context, job, steps.clone(), true)));
    let rows = jobs.into_iter().take(rows_max).map(move |(job, steps)| {
        let mut info = listed(&context, &job, steps, in_detail);
        if let Some((_, advice)) = advice.as_ref().filter(|(sluid, _)| *sluid == job.sluid()) {
            info.advice.clone_from(advice);
        }
        info
    });
    Ok((rows, list))
}

fn listed(context: &DisplayContext, job: &Job, steps: Vec<StepRecord>, in_detail: bool) -> JobInfo {
    let steps = steps.into_iter().map(|step| with_resources(context, job, step)).collect();
    let mut info = with_imported(JobInfo { steps, ..info(context, job) });
    let shown = info.row.as_mut().and_then(|row| row.attempts.last_mut());
    if in_detail && let Some((shown, stored)) = shown.zip(job.newest_attempt()) {
        shown.profile.clone_from(&stored.profile);
    }
    info
}

/// The last run of each job. A requeued job has several.
fn newest_of_each(found: BTreeMap<Run, Job>) -> Vec<Job> {
    let newest: BTreeMap<u64, Job> = found.into_iter().map(|((sluid, _), job)| (sluid, job)).collect();
    newest.into_values().collect()
}

/// Adds the steps and amendments. `jobs` are sorted by sluid and run.
async fn with_steps(
    member: &ReplicaContext,
    jobs: Vec<Job>,
    request: &ListHistory,
    memory: &mut ReservedMemory,
) -> Result<Vec<(Job, Vec<StepRecord>)>, Refusal> {
    let no_steps = member.local.read(|cluster| cluster.enforced().no_steps);
    let (mut past, mut amendments) = (PastSteps::of(member), Amendments::of(member));
    let mut found = Vec::with_capacity(jobs.len());
    let mut rows = 0;
    for job in &jobs {
        let living = if no_steps || request.without_steps { Vec::new() } else { job.step_records() };
        let steps = match living.is_empty() {
            _ if request.without_steps => living,
            true => past.of_run(job)?,
            false => past.with_older(job, living)?,
        };
        memory.take(steps.iter().map(Message::encoded_len).sum())?;
        rows += 1 + steps.len();
        found.push((amendments.amended(job)?, steps.into_iter().map(step_record).collect()));
        if rows >= CHUNK_ROWS {
            rows = 0;
            tokio::task::yield_now().await;
        }
    }
    Ok(found)
}

pub(super) fn is_wanted(request: &ListHistory, job: &Job) -> bool {
    let (row, spec) = (&job.row, job.spec());
    let in_time =
        (row.end_ms == 0 || row.end_ms >= request.start_ms) && (request.end_ms == 0 || row.submit_ms <= request.end_ms);
    let partitions = &request.partitions;
    let was_never_eligible = row.eligible_ms == 0 && row.attempts.is_empty() && row.restarts == 0;
    in_time
        && !(request.only_eligible && was_never_eligible)
        && (request.targets.is_empty() || request.targets.iter().any(|target| means(target, row)))
        && (request.users.is_empty() || request.users.contains(&spec.identity.uid))
        && (request.accounts.is_empty() || request.accounts.contains(&spec.policy.account))
        && (partitions.is_empty()
            || spec.policy.partitions.split(',').any(|name| partitions.iter().any(|it| it == name)))
        && (request.names.is_empty() || request.names.contains(&spec.name))
        && (request.states.is_empty() || request.states.contains(&row.state))
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{Identity, JobRow, JobSpec, JobTarget, Policy, Request};

    use super::*;

    fn job(job_id: u32, submit_ms: u64, end_ms: u64) -> Job {
        let request = Request::default();
        let spec = JobSpec {
            request,
            identity: Identity { uid: 1001, ..Identity::default() },
            policy: Policy { partitions: "a,b".into(), ..Policy::default() },
            ..JobSpec::default()
        };
        let spec = Some(Box::new(spec));
        Job::of(JobRow { job_id, submit_ms, end_ms, spec, ..JobRow::default() }).unwrap()
    }

    #[test]
    fn a_job_is_listed_if_its_life_overlaps_the_requested_time() {
        let request = ListHistory { start_ms: 100, end_ms: 200, ..ListHistory::default() };
        assert!(is_wanted(&request, &job(1, 50, 0)));
        assert!(is_wanted(&request, &job(1, 50, 100)));
        assert!(!is_wanted(&request, &job(1, 50, 99)));
        assert!(!is_wanted(&request, &job(1, 201, 0)));
    }

    #[test]
    fn a_job_that_was_never_eligible_is_left_out_on_request() {
        let (request, mut job) = (ListHistory { only_eligible: true, ..ListHistory::default() }, job(1, 50, 0));
        assert!(!is_wanted(&request, &job) && is_wanted(&ListHistory::default(), &job));
        job.row.eligible_ms = 60;
        assert!(is_wanted(&request, &job));
    }

    #[test]
    fn all_filters_must_match() {
        let request = ListHistory { users: vec![1001], partitions: vec!["b".into()], ..ListHistory::default() };
        assert!(is_wanted(&request, &job(1, 1, 0)));
        let other = ListHistory { users: vec![1002], ..request };
        assert!(!is_wanted(&other, &job(1, 1, 0)));
        let target = JobTarget { job_id: 7, ..JobTarget::default() };
        let named = ListHistory { targets: vec![target], ..ListHistory::default() };
        assert!(is_wanted(&named, &job(7, 1, 0)) && !is_wanted(&named, &job(8, 1, 0)));
    }
}
