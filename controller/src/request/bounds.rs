//! How much a request may ask for or carry.
//!
//! A query is bounded before any work is done for it. Then its names are sorted and deduplicated, so that repetitions cost nothing
//! and equal queries share one answer.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::errno;
use muster_proto::durable::{JobTarget, TaskRange};
use muster_proto::wire::RunConditions;
use muster_proto::wire::request::Body;

use super::refusal::Refusal;

/// Largest environment, bytes. Larger than any `execve` takes.
pub(crate) const ENVIRONMENT_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Text of `--multi-prog`, bytes.
pub(crate) const MULTI_PROG_BYTES_MAX: usize = 64 * 1024;
/// Size of a step's program, bytes: arguments and `--multi-prog` text. The default limit of Linux for
/// arguments (`getconf ARG_MAX`).
pub(crate) const PROGRAM_BYTES_MAX: usize = 2 * 1024 * 1024 + MULTI_PROG_BYTES_MAX;
/// Jobs, users or names in one query. A command line holds about as many.
const NAMED_MAX: usize = 10_000;
/// Jobs in one query of the audit. Each is compared with every entry.
const AUDITED_JOBS_MAX: usize = 100;
/// Ranges of array tasks in one query. Each is compared with every record of its array.
const RANGES_MAX: usize = 1_000;

/// Refuses a query that names too much. Sorts and deduplicates the names of any other.
pub(crate) fn normalize(body: &mut Body) -> Result<(), Refusal> {
    match body {
        Body::ListJobs(request) => {
            normalize_targets(&mut request.targets)?;
            normalize_list(&mut request.users)
        }
        Body::ListSteps(request) => {
            normalize_targets(&mut request.targets)?;
            normalize_list(&mut request.users)
        }
        Body::ListHistory(request) => {
            // The whole history in one answer would take memory without a bound.
            if request.page.is_none() && request.targets.is_empty() && request.max_rows == 0 {
                return Err(Refusal::too_old());
            }
            normalize_targets(&mut request.targets)?;
            normalize_list(&mut request.users)?;
            normalize_list(&mut request.states)?;
            normalize_list(&mut request.accounts)?;
            normalize_list(&mut request.partitions)?;
            request.conditions.as_deref().map_or(Ok(()), check_conditions)?;
            normalize_list(&mut request.names)
        }
        Body::ListPriorities(request) => {
            normalize_list(&mut request.jobs)?;
            normalize_list(&mut request.users)
        }
        Body::ListShares(request) => {
            normalize_list(&mut request.accounts)?;
            normalize_list(&mut request.users)
        }
        Body::ListIdleGpus(request) => normalize_list(&mut request.accounts),
        Body::ListAudit(request) => {
            check_count("jobs", request.jobs.len(), AUDITED_JOBS_MAX)?;
            normalize_list(&mut request.users)
        }
        Body::Watch(request) => {
            normalize_targets(&mut request.targets)?;
            normalize_list(&mut request.users)
        }
        _ => Ok(()),
    }
}

/// Whether the request goes on with a listing. Its first page has paid for all: the others are limited by their places.
pub(crate) fn is_continuation(body: &Body) -> bool {
    matches!(body, Body::ListHistory(request) if request.page.as_ref().is_some_and(|page| page.is_continuation))
}

fn check_conditions(it: &RunConditions) -> Result<(), Refusal> {
    let texts = [&it.states, &it.qos, &it.reservations, &it.wckeys, &it.constraints, &it.reasons, &it.flags];
    let numbers = [&it.reservation_ids, &it.groups, &it.associations, &it.exit_statuses];
    let longest = texts.map(Vec::len).into_iter().chain(numbers.map(Vec::len)).max();
    check_count("jobs, users or names", longest.unwrap_or(0), NAMED_MAX)
}

fn normalize_list<T: Ord>(list: &mut Vec<T>) -> Result<(), Refusal> {
    check_count("jobs, users or names", list.len(), NAMED_MAX)?;
    list.sort_unstable();
    list.dedup();
    Ok(())
}

