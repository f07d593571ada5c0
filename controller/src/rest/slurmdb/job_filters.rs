//! The query parameters that select past jobs.

use muster_channel::time_zone;
use muster_dialect::hostlist;
use muster_dialect::jobid::JobSpec;
use muster_fields::Problem;
use muster_fields::records::{JobFilter, RunFilter, RunQuery, RunState, past_ms};

use super::filters::{NO_EFFECT, unsupported};
use super::source::with_part;
use crate::rest::call::{RestCall, invalid_query};
use crate::rest::identities::{queried_gids, queried_uids};
use crate::rest::operation::Parameter;
use crate::rest::query::wrong;

const UNSUPPORTED: &str = "Not supported by this version.";

pub(super) const QUERY: &[Parameter] = &[
    ("account", "Only these accounts."),
    ("association", "Only these association ids."),
    ("cluster", "Only these clusters."),
    ("constraints", "Only jobs that asked for all of these features."),
    ("scheduler_unset", NO_EFFECT),
    ("scheduled_on_submit", "true: jobs that started without a scheduler. There are none."),
    ("scheduled_by_main", "true: jobs that started in the order of their priority."),
    ("scheduled_by_backfill", "true: jobs that were backfilled."),
    ("job_started", "true: jobs that have started."),
    ("job_altered", UNSUPPORTED),
    ("exit_code", "Only jobs with this wait status: 256 times the exit code, or the signal."),
    ("show_duplicates", "true: also the earlier runs of requeued jobs, and older jobs with the same id."),
    ("skip_steps", "true: leave `steps` empty."),
    (
        "disable_truncate_usage_time",
        "true: a running job has no end. Otherwise it ends now, unless a time or `step` is given.",
    ),
    ("whole_hetjob", "true: any component in `step` means all of a heterogeneous job."),
    ("disable_whole_hetjob", "true: an id in `step` means only one component."),
    ("disable_wait_for_result", NO_EFFECT),
    ("usage_time_as_submit_time", UNSUPPORTED),
    ("show_batch_script", "true: fill `script`, with AccountingStoreFlags=job_script. At most 16 jobs may match."),
    ("show_job_environment", NO_EFFECT),
    ("format", NO_EFFECT),
    ("groups", "Only these groups, by name or number."),
    ("job_name", "Only these names."),
    ("partition", "Only these partitions."),
    ("qos", "Only these QOS, by name or id."),
    ("reason", "Only jobs that ended while they waited for one of these reasons."),
    ("reservation", "Only these reservations."),
    ("reservation_id", "Only these reservation ids."),
    ("state", "Only jobs that were in one of these states between `start_time` and `end_time`."),
    ("step", "Only these jobs or steps, such as 12, 12_3 or 12.0."),
    ("end_time", "The end of the period: seconds since the epoch, or a time as sacct takes it."),
    ("start_time", "The start of the period, in the same forms. The default is sacct's: usually midnight."),
    ("node", "Only jobs that ran on a node of this host list."),
    ("users", "Only these users, by name or number."),
    ("wckey", "Only these workload keys."),
];

/// Parameters with their names in sacct.
const START_FLAGS: [(&str, &str); 4] = [
    ("scheduled_on_submit", "SchedSubmit"),
    ("scheduled_by_main", "SchedMain"),
    ("scheduled_by_backfill", "SchedBackfill"),
    ("job_started", "StartReceived"),
];

pub(super) async fn read(call: &RestCall) -> Result<RunQuery, Problem> {
    for (name, description) in QUERY {
        if *description == UNSUPPORTED && call.flag(name)? {
            return Err(unsupported(name, description));
        }
    }
    let (start_ms, end_ms) = (time_ms(call, "start_time")?, time_ms(call, "end_time")?);
    let query = RunQuery {
        jobs: ids(&joined(call, "step"), "#/step/")?,
        users: queried_uids(call).await?,
        accounts: texts(call, "account"),
        partitions: texts(call, "partition"),
        names: texts(call, "job_name"),
        filter: RunFilter { groups: queried_gids(call).await?, ..filter(call, qos_names(call).await?)? },
        ends_now: !call.flag("disable_truncate_usage_time")?
            && start_ms.or(end_ms).is_none()
            && joined(call, "step").is_empty(),
        allocations: call.flag("skip_steps")?,
        duplicates: call.flag("show_duplicates")?,
        whole_het_jobs: call
            .flag("disable_whole_hetjob")?
            .then_some(false)
            .or(call.flag("whole_hetjob")?.then_some(true)),
        ..RunQuery::default()
    };
    // The last second belongs to the period. An end of 0 is open.
    let end_ms = end_ms.filter(|ms| *ms != 0).map(|ms| ms.saturating_add(999));
    Ok(query.in_period(start_ms, end_ms, call.now_ms(), &time_zone()))
}

/// Only an empty text gives no ids.
pub(super) fn ids(list: &str, source: &str) -> Result<Vec<JobSpec>, Problem> {
    if list.is_empty() {
        return Ok(Vec::new());
    }
    JobSpec::parse_list(list)
        .ok()
        .filter(|ids| !ids.is_empty())
        .ok_or_else(|| invalid_query("Expected job ids", source))
}

fn filter(call: &RestCall, qos: Vec<String>) -> Result<RunFilter, Problem> {
    let lower = |key| call.parameters(key).map(str::to_lowercase).collect();
    let numbers = |key| parsed(call, key, "a number", |word| word.parse().ok());
    let nodes = Some(joined(call, "node")).filter(|list| !list.is_empty()).map(|list| hostlist::parse(&list));
    let nodes = nodes.transpose().map_err(|_| wrong("node", "Expected a host list"))?.into_iter().flatten().collect();
    let mut flags = Vec::new();
    for (key, name) in START_FLAGS {
        flags.extend(call.flag(key)?.then(|| name.to_owned()));
    }
    Ok(RunFilter {
        of_job: JobFilter { qos, reservations: texts(call, "reservation"), nodes, ..JobFilter::default() },
        states: parsed(call, "state", "a job state", RunState::parse)?,
        associations: numbers("association")?,
        wckeys: lower("wckey"),
        constraints: texts(call, "constraints"),
        reasons: lower("reason"),
        flags,
        reservation_ids: numbers("reservation_id")?,
        exit_statuses: numbers("exit_code")?,
        ..RunFilter::default()
    })
}

pub(in crate::rest) fn time_ms(call: &RestCall, key: &str) -> Result<Option<u64>, Problem> {
    let time_ms = |text: &str| match text.parse::<u32>() {
        Ok(seconds) => Some(u64::from(seconds) * 1_000),
        Err(_) => past_ms(text, call.now_ms(), &time_zone()),
    };
    Ok(parsed(call, key, "seconds since the epoch, or a time as sacct takes it", time_ms)?.pop())
}

async fn qos_names(call: &RestCall) -> Result<Vec<String>, Problem> {
    let given = texts(call, "qos");
    if given.iter().all(|word| word.parse::<u32>().is_err()) {
        return Ok(given);
    }
    with_part(call, true, None, move |directory| given.iter().map(|word| directory.qos_name(word)).collect()).await
}

fn texts(call: &RestCall, key: &str) -> Vec<String> {
    call.parameters(key).map(str::to_owned).collect()
}

fn joined(call: &RestCall, key: &str) -> String {
    texts(call, key).join(",")
}

fn parsed<T>(call: &RestCall, key: &str, expected: &str, parse: impl Fn(&str) -> Option<T>) -> Result<Vec<T>, Problem> {
    call.parameters(key).map(|word| parse(word).ok_or_else(|| wrong(key, format!("Expected {expected}")))).collect()
}
