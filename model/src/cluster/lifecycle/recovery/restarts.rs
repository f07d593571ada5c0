//! Follows an interruption to the start of the next attempt, counts the time that it has cost, and limits the restarts.

use muster_dialect::state::Reason;
use muster_dialect::step::StepId;
use muster_proto::durable::{Attempt, FaultKind, HoldKind, Interruption, PendingSignal, Recovery};

use super::verdict::first_failed_node;
use crate::cluster::lifecycle::hold::hold_as;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// Restarts of a job without `--max-restarts`: enough for a month with an interruption every eight hours.
const RESTARTS_DEFAULT: u32 = 100;
/// An attempt that ends earlier has probably written no checkpoint, and counts for `MaxBatchRequeue`.
const SHORT_RUN_MS: u64 = 10 * 60 * 1_000;
/// Nodes that one job remembers as blamed, and as avoided. It forgets the oldest.
const AVOIDED_MAX: usize = 16;

impl Job {
    pub(super) fn has_restarts_left(&self) -> bool {
        self.row.recovery.as_ref().map_or(0, |recovery| recovery.restarts) < self.restarts_max()
    }

    fn restarts_max(&self) -> u32 {
        self.spec().max_restarts.unwrap_or(RESTARTS_DEFAULT)
    }
}

impl Cluster {
    /// The work of an interrupted attempt has ended. The scheduler needs its run time and the nodes to avoid from now on.
    pub(crate) fn on_work_interrupted(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        if job.newest_attempt().is_none_or(|attempt| attempt.interruption.is_none()) {
            return;
        }
        let resumes = job.spec().auto_resume;
        self.name_failed_node(sluid);
        self.edit_job(sluid, |row| {
            let Some(attempt) = row.attempts.last_mut() else { return };
            let Some(interruption) = attempt.interruption.as_deref_mut() else { return };
            interruption.ended_ms = attempt.end_ms;
            let is_bad_exit = interruption.kind() == FaultKind::Exit;
            if resumes {
                let recovery = row.recovery.get_or_insert_default();
                recovery.ran_ms += run_ms(attempt);
                if is_bad_exit && let Some(node) = first_failed_node(attempt) {
                    blame(recovery, node);
                }
            }
        });
    }

    /// An attempt is over on all nodes, and its history is about to be written.
    pub(crate) fn close_interruption(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let Some(interruption) = job.newest_attempt().and_then(|attempt| attempt.interruption.clone()) else { return };
        let now = self.now_ms();
        // A job that moves off a failing node computes until its work is ended.
        let lost_since_ms =
            if interruption.kind() == FaultKind::Failing { interruption.ended_ms } else { interruption.began_ms };
        self.count_lost_time(&interruption, now.saturating_sub(lost_since_ms));
        self.edit_job(sluid, |row| {
            if let Some(interruption) = row.attempts.last_mut().and_then(|attempt| attempt.interruption.as_mut()) {
                interruption.over_ms = now;
            }
        });
    }

    /// The job is about to wait again. It remembers its interruption, and is held if it has restarted too often.
    pub(crate) fn prepare_restart(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).cloned() else { return };
        let Some(attempt) = job.newest_attempt().filter(|attempt| attempt.interruption.is_some()) else { return };
        let short_runs_max = self.config().map_or(0, |config| config.conf.max_batch_requeue);
        self.edit_job_and_spec(sluid, |row, spec| {
            let recovery = row.recovery.get_or_insert_default();
            recovery.last = attempt.interruption.as_deref().cloned();
            if !spec.auto_resume {
                return;
            }
            // The output of the failed run says what went wrong.
            spec.exec.append = true;
            recovery.restarts += 1;
            recovery.short_runs = if run_ms(attempt) < SHORT_RUN_MS { recovery.short_runs + 1 } else { 0 };
            let is_over_limit = recovery.short_runs > short_runs_max || recovery.restarts > job.restarts_max();
            if is_over_limit {
                recovery.short_runs = 0;
            }
            if is_over_limit && row.hold() == HoldKind::None {
                hold_as(row, HoldKind::User);
                row.reason = u32::from(Reason::JobHoldMaxRequeue.code());
            }
        });
    }

    /// The job has ended for good. If a person or a crontab starts it again, its limits count from zero.
    pub(crate) fn forget_restarts(&mut self, sluid: u64) {
        if self.jobs.get(sluid).is_some_and(|job| job.row.recovery.is_some()) {
            self.edit_job(sluid, |row| {
                let last = row.recovery.take().and_then(|recovery| recovery.last);
                row.recovery = Some(Box::new(Recovery { last, ..Recovery::default() }));
            });
        }
    }

    /// An attempt has begun to run. If it follows an interruption, that has ended.
    pub(crate) fn note_resumed(&mut self, sluid: u64) {
        let Some((job, attempt)) = self.placed(sluid) else { return };
        let Some(last) = job.row.recovery.as_ref().and_then(|recovery| recovery.last.as_ref()) else { return };
        if last.attempt + 1 != attempt.number {
            return;
        }
        let resumed = Interruption { placed_ms: attempt.placed_ms, resumed_ms: attempt.start_ms, ..last.clone() };
        let tells_user = job.recovers();
        self.count_lost_time(&resumed, resumed.resumed_ms.saturating_sub(resumed.over_ms));
        self.edit_job(sluid, |row| row.recovery.get_or_insert_default().last = Some(resumed));
        if tells_user {
            // A further component has no script, and gets no line.
            let _ = self.add_signal(
                sluid,
                StepId::BATCH,
                PendingSignal { tells_restart: true, ..PendingSignal::default() },
            );
        }
    }

    fn count_lost_time(&mut self, interruption: &Interruption, lost_ms: u64) {
        let total = self.meta.lost_node_ms.entry(interruption.kind).or_default();
        *total = total.saturating_add(lost_ms.saturating_mul(interruption.node_count.into()));
    }
}

/// How long the attempt ran until its work ended.
pub(super) fn run_ms(attempt: &Attempt) -> u64 {
    if attempt.start_ms == 0 {
        return 0;
    }
    attempt.end_ms.saturating_sub(attempt.start_ms).saturating_sub(attempt.suspended_ms)
}

fn blame(recovery: &mut Recovery, node: u32) {
    let list = if recovery.blamed.contains(&node) { &mut recovery.avoided } else { &mut recovery.blamed };
    if !list.contains(&node) {
        list.push(node);
    }
    if list.len() > AVOIDED_MAX {
        list.remove(0);
    }
}
