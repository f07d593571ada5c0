//! The options of sacct that choose among the runs that the cluster has listed.

use std::ops::RangeInclusive;

use muster_dialect::time::TimeLimit;
use muster_fields::records::{JobFilter, RunFilter, RunState, START_FLAGS};

use crate::connect::group_id;
use crate::listing::{Options, QueryError, words};

pub(super) fn read(options: Options<'_>) -> Result<RunFilter, QueryError> {
    let list = |option| words(&options.joined(option));
    let lower = |option| words(&options.joined(option).to_lowercase());
    let ids = |option, what, id: fn(&str) -> Option<u32>| -> Result<Vec<u32>, QueryError> {
        let invalid = |word: &str| QueryError::Value(format!("Invalid {what} id: {word}"));
        list(option).iter().map(|word| id(word).ok_or_else(|| invalid(word))).collect()
    };
    Ok(RunFilter {
        of_job: JobFilter {
            qos: lower("qos"),
            nodes: options.nodes("nodelist", "")?.into_iter().collect(),
            ..JobFilter::default()
        },
        states: list("state").iter().map(|word| state(word)).collect::<Result<_, _>>()?,
        groups: ids("group", "group", group_id)?,
        associations: ids("associations", "association", |word| word.parse().ok())?,
        wckeys: lower("wckeys"),
        constraints: list("constraints"),
        reasons: lower("reason"),
        flags: list("flags").iter().map(|word| flag(word)).collect::<Result<_, _>>()?,
        nodes: Some(range(options, "nnodes")?),
        cpus: Some(range(options, "ncpus")?),
        time_limits_s: Some(time_limits_s(options)?),
        ..RunFilter::default()
    })
}

fn state(word: &str) -> Result<RunState, QueryError> {
    let unknown = || QueryError::Fatal(format!("unrecognized job state value '{word}'"));
    RunState::parse(word).ok_or_else(unknown)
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
