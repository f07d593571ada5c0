//! The options of sacct that choose among the runs that the cluster has listed.

use std::ops::RangeInclusive;

use muster_dialect::state::{JobState, StateFilter};
use muster_dialect::time::TimeLimit;
use muster_fields::records::{Job, JobFilter, START_FLAGS, has_begun, has_start_flags};

use crate::connect::group_id;
use crate::listing::{Options, QueryError, words};

/// A state of `--state`.
#[derive(Clone, Copy)]
enum RunState {
    Requeued,
    Of(StateFilter),
}

/// A run is listed if each of these lists is empty or names it, and each range has it.
pub(super) struct RunFilter {
    of_job: JobFilter,
    states: Vec<RunState>,
    groups: Vec<u32>,
    associations: Vec<u32>,
    wckeys: Vec<String>,
    constraints: Vec<String>,
    reasons: Vec<String>,
    flags: Vec<String>,
    nodes: RangeInclusive<u32>,
    cpus: RangeInclusive<u32>,
    time_limits_s: RangeInclusive<u32>,
}

impl RunFilter {
    pub(super) fn read(options: Options<'_>) -> Result<Self, QueryError> {
        let list = |option| words(&options.joined(option));
        let lower = |option| words(&options.joined(option).to_lowercase());
        let ids = |option, what, id: fn(&str) -> Option<u32>| -> Result<Vec<u32>, QueryError> {
            let invalid = |word: &str| QueryError::Value(format!("Invalid {what} id: {word}"));
            list(option).iter().map(|word| id(word).ok_or_else(|| invalid(word))).collect()
        };
        Ok(Self {
            of_job: JobFilter { qos: lower("qos"), nodes: options.nodes("nodelist", "")?, ..JobFilter::default() },
            states: list("state").iter().map(|word| state(word)).collect::<Result<_, _>>()?,
            groups: ids("group", "group", group_id)?,
            associations: ids("associations", "association", |word| word.parse().ok())?,
            wckeys: lower("wckeys"),
            constraints: list("constraints"),
            reasons: lower("reason"),
            flags: list("flags").iter().map(|word| flag(word)).collect::<Result<_, _>>()?,
            nodes: range(options, "nnodes")?,
            cpus: range(options, "ncpus")?,
            time_limits_s: time_limits_s(options)?,
        })
    }

    /// The names of `--qos`.
    pub(super) fn qos(&self) -> &[String] {
        &self.of_job.qos
    }

    /// `period_ms`: from `--starttime` to `--endtime`.
    pub(super) fn takes(&self, job: &Job, period_ms: &RangeInclusive<u64>) -> bool {
        self.of_job.takes(job)
            && (self.states.is_empty() || self.states.iter().any(|state| was_in(job, *state, period_ms)))
            && is_named(&self.groups, &job.spec.identity.gid)
            && is_named(&self.associations, &job.row.association)
            && is_named(&self.wckeys, &job.spec.policy.wckey.to_lowercase())
            && is_named(&self.reasons, &job.run_reason().to_lowercase())
            && (self.flags.is_empty() || self.has_a_flag(job))
            && self.constraints.iter().all(|name| job.spec.request.features.contains(name))
            && self.nodes.contains(&job.info.num_nodes)
            && self.cpus.contains(&job.info.num_cpus)
            && self.time_limits_s.contains(&job.info.effective_time_limit_s)
    }

    fn has_a_flag(&self, job: &Job) -> bool {
        START_FLAGS
            .into_iter()
            .zip(has_start_flags(job))
            .any(|(name, has)| has && self.flags.iter().any(|it| it == name))
    }
}

/// sacct(1): a question by time lists the jobs that were eligible to run by the end of the period.
pub(super) fn was_eligible(job: &Job, period_ms: &RangeInclusive<u64>) -> bool {
    has_begun(&job.row)
        || ((1..=job.now_ms.min(*period_ms.end())).contains(&job.row.eligible_ms) && !job.waits_for_tasks())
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
        RunState::Requeued => job.status().base == JobState::Pending && has_begun(&job.row),
        RunState::Of(StateFilter::Base(JobState::Pending)) if has_start => {
            meets(job.row.submit_ms, if start_ms == 0 { end_ms } else { start_ms })
        }
        RunState::Of(StateFilter::Base(JobState::Running)) if has_start => start_ms != 0 && meets(start_ms, end_ms),
        RunState::Of(filter) => filter.matches(job.status()) && end_ms / 1_000 <= period_ms.end() / 1_000,
    }
}

fn state(word: &str) -> Result<RunState, QueryError> {
    if ["RQ", "REQUEUED"].iter().any(|name| name.eq_ignore_ascii_case(word)) {
        return Ok(RunState::Requeued);
    }
    let unknown = || QueryError::Fatal(format!("unrecognized job state value '{word}'"));
    StateFilter::parse(word).map(RunState::Of).ok_or_else(unknown)
}

/// No job has `SchedSubmit`: the scheduler starts them all.
fn flag(word: &str) -> Result<String, QueryError> {
    let known = START_FLAGS.into_iter().chain(["SchedSubmit"]).find(|name| name.eq_ignore_ascii_case(word));
    known.map(str::to_owned).ok_or_else(|| QueryError::Value(format!("str_2_job_flags: Invalid job flag {word}")))
}

/// `4` or `2-8`.
fn range(options: Options<'_>, option: &str) -> Result<RangeInclusive<u32>, QueryError> {
    let Some(text) = options.text(option, "") else { return Ok(0..=u32::MAX) };
    let (min, max) = text.split_once('-').unwrap_or((text, text));
    let number = |word: &str| word.parse().map_err(|_| QueryError::Value(format!("invalid range --{option} '{text}'")));
    Ok(number(min)?..=number(max)?)
}

/// `--timelimit-min` alone means exactly this limit.
fn time_limits_s(options: Options<'_>) -> Result<RangeInclusive<u32>, QueryError> {
    let limit = |option| {
        let found = options.text(option, "").map(TimeLimit::parse).transpose();
        found
            .map(|it| it.map(TimeLimit::to_field))
            .map_err(|_| QueryError::Fatal("Invalid time limit specification".to_owned()))
    };
    let (min, max) = (limit("timelimit-min")?, limit("timelimit-max")?);
    Ok(min.unwrap_or(0)..=max.or(min).unwrap_or(u32::MAX))
}
