//! The results of an array's purged tasks. They are in the array's own record, which is purged last. So no dependency on an
//! array that is still known is decided by what happens to be in memory.

use muster_dialect::state::JobState;
use muster_proto::durable::{PurgedTasks, TaskRange};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::dependents::Progress;
use crate::cluster::tables::job::Job;
use crate::resources::array;

/// Ranges in each list. The record is written whenever a task starts, and a range has up to 16 bytes.
const PURGED_RANGES_MAX: usize = 1_000;

impl Cluster {
    /// Whether the purge of `job` would lose something that its array still needs.
    pub(crate) fn array_needs(&self, job: &Job) -> bool {
        let Some(own) = self.record_with_results(job) else { return false };
        if own.sluid() == job.sluid() {
            return self.jobs.of_array(job.row.array_job_id).nth(1).is_some();
        }
        let is_over = self.jobs.dependents().array(own.sluid()).is_none_or(|tally| tally.is_over());
        !is_over && !has_room(own, job)
    }

    /// Called before `sluid` is purged. A full list already says that the array has such results.
    pub(crate) fn keep_task_result(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let Some(own) = self.record_with_results(job).filter(|own| own.sluid() != sluid && has_room(own, job)) else {
            return;
        };
        let Some(task) = job.row.array_task.filter(|task| own.purged_task(*task).is_none()) else { return };
        let submitted = own.spec().array.as_ref().map(|array| array.ranges.as_slice()).unwrap_or_default();
        let at = submitted.partition_point(|range| range.last < task);
        let within = submitted.get(at).copied().unwrap_or_default();
        let is_completed = job.state() == JobState::Completed;
        self.edit_job(own.sluid(), |row| {
            let purged = row.purged_tasks.get_or_insert_default();
            insert(if is_completed { &mut purged.completed } else { &mut purged.failed }, task, within);
        });
    }

    /// The own record of the array of `job`, which keeps the results of its purged tasks.
    fn record_with_results(&self, job: &Job) -> Option<&Job> {
        if job.row.array_sluid == 0 {
            return None;
        }
        self.jobs.get(job.row.array_sluid).map(|own| &**own)
    }
}

impl Job {
    /// How a purged task of this array ended.
    pub(crate) fn purged_task(&self, task: u32) -> Option<Progress> {
        let (_, progress) = self.purged_tasks().find(|(tasks, _)| array::contains(tasks, task))?;
        Some(progress)
    }

    /// The purged tasks of this array, by result. No list is empty.
    pub(crate) fn purged_tasks(&self) -> impl Iterator<Item = (&[TaskRange], Progress)> {
        let lists = self.row.purged_tasks.iter().flat_map(|it| [(&it.completed[..], true), (&it.failed[..], false)]);
        let filled = lists.filter(|(tasks, _)| !tasks.is_empty());
        filled.map(|(tasks, ok)| (tasks, Progress::Over { ok, stages_out: false }))
    }

    /// Whether only an array's own record has results, in ascending lists within their limit, and with one result for a task.
    pub(crate) fn has_sound_purged_tasks(&self) -> bool {
        let Some(PurgedTasks { completed, failed }) = self.row.purged_tasks.as_deref() else { return true };
        let is_sound =
            |list: &[TaskRange]| list.len() <= PURGED_RANGES_MAX && list.is_sorted_by(|a, b| a.last < b.first);
        self.row.array_sluid == self.sluid()
            && is_sound(completed)
            && is_sound(failed)
            && array::intersect(completed, failed).is_empty()
    }
}

fn has_room(own: &Job, task: &Job) -> bool {
    let Some(purged) = &own.row.purged_tasks else { return true };
    let list = if task.state() == JobState::Completed { &purged.completed } else { &purged.failed };
    list.len() < PURGED_RANGES_MAX
}

/// Adds `task`, and joins it with its neighbours in `within`, the range in which it was submitted.
fn insert(ranges: &mut Vec<TaskRange>, task: u32, within: TaskRange) {
    let step = within.step.max(1);
    let are_neighbours = |left: &TaskRange, right: &TaskRange| {
        within.first <= left.first && right.last <= within.last && left.last.checked_add(step) == Some(right.first)
    };
    let at = ranges.partition_point(|range| range.last < task);
    ranges.insert(at, TaskRange { first: task, last: task, step: 1 });
    for right in [at + 1, at] {
        if (1..ranges.len()).contains(&right) && are_neighbours(&ranges[right - 1], &ranges[right]) {
            let last = ranges.remove(right).last;
            ranges[right - 1] = TaskRange { first: ranges[right - 1].first, last, step };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_in_any_order_join_to_the_range_that_was_submitted() {
        let within = TaskRange { first: 10, last: 50, step: 10 };
        let mut ranges = Vec::new();
        for (task, count) in [(30, 1), (10, 2), (50, 3), (20, 2), (40, 1)] {
            insert(&mut ranges, task, within);
            assert_eq!(ranges.len(), count);
        }
        assert_eq!(ranges, [within]);
    }
}
