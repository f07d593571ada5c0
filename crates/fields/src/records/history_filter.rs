//! Filters for past jobs that need a job as it is listed. Both the controller and the command apply them.

use std::ops::RangeInclusive;

use muster_dialect::state::{JobFlags, JobState, StateFilter};

use super::filter::JobFilter;
use super::history_fields::{START_FLAGS, has_start_flags};
use super::job::{Job, has_begun};

/// A state of `--state`.
#[derive(Clone, Copy)]
pub enum RunState {
    Requeued,
    Of(StateFilter),
}

/// A run is listed if each of these lists is empty or names it, and each range has it.
#[derive(Default)]
pub struct RunFilter {
    pub of_job: JobFilter,
    pub states: Vec<RunState>,
    pub groups: Vec<u32>,
    pub associations: Vec<u32>,
    pub wckeys: Vec<String>,
    pub constraints: Vec<String>,
    pub reasons: Vec<String>,
    pub flags: Vec<String>,
    pub reservation_ids: Vec<u32>,
    /// Wait statuses.
    pub exit_statuses: Vec<u32>,
    pub nodes: Option<RangeInclusive<u32>>,
    pub cpus: Option<RangeInclusive<u32>>,
    pub time_limits_s: Option<RangeInclusive<u32>>,
}

impl RunState {
    pub fn parse(word: &str) -> Option<Self> {
        let is_requeued = ["RQ", "REQUEUED"].iter().any(|name| name.eq_ignore_ascii_case(word));
        if is_requeued { Some(Self::Requeued) } else { StateFilter::parse(word).map(Self::Of) }
    }
}

/// From `--starttime` to `--endtime`. An end of 0 is open.
pub fn period_ms(start_ms: u64, end_ms: u64) -> RangeInclusive<u64> {
    start_ms..=if end_ms == 0 { u64::MAX } else { end_ms }
}

impl RunFilter {
    pub fn takes(&self, job: &Job, period_ms: &RangeInclusive<u64>) -> bool {
        self.of_job.takes(job)
            && (self.states.is_empty() || self.states.iter().any(|state| was_in(job, *state, period_ms)))
            && is_named(&self.groups, &job.spec.identity.gid)
            && is_named(&self.associations, &job.row.association)
            && is_named(&self.wckeys, &job.spec.policy.wckey.to_lowercase())
            && is_named(&self.reasons, &job.run_reason().to_lowercase())
            && is_named(&self.reservation_ids, &job.attempt().map_or(0, |it| it.reservation))
            && is_named(&self.exit_statuses, &job.run_exit_status())
            && (self.flags.is_empty() || self.has_a_flag(job))
            && self.constraints.iter().all(|name| job.spec.request.features.contains(name))
            && is_within(&self.nodes, job.info.num_nodes)
            && is_within(&self.cpus, job.info.num_cpus)
            && is_within(&self.time_limits_s, job.info.effective_time_limit_s)
    }

    fn has_a_flag(&self, job: &Job) -> bool {
        START_FLAGS
            .into_iter()
            .zip(has_start_flags(job))
            .any(|(name, has)| has && self.flags.iter().any(|it| it == name))
    }
}

/// sacct(1): a question by time lists the jobs that were eligible to run by the end of the period.
/// A question by state also finds a job that was cancelled before it became eligible.
pub fn is_listed_by_time(job: &Job, period_ms: &RangeInclusive<u64>, is_by_state: bool) -> bool {
    if is_by_state && (has_begun(&job.row) || job.status().base.is_finished()) {
        return true;
    }
    let was_eligible = (1..=job.now_ms.min(*period_ms.end())).contains(&job.eligible_ms());
    if has_begun(&job.row) {
        was_eligible || job.run_start_ms() <= *period_ms.end()
    } else {
        was_eligible && !job.waits_for_tasks()
    }
}

fn is_within(wanted: &Option<RangeInclusive<u32>>, own: u32) -> bool {
    wanted.as_ref().is_none_or(|range| range.contains(&own))
}

fn is_named<T: PartialEq>(wanted: &[T], own: &T) -> bool {
    wanted.is_empty() || wanted.contains(own)
}

/// sacct(1): `--state` selects jobs "based on their state during the time period given".
fn was_in(job: &Job, state: RunState, period_ms: &RangeInclusive<u64>) -> bool {
    let meets = |from_ms, to_ms| from_ms <= *period_ms.end() && (to_ms == 0 || to_ms >= *period_ms.start());
    let (start_ms, end_ms) = (job.run_start_ms(), job.row.end_ms);
    // Without a start of the period, every job has waited in it. Then the present state counts.
    let has_start = *period_ms.start() != 0;
    match state {
        RunState::Requeued => job.status().base == JobState::Pending && has_begun(&job.row) && !job.is_resized(),
        RunState::Of(StateFilter::Base(JobState::Pending)) if has_start => {
            meets(job.row.submit_ms, if start_ms == 0 { end_ms } else { start_ms })
        }
        RunState::Of(StateFilter::Base(JobState::Running)) if has_start => start_ms != 0 && meets(start_ms, end_ms),
        RunState::Of(filter) if job.is_resized() => {
            let is_meant = [StateFilter::Flag(JobFlags::RESIZING), StateFilter::All].contains(&filter);
            is_meant && end_ms / 1_000 <= period_ms.end() / 1_000
        }
        RunState::Of(filter) => filter.matches(job.status()) && end_ms / 1_000 <= period_ms.end() / 1_000,
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{Attempt, JobRow};

    use super::*;

    #[test]
    fn a_run_that_became_eligible_after_a_period_is_not_of_that_period() {
        let attempts = vec![Attempt { number: 2, start_ms: 9_000, ..Attempt::default() }];
        let state = JobState::Running.code();
        let row = JobRow { state, restarts: 1, submit_ms: 2_000, eligible_ms: 7_000, attempts, ..JobRow::default() };
        let job = Job { row, now_ms: 10_000, ..Job::default() };
        let is_listed = |end_ms| is_listed_by_time(&job, &period_ms(1_000, end_ms), false);
        assert_eq!([5_000, 8_000, 0].map(is_listed), [false, true, true]);
    }
}
