//! What follows from a job's record about its restart after a fault (docs/internals/failures.md#restarting-jobs).
//!
//! The nodes that are kept for a job are not stored. They are those of its newest attempt, which stays in the record until
//! the next one begins.

use std::sync::Arc;

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{EndCause, HoldKind, JobRow, JobSpec, early_end::Cause};

use crate::cluster::tables::job::{Job, is_ending, is_suspended};
use crate::policy::priority::Priorities;
use crate::resources::UNLIMITED;

/// How long after the end of its work a job keeps its nodes. After that it is only the first in the queue.
pub const KEPT_NODES_MS_MAX: u64 = 10 * 60 * 1_000;

/// Every job keeps its nodes in a pause of this length.
const KEPT_PAUSE_MS_MIN: u64 = 60 * 1_000;

/// How far a job is that starts again on the nodes of its last attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartStage {
    /// It runs on a failing node, and leaves it when a replacement is free.
    Moving,
    /// It has had a bad exit, and starts again only if a node turns out to be the cause.
    Undecided,
    /// It starts again when its attempt is over on all nodes.
    Ending,
    /// It waits for nodes.
    Waiting,
}

impl Job {
    /// Whether it has asked for a quick restart after a fault, and can have one.
    pub fn recovers(&self) -> bool {
        (self.spec().expedite || self.spec().auto_resume) && self.may_requeue()
    }

    /// Whether the leader watches its nodes or its progress closely.
    pub(crate) fn is_watched(&self) -> bool {
        (self.recovers() || self.spec().hang_timeout_s != 0) && self.live_attempt().is_some()
    }

    /// Whether its bad exit may still be put down to a node.
    pub fn has_provisional_end(&self) -> bool {
        self.newest_attempt().is_some_and(|attempt| attempt.is_provisional)
    }

    /// Whether it has a final state, and would run again if one of its nodes turned out to have failed.
    pub fn may_come_back(&self) -> bool {
        self.has_provisional_end() && self.state().is_finished() && self.may_requeue()
    }

    /// The record as listings show it. A job that may come back still runs there, so that no tool submits a copy of it.
    pub fn into_listed(self: Arc<Self>) -> Arc<Self> {
        if !self.may_come_back() {
            return self;
        }
        let mut job = Arc::unwrap_or_clone(self);
        job.row.state = JobState::Running.code();
        job.row.reason = Reason::None.code().into();
        job.row.end_ms = 0;
        job.row.exit_status = 0;
        Arc::new(job)
    }

    /// Its priority without that of a restart, which only orders the queue.
    pub fn ordinary_priority(&self, priorities: &Priorities, now_ms: u64) -> u32 {
        if !self.row.expediting {
            return self.priority(priorities, now_ms);
        }
        let mut job = self.clone();
        job.row.expediting = false;
        job.priority(priorities, now_ms)
    }

    /// `None`: no nodes are kept for it.
    pub fn restart_stage(&self) -> Option<RestartStage> {
        let attempt = self.newest_attempt()?;
        // Components start only together, and cores that several jobs share cannot be kept for one.
        if !self.recovers() || self.is_held() || self.is_het() || attempt.core_mates != 0 {
            return None;
        }
        if attempt.is_provisional && !self.row.requeue_pending {
            return Some(RestartStage::Undecided);
        }
        attempt.interruption.as_ref()?;
        if !is_ending(attempt) {
            return (!is_suspended(attempt)).then_some(RestartStage::Moving);
        }
        if self.row.requeue_pending {
            return is_expedited(&self.row, self.spec()).then_some(RestartStage::Ending);
        }
        (self.is_startable() && self.row.expediting).then_some(RestartStage::Waiting)
    }

    /// The nodes that its next attempt should not get, by index.
    pub fn avoided_nodes(&self) -> &[u32] {
        self.row.recovery.as_ref().map_or(&[], |recovery| &recovery.avoided)
    }

    /// Whether it has run for its `--hang-timeout` without a suspension, and no step has begun or ended in that time.
    pub fn may_hang(&self, now_ms: u64) -> bool {
        let timeout_ms = u64::from(self.spec().hang_timeout_s) * 1_000;
        let Some(attempt) = self.running_attempt().filter(|_| timeout_ms != 0) else { return false };
        let is_old = |at_ms: u64| at_ms.saturating_add(timeout_ms) <= now_ms;
        is_old(attempt.start_ms.max(attempt.resumed_ms))
            && self.steps().all().all(|step| is_old(step.progress.start_ms.max(step.progress.end_ms)))
    }

    /// When the live attempt ends in order to leave a failing node.
    pub(crate) fn leaves_ms(&self) -> Option<u64> {
        let attempt = self.live_attempt()?;
        (attempt.leaves_ms != 0 && !is_ending(attempt)).then_some(attempt.leaves_ms)
    }
}

/// Until when the nodes of the job's newest attempt are kept for the next one.
///
/// No nodes are kept in a long pause if all runs were short: that job has more likely a typo than an outage.
pub fn keeps_nodes_until_ms(job: &Job) -> u64 {
    let Some(attempt) = job.newest_attempt().filter(|attempt| is_ending(attempt)) else { return u64::MAX };
    let were_all_short = job.row.recovery.as_ref().is_some_and(|it| it.short_runs >= it.restarts.max(1));
    let pause_ms = job.begin_ms().saturating_sub(attempt.end_ms);
    if were_all_short && pause_ms > KEPT_PAUSE_MS_MIN { 0 } else { attempt.end_ms.saturating_add(KEPT_NODES_MS_MAX) }
}

/// Whether the job is first in the queue after its newest attempt. A requeue on request is not expedited, because users could
/// ask for it themselves. They can also cause a bad exit, so that is expedited only until all runs together have had the time limit.
pub(crate) fn is_expedited(row: &JobRow, spec: &JobSpec) -> bool {
    let Some(attempt) = row.attempts.last() else { return false };
    if row.hold() != HoldKind::None || attempt.forfeits_priority {
        return false;
    }
    // Without its shortened run, the job would have waited for the end of the reservation as the first.
    if matches!(attempt.early_end.as_ref().and_then(|it| it.cause.as_ref()), Some(Cause::ComingReservation(_))) {
        return true;
    }
    let is_own_fault = attempt.interruption.as_deref().is_some_and(|it| !it.is_fault_of_node());
    let is_refused_by_node = attempt.cause() == EndCause::LaunchFailed && !is_own_fault;
    if is_refused_by_node || matches!(attempt.cause(), EndCause::NodeFail | EndCause::Preempted) {
        return spec.expedite || spec.auto_resume;
    }
    let limit_s = if attempt.shortened_until_ms == 0 { spec.timing.time_limit_s } else { Some(attempt.asked_limit_s) };
    let limit_ms = u64::from(limit_s.unwrap_or(UNLIMITED)) * 1_000;
    let has_time_left = row.recovery.as_ref().is_some_and(|recovery| recovery.ran_ms < limit_ms);
    spec.auto_resume && attempt.interruption.is_some() && has_time_left
}
