//! The form of the web page: the draft of an old job, the check of a draft, and its submit.

use bytes::Bytes;
use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::own::JobRecords;
use muster_fields::own::draft::{Draft, Merged, OldDraft, SubmitContext};
use muster_fields::records::Job;
use muster_proto::durable::{JobKind, JobTarget};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::job_files::{JobScript, script_of};
use super::jobs::records;
use crate::request::Refusal;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, problem_of};
use crate::rest::query::wrong;
use crate::rest::slurm::submit_described;
use crate::services::users::User;
use crate::views;

const FAILED: &str = "Unable to prepare the job";

/// A draft, and the job that it repeats.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(super) struct DraftForm {
    draft: Draft,
    /// The id of a job of the caller. Empty: the job is new.
    from: String,
    /// The draft of that job, as it was read. A line or option that differs from it wins over one that does not.
    before: Draft,
    /// Whether the new job gets the environment of that job.
    copies_environment: bool,
}

/// The job that a draft has become.
#[derive(Serialize, JsonSchema)]
pub(super) struct SubmittedDraft {
    job_id: u32,
    /// What the site's filters say.
    message: String,
}

pub(super) async fn of_job(call: &mut RestCall) -> Result<Answer, Problem> {
    let records = own_batch_job(call).await?;
    let JobScript { script, read_from } = script_of(call, records.first()).await?;
    let has_environment = environment(call, records.first())?.is_some();
    let gid = user(call).await?.gid;
    let mut old = in_context(call, move |context| {
        OldDraft::of(&records, script.unwrap_or_default(), read_from.as_deref(), gid, context)
    })
    .await?;
    old.has_environment = has_environment;
    Ok(Answer::own(&old))
}

pub(super) async fn check(call: &mut RestCall) -> Result<Answer, Problem> {
    let DraftForm { draft, before, .. } = call.own_body()?;
    let merged = call.in_background(move || Merged::of(&draft, &before)).await?;
    Ok(Answer::own(&merged.map_err(|why| wrong("draft", why))?))
}

pub(super) async fn submit(call: &mut RestCall) -> Result<Answer, Problem> {
    let DraftForm { draft, from, before, copies_environment } = call.own_body()?;
    call.name = from;
    let old = if call.name.is_empty() { None } else { Some(own_batch_job(call).await?.first().clone()) };
    // The old script may need `module`, or a `PATH` of the user's profile.
    let logs_in = old.is_some() && !copies_environment;
    let inherited = match &old {
        Some(job) if copies_environment => environment(call, job)?.ok_or_else(|| {
            wrong("copies_environment", "The environment of that job is no longer kept. Submit this one without it")
        })?,
        _ => {
            let User { name, home, .. } = user(call).await?;
            let own = commands_dir().map_or_else(String::new, |dir| dir + ":");
            let path = if logs_in { String::new() } else { format!("PATH={own}/usr/local/bin:/usr/bin:/bin\0") };
            Bytes::from(format!("{path}HOME={home}\0USER={name}\0LOGNAME={name}"))
        }
    };
    let old = old.map(|job| *job.spec);
    let job = in_context(call, move |context| {
        let job = draft.clone().into_job(&before, old.as_ref(), &inherited, context);
        job.map_err(|why| match draft.option_with(&why, context) {
            Some(name) => wrong(&format!("draft/options/{name}"), why),
            None => wrong("draft", why),
        })
    });
    let (mut job, warnings) = job.await??;
    job.spec.export_none |= logs_in;
    for warning in warnings {
        call.warnings.add(warning, "#/draft/");
    }
    let submitted = submit_described(call, vec![job], JobKind::Batch).await?;
    Ok(Answer::own(&SubmittedDraft { job_id: submitted.job_id, message: submitted.message }))
}

/// The folder of the commands, on a trial cluster that has them outside the usual `PATH`.
pub(in crate::rest) fn commands_dir() -> Option<String> {
    std::env::var("MUSTER_COMMANDS_DIR").ok()
}

async fn own_batch_job(call: &RestCall) -> Result<JobRecords, Problem> {
    let records = records(call).await?;
    let job = records.first();
    if job.spec.identity.uid != call.uid {
        return Err(Problem::new(errno::ESLURM_ACCESS_DENIED, "Only its owner can submit a job again", "#/job_id/"));
    }
    if job.spec.kind() != JobKind::Batch || job.row.het_job_id != 0 {
        let why = "Only a batch job that is not heterogeneous can be submitted again";
        return Err(Problem::new(errno::ESLURM_NOT_SUPPORTED, why, "#/job_id/"));
    }
    Ok(records)
}

/// It may have secrets, so it goes only into the new job, and never into an answer.
fn environment(call: &RestCall, job: &Job) -> Result<Option<Bytes>, Problem> {
    let member = call.controller.member().ok_or_else(|| problem_of(Refusal::any_controller(), FAILED))?;
    let target = JobTarget { sluid: job.row.sluid, job_id: job.row.job_id, ..JobTarget::default() };
    views::own_environment(&member, call.uid, &target).map_err(|refusal| problem_of(refusal, FAILED))
}

async fn user(call: &RestCall) -> Result<User, Problem> {
    let user = call.controller.users.by_uid(call.uid).await.ok().flatten();
    user.ok_or_else(|| Problem::new(errno::ESLURM_USER_ID_MISSING, "Unable to look up the user", ""))
}

/// A short option can name many nodes or tasks, so the work is done in the background.
async fn in_context<T: Send + 'static>(
    call: &RestCall,
    work: impl FnOnce(&SubmitContext<'_>) -> T + Send + 'static,
) -> Result<T, Problem> {
    let config = call.controller.member().and_then(|member| member.config());
    let config = config.ok_or_else(|| problem_of(Refusal::any_controller(), FAILED))?;
    let now_ms = call.now_ms();
    call.in_background(move || work(&SubmitContext { config: &config.conf, now_ms, zone: muster_channel::time_zone }))
        .await
}
