//! Jobs as `squeue` lists them.

use muster_model::cluster::Job;
use muster_model::resources::array;
use muster_proto::durable::JobRow;
use muster_proto::wire::{JobInfo, JobList, ListJobs};

use super::context::DisplayContext;
use super::{job, summary, walk};
use crate::context::ReplicaContext;
use crate::request::Visibility;

/// Rows of one answer if each array task has its own row.
const TASK_ROWS_MAX: usize = 1_000_000;

/// Jobs that have not ended, or ended recently. Returns the rows, and the list without them.
pub(crate) async fn jobs(
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ListJobs,
) -> (impl Iterator<Item = JobInfo>, JobList) {
    let index = member.local.applied();
    let records = walk::records(member, visibility, &request.targets, &request.users).await;
    let context = DisplayContext::of(member);
    let list = JobList { index, now_ms: context.now_ms, ..JobList::default() };
    let (brief, by_task) = (request.brief, request.one_row_a_task);
    let rows_max = if request.max_rows == 0 { usize::MAX } else { request.max_rows as usize };
    let rows_max = if by_task { rows_max.min(TASK_ROWS_MAX) } else { rows_max };
    let rows = records.into_iter().flat_map(move |job| {
        let info = if brief { summary::info(&context, &job) } else { job::info(&context, &job) };
        let tasks = if by_task && job.is_array() { pending_tasks(&job) } else { vec![None] };
        rows_of(info, tasks)
    });
    (rows.take(rows_max), list)
}

fn pending_tasks(job: &Job) -> Vec<Option<u32>> {
    array::tasks(&job.row.pending_tasks).take(TASK_ROWS_MAX).map(Some).collect()
}

/// One row for each task; `None` is the record itself.
fn rows_of(mut info: JobInfo, tasks: Vec<Option<u32>>) -> impl Iterator<Item = JobInfo> {
    tasks.into_iter().map(move |task| match task {
        Some(task) => of_task(&info, task),
        None => std::mem::take(&mut info),
    })
}

/// The record of an array as it applies to one pending task, which has no record of its own (`squeue -r`).
fn of_task(array: &JobInfo, task: u32) -> JobInfo {
    let row = array.row.clone().map(|row| JobRow { array_task: Some(task), pending_tasks: Vec::new(), ..row });
    JobInfo { row, array_pending: String::new(), ..array.clone() }
}
