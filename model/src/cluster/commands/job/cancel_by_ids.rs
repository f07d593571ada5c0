//! What the leader proposes for a cancel below `Feature::ExactCancel`. Apply never calls this.
//!
//! At those levels, apply must select as older programs do, which would end a job of `-p main,high` that runs in `main`
//! for `scancel -p high`. Where the two rules differ, the leader selects the jobs itself and names them in the command.

use std::collections::BTreeSet;

use muster_dialect::state::JobState;
use muster_proto::durable::{CancelJobs, JobTarget, Origin, TaskRange};

use super::cancel::{TARGETS_MAX, is_signal};
use super::selection::Selection;
use crate::cluster::budget::Budget;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// How a cancel reaches exactly the jobs that its conditions select.
#[derive(Debug, PartialEq)]
pub enum CancelPlan {
    Propose(Box<CancelJobs>),
    NothingMatches,
    /// One command cannot name all the jobs.
    TooManyJobs,
}

/// A record, with some of the tasks that wait in it. No tasks: the whole record.
type Record<'a> = (&'a Job, Vec<u32>);

impl Cluster {
    /// `origin.admin` must also be set for an operator.
    pub fn plan_cancel(&self, origin: &Origin, command: CancelJobs) -> CancelPlan {
        let selection = Selection::of(self, &command);
        if !self.do_rules_differ(origin, &selection) {
            return CancelPlan::Propose(command.into());
        }
        let Some(records) = self.exact_records(origin, &selection) else { return CancelPlan::TooManyJobs };
        let sluids: BTreeSet<u64> = records.iter().map(|(job, _)| job.sluid()).collect();
        // The first component of a heterogeneous job stands for all.
        let is_implied = |job: &Job| job.row.het_offset != 0 && sluids.contains(&job.components().start);
        let targets: Vec<JobTarget> = records.iter().filter(|(job, _)| !is_implied(job)).map(target_of).collect();
        if targets.is_empty() {
            return CancelPlan::NothingMatches;
        }
        // The older rule reads these two more narrowly.
        CancelPlan::Propose(CancelJobs { targets, account: String::new(), qos: String::new(), ..command }.into())
    }

    fn do_rules_differ(&self, origin: &Origin, selection: &Selection<'_>) -> bool {
        let command = selection.command;
        // The rules agree on all other conditions, so most commands need no look at the jobs.
        let CancelJobs { account, nodes, partition, qos, reservation, .. } = command;
        if [account, nodes, partition, qos, reservation].iter().all(|text| text.is_empty()) {
            return false;
        }
        let differs = |job: &Job| {
            self.can_cancel(origin, command, job) && selection.has_exactly(job) != selection.has_by_request(job)
        };
        if command.targets.is_empty() {
            return self.jobs.after(0).any(|job| differs(job));
        }
        let arrays: BTreeSet<u32> = command.targets.iter().map(|target| target.job_id).collect();
        let tasks = arrays.into_iter().flat_map(|array| self.jobs.of_array(array));
        let named = command.targets.iter().filter_map(|target| self.first_of_target(target));
        named.flat_map(|job| self.jobs.components(job)).chain(tasks).any(|job| differs(job))
    }

    /// `None`: there are too many for one command.
    fn exact_records(&self, origin: &Origin, selection: &Selection<'_>) -> Option<Vec<Record<'_>>> {
        let command = selection.command;
        let is_selected = |job: &Job| self.can_cancel(origin, command, job) && selection.has_exactly(job);
        let mut records = Vec::new();
        if command.targets.is_empty() {
            let selected = self.jobs.after(0).filter(|job| is_selected(job));
            records.extend(selected.take(TARGETS_MAX + 1).map(|job| (&**job, Vec::new())));
        }
        let mut budget = Budget::default();
        for target in &command.targets {
            let Ok(found) = self.some_of_target(target, 0, &mut budget) else { continue };
            if found.rest.is_some() {
                return None;
            }
            for (sluid, tasks) in found.records {
                if let Some(job) = self.jobs.get(sluid)
                    && is_selected(job)
                {
                    records.push((&**job, tasks));
                }
            }
        }
        if records.len() > TARGETS_MAX { None } else { Some(records) }
    }

    /// Whether the command would do anything to the job, if it selected it.
    fn can_cancel(&self, origin: &Origin, command: &CancelJobs, job: &Job) -> bool {
        let has_effect = match job.state() {
            JobState::Pending => !is_signal(command),
            JobState::Running | JobState::Suspended => true,
            _ => command.hurry && job.row.has_buffer(),
        };
        has_effect && self.may_control(origin, job)
    }
}

fn target_of((job, tasks): &Record<'_>) -> JobTarget {
    if tasks.is_empty() {
        return JobTarget { job_id: job.row.job_id, sluid: job.sluid(), ..JobTarget::default() };
    }
    let tasks = tasks.iter().map(|task| TaskRange { first: *task, last: *task, step: 1 }).collect();
    JobTarget { job_id: job.row.array_job_id, tasks, ..JobTarget::default() }
}
