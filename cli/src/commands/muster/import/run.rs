//! From a job's record of sacct to an `ImportedRun`.

use muster_dialect::jobid::{ArraySel, JobSpec as JobId};
use muster_dialect::state::JobState;
use muster_dialect::time::{TimeLimit, UNLIMITED_S};
use muster_fields::request::ranges;
use muster_proto::durable::{Exec, Identity, ImportedResources, ImportedRun, JobSpec, Policy, Request, Timing};
use muster_proto::import::IMPORTED_HOURS_MAX;

use super::fields::{cut, known_tres, microseconds, wait_status};
use super::records::{Field, Record};
use super::summary::Summary;

/// `Err`: why it is left out, as a heading of the summary.
pub(super) fn run(record: &Record, summary: &mut Summary) -> Result<ImportedRun, &'static str> {
    let id = JobId::parse(record.get(Field::JobID)).map_err(|_| "jobs with an id that cannot be read")?;
    let (state, by) = record.get(Field::State).split_once(" by ").unwrap_or((record.get(Field::State), ""));
    let resources = resources(record, summary);
    let run = ImportedRun {
        job_id: record.number(Field::JobIDRaw),
        array_job_id: if id.array.is_some() { id.job } else { 0 },
        array_task: if let Some(ArraySel::Task(task)) = id.array { Some(task) } else { None },
        cancelled_tasks: if let Some(ArraySel::Tasks(tasks)) = &id.array { ranges(&tasks.ids) } else { Vec::new() },
        het_job_id: if id.het.is_some() { id.job } else { 0 },
        het_offset: id.het.unwrap_or(0),
        spec: Some(spec(record)),
        state: base_state(state).ok_or("jobs in a state that Muster does not have")?.code(),
        is_resized: state == "RESIZING",
        cancelled_by: by.parse().ok(),
        exit_status: wait_status(record.get(Field::ExitCode)),
        derived_exit: wait_status(record.get(Field::DerivedExitCode)),
        submit_s: time_s(record, Field::Submit),
        eligible_s: time_s(record, Field::Eligible),
        // Slurm 22.05 gives a job that never ran its end as its start.
        start_s: if resources.allocated.is_empty() { 0 } else { time_s(record, Field::Start) },
        end_s: time_s(record, Field::End),
        suspended_s: (microseconds(record.get(Field::Suspended)) / 1_000_000).min(u32::MAX.into()),
        priority: record.number(Field::Priority),
        backfilled: record.get(Field::Flags).contains("SchedBackfill"),
        resources: Some(resources),
        ..ImportedRun::default()
    };
    match () {
        () if run.job_id == 0 || run.end_s == 0 => Err("jobs without an id or an end"),
        () if run.hours() > IMPORTED_HOURS_MAX => Err("jobs that ran for more than two years"),
        () => Ok(run),
    }
}

pub(super) fn time_s(record: &Record, field: Field) -> u64 {
    record.number::<u32>(field).into()
}

/// Of a job or a step.
pub(super) fn resources(record: &Record, summary: &mut Summary) -> ImportedResources {
    ImportedResources {
        nodes: Some(record.get(Field::NodeList))
            .filter(|nodes| *nodes != "None assigned")
            .unwrap_or_default()
            .to_owned(),
        allocated: known_tres(record.get(Field::AllocTRES), summary),
        requested: known_tres(record.get(Field::ReqTRES), summary),
    }
}

/// Slurm begins a new record when a job is requeued or shrinks.
fn base_state(text: &str) -> Option<JobState> {
    match text {
        "REQUEUED" | "RESIZING" => Some(JobState::Pending),
        text => JobState::parse(text).filter(|state| state.is_finished()),
    }
}

fn spec(record: &Record) -> JobSpec {
    let text = |field| cut(record.get(field));
    let limit = TimeLimit::parse(record.get(Field::Timelimit));
    JobSpec {
        identity: Identity {
            uid: record.number(Field::UID),
            gid: record.number(Field::GID),
            user_name: text(Field::User),
            group_name: text(Field::Group),
            ..Identity::default()
        },
        request: Request { features: text(Field::Constraints), ..Request::default() },
        policy: Policy {
            account: text(Field::Account),
            qos: text(Field::QOS),
            partitions: text(Field::Partition),
            reservation: text(Field::Reservation),
            wckey: text(Field::WCKey),
            ..Policy::default()
        },
        timing: Timing { time_limit_s: Some(limit.map_or(UNLIMITED_S, TimeLimit::to_field)), ..Timing::default() },
        exec: Exec { work_dir: text(Field::WorkDir), ..Exec::default() },
        name: text(Field::JobName),
        comment: text(Field::Comment),
        admin_comment: text(Field::AdminComment),
        submit_line: text(Field::SubmitLine),
        ..JobSpec::default()
    }
}
