//! Verbs on jobs: hold, release, requeue, suspend, notify, wait.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_dialect::job_conditions::is_blank;
use muster_dialect::jobid::{ArraySel, JobSpec};
use muster_dialect::state::JobState;
use muster_fields::records::Job;
use muster_fields::request::target;
use muster_proto::durable::{JobField, NotifyJob, RequeueJob, SuspendJob, TopJobs, UpdateJob};
use muster_proto::wire::for_each_job::Change;
use muster_proto::wire::{JobNow, ListJobs, WaitJob, reply, request, wait_job};
use nix::sys::signal::{SigSet, Signal};

use super::{Control, ask, change};
use crate::connect::{Reach, Refusal, block_on};

/// How long one wait lasts before it is asked again, ms.
const PATIENCE_MS: u32 = 20_000;

pub(super) fn hold(control: &Control, ids: &[String], by_user: bool) -> u8 {
    let field = if by_user { JobField::UserHold } else { JobField::Hold };
    let update = UpdateJob::default().with(field, |spec| spec.policy.hold = true);
    each(control, ids, "hold", &Change::Update(update), Some("slurm_suspend error:"))
}

pub(super) fn release(control: &Control, ids: &[String]) -> u8 {
    let update = UpdateJob::default().with(JobField::Hold, |spec| spec.policy.hold = false);
    each(control, ids, "release", &Change::Update(update), Some("slurm_suspend error:"))
}

/// Options may precede the ids: `incomplete`, `State=SpecialExit`.
pub(super) fn requeue(control: &Control, words: &[String], hold: bool) -> u8 {
    let is_special = |word: &String| matches!(word.to_ascii_lowercase().as_str(), "state=se" | "state=specialexit");
    if let Some(word) = words.iter().find(|word| word.to_ascii_lowercase().starts_with("state=") && !is_special(word)) {
        return control
            .fail(&format!("Invalid input: {word}\nOnly State=SpecialExit is valid, and it selects no jobs"));
    }
    let special = words.iter().any(is_special);
    let is_option = |word: &String| word.eq_ignore_ascii_case("incomplete");
    let incomplete = words.iter().any(is_option);
    let ids: Vec<String> = words.iter().filter(|word| !is_option(word) && !is_special(word)).cloned().collect();
    if names_own_job(&ids) {
        // The SIGTERM that ends the job may arrive before the answer. submitit would take that for a failed requeue.
        let _blocked = SigSet::from(Signal::SIGTERM).thread_block();
    }
    let requeue = Change::Requeue(RequeueJob { target: None, hold, special_exit: special, incomplete });
    each(control, &ids, if hold { "requeuehold" } else { "requeue" }, &requeue, None)
}

/// Whether one of the ids is that of the job or array in which this command runs.
fn names_own_job(words: &[String]) -> bool {
    let own = ["SLURM_JOB_ID", "SLURM_ARRAY_JOB_ID"].map(|name| std::env::var(name).ok());
    let mut ids = words.iter().flat_map(|word| JobSpec::parse_list(word).unwrap_or_default());
    ids.any(|id| own.contains(&Some(id.job.to_string())))
}

pub(super) fn suspend(control: &Control, ids: &[String], resume: bool) -> u8 {
    let verb = if resume { "resume" } else { "suspend" };
    if ids.is_empty() {
        return control.fail(&format!("too few arguments for keyword:{verb}"));
    }
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let lists = ids.iter().map(|word| job_ids(word).ok_or_else(|| (word, "Invalid job id specified".to_owned())));
    let named = match joined(control, lists, None) {
        Ok(named) => named,
        Err(code) => return code,
    };
    let suspend = Change::Suspend(SuspendJob { target: None, resume });
    control.change_each(&reach, &named, &suspend, |id, refusal| not_suspended(control, id, refusal))
}

/// Slurm answers for tasks by themselves, and has no answer of that kind for a job that it does not know.
fn not_suspended(control: &Control, id: &JobSpec, refusal: &Refusal) -> u8 {
    if id.array.is_some() {
        return control.fail(&format!("{id}: {}", refusal.text));
    }
    if refusal.error == errno::ESLURM_INVALID_JOB_ID {
        return told(control, &id.to_string(), &errno::SLURM_UNEXPECTED_MSG_ERROR.to_string(), None);
    }
    told(control, &id.to_string(), &refusal.text, None)
}

pub(super) fn top(control: &Control, words: &[String]) -> u8 {
    let ids: Option<Vec<_>> = words.iter().map(|word| job_ids(word).filter(|ids| ids.iter().all(is_one_job))).collect();
    let ids = match ids {
        _ if words.is_empty() => return control.fail("too few arguments for keyword:top"),
        Some(ids) => ids.concat(),
        _ => return control.fail("Invalid job id specified"),
    };
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let body = request::Body::TopJobs(TopJobs { targets: ids.iter().map(target).collect() });
    block_on(change(&reach, body)).map_or_else(|refusal| told(control, &words.join(","), &refusal.text, None), |_| 0)
}

pub(super) fn notify(control: &Control, words: &[String]) -> u8 {
    let [id, _text, ..] = words else { return control.fail("too few arguments for keyword:notify") };
    let body = move |target| request::Body::NotifyJob(NotifyJob { target: Some(target), text: words[1..].join(" ") });
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let asked = match JobSpec::parse(id) {
        Ok(id) if is_one_job(&id) => block_on(change(&reach, body(target(&id)))).map_err(|refusal| refusal.text),
        _ => Err("Invalid job id specified".to_owned()),
    };
    asked.map_or_else(|why| control.fail(&format!("job notify failure: {why}")), |_| 0)
}

