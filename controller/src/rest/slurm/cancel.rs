//! Cancels and signals jobs. As in Slurm, a job that refuses is an entry of `status`, and no error.

use muster_dialect::errno::{self, SlurmError};
use muster_dialect::job_conditions::{ConditionError, ConditionKey, JobConditions, is_blank};
use muster_dialect::signal;
use muster_fields::Problem;
use muster_fields::json::Writer;
use muster_fields::request::{Member, with_conditions};
use muster_proto::durable::CancelJobs;
use muster_proto::wire::request;
use serde_json::{Value as Json, json};

use super::jobs::{IDS_MAX, after, targets_of};
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query};
use crate::rest::identities::uid_of;

const FAILED: &str = "Signal request failed";
const SIGKILL: u32 = 9;
/// The errors that are about one job.
const OF_JOB: [SlurmError; 6] = [
    errno::ESLURM_ACCESS_DENIED,
    errno::ESLURM_ALREADY_DONE,
    errno::ESLURM_INVALID_JOB_ID,
    errno::ESLURM_JOB_PENDING,
    errno::ESLURM_NOT_WHOLE_HET_JOB,
    errno::ESLURM_TRANSITION_STATE_NO_UPDATE,
];

pub(super) async fn one(call: &mut RestCall) -> Result<Answer, Problem> {
    let mut cancel = CancelJobs::default();
    set_signal(&mut cancel, call.whole_parameters("signal").last().unwrap_or("KILL"), call.parameters("flags"))?;
    send(call, cancel, std::slice::from_ref(&call.name)).await
}

/// The jobs of `jobs` that match all filters. An unknown or empty member is an error here: without it, more jobs would match.
pub(super) async fn matching(call: &mut RestCall) -> Result<Answer, Problem> {
    let (mut conditions, mut ids, mut flags) = (JobConditions::default(), Vec::new(), Vec::new());
    let (mut user, mut signal, warnings) = (String::new(), "KILL".to_owned(), &mut call.warnings);
    if call.body.as_object().into_iter().flatten().any(|(key, value)| value.is_null() && key != "flags") {
        return Err(Problem::new(errno::ESLURM_SIGNAL_JOBS_INVALID, "Leave out a field that is null", "#/"));
    }
    for member in Member::root(&call.body).members()? {
        let (texts, invalid) = (member.texts(warnings)?, |why| member.problem(errno::ESLURM_SIGNAL_JOBS_INVALID, why));
        let wrong =
            |why: ConditionError| member.problem(errno::ESLURM_SIGNAL_JOBS_INVALID, format!("Wrong condition: {why}"));
        let text = texts.join(",");
        match member.key {
            "flags" => flags = texts,
            _ if is_blank(&text) => return Err(invalid("Leave out a field that is empty")),
            "jobs" => ids = texts,
            "signal" => signal = text,
            "user_id" | "user_name" if !user.is_empty() => return Err(invalid("Name the user once")),
            "user_id" | "user_name" => user = text,
            "job_state" => {
                for state in text.split(',') {
                    conditions.add_state(state).map_err(wrong)?;
                }
            }
            other => {
                let key = condition_key(other).ok_or_else(|| invalid("Unknown field"))?;
                conditions.set(key, &text).map_err(wrong)?;
            }
        }
    }
    conditions.user = uid_of(call, &user).await?;
    if ids.is_empty() && conditions.are_absent() {
        return Err(Problem::new(errno::ESLURM_SIGNAL_JOBS_INVALID, FAILED, "#/"));
    }
    if ids.len() > IDS_MAX {
        return Err(invalid_query(format!("The field \"jobs\" has at most {IDS_MAX} ids"), "#/jobs/"));
    }
    let mut cancel = with_conditions(CancelJobs::default(), &conditions);
    set_signal(&mut cancel, &signal, flags.iter().map(String::as_str))?;
    send(call, cancel, &ids).await
}

pub(super) fn no_status(out: &mut Writer<'_>) {
    out.key("status").tree(&json!([]));
}

fn condition_key(member: &str) -> Option<ConditionKey> {
    Some(match member {
        "account" => ConditionKey::Account,
        "job_name" => ConditionKey::Name,
        "nodes" => ConditionKey::Nodes,
        "partition" => ConditionKey::Partition,
        "qos" => ConditionKey::Qos,
        "reservation" => ConditionKey::Reservation,
        "wckey" => ConditionKey::Wckey,
        _ => return None,
    })
}

/// As with scancel, KILL cancels the job, unless it is only for the batch script.
fn set_signal<'a>(cancel: &mut CancelJobs, name: &str, flags: impl Iterator<Item = &'a str>) -> Result<(), Problem> {
    for flag in flags {
        match flag.to_ascii_uppercase().as_str() {
            "BATCH_JOB" => cancel.batch_only = true,
            "FULL_JOB" => cancel.full = true,
            "HURRY" => cancel.hurry = true,
            "ARRAY_TASK" | "CRON_JOBS" | "NO_SIBLING_JOBS" | "VERBOSE" => {}
            _ => return Err(Problem::new(errno::ESLURM_DATA_FLAGS_INVALID, "Unknown or unsupported flag", "#/flags/")),
        }
    }
    // The number 0 would mean "cancel".
    let number = signal::parse(name).ok().filter(|number| *number != 0).map(u32::from);
    let number = number.ok_or_else(|| Problem::new(errno::ESLURM_DATA_CONV_FAILED, "Unknown signal", "#/signal/"))?;
    cancel.signal = if number == SIGKILL && !cancel.batch_only && !cancel.full { 0 } else { number };
    Ok(())
}

async fn send(call: &RestCall, cancel: CancelJobs, ids: &[String]) -> Result<Answer, Problem> {
    let targets = targets_of(ids)?;
    if ids.is_empty() {
        return call.ask(request::Body::CancelJobs(cancel), FAILED).await.map(|_| Answer::new(no_status));
    }
    let mut status = Vec::new();
    for (at, (id, target)) in ids.iter().zip(targets).enumerate() {
        let job_id = target.job_id;
        match call.ask(request::Body::CancelJobs(CancelJobs { targets: vec![target], ..cancel.clone() }), FAILED).await
        {
            Ok(_) => {}
            Err(problem) if OF_JOB.contains(&problem.error) => status.push(entry(id, job_id, problem.error)),
            Err(problem) => return Err(after(at, problem)),
        }
    }
    Ok(Answer::new(move |out| out.key("status").tree(&status.into())))
}

fn entry(id: &str, job_id: u32, error: SlurmError) -> Json {
    let exists = error != errno::ESLURM_INVALID_JOB_ID;
    json!({
        "error": { "string": error.text(), "code": error.code, "message": error.text() },
        "step_id": id,
        "job_id": { "set": exists, "infinite": false, "number": if exists { job_id } else { 0 } },
        "federation": { "sibling": "" },
    })
}
