//! New jobs: with a script, or as an allocation.

use bytes::Bytes;
use muster_dialect::conf::Config;
use muster_dialect::errno::{self, SlurmError};
use muster_dialect::het::COMPONENTS_MAX;
use muster_dialect::{hostlist, raw};
use muster_fields::Problem;
use muster_fields::request::{DescribedJob, Member, Warnings, exclude_across, job_of_script};
use muster_proto::blob::{self, PART_BYTES_MAX};
use muster_proto::durable::{BlobRef, JobKind, JobSpec};
use muster_proto::wire::{Submit, Submitted, reply, request};
use serde_json::Value as Json;

use crate::request::Refusal;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query, problem_of, unexpected};
use crate::rest::identities::{gid_of, uid_of};
use crate::rest::operation::Parameter;

const FAILED: &str = "Batch job submission failed";
/// Required and excluded nodes of all components together. Each component gets a copy of these names.
const NAMED_NODES_MAX: usize = 65_536;
/// Reading a longer body may cost more than handing it to another thread.
const QUICK_BYTES_MAX: usize = 16 * 1024;
/// The name of a job whose description has none.
const DEFAULT_NAME: &str = "allocation";

pub(super) const QUERY: &[Parameter] = &[
    ("sbatch_lines", "true: read the #SBATCH lines of the script. A field of the job wins over its line."),
    ("await_release", "true: an external job keeps its resources until it is released. Only for administrators."),
];

pub(super) async fn batch(call: &mut RestCall) -> Result<Answer, Problem> {
    let mut jobs = described(call, call.flag("sbatch_lines")?).await?;
    let (awaits_release, runs_script) = (call.flag("await_release")?, !jobs[0].spec.request.external);
    jobs.iter_mut().for_each(|job| job.spec.awaits_release = awaits_release);
    if runs_script && jobs[0].script.is_empty() {
        return Err(invalid_query("Populated \"script\" field is required for job submission", "#/job/script/"));
    }
    if runs_script && jobs[0].environment.is_empty() {
        return Err(refused(errno::ESLURM_ENVIRONMENT_MISSING, "#/job/environment/"));
    }
    if runs_script && !jobs[0].spec.exec.work_dir.starts_with('/') {
        return Err(refused(errno::ESLURM_MISSING_WORK_DIR, "#/job/current_working_directory/"));
    }
    let job = submit(call, jobs, JobKind::Batch).await?;
    Ok(Answer::new(move |out| {
        out.key("job_id").number(job.job_id.into());
        out.key("step_id").text("batch");
        out.key("job_submit_user_msg").text(&job.message);
    }))
}

pub(super) async fn allocation(call: &mut RestCall) -> Result<Answer, Problem> {
    let mut jobs = described(call, false).await?;
    if !std::mem::take(&mut jobs[0].script).is_empty() {
        call.warnings.add("An allocation runs no script".to_owned(), "#/job/script/");
    }
    jobs[0].environment.clear();
    let job = submit(call, jobs, JobKind::Alloc).await?;
    Ok(Answer::new(move |out| {
        out.key("job_id").number(job.job_id.into());
        out.key("job_submit_user_msg").text(&job.message);
    }))
}

/// The components of the job: at least one. If reading them can take long, a thread of its own does it.
async fn described(call: &mut RestCall, reads_lines: bool) -> Result<Vec<DescribedJob>, Problem> {
    let config = call.controller.member().and_then(|member| member.config());
    let config = config.ok_or_else(|| problem_of(Refusal::any_controller(), FAILED))?;
    let (body, now_ms, mut warnings) = (call.body.take(), call.now_ms(), Warnings::default());
    if !reads_lines && call.header("content-length").is_some_and(|bytes| is_quick(&body, bytes)) {
        return read(&body, false, &config.conf, now_ms, &mut call.warnings);
    }
    // May wait: it only computes, on a thread of the blocking pool.
    let reading =
        tokio::task::spawn_blocking(move || (read(&body, reads_lines, &config.conf, now_ms, &mut warnings), warnings));
    let jobs;
    (jobs, call.warnings) = reading.await.map_err(|_| unexpected())?;
    jobs
}

/// One short description without a range, such as that of a host list or an array.
fn is_quick(body: &Json, bytes: &str) -> bool {
    let has_range = |(key, value): (&String, &Json)| key == "array" || (key != "script" && has_bracket(value));
    bytes.parse().is_ok_and(|bytes: usize| bytes <= QUICK_BYTES_MAX)
        && body["job"].as_object().is_some_and(|job| !job.iter().any(has_range))
}

fn has_bracket(value: &Json) -> bool {
    value.as_str().is_some_and(|text| text.contains('['))
        || value.as_array().is_some_and(|all| all.iter().any(has_bracket))
}

