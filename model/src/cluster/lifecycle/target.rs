//! Finds the records for `12`, `12+1`, `12_3` and `12_[3-5]`, as many as one command may change.

use muster_dialect::errno;
use muster_proto::durable::{JobTarget, TaskRange};

use crate::cluster::budget::Budget;
use crate::cluster::command_result::Refusal;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::resources::array;

/// Position of the array's own record, with the tasks that have none: after all other records of the target.
const WAITING_TASKS: u64 = u64::MAX;
const EVERY_TASK: TaskRange = TaskRange { first: 0, last: u32::MAX, step: 1 };

/// A part of the records of a target.
#[derive(Debug, Default)]
pub(crate) struct SomeOf {
    /// Records, each with the tasks that need records of their own first; no tasks: the whole record.
    pub(crate) records: Vec<(u64, Vec<u32>)>,
    /// Where to continue: a task, or [`WAITING_TASKS`].
    pub(crate) rest: Option<u64>,
}

impl SomeOf {
    /// Adds tasks without records of their own.
    fn add_waiting(&mut self, own: &Job, named: Option<&[TaskRange]>, budget: &mut Budget) {
        let pending = &own.row.pending_tasks;
        let wanted = named.map(|named| array::intersect(pending, named));
        let count = wanted.as_ref().map_or(u64::MAX, |wanted| array::count(wanted));
        if count == 0 {
            return;
        }
        let whole = count >= array::count(pending);
        let most = if whole { 1 } else { usize::try_from(count).unwrap_or(usize::MAX) };
        let fit = budget.take_many(own, most);
        if fit < most {
            self.rest = Some(WAITING_TASKS);
        }
        if fit > 0 {
            let tasks = wanted.iter().filter(|_| !whole).flat_map(|wanted| array::tasks(wanted)).take(fit);
            self.records.push((own.sluid(), tasks.collect()));
        }
    }
}

impl Cluster {
    /// The record that stands for the whole job or array.
    pub(crate) fn first_of_target(&self, target: &JobTarget) -> Option<&Job> {
        let first_of_array = || self.jobs.of_array(target.job_id).next();
        let job = match target.sluid {
            0 => self.jobs.by_job_id(target.job_id, None).or_else(first_of_array),
            sluid => self.jobs.get(sluid),
        };
        job.map(|job| &**job)
    }

    /// Records of `target` from the task `after` on, as far as `budget` allows. Tasks without a record come last, so
    /// that tasks which get one in the meantime are not found twice.
    pub(crate) fn some_of_target(
        &self,
        target: &JobTarget,
        after: u64,
        budget: &mut Budget,
    ) -> Result<SomeOf, Refusal> {
        let unknown = || Refusal::from(errno::ESLURM_INVALID_JOB_ID);
        let named = named_tasks(target)?;
        let one = match target.sluid {
            0 if named.is_none() => Some(self.jobs.named(target).ok_or_else(unknown)?),
            0 => None,
            sluid => Some(self.jobs.get(sluid).ok_or_else(unknown)?),
        };
        // The id of an array stands for the whole array.
        let is_whole_array = |job: &Job| target.sluid == 0 && job.row.array_job_id == target.job_id;
        if let Some(job) = one.filter(|job| !is_whole_array(job)) {
            let fits = budget.take(job);
            let sluids =
                if self.means_all_components(target, job) { job.components() } else { job.sluid()..job.sluid() + 1 };
            let records = sluids.filter(|_| fits).map(|sluid| (sluid, Vec::new())).collect();
            return Ok(SomeOf { records, rest: (!fits).then_some(after) });
        }
        if !self.jobs.has_array(target.job_id) {
            return Err(unknown());
        }
        Ok(self.some_of_array(target.job_id, named.as_deref(), after, budget))
    }

    /// `named`: only these tasks; `None`: all.
    fn some_of_array(&self, array: u32, named: Option<&[TaskRange]>, after: u64, budget: &mut Budget) -> SomeOf {
        let mut some = SomeOf::default();
        let first = u32::try_from(after).ok();
        let left =
            first.map(|first| array::intersect(named.unwrap_or(&[EVERY_TASK]), &[TaskRange { first, ..EVERY_TASK }]));
        for range in left.iter().flatten() {
            for (task, sluid) in self.jobs.tasks_between(array, range.first, range.last) {
                let wanted = array::contains(std::slice::from_ref(range), task);
                if !budget.look() || (wanted && !self.jobs.get(sluid).is_some_and(|job| budget.take(job))) {
                    return SomeOf { rest: Some(u64::from(task)), ..some };
                }
                if wanted {
                    some.records.push((sluid, Vec::new()));
                }
            }
        }
        let own = self.jobs.by_job_id(array, None).filter(|job| job.is_array() && job.row.array_job_id == array);
        if let Some(own) = own {
            some.add_waiting(own, named, budget);
        }
        some
    }
}

/// The tasks that a target names, each once; `None`: it names none.
fn named_tasks(target: &JobTarget) -> Result<Option<Vec<TaskRange>>, Refusal> {
    let mut ranges = target.tasks.clone();
    ranges.extend(target.array_task.map(|task| TaskRange { first: task, last: task, step: 1 }));
    if ranges.is_empty() {
        return Ok(None);
    }
    array::normalise(&ranges, u32::MAX).map(Some).ok_or(errno::ESLURM_INVALID_JOB_ID.into())
}
