//! `scontrol update JobId=ID Key=Value…`, and the same with `JobName=NAME [UserId=USER]`.

use muster_dialect::errno::{self, SlurmError};
use muster_dialect::{abbreviation, jobid};
use muster_fields::records::Job;
use muster_fields::request::{Input, by_key, target};
use muster_proto::durable::{JobField, JobTarget, UpdateJob};
use muster_proto::wire::ListJobs;
use muster_proto::wire::for_each_job::Change;

use super::super::jobs::{ids_by_name, job_ids};
use super::super::{Control, change};
use super::resize::write_scripts;
use super::{INVALID_LIMIT, Pair, check_selector, unsupported};
use crate::connect::{Reach, block_on, now_ms, user_id, zone};

pub(super) fn run(control: &Control, pairs: &[Pair]) -> u8 {
    let by_id = pairs.iter().any(|pair| matches!(pair.key.as_str(), "jobid" | "job"));
    let conditions: &[&[&str]] =
        if by_id { &[&["jobid", "job"], &["userid"]] } else { &[&["jobname", "name"], &["userid"]] };
    if let Err(code) = conditions.iter().try_for_each(|keys| check_selector(control, pairs, keys)) {
        return code;
    }
    let selectors = conditions.concat();
    let (selection, changes): (Vec<_>, Vec<_>) = pairs.iter().partition(|pair| selectors.contains(&pair.key.as_str()));
    let (mut update, mut end_ms) = (UpdateJob::default(), None);
    let owner = match owner(&selection) {
        Ok(owner) => owner,
        Err(why) => return control.fail(&why),
    };
    let mut refusal = None;
    for pair in changes {
        if pair.sign().is_some() && !is_time_limit(pair) {
            return control.fail(&format!("scontrol: error: Option {} does not accept [+|-]= syntax", pair.word));
        }
        match set(&mut update, pair) {
            Set::Done => {}
            Set::EndTime(ms) => end_ms = Some(ms),
            Set::Invalid if is_time_limit(pair) => return control.fail(INVALID_LIMIT),
            Set::Invalid if abbreviation::matches("SiteF[actor]", &pair.key) && pair.value.parse::<i64>().is_ok() => {
                return control.fail("scontrol: error: SiteFactor value out of range (+/- 2147483645). Value ignored");
            }
            Set::Invalid => return control.fail(&invalid_value(pair)),
            Set::Refused(error) => refusal = Some(error),
            Set::Unknown => return unsupported(control, pair),
        }
    }
    if update.fields.is_empty() && end_ms.is_none() && refusal.is_none() {
        return control.fail("No changes specified");
    }
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let one = |id: &jobid::JobSpec| {
        if let Some(error) = &refusal {
            return control.fail(&format!("{error} for job {}", id.job));
        }
        let update = UpdateJob { target: Some(target(id)), ..update.clone() };
        block_on(send(control, &reach, update, end_ms, owner))
            .map_or_else(|why| control.fail(&format!("{why} for job {}", id.job)), |()| 0)
    };
    let needs_record = |field| field == JobField::ArrayThrottle || may_shrink(field);
    let is_plain = refusal.is_none() && owner.is_none() && end_ms.is_none() && !update.fields().any(needs_record);
    match selected(&reach, &selection, owner) {
        Ok(ids) if is_plain => control.change_each(&reach, &ids, &Change::Update(update), |id, refusal| {
            control.fail(&format!("{} for job {}", refusal.text, id.job))
        }),
        Ok(ids) => ids.iter().map(one).max().unwrap_or(0),
        Err(why) => control.fail(&why),
    }
}

fn may_shrink(field: JobField) -> bool {
    matches!(field, JobField::MinNodes | JobField::RequiredNodes)
}

/// The uid of `UserID=`. `Err`: a text for the user.
fn owner(selection: &[&Pair]) -> Result<Option<u32>, String> {
    let Some(pair) = selection.iter().find(|pair| pair.key == "userid") else { return Ok(None) };
    user_id(&pair.value).map(Some).map_err(|_| format!("Invalid UserID: {}\nRequest aborted", pair.value))
}

fn invalid_value(pair: &Pair) -> String {
    let name = match pair.key.as_str() {
        "corespec" => "CoreSpec",
        "threadspec" => "ThreadSpec",
        "wait-for-switch" => "wait-for-switch",
        "delayboot" => return "scontrol: error: Invalid DelayBoot value".to_owned(),
        _ => return format!("Invalid input: {}\nRequest aborted", pair.word),
    };
    format!("scontrol: error: Invalid {name} value: {}", pair.value)
}

