//! The runs of a listing in the order of `sacct`. It keeps only their keys, and a small value of the caller for each.

use super::history_pages::{LaterRuns, RunId};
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
    pub fn into_sorted(mut self, later_runs: &LaterRuns, duplicates: bool) -> Vec<ListedRun<T>> {
        if !duplicates {
            self.runs.retain(|run| !later_runs.hide(run.id));
            keep_newest_of_each_id(&mut self.runs, |run| run.submission);
        }
        self.runs.sort_unstable_by_key(ListedRun::place);
        self.runs.dedup_by_key(|run| run.place());
        self.runs
    }
}

impl<T> ListedRun<T> {
    /// `id` is that of the record from which `job` was made: `--array` makes a job of each task.
    pub fn of(id: RunId, job: &Job, value: T) -> Self {
        // The tasks of an array stand together, and those that still wait come last.
        let is_rest = job.row.array_job_id != 0 && job.row.array_task.is_none();
        let order = job.order() | if is_rest { u32::MAX.into() } else { 0 };
        Self { value, id, submission: Submission::of(job), order }
    }

    fn place(&self) -> (u64, u64, RunId) {
        (self.submission.submit_ms, self.order, self.id)
    }
}
