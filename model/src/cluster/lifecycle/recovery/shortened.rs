//! The run of a job that has restarted with a shorter time limit before a reservation (`policy/shortening.rs`).

use muster_dialect::step::StepId;
use muster_proto::durable::{EarlyEnd, EndCause, WarnSignal, early_end::Cause};

use crate::cluster::budget::Budget;
use crate::cluster::feature::Feature;
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending};
use crate::policy::shortening::{FullRun, least_limit_s, minutes_until_s};

/// A node sends `--signal` by its own count of the time limit, which can be so far ahead.
const SIGNAL_LEAD_MS: u64 = 2_000;

impl Job {
    /// When the reservation begins for which its present run got a shorter time limit.
    pub fn shortened_until_ms(&self) -> Option<u64> {
        self.live_attempt().map(|attempt| attempt.shortened_until_ms).filter(|until_ms| *until_ms != 0)
    }
}

impl Cluster {
    /// The shortest time limit that a reservation may leave the job's next run. `None`: that run follows neither a fault nor a shortened run.
    ///
    /// `--time-min` has its own rule, and the components of a heterogeneous job start only together.
    pub(crate) fn least_shortened_s(&self, job: &Job) -> Option<u32> {
        let may_shorten = job.recovers()
            && job.newest_attempt().is_some_and(|it| it.interruption.is_some() || it.shortened_until_ms != 0)
            && job.spec().timing.time_min_s == 0
            && !job.is_het();
        if may_shorten { Some(least_limit_s(&job.spec().timing)) } else { None }
    }

    /// The run begins now. The boot of its nodes and their prologs have used a part of the time until the reservation.
    pub(crate) fn fit_shortened_limit(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let Some(until_ms) = job.shortened_until_ms() else { return };
        let left_s = minutes_until_s(until_ms, self.now_ms()).max(60);
        if job.time_limit_s().is_some_and(|limit_s| left_s < limit_s) {
            self.edit_job_and_spec(sluid, |_, spec| spec.timing.time_limit_s = Some(left_s));
        }
    }

    /// A reservation was changed or deleted. Shortened runs get the time that it no longer takes.
    pub(crate) fn lengthen_shortened_runs(&mut self) {
        let mut budget = Budget::default();
        let shortened = self.jobs.active().filter(|job| job.shortened_until_ms().is_some());
        let shortened: Vec<_> = shortened.take_while(|job| budget.take(job)).cloned().collect();
        for job in shortened {
            let Some((limit_s, until_ms)) = self.longer_limit(&job) else { continue };
            self.edit_job_and_spec(job.sluid(), |row, spec| {
                let Some(attempt) = row.attempts.last_mut() else { return };
                attempt.shortened_until_ms = until_ms;
                if until_ms == 0 {
                    attempt.asked_limit_s = 0;
                }
                spec.timing.time_limit_s = Some(limit_s);
            });
        }
    }

    /// The run's new limit, and the start of the reservation that still shortens it; 0: none does.
    fn longer_limit(&self, job: &Job) -> Option<(u32, u64)> {
        let attempt = job.live_attempt().filter(|attempt| !is_ending(attempt))?;
        let allocation = attempt.allocation.as_ref()?;
        let now_ms = self.now_ms();
        let began_ms = if attempt.start_ms == 0 { now_ms } else { attempt.start_ms + attempt.suspended_until(now_ms) };
        let ran_ms = now_ms.saturating_sub(began_ms);
        // Its script may be about to exit, which counts as a requeue only at this limit. The node sends no second signal.
        if self.has(Feature::WarnedRunsKeepLimit) && attempt.start_ms != 0 && is_signal_due(job, ran_ms) {
            return None;
        }
        let ran_s = u32::try_from(ran_ms / 1_000).ok()?;
        let all = self.reservations.in_force();
        let own = all.get(&allocation.reservation).map(|it| &**it);
        let licenses = self.borrow_inventory().needed_licenses(&job.request().licenses)?;
        let rest = FullRun::new(all, own, &licenses, now_ms, attempt.asked_limit_s.saturating_sub(ran_s));
        let nodes: Vec<u32> = allocation.nodes.iter().map(|part| part.node).collect();
        let (limit_s, until_ms) = match rest.starts_in_the_way_ms(&nodes).min() {
            Some(start_ms) => (minutes_until_s(start_ms, began_ms), start_ms),
            None => (attempt.asked_limit_s, 0),
        };
        let is_later = until_ms == 0 || until_ms > attempt.shortened_until_ms;
        if is_later && job.time_limit_s().is_some_and(|present_s| limit_s >= present_s) {
            Some((limit_s, until_ms))
        } else {
            None
        }
    }

    /// The work of the live attempt is about to end. If a shortened limit is the cause, the job is requeued.
    pub(crate) fn requeue_at_shortened_limit(&mut self, sluid: u64, ending: Ending) -> Ending {
        let Some(job) = self.jobs.get(sluid) else { return ending };
        if job.shortened_until_ms().is_none() || ending.is_unknown || !self.ends_for_limit(job, ending) {
            return ending;
        }
        let may_requeue = job.may_requeue();
        if !may_requeue && ending.cause == EndCause::Exited {
            return ending;
        }
        let early_end = Box::new(EarlyEnd { cause: Some(Cause::ComingReservation(true)) });
        self.edit_attempt(sluid, |attempt| attempt.early_end = Some(early_end));
        if !may_requeue {
            return ending;
        }
        Ending { cause: EndCause::Requeued, wait_status: 0, requeue: true, ..ending }
    }

    /// A script that has got its `--signal` may exit after its checkpoint. `--auto-resume` restarts a failed one anyway.
    fn ends_for_limit(&self, job: &Job, ending: Ending) -> bool {
        let end_ms = ending.at_ms.unwrap_or(self.now_ms());
        if ending.cause == EndCause::Timeout {
            return self.was_at_limit(job, end_ms);
        }
        let is_own_failure = ending.wait_status != 0 && job.spec().auto_resume;
        let was_stopped = job.live_attempt().is_some_and(|attempt| attempt.stop_signal_ms != 0);
        ending.cause == EndCause::Exited && was_warned(job, end_ms) && !is_own_failure && !was_stopped
    }
}

/// Whether the nodes may have sent `--signal` to a run that has used so much of its time limit.
fn is_signal_due(job: &Job, ran_ms: u64) -> bool {
    let Some(warn) = job.spec().timing.warn.filter(|warn| warn.signal != 0) else { return false };
    job.time_limit_s().is_some_and(|limit_s| ran_ms + lead_ms(warn) >= u64::from(limit_s) * 1_000)
}

/// How long before the time limit the signal may be sent.
fn lead_ms(warn: WarnSignal) -> u64 {
    u64::from(warn.seconds_before) * 1_000 + SIGNAL_LEAD_MS
}

/// Without `B:`, only the steps of `srun` get the signal.
fn was_warned(job: &Job, at_ms: u64) -> bool {
    let Some(warn) = job.spec().timing.warn.filter(|warn| warn.signal != 0) else { return false };
    let Some(limit_ms) = job.limit_ends_ms() else { return false };
    let signal_ms = limit_ms.saturating_sub(lead_ms(warn));
    let has_reached = |end_ms: u64| end_ms == 0 || end_ms >= signal_ms;
    let mut steps = job.steps().all().filter(|step| StepId(step.id()).is_normal());
    at_ms >= signal_ms && (warn.batch_only || steps.any(|step| has_reached(step.progress.end_ms)))
}
