//! The runs of a listing in the order of `sacct`. It keeps only their keys, and a small value of the caller for each.

use std::collections::BTreeMap;

use muster_proto::durable::TaskRange;

use super::history_pages::RunId;
use super::job::Job;
use super::reused_ids::{Submission, keep_newest_of_each_id};

/// See the module.
pub struct RunList<T> {
    runs: Vec<ListedRun<T>>,
}

/// A run with the caller's value.
pub struct ListedRun<T> {
    pub value: T,
    pub id: RunId,
    pub submission: Submission,
    /// Among the jobs that were submitted at the same time.
    order: u64,
    /// Those of a record that stands for several tasks of an array.
    tasks: Box<[TaskRange]>,
    /// As in Slurm, no later run hides a record with the state RESIZING.
    is_resized: bool,
}

impl<T> Default for RunList<T> {
    fn default() -> Self {
        Self { runs: Vec::new() }
    }
}

impl<T> RunList<T> {
    pub fn push(&mut self, run: ListedRun<T>) {
        self.runs.push(run);
    }

    pub fn len(&self) -> usize {
        self.runs.len()
    }

    pub fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    /// The memory that it takes, without what the values point to.
    pub fn bytes(&self) -> usize {
        self.runs.capacity() * size_of::<ListedRun<T>>()
    }

    /// As they were submitted. Without `duplicates`, only the last run of the newest job with each id stays.
    pub fn into_sorted(mut self, duplicates: bool) -> Vec<ListedRun<T>> {
        if !duplicates {
            let resized: Vec<_> = self.runs.extract_if(.., |run| run.is_resized).collect();
            keep_last_runs(&mut self.runs, |run| run.id);
            self.runs.extend(resized);
            self.drop_requeued_arrays();
            keep_newest_of_each_id(&mut self.runs, |run| run.submission);
        }
        self.runs.sort_unstable_by_key(ListedRun::place);
        self.runs.dedup_by_key(|run| run.place());
        self.runs
    }

    /// The tasks of a cancelled array get records of their own after its requeue. These are later runs of the array's record.
    fn drop_requeued_arrays(&mut self) {
        let mut restarted_tasks: BTreeMap<_, Vec<(u32, u32)>> = BTreeMap::new();
        for run in self.runs.iter().filter(|run| run.id.restarts != 0) {
            if let Some(task) = run.task() {
                restarted_tasks.entry(run.submission.family).or_default().push((task, run.id.restarts));
            }
        }
        self.runs.retain(|run| {
            let Some(restarted) = restarted_tasks.get(&run.submission.family) else { return true };
            let is_later = |range: &TaskRange| {
                restarted.iter().any(|(task, restarts)| *restarts > run.id.restarts && range.has(*task))
            };
            !run.tasks.iter().any(is_later)
        });
    }
}

impl<T> ListedRun<T> {
    /// `id` is that of the record from which `job` was made: `--array` makes a job of each task.
    pub fn of(id: RunId, job: &Job, value: T) -> Self {
        // The tasks of an array stand together, and those that still wait come last.
        let is_rest = job.row.array_job_id != 0 && job.row.array_task.is_none();
        let order = job.order() | if is_rest { u32::MAX.into() } else { 0 };
        let tasks = job.row.pending_tasks.as_slice().into();
        Self { value, id, submission: Submission::of(job), order, tasks, is_resized: job.is_resized() }
    }

    /// See [`Job::order`].
    fn task(&self) -> Option<u32> {
        if self.tasks.is_empty() { (self.order as u32).checked_sub(1) } else { None }
    }

    fn place(&self) -> (u64, u64, RunId) {
        (self.submission.submit_ms, self.order, self.id)
    }
}

/// Drops each run whose job has a later one among `runs`. Only runs that match a request hide each other (sacct(1),
/// `--duplicates`), so this rule comes after all filters.
pub fn keep_last_runs<T>(runs: &mut Vec<T>, id_of: impl Fn(&T) -> RunId) {
    let mut restarts_by_sluid: BTreeMap<u64, u32> = BTreeMap::new();
    for id in runs.iter().map(&id_of).filter(|id| id.restarts != 0) {
        let restarts = restarts_by_sluid.entry(id.sluid).or_default();
        *restarts = id.restarts.max(*restarts);
    }
    runs.retain(|run| {
        let id = id_of(run);
        restarts_by_sluid.get(&id.sluid).is_none_or(|last| id.restarts == *last)
    });
}
