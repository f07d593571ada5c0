//! Whether an interrupted job starts again at once, after a pause, or only when a person releases it.
//!
//! A script that fails at once may be wrong, or its licence server may be away. Muster cannot tell these apart, so it
//! tries for an hour, and pauses longer after each short run.

use muster_proto::durable::{Attempt, FaultKind};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending};

/// Restarts of a job without `--max-restarts`: enough for a month with an interruption every eight hours.
const RESTARTS_DEFAULT: u32 = 100;
/// An attempt that ends earlier has probably written no checkpoint.
const SHORT_RUN_MS: u64 = 10 * 60 * 1_000;
/// The longest pause. It is shorter than the time for which a job keeps its nodes.
const PAUSE_MS_MAX: u64 = 5 * 60 * 1_000;
/// The pauses after so many failures add up to more than an hour.
const FAILURES_OF_AN_HOUR: u32 = 20;
/// Slurm's default of `MaxBatchRequeue`. A site that sets less wants its jobs held early.
const MAX_BATCH_REQUEUE_DEFAULT: u32 = 5;

/// What follows from the end of the newest attempt.
#[derive(Default)]
pub(crate) struct NextRestart {
    /// Short runs in a row, including this one.
    pub(super) short_runs: u32,
    /// The short runs that the fault of a node has ended.
    pub(super) node_faults: u32,
    pub(super) pause_ms: u64,
    pub(crate) is_held: bool,
}

impl Job {
    pub(super) fn has_restarts_left(&self) -> bool {
        let restarts = self.row.recovery.as_ref().map_or(0, |recovery| recovery.restarts);
        restarts < self.spec().max_restarts.unwrap_or(RESTARTS_DEFAULT)
    }

    /// Whether this is the second short run in a row with this kind of fault, and a job can cause that kind.
    pub(crate) fn is_followed_by(&self, kind: FaultKind, now_ms: u64) -> bool {
        let Some((attempt, recovery)) = self.newest_attempt().zip(self.row.recovery.as_ref()) else { return false };
        let had_it =
            recovery.last.as_ref().is_some_and(|last| last.kind() == kind && last.attempt + 1 == attempt.number);
        let can_cause = matches!(kind, FaultKind::Launch | FaultKind::Epilog | FaultKind::Gpu);
        had_it && can_cause && recovery.short_runs != 0 && is_short(attempt, now_ms)
    }
}

impl Cluster {
    /// `now_ms` is the end of an attempt that still runs.
    pub(crate) fn next_restart(&self, job: &Job, now_ms: u64) -> NextRestart {
        let mut next =
            NextRestart { is_held: job.spec().auto_resume && !job.has_restarts_left(), ..NextRestart::default() };
        let Some(attempt) = job.newest_attempt().filter(|attempt| is_short(attempt, now_ms)) else { return next };
        let Some(interruption) = attempt.interruption.as_deref() else { return next };
        let requeues_max = self.config().map_or(0, |config| config.conf.max_batch_requeue);
        let before = job.row.recovery.as_deref();
        next.short_runs = before.map_or(0, |it| it.short_runs) + 1;

        let is_followed = job.is_followed_by(interruption.kind(), now_ms);
        let is_own_failure = is_followed || !interruption.is_fault_of_node();
        next.node_faults = before.map_or(0, |it| it.node_faults) + u32::from(!is_own_failure);
        let failures = next.short_runs.saturating_sub(next.node_faults);
        if is_own_failure {
            next.pause_ms = pause_ms(failures);
        }
        // Each further run of a job that breaks GPUs would cost a node.
        next.is_held |= is_followed && (interruption.kind() == FaultKind::Gpu || !job.spec().auto_resume);
        next.is_held |= if requeues_max < MAX_BATCH_REQUEUE_DEFAULT {
            next.short_runs > requeues_max
        } else {
            next.node_faults > requeues_max || failures > requeues_max.max(FAILURES_OF_AN_HOUR)
        };
        next
    }
}

/// There is no pause after the first failure. Then come 2, 4, 8 … seconds.
fn pause_ms(failures: u32) -> u64 {
    if failures < 2 {
        return 0;
    }
    2_u64.saturating_pow(failures - 1).saturating_mul(1_000).min(PAUSE_MS_MAX)
}

pub(super) fn is_short(attempt: &Attempt, now_ms: u64) -> bool {
    let end_ms = if is_ending(attempt) { attempt.end_ms } else { now_ms };
    run_ms_until(attempt, end_ms) < SHORT_RUN_MS
}

/// How long the attempt ran until its work ended.
pub(super) fn run_ms(attempt: &Attempt) -> u64 {
    run_ms_until(attempt, attempt.end_ms)
}

fn run_ms_until(attempt: &Attempt, end_ms: u64) -> u64 {
    if attempt.start_ms == 0 {
        return 0;
    }
    end_ms.saturating_sub(attempt.start_ms).saturating_sub(attempt.suspended_ms)
}