fn each(control: &Control, words: &[String], verb: &str, change: &Change, then: Option<&str>) -> u8 {
    if words.is_empty() {
        return control.fail(&format!("too few arguments for keyword:{verb}"));
    }
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    // A word such as `user=bob` may be meant to spare jobs, so all words are read before the first change.
    let ids = match joined(control, words.iter().map(|word| ids_of(&reach, word).map_err(|why| (word, why))), then) {
        Ok(ids) => ids,
        Err(code) => return code,
    };
    control.change_each(&reach, &ids, change, |id, refusal| told(control, &id.job.to_string(), &refusal.text, then))
}

/// The ids of all words. A wrong word comes with a text for the user. `Err`: the exit code.
fn joined<'a>(
    control: &Control,
    lists: impl Iterator<Item = Result<Vec<JobSpec>, (&'a String, String)>>,
    then: Option<&str>,
) -> Result<Vec<JobSpec>, u8> {
    let lists = lists.map(|list| list.map_err(|(word, why)| told(control, word, &why, then)));
    JobSpec::join(lists, |too_many| control.fail(&too_many.to_string()))
}

/// `12,13`, `JobId=12` or `JobName=x`. `Err`: a text for the user.
fn ids_of(reach: &Reach, word: &str) -> Result<Vec<JobSpec>, String> {
    let (key, value) = word.split_once('=').unwrap_or(("jobid", word));
    let invalid = || errno::ESLURM_INVALID_JOB_ID.to_string();
    match key.to_ascii_lowercase().as_str() {
        "name" | "jobname" if !is_blank(value) => ids_by_name(reach, value, None),
        "job" | "jobid" => job_ids(value).ok_or_else(invalid),
        _ => Err(invalid()),
    }
}

/// `None`: the list is wrong or empty, or it names a step, in whose place the whole job would be changed.
pub(super) fn job_ids(list: &str) -> Option<Vec<JobSpec>> {
    let ids = JobSpec::parse_list(list).ok()?;
    if ids.is_empty() || ids.iter().any(|id| id.step.is_some()) { None } else { Some(ids) }
}

/// For verbs that cannot act on a step, or on some tasks of an array.
fn is_one_job(id: &JobSpec) -> bool {
    id.step.is_none() && !matches!(id.array, Some(ArraySel::Tasks(_)))
}

/// The unfinished jobs with this name. An array or a heterogeneous job is named once, if all its records have the name.
pub(super) fn ids_by_name(reach: &Reach, name: &str, user: Option<u32>) -> Result<Vec<JobSpec>, String> {
    let question = ListJobs { users: user.into_iter().collect(), brief: true, ..ListJobs::default() };
    let list = block_on(reach.client.jobs(question)).map_err(|refusal| refusal.text)?;
    let mut jobs = Job::all(list.jobs, list.now_ms, "");
    jobs.retain(|job| !job.status().base.is_finished());
    jobs.sort_by_key(whole_id);
    let with_other_names: BTreeSet<u32> = jobs.iter().filter(|job| job.spec.name != name).map(whole_id).collect();
    let id_of = |job: &Job| {
        let whole = JobSpec::job(whole_id(job));
        if !with_other_names.contains(&whole.job) {
            whole
        } else if job.row.het_job_id != 0 {
            JobSpec { het: Some(job.row.het_offset), ..whole }
        } else {
            JobSpec { sluid: job.row.sluid, ..whole }
        }
    };
    let mut ids: Vec<JobSpec> = jobs.iter().filter(|job| job.spec.name == name).map(id_of).collect();
    ids.dedup();
    Ok(ids)
}

/// The id of its array or its heterogeneous job, or else its own.
fn whole_id(job: &Job) -> u32 {
    [job.row.array_job_id, job.row.het_job_id].into_iter().find(|id| *id != 0).unwrap_or(job.row.job_id)
}

fn told(control: &Control, job: &str, why: &str, then: Option<&str>) -> u8 {
    control.fail(&format!("{why} for job {job}"));
    if let Some(then) = then {
        control.fail(&format!("{then}{why}"));
    }
    1
}

/// `wait_job ID`: until its nodes are ready; 0 if they are.
pub(super) fn wait(control: &Control, words: &[String]) -> u8 {
    let Some(word) = words.first() else { return control.fail("too few arguments for keyword:wait_job") };
    let Ok(id) = word.parse::<u32>() else { return control.fail(&format!("Invalid job_id {word}")) };
    match control.reach() {
        Ok(reach) => block_on(wait_for(control, &reach, id)),
        Err(code) => code,
    }
}

fn has_ended(now: &JobNow) -> bool {
    let row = now.job.as_ref().and_then(|job| job.row.as_ref());
    row.and_then(|row| JobState::from_code(row.state)).is_some_and(JobState::is_finished)
}

async fn wait_for(control: &Control, reach: &Reach, job_id: u32) -> u8 {
    loop {
        let question = WaitJob {
            job_id,
            sluid: 0,
            until: wait_job::Until::Started.into(),
            patience_ms: PATIENCE_MS,
            last_notice: None,
        };
        match ask(reach, request::Body::WaitJob(question)).await {
            Ok(reply::Body::JobNow(now)) if !now.known => {
                return control.fail(&format!("scontrol: Problem running job {job_id}"));
            }
            Ok(reply::Body::JobNow(now)) if has_ended(&now) => {
                return control.fail(&format!("scontrol: Job {job_id} no longer running"));
            }
            Ok(reply::Body::JobNow(now)) if now.reached => {
                return control.print(&format!("Nodes ready for job {job_id}\n"));
            }
            Ok(_) => {}
            Err(refusal) => return control.fail(&refusal.text),
        }
    }
}
