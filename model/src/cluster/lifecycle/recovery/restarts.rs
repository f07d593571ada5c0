//! Follows an interruption to the start of the next attempt, counts the time that it has cost, and limits the restarts.

use muster_dialect::state::Reason;
use muster_dialect::step::StepId;
use muster_proto::durable::{Attempt, FaultKind, HoldKind, Interruption, PendingSignal, Recovery};

use super::verdict::first_failed_node;
use crate::cluster::lifecycle::hold::hold_as;
use crate::cluster::lifecycle::next_restart::{is_short, run_ms};
use crate::cluster::tables::cluster::Cluster;

/// Nodes that one job remembers as blamed, and as avoided. It forgets the oldest.
const AVOIDED_MAX: usize = 16;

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
                if is_bad_exit && fails_elsewhere(recovery, attempt) {
                    recovery.blamed.clear();
                    recovery.avoided.clear();
                } else if is_bad_exit && let Some(node) = first_failed_node(attempt) {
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

    /// A job that restarts takes another node than this one, if one is free.
    pub(crate) fn avoid_node(&mut self, sluid: u64, index: u32) {
        if self.jobs.get(sluid).is_some_and(|job| job.recovers()) {
            self.edit_job(sluid, |row| remember(&mut row.recovery.get_or_insert_default().avoided, index));
        }
    }

    /// The job is about to wait again. It remembers its interruption, and is held if it has restarted too often.
    /// Returns the pause before its next start, ms.
    pub(crate) fn prepare_restart(&mut self, sluid: u64) -> u64 {
        let Some(job) = self.jobs.get(sluid).cloned() else { return 0 };
        let Some(interruption) = job.newest_attempt().and_then(|attempt| attempt.interruption.clone()) else {
            return 0;
        };
        self.edit_job(sluid, |row| row.recovery.get_or_insert_default().last = Some(*interruption));
        let is_limited = job.spec().auto_resume || job.spec().expedite;
        if !is_limited {
            return 0;
        }
        let next = self.next_restart(&job, self.now_ms());
        self.edit_job_and_spec(sluid, |row, spec| {
            let recovery = row.recovery.get_or_insert_default();
            if spec.auto_resume {
                // The output of the failed run says what went wrong.
                spec.exec.append = true;
                recovery.restarts += 1;
            }
            recovery.short_runs = if next.is_held { 0 } else { next.short_runs };
            recovery.node_faults = if next.is_held { 0 } else { next.node_faults };
            // The job keeps its nodes during the pause, so that counts like a run.
            recovery.ran_ms += next.pause_ms;
            if next.is_held && row.hold() == HoldKind::None {
                hold_as(row, HoldKind::User);
                row.reason = u32::from(Reason::JobHoldMaxRequeue.code());
            }
        });
        next.pause_ms
    }

    /// The job waits again, and may start only after this pause.
    pub(crate) fn pause_restart(&mut self, sluid: u64, pause_ms: u64) {
        let begin_ms = self.now_ms() + pause_ms;
        if pause_ms == 0 || self.jobs.get(sluid).is_none_or(|job| job.is_held() || job.begin_ms() >= begin_ms) {
            return;
        }
        self.edit_job_and_spec(sluid, |row, spec| {
            spec.timing.begin_ms = begin_ms;
            row.eligible_ms = begin_ms;
            row.reason = u32::from(Reason::BeginTime.code());
        });
    }

    /// The job has ended for good. If a person or a crontab starts it again, its limits count from zero.
    pub(crate) fn forget_restarts(&mut self, sluid: u64) {
        if self.jobs.get(sluid).is_some_and(|job| job.row.recovery.is_some()) {
            self.forfeit_priority(sluid);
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

/// Whether the job has failed again soon after it has left the nodes that it avoids. They were not the cause then.
fn fails_elsewhere(recovery: &Recovery, attempt: &Attempt) -> bool {
    let has_left = attempt.nodes.iter().all(|part| !recovery.avoided.contains(&part.node));
    !recovery.avoided.is_empty() && has_left && is_short(attempt, attempt.end_ms)
}

fn blame(recovery: &mut Recovery, node: u32) {
    let list = if recovery.blamed.contains(&node) { &mut recovery.avoided } else { &mut recovery.blamed };
    remember(list, node);
}

fn remember(list: &mut Vec<u32>, node: u32) {
    if !list.contains(&node) {
        list.push(node);
    }
    if list.len() > AVOIDED_MAX {
        list.remove(0);
    }
}
