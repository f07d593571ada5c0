//! All records that a job id means, from the queue and the history together: tasks, components and attempts.

use std::collections::BTreeMap;

use muster_dialect::state::JobState;
use muster_proto::durable::{JobTarget, TaskRange};
use muster_proto::wire::ListHistory;

use crate::records::{Job, Submission};

/// It has at least one record.
pub struct JobRecords {
    /// The newest attempt of each task or component, in their order.
    pub(super) members: Vec<Job>,
    /// The attempts before those.
    pub(super) earlier: Vec<Job>,
    /// The id means a whole array, or all components of a heterogeneous job.
    pub(super) is_group: bool,
}

impl JobRecords {
    /// The question whose answer [`Self::of`] takes.
    pub fn question(target: &JobTarget) -> ListHistory {
        ListHistory { targets: vec![target.clone()], duplicates: true, in_detail: true, ..ListHistory::default() }
    }

    /// Ids are used again after `MaxJobId`, so only the newest job with this id counts. `None`: there is none.
    pub fn of(target: &JobTarget, mut jobs: Vec<Job>) -> Option<Self> {
        let newest = jobs.iter().map(Submission::of).max()?.family;
        jobs.retain(|job| Submission::of(job).family == newest);
        jobs.sort_by_key(|job| (job.order(), job.row.sluid, job.row.restarts));
        let mut members: Vec<Job> = Vec::new();
        let mut earlier = Vec::new();
        for job in jobs {
            earlier.extend(members.pop_if(|last| last.row.sluid == job.row.sluid));
            members.push(job);
        }
        let row = &members.first()?.row;
        let names_one = target.het_offset.is_some() || target.array_task.is_some() || !target.tasks.is_empty();
        let is_whole = !names_one && target.job_id != 0 && [row.array_job_id, row.het_job_id].contains(&target.job_id);
        Some(Self { is_group: is_whole || members.len() > 1, members, earlier })
    }

    /// The job itself, or the first task or component.
    pub fn first(&self) -> &Job {
        &self.members[0]
    }

    /// The job itself, or all tasks or components.
    pub fn members(&self) -> &[Job] {
        &self.members
    }

    /// Whether the id means several tasks or components.
    pub fn is_group(&self) -> bool {
        self.is_group
    }

    /// Whether they are tasks of an array.
    pub fn is_array(&self) -> bool {
        self.first().row.array_job_id != 0
    }

    /// The id without the number of a task or component.
    pub fn job_id(&self) -> u32 {
        let row = &self.first().row;
        if self.is_group { row.array_job_id.max(row.het_job_id) } else { row.job_id }
    }

    /// The number of tasks or components in each state.
    pub fn counts(&self) -> BTreeMap<&'static str, u64> {
        let mut counts = BTreeMap::new();
        for job in &self.members {
            let waiting: u64 = job.row.pending_tasks.iter().map(TaskRange::count).sum();
            let count = if self.is_group && job.row.array_task.is_none() { waiting.max(1) } else { 1 };
            *counts.entry(job.status().base.long()).or_default() += count;
        }
        counts
    }

    /// A group is in the state that needs the most attention: it is completed only if all of its members are.
    pub fn state(&self) -> &'static str {
        if !self.is_group {
            return self.first().status().long();
        }
        let rank = |state: &JobState| match state {
            JobState::Running => 0,
            JobState::Suspended => 1,
            JobState::Pending => 2,
            JobState::Cancelled => 4,
            JobState::Completed => 5,
            _ => 3,
        };
        self.members.iter().map(|job| job.status().base).min_by_key(rank).map_or("", JobState::long)
    }

    /// The member that ended badly first. A cancelled one counts only if no other did.
    pub fn first_bad_end(&self) -> Option<&Job> {
        let bad = self.members.iter().filter(|job| has_ended_badly(job));
        bad.min_by_key(|job| (job.status().base == JobState::Cancelled, job.row.end_ms))
    }

    /// The users whom an explanation names: who has cancelled it.
    pub fn canceller(&self) -> Option<u32> {
        self.first_bad_end().filter(|job| job.row.cancelled_by_set).map(|job| job.row.cancelled_by)
    }
}

pub(super) fn has_ended_badly(job: &Job) -> bool {
    let state = job.status().base;
    state.is_finished() && state != JobState::Completed
}

#[cfg(test)]
mod tests {
    use super::super::testing::{ended, records, task};
    use super::*;

    #[test]
    fn an_array_with_one_failed_task_has_failed() {
        let tasks = (1..=8).map(|index| task(index, if index == 3 { JobState::Failed } else { JobState::Completed }));
        let array = records(tasks.collect());
        assert_eq!(array.state(), "FAILED");
        assert_eq!(array.counts(), [("COMPLETED", 7), ("FAILED", 1)].into());
        assert_eq!(array.first_bad_end().unwrap().id(), "8_3");
    }

    #[test]
    fn the_waiting_tasks_of_an_array_count_one_by_one() {
        let mut rest = task(0, JobState::Pending);
        rest.row.array_task = None;
        rest.row.pending_tasks = vec![TaskRange { first: 2, last: 10, step: 2 }];
        let array = records(vec![task(1, JobState::Failed), rest]);
        assert_eq!(array.state(), "PENDING");
        assert_eq!(array.counts(), [("FAILED", 1), ("PENDING", 5)].into());
    }

    #[test]
    fn the_components_of_an_older_job_with_the_same_id_do_not_count() {
        let mut jobs = Vec::new();
        for (state, first_sluid) in [(JobState::Failed, 10), (JobState::Completed, 20)] {
            for offset in 0..2 {
                let mut job = ended(state, |job| job.row.het_job_id = 8);
                job.row.het_offset = offset;
                job.row.job_id = 8 + offset;
                job.row.sluid = first_sluid + u64::from(offset);
                job.row.submit_ms += first_sluid;
                jobs.push(job);
            }
        }
        assert_eq!(records(jobs).counts(), [("COMPLETED", 2)].into());
    }

    #[test]
    fn attempts_belong_to_the_job_and_an_older_job_with_its_id_does_not() {
        let older = ended(JobState::Failed, |job| job.row.sluid = 1);
        let lost = ended(JobState::NodeFail, |job| job.row.submit_ms += 1);
        let again = ended(JobState::Completed, |job| {
            job.row.submit_ms += 2;
            job.row.restarts = 1;
        });
        let job = records(vec![again, older, lost]);
        assert_eq!(job.state(), "COMPLETED");
        assert_eq!(job.earlier.iter().map(|it| it.status().long()).collect::<Vec<_>>(), ["NODE_FAIL"]);
    }
}