fn read(
    body: &Json,
    reads_lines: bool,
    config: &Config,
    now_ms: u64,
    warnings: &mut Warnings,
) -> Result<Vec<DescribedJob>, Problem> {
    let (mut descriptions, mut script) = (Vec::new(), None);
    for member in Member::root(body).members()?.into_iter().filter(|member| !member.is_empty()) {
        match member.key {
            "job" | "jobs" | "hetjob" if !descriptions.is_empty() => {
                return Err(invalid_query("Specify only one \"job\" or \"jobs\" field", &member.path));
            }
            "job" => descriptions.push(member),
            "jobs" | "hetjob" => descriptions = member.items()?,
            "script" => script = Some(member.text(warnings)?),
            _ => member.ignore(warnings),
        }
    }
    if !(1..=COMPONENTS_MAX as usize).contains(&descriptions.len()) {
        return Err(invalid_query(format!("Specify \"job\", or up to {COMPONENTS_MAX} components in \"jobs\""), "#/"));
    }
    let mut base = match script.as_deref().or(descriptions[0].value["script"].as_str()) {
        Some(text) if reads_lines => job_of_script(text, config, now_ms, muster_channel::time_zone)?,
        _ => JobSpec::default(),
    };
    let jobs =
        descriptions.iter().map(|it| DescribedJob::read(std::mem::take(&mut base), it, config, now_ms, warnings));
    let mut jobs = jobs.collect::<Result<Vec<_>, _>>()?;
    script.into_iter().for_each(|script| jobs[0].script = script);
    let mut specs: Vec<JobSpec> = jobs.iter_mut().map(|job| std::mem::take(&mut job.spec)).collect();
    if specs.len() > 1 && names_too_many_nodes(&specs) {
        return Err(invalid_query(format!("The components name more than {NAMED_NODES_MAX} nodes"), "#/jobs/"));
    }
    exclude_across(&mut specs);
    jobs.iter_mut().zip(specs).for_each(|(job, spec)| job.spec = spec);
    Ok(jobs)
}

fn names_too_many_nodes(components: &[JobSpec]) -> bool {
    let mut lists = components.iter().flat_map(|it| [&it.request.required_nodes, &it.request.excluded_nodes]);
    lists
        .try_fold(NAMED_NODES_MAX, |left, list| left.checked_sub(hostlist::parse(list).map_or(0, |it| it.len())))
        .is_none()
}

pub(in crate::rest) async fn submit(
    call: &mut RestCall,
    mut jobs: Vec<DescribedJob>,
    kind: JobKind,
) -> Result<Submitted, Problem> {
    let (uid, gid) = owner(call, &jobs[0]).await?;
    let environment: String = jobs[0].environment.iter().flat_map(|variable| [variable, "\0"]).collect();
    let (script, script_ref) = send_ahead(call, std::mem::take(&mut jobs[0].script).into_bytes(), uid).await?;
    let (environment, environment_ref) = send_ahead(call, raw::bytes(&environment).into_owned(), uid).await?;
    let mut components: Vec<JobSpec> = jobs.into_iter().map(|job| job.spec).collect();
    components.iter_mut().filter(|it| it.name.is_empty()).for_each(|it| DEFAULT_NAME.clone_into(&mut it.name));
    let mut spec = components.remove(0);
    (spec.kind, spec.identity.uid, spec.identity.gid) = (kind.into(), uid, gid);
    (spec.script, spec.exec.environment) = (script_ref, environment_ref);
    let submit = Submit { spec: Some(spec), script, environment, components, test_only: false };
    let reply::Body::Submitted(job) = call.ask(request::Body::Submit(submit), FAILED).await? else {
        return Err(unexpected());
    };
    // The lines of submit filters end with a line break. A warning of apply follows them.
    let (of_filters, warning) = job.message.rsplit_once('\n').unwrap_or(("", &job.message));
    if !warning.is_empty() {
        call.warnings.add(warning.to_owned(), "#/job/");
    }
    Ok(Submitted { message: of_filters.to_owned(), ..job })
}

/// Returns the uid and gid of the job. In a submit, 0 means the caller's own id, so only root may ask for uid 0.
async fn owner(call: &RestCall, job: &DescribedJob) -> Result<(u32, u32), Problem> {
    let uid = uid_of(call, &job.user).await?;
    if uid == Some(0) && call.uid != 0 {
        return Err(refused(errno::ESLURM_USER_ID_MISSING, "#/job/user_id/"));
    }
    let gid = if job.group.is_empty() { Some(0) } else { gid_of(call, &job.group).await? };
    Ok((uid.unwrap_or(0), gid.ok_or_else(|| refused(errno::ESLURM_GROUP_ID_MISSING, "#/job/group_id/"))?))
}

/// Returns a short text itself. A long one is stored in parts, and its reference is returned.
async fn send_ahead(call: &RestCall, text: Vec<u8>, uid: u32) -> Result<(Bytes, Option<BlobRef>), Problem> {
    if text.len() <= PART_BYTES_MAX {
        return Ok((text.into(), None));
    }
    let (reference, parts) = blob::parts(text.into(), uid);
    for part in parts {
        call.ask(request::Body::PutBlob(part), FAILED).await?;
    }
    Ok((Bytes::new(), Some(reference)))
}

fn refused(error: SlurmError, source: &str) -> Problem {
    Problem::new(error, FAILED, source)
}