/// One target for each job, with all its tasks that the query names.
pub(crate) fn normalize_targets(targets: &mut Vec<JobTarget>) -> Result<(), Refusal> {
    check_count("jobs", targets.len(), NAMED_MAX)?;
    check_count("ranges of array tasks", targets.iter().map(|target| target.tasks.len()).sum(), RANGES_MAX)?;
    let (mut whole, mut in_part) = (BTreeSet::new(), BTreeMap::<u32, Vec<TaskRange>>::new());
    for target in targets.drain(..) {
        let one = target.array_task.map(|task| TaskRange { first: task, last: task, step: 1 });
        match (target.sluid, one) {
            (0, Some(one)) => in_part.entry(target.job_id).or_default().push(one),
            (0, None) if !target.tasks.is_empty() => in_part.entry(target.job_id).or_default().extend(target.tasks),
            (0, None) => drop(whole.insert((0, target.job_id, target.het_offset))),
            (uid, _) => drop(whole.insert((uid, 0, None))),
        }
    }
    in_part.retain(|job_id, _| !whole.contains(&(0, *job_id, None)));
    targets.extend(whole.into_iter().map(|(sluid, job_id, het_offset)| JobTarget {
        sluid,
        job_id,
        het_offset,
        ..JobTarget::default()
    }));
    let merged = |(job_id, tasks)| JobTarget { job_id, tasks: merge(tasks), ..JobTarget::default() };
    targets.extend(in_part.into_iter().map(merged));
    Ok(())
}

/// The same tasks in fewer ranges. Ranges with a step stay as they are.
fn merge(mut ranges: Vec<TaskRange>) -> Vec<TaskRange> {
    ranges.sort_unstable_by_key(|range| (range.step > 1, range.first, range.last, range.step));
    let mut merged: Vec<TaskRange> = Vec::new();
    for range in ranges {
        match merged.last_mut() {
            Some(last) if *last == range => {}
            Some(last) if last.step <= 1 && range.step <= 1 && range.first <= last.last.saturating_add(1) => {
                last.last = last.last.max(range.last);
            }
            _ => merged.push(range),
        }
    }
    merged
}

fn check_count(what: &str, count: usize, max: usize) -> Result<(), Refusal> {
    if count <= max {
        return Ok(());
    }
    let why = format!("a request names {count} {what}, and {max} is the limit: ask in parts");
    Err(Refusal::with(errno::SLURM_PROTOCOL_INSANE_MSG_LENGTH, why))
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::ListJobs;

    use super::*;

    fn task(job_id: u32, task: u32) -> JobTarget {
        JobTarget { job_id, array_task: Some(task), ..JobTarget::default() }
    }

    fn normalized(targets: Vec<JobTarget>, users: Vec<u32>) -> Result<ListJobs, Refusal> {
        let mut body = Body::ListJobs(ListJobs { targets, users, ..ListJobs::default() });
        normalize(&mut body)?;
        let Body::ListJobs(request) = body else { unreachable!() };
        Ok(request)
    }

    #[test]
    fn repetitions_cost_nothing_and_ask_the_same() {
        let whole = JobTarget { job_id: 7, ..JobTarget::default() };
        let mut targets: Vec<_> = (0..5_000).map(|number| task(9, number % 50)).collect();
        targets.extend([task(7, 1), whole.clone(), whole.clone()]);
        let request = normalized(targets, vec![3, 1, 3]).unwrap();
        let tasks = vec![TaskRange { first: 0, last: 49, step: 1 }];
        assert_eq!(request.targets, [whole, JobTarget { job_id: 9, tasks, ..JobTarget::default() }]);
        assert_eq!(request.users, [1, 3]);
        assert_eq!(normalized(vec![task(9, 2), task(9, 1)], vec![]), normalized(vec![task(9, 1), task(9, 2)], vec![]));
    }

    #[test]
    fn a_query_that_names_too_much_is_refused() {
        let equal = vec![JobTarget { job_id: 1, ..JobTarget::default() }; 500_000];
        let Err(Refusal::Failed(failure)) = normalized(equal, Vec::new()) else { panic!("not refused") };
        assert_eq!(failure.message, "a request names 500000 jobs, and 10000 is the limit: ask in parts");
        assert!(normalized(Vec::new(), vec![1; NAMED_MAX + 1]).is_err());
        let tasks = vec![TaskRange { first: 1, last: 9, step: 2 }; RANGES_MAX + 1];
        assert!(normalized(vec![JobTarget { job_id: 1, tasks, ..JobTarget::default() }], Vec::new()).is_err());
    }
}
