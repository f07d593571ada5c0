//! Jobs as `squeue` lists them.

use std::collections::BTreeSet;
use std::sync::Arc;

use either::Either;
use muster_dialect::jobid::print_ids;
use muster_dialect::state::JobFlags;
use muster_model::cluster::Job;
use muster_model::resources::array;
use muster_proto::durable::{JobRow, JobTarget};
use muster_proto::wire::{JobInfo, JobList, ListJobs};

use super::context::DisplayContext;
use super::derived_fields::narrow;
use super::job_rows::{JobRows, ListedJob};
use super::walk;
use crate::context::ReplicaContext;
use crate::request::Visibility;

/// Rows of one answer if each array task has its own row.
const TASK_ROWS_MAX: usize = 1_000_000;

/// Jobs that have not ended, or ended recently. Returns the rows, and the list without them.
pub(crate) async fn jobs<'a>(
    member: &'a ReplicaContext,
    visibility: &Visibility,
    request: &'a ListJobs,
) -> (impl Iterator<Item = ListedJob> + use<'a>, JobList) {
    let index = member.local.applied();
    let mut records = walk::records(member, visibility, &request.targets, &request.users).await;
    if request.only_awaiting_release {
        records.retain(|job| job.spec().awaits_release);
    }
    if request.only_unfinished {
        records.retain(|job| !job.state().is_finished() || job.flags() != JobFlags::NONE);
    }
    if request.only_placed {
        records.retain(|job| job.newest_attempt().is_some());
    }
    let context = DisplayContext::of(member);
    if request.without_hidden {
        remove_hidden(&mut records, &context, &request.of_other_groups);
    }
    let list = JobList { index, now_ms: context.now_ms, ..JobList::default() };
    let by_task = request.one_row_a_task;
    let rows_max = if request.max_rows == 0 { usize::MAX } else { request.max_rows as usize };
    let rows_max = if by_task { rows_max.min(TASK_ROWS_MAX) } else { rows_max };
    let (mut maker, mut count) = (JobRows::new(member, context, request), 0_u32);
    let rows = records.into_iter().flat_map(move |job| {
        let named = named_tasks(&job, &request.targets);
        let tasks = match &named {
            Some(named) => (by_task || named.len() == 1).then(|| named.clone()),
            None => (by_task && job.is_array()).then(|| pending_tasks(&job)),
        };
        let mut row = maker.row(job, count);
        if let (Some(named), ListedJob::Info(info)) = (named, &mut row) {
            info.array_pending = format!("[{}]", print_ids(&named, 0));
        }
        let shared_at = request.shares_parts.then_some(count);
        count = count.saturating_add(tasks.as_ref().map_or(1, |tasks| narrow(tasks.len() as u64)));
        rows_of(row, tasks, shared_at)
    });
    (rows.take(rows_max), list)
}

/// Removes the jobs whose partitions all have `Hidden=YES`, or are `of_other_groups`.
pub(super) fn remove_hidden(records: &mut Vec<Arc<Job>>, context: &DisplayContext, of_other_groups: &[String]) {
    let partitions = context.inventory.partitions.values().map(|it| &it.rules);
    let hidden = partitions.filter(|rules| rules.hidden || of_other_groups.contains(&rules.name));
    let hidden: Vec<&str> = hidden.map(|rules| rules.name.as_str()).collect();
    if !hidden.is_empty() {
        records.retain(|job| !job.spec().policy.partitions.split(',').all(|name| hidden.contains(&name)));
    }
}

/// The waiting tasks of an array that the targets name; `None`: they mean the whole record.
fn named_tasks(job: &Job, targets: &[JobTarget]) -> Option<Vec<u32>> {
    if !job.is_array() {
        return None;
    }
    let target = targets.iter().find(|target| target.job_id == job.row.array_job_id && !target.tasks.is_empty())?;
    let common: Vec<_> =
        target.tasks.iter().flat_map(|range| array::intersect(&[*range], &job.row.pending_tasks)).collect();
    let named: BTreeSet<u32> = array::tasks(&common).take(TASK_ROWS_MAX).collect();
    Some(named.into_iter().collect())
}

fn pending_tasks(job: &Job) -> Vec<u32> {
    array::tasks(&job.row.pending_tasks).take(TASK_ROWS_MAX).collect()
}

/// One row for each task, which has no record of its own (`squeue -r`); `None`: the record itself.
/// `shared_at`: the position of the first row, if the others may refer to it.
fn rows_of(row: ListedJob, tasks: Option<Vec<u32>>, shared_at: Option<u32>) -> impl Iterator<Item = ListedJob> {
    let (mut info, tasks) = match (row, tasks) {
        (ListedJob::Info(info), Some(tasks)) => (info, tasks),
        (row, _) => return Either::Right(std::iter::once(row)),
    };
    info.array_pending.clear();
    info.row.get_or_insert_default().pending_tasks.clear();
    Either::Left(tasks.into_iter().map(move |task| {
        let mut own = info.clone();
        own.row.get_or_insert_default().array_task = Some(task);
        if info.info_of != shared_at {
            let row = info.row.take().map(|row| JobRow { spec: None, ..row });
            *info = JobInfo { row, info_of: shared_at, spec_of: shared_at, ..JobInfo::default() };
        }
        ListedJob::Info(own)
    }))
}
