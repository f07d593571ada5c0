//! What is due because time has passed: expired jobs, and finished ones to purge.

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{Answer, EndCause, ExpireJobs};

use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::lifecycle::hold::has_lost_result;
use crate::cluster::lifecycle::silent_runs::nodes_of;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::job_index::switch_wait_ends_ms;

/// Jobs that one command expires or purges.
pub const DUE_MAX: usize = 1_000;

impl Cluster {
    /// SLUIDs of up to `max` jobs whose time limit (including grace), deadline or wait for switches has passed at `now_ms`.
    pub fn due(&self, now_ms: u64, max: usize) -> Vec<u64> {
        self.due_unless_silent(now_ms, max, |_, _| false)
    }

    /// Leaves out the jobs at their time limit or deadline that have a silent node. Such a job may have ended, died or
    /// been frozen before, and its nodes enforce the limit themselves. `is_silent` takes the index of a node, and the
    /// time at which the job was due.
    pub fn due_unless_silent(&self, now_ms: u64, max: usize, mut is_silent: impl FnMut(u32, u64) -> bool) -> Vec<u64> {
        let struck = self.jobs.due().take_while(|(at, _)| *at <= now_ms).map(|(_, sluid)| sluid);
        let wants_mail = |job: &Job| job.next_mark().is_some_and(|mark| mark.at_ms <= now_ms);
        struck
            .filter(|sluid| {
                self.jobs.get(*sluid).is_some_and(|job| match self.expiry(job, now_ms) {
                    // It may have met its deadline. Its successors wait until a person has decided.
                    Some((EndCause::Deadline, _)) if has_lost_result(&job.row) => false,
                    Some((EndCause::Timeout | EndCause::Deadline, due_ms)) => {
                        !self.has_silent_node(job, |node| is_silent(node, due_ms))
                    }
                    Some(_) => true,
                    None => wants_mail(job) || gives_up_epilog(job, now_ms) || gives_up_switches(job, now_ms),
                })
            })
            .take(max)
            .collect()
    }

    /// SLUIDs of up to `max` jobs that ended at least `MinJobAge` ago, and that no other job depends on.
    pub fn purgeable(&self, now_ms: u64, max: usize) -> Vec<u64> {
        let Some(age_ms) = self.settings().and_then(|settings| settings.min_job_age_ms) else { return Vec::new() };
        let old = self.jobs.ended().take_while(|(ended, _)| ended.saturating_add(age_ms) <= now_ms);
        old.map(|(_, sluid)| sluid).filter(|sluid| self.may_purge(*sluid, now_ms)).take(max).collect()
    }

    /// Whether the job may have ended on a node that the leader does not hear.
    pub(super) fn has_silent_node(&self, job: &Job, mut is_silent: impl FnMut(u32) -> bool) -> bool {
        nodes_of(job).any(|index| self.nodes.get(index).is_some_and(|node| node.is_awake()) && is_silent(index))
    }

    /// Why the job has to end, and since when.
    fn expiry(&self, job: &Job, now_ms: u64) -> Option<(EndCause, u64)> {
        let preempted = job.live_attempt().filter(|attempt| attempt.preempt_end_ms != 0 && attempt.end_ms == 0);
        let ends = [
            (EndCause::Deadline, job.deadline_ends_ms()),
            (EndCause::Preempted, preempted.map(|attempt| attempt.preempt_end_ms)),
            (EndCause::NodeFail, job.leaves_ms()),
            (EndCause::Timeout, self.ends_by_ms(job).into_iter().chain(job.stepless_ends_ms()).min()),
        ];
        ends.into_iter().filter_map(|(cause, at_ms)| Some((cause, at_ms?))).find(|(_, at_ms)| *at_ms <= now_ms)
    }