/// The jobs to change. `Err`: a text for the user.
fn selected(reach: &Reach, selection: &[&Pair], owner: Option<u32>) -> Result<Vec<jobid::JobSpec>, String> {
    let value = |keys: &[&str]| selection.iter().find(|pair| keys.contains(&pair.key.as_str())).map(|pair| &pair.value);
    if let Some(ids) = value(&["jobid", "job"]) {
        return job_ids(ids).ok_or_else(|| format!("Invalid job id specified for job {ids}"));
    }
    let name = value(&["jobname", "name"]).map_or("", String::as_str);
    let ids = ids_by_name(reach, name, owner)?;
    if ids.is_empty() { Err(format!("scontrol: error: No jobs with name '{name}'")) } else { Ok(ids) }
}

/// `end_ms`: `EndTime=`, which becomes a time limit.
async fn send(
    control: &Control,
    reach: &Reach,
    mut update: UpdateJob,
    end_ms: Option<u64>,
    owner: Option<u32>,
) -> Result<(), String> {
    let target = update.target.clone().unwrap_or_default();
    if let Some(uid) = owner
        && first_job(reach, &target).await?.spec.identity.uid != uid
    {
        return Err(errno::ESLURM_USER_ID_MISSING.to_string());
    }
    if let Some(end_ms) = end_ms {
        let limit_s = first_job(reach, &target).await?.limit_until(end_ms).map_err(|error| error.to_string())?;
        update.set(JobField::TimeLimit, |spec| spec.timing.time_limit_s = Some(limit_s));
    }
    if update.fields().any(|field| field == JobField::ArrayThrottle)
        && !is_array(&target, &first_job(reach, &target).await?)
    {
        control.fail("scontrol: error: Update of ArrayTaskThrottle is only allowed on ArrayJobId");
        return Err(errno::ESLURM_NOT_SUPPORTED.to_string());
    }
    let (shrinks, update) = (update.fields().any(may_shrink), Change::Update(update));
    let result = change(reach, update.of(target.clone())).await;
    control.print_notes(&update, result).map_err(|refusal| refusal.text)?;
    if shrinks && let Ok(job) = first_job(reach, &target).await {
        write_scripts(control, &job)?;
    }
    Ok(())
}

/// Whether `target` names an array, and not some of its tasks. `first`: its first record.
fn is_array(target: &JobTarget, first: &Job) -> bool {
    let array = first.row.array_job_id;
    let is_whole = if target.sluid == 0 { target.job_id == array } else { first.row.array_task.is_none() };
    array != 0 && is_whole && target.array_task.is_none() && target.tasks.is_empty()
}

async fn first_job(reach: &Reach, target: &JobTarget) -> Result<Job, String> {
    let question = ListJobs { targets: vec![target.clone()], max_rows: 1, ..ListJobs::default() };
    let list = reach.client.jobs(question).await.map_err(|refusal| refusal.text)?;
    Job::all(list.jobs, list.now_ms, "").pop().ok_or_else(|| errno::ESLURM_INVALID_JOB_ID.to_string())
}

enum Set {
    Done,
    /// In ms since the epoch.
    EndTime(u64),
    Invalid,
    /// The answer of Slurm for every job, at a site without federations and burst buffers.
    Refused(SlurmError),
    Unknown,
}

fn set(update: &mut UpdateJob, pair: &Pair) -> Set {
    let value = if is_time_limit(pair) { pair.signed_value() } else { pair.value.clone() };
    let input =
        Input { name: "update", value: Some(value.as_str()).filter(|it| !it.is_empty()), now_ms: now_ms(), zone };
    match by_key(&pair.key) {
        Some(field) => field.change(update, &input).map_or(Set::Invalid, |()| Set::Done),
        None if abbreviation::matches("En[dTime]", &pair.key) => input.instant_ms().map_or(Set::Invalid, Set::EndTime),
        None if pair.key == "burstbuffer" => Set::Refused(errno::ESLURM_NOT_SUPPORTED),
        None if matches!(pair.key.as_str(), "clusters" | "clusterfeatures") => Set::Refused(errno::SLURM_ERROR),
        None => Set::Unknown,
    }
}

fn is_time_limit(pair: &Pair) -> bool {
    abbreviation::matches("TimeL[imit]", &pair.key)
}
