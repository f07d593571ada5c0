//! Verbs on jobs: hold, release, requeue, suspend, notify, wait.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_fields::records::Job;
use muster_fields::request::target;
use muster_proto::durable::{JobField, JobTarget, NotifyJob, RequeueJob, SuspendJob, TopJobs, UpdateJob};
use muster_proto::wire::{ListJobs, WaitJob, reply, request, wait_job};
use nix::sys::signal::{SigSet, Signal};

use super::{Control, ask, change};
use crate::connect::{Reach, Refusal, block_on};

/// How long one wait lasts before it is asked again, ms.
const PATIENCE_MS: u32 = 20_000;

impl Control {
    /// As in Slurm, the lines of submit filters are printed as errors, also if the change succeeds.
    pub(super) async fn change_job(&self, reach: &crate::connect::Reach, body: request::Body) -> Result<(), Refusal> {
        let is_update = matches!(body, request::Body::UpdateJob(_));
        let done = change(reach, body).await.inspect_err(|refusal| self.reporter.error(&refusal.filter.message))?;
        self.reporter.error(if is_update { done.message.trim_end() } else { "" });
        Ok(())
    }
}

pub(super) fn hold(control: &Control, ids: &[String], by_user: bool) -> u8 {
    let body = move |target| {
        let field = if by_user { JobField::UserHold } else { JobField::Hold };
        request::Body::UpdateJob(UpdateJob::of(target).with(field, |spec| spec.policy.hold = true))
    };
    each(control, ids, "hold", body, Some("slurm_suspend error:"))
}

pub(super) fn release(control: &Control, ids: &[String]) -> u8 {
    let body =
        |target| request::Body::UpdateJob(UpdateJob::of(target).with(JobField::Hold, |spec| spec.policy.hold = false));
    each(control, ids, "release", body, Some("slurm_suspend error:"))
}

/// Options may precede the ids: `incomplete`, `State=SpecialExit`.
pub(super) fn requeue(control: &Control, words: &[String], hold: bool) -> u8 {
    let special = words.iter().any(|word| {
        let word = word.to_ascii_lowercase();
        matches!(word.as_str(), "state=se" | "state=specialexit")
    });
    let is_option = |word: &String| word.eq_ignore_ascii_case("incomplete");
    let incomplete = words.iter().any(is_option);
    let ids: Vec<String> = words
        .iter()
        .filter(|word| !is_option(word) && !word.to_ascii_lowercase().starts_with("state="))
        .cloned()
        .collect();
    if names_own_job(&ids) {
        // The SIGTERM that ends the job may arrive before the answer. submitit would take that for a failed requeue.
        let _blocked = SigSet::from(Signal::SIGTERM).thread_block();
    }
    let body = move |target| {
        request::Body::RequeueJob(RequeueJob { target: Some(target), hold, special_exit: special, incomplete })
    };
    each(control, &ids, if hold { "requeuehold" } else { "requeue" }, body, None)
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
    let mut code = 0;
    for word in ids {
        let named = JobSpec::parse_list(word).ok().filter(|ids| ids.iter().all(|id| id.step.is_none()));
        let Some(named) = named else {
            code = told(control, word, "Invalid job id specified", None);
            continue;
        };
        for id in named {
            let body = request::Body::SuspendJob(SuspendJob { target: Some(target(&id)), resume });
            if let Err(refusal) = block_on(change(&reach, body)) {
                code = not_suspended(control, &id, &refusal);
            }
        }
    }
    code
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
    let ids: Result<Vec<_>, _> = words.iter().map(|word| JobSpec::parse_list(word)).collect();
    let ids = match ids {
        Ok(ids) if !words.is_empty() => ids.concat(),
        Ok(_) => return control.fail("too few arguments for keyword:top"),
        Err(_) => return control.fail("Invalid job id specified"),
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
        Ok(id) => block_on(change(&reach, body(target(&id)))).map_err(|refusal| refusal.text),
        Err(_) => Err("Invalid job id specified".to_owned()),
    };
    asked.map_or_else(|why| control.fail(&format!("job notify failure: {why}")), |_| 0)
}

/// Asks for each job by itself, so that one that fails does not keep the others from it.
fn each(
    control: &Control,
    words: &[String],
    verb: &str,
    body: impl Fn(JobTarget) -> request::Body,
    then: Option<&str>,
) -> u8 {
    if words.is_empty() {
        return control.fail(&format!("too few arguments for keyword:{verb}"));
    }
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let mut code = 0;
    for word in words {
        let ids = match ids_of(&reach, word) {
            Ok(ids) => ids,
            Err(why) => {
                code = told(control, word, &why, then);
                continue;
            }
        };
        for id in &ids {
            if let Err(refusal) = block_on(control.change_job(&reach, body(target(id)))) {
                code = told(control, &id.job.to_string(), &refusal.text, then);
            }
        }
    }
    code
}

/// `12,13`, `JobId=12` or `JobName=x`. `Err`: a text for the user.
fn ids_of(reach: &Reach, word: &str) -> Result<Vec<JobSpec>, String> {
    let (key, value) = word.split_once('=').unwrap_or(("jobid", word));
    let invalid = || errno::ESLURM_INVALID_JOB_ID.to_string();
    match key.to_ascii_lowercase().as_str() {
        "name" | "jobname" => ids_by_name(reach, value, None),
        "job" | "jobid" => JobSpec::parse_list(value).map_err(|_| invalid()),
        _ => Err(invalid()),
    }
}

/// The unfinished jobs with this name. An array or a heterogeneous job is named once.
pub(super) fn ids_by_name(reach: &Reach, name: &str, user: Option<u32>) -> Result<Vec<JobSpec>, String> {
    let question = ListJobs { users: user.into_iter().collect(), brief: true, ..ListJobs::default() };
    let list = block_on(reach.client.jobs(question)).map_err(|refusal| refusal.text)?;
    let named = Job::all(list.jobs, list.now_ms, "")
        .into_iter()
        .filter(|job| job.spec.name == name && !job.status().base.is_finished());
    let whole = |job: Job| [job.row.array_job_id, job.row.het_job_id, job.row.job_id].into_iter().find(|id| *id != 0);
    Ok(named.filter_map(whole).collect::<BTreeSet<u32>>().into_iter().map(JobSpec::job).collect())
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
            Ok(reply::Body::JobNow(now)) if now.reached => {
                return control.print(&format!("Nodes ready for job {job_id}\n"));
            }
            Ok(_) => {}
            Err(refusal) => return control.fail(&refusal.text),
        }
    }
}