    pub(crate) fn expire_jobs(&mut self, command: &ExpireJobs) -> CommandResult {
        let (mut count, mut budget) = (0, Budget::default());
        for sluid in command.sluids.iter().take(DUE_MAX) {
            self.send_limit_mails(*sluid);
            let Some(job) = self.jobs.get(*sluid).cloned() else { continue };
            if gives_up_switches(&job, self.now_ms()) && budget.take(&job) {
                self.edit_job_and_spec(*sluid, |_, spec| spec.request.options_mut().waits_for_switches = false);
                self.events.push(Event::ScheduleAgain);
            }
            if gives_up_epilog(&job, self.now_ms()) && budget.take(&job) {
                self.end_epilog_wait(*sluid);
            }
            let Some((cause, due_ms)) = self.expiry(&job, self.now_ms()) else { continue };
            // The rest is still due, and follows in the next command.
            if !budget.take(&job) {
                break;
            }
            if cause == EndCause::NodeFail && self.call_off_move(&job) {
                continue;
            }
            let gone = job.stepless_ends_ms().is_some_and(|at| at <= self.now_ms());
            if job.state() == JobState::Pending {
                self.end_pending(*sluid, JobState::Deadline, None, Reason::Deadline);
            } else {
                let is_put_back =
                    cause == EndCause::Preempted && job.newest_attempt().is_some_and(|it| it.preempt_requeues);
                let requeue = is_put_back || (cause == EndCause::NodeFail && job.may_requeue());
                let at_ms = if cause == EndCause::Timeout && command.follows_election {
                    job.live_attempt().and_then(|attempt| self.late_end(attempt, due_ms))
                } else if matches!(cause, EndCause::Timeout | EndCause::Deadline) {
                    self.overdue_end_ms(&job, due_ms)
                } else {
                    None
                };
                self.end_work(*sluid, Ending { requeue, at_ms, ..Ending::of(cause) });
                if gone {
                    self.edit_job(*sluid, |row| row.reason = u32::from(Reason::InactiveLimit.code()));
                }
            }
            count += 1;
        }
        Ok(Answer { count, ..done() })
    }

    /// Components of a heterogeneous job are purged together, with the first one.
    fn may_purge(&self, sluid: u64, now_ms: u64) -> bool {
        let first = self.jobs.get(sluid).filter(|job| job.row.het_offset == 0);
        first.is_some_and(|job| job.components().all(|component| self.is_obsolete(component, now_ms)))
    }

    fn is_obsolete(&self, sluid: u64, now_ms: u64) -> bool {
        let Some(job) = self.jobs.get(sluid).filter(|job| job.is_over()) else { return false };
        let age_ms = self.settings().and_then(|settings| settings.min_job_age_ms);
        // An end that was reported late is shown for `MinJobAge` too.
        let released_ms = job.newest_attempt().and_then(|attempt| attempt.nodes.first()).map_or(0, |it| it.since_ms);
        let old = age_ms.is_some_and(|age| job.row.end_ms.max(released_ms).saturating_add(age) <= now_ms);
        let whole = if job.row.array_sluid == 0 { sluid } else { job.row.array_sluid };
        let awaited = self.jobs.dependents().awaits(whole) || self.crontabs.entry_of(job).is_some();
        // So `MaxJobCount` also limits the epilogs that wait.
        old && !awaited && !self.array_needs(job) && self.calls.first_of(sluid).is_none() && !job.row.has_buffer()
    }

    /// The history was written when the job ended. Only its record and its references are removed.
    pub(crate) fn purge_jobs(&mut self, sluids: &[u64]) -> CommandResult {
        let mut count = 0;
        for sluid in sluids.iter().take(DUE_MAX) {
            if count as usize >= DUE_MAX || !self.may_purge(*sluid, self.now_ms()) {
                continue;
            }
            for component in self.jobs.get(*sluid).map(|job| job.components()).unwrap_or_default() {
                self.keep_task_result(component);
                self.forget_job(component);
                count += 1;
            }
        }
        Ok(Answer { count, ..done() })
    }

    /// Removes a record with its references.
    pub(crate) fn forget_job(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).cloned() else { return };
        self.drop_references(job.spec());
        self.remove_job(sluid);
    }
}

fn gives_up_switches(job: &Job, now_ms: u64) -> bool {
    switch_wait_ends_ms(job).is_some_and(|at| at <= now_ms)
}

fn gives_up_epilog(job: &Job, now_ms: u64) -> bool {
    job.awaits_epilog_until_ms().is_some_and(|at| at <= now_ms)
}
