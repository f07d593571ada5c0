//! `swait`: returns when a job has no running step of `srun`. Scripts call it after `srun --async`.

use std::time::Duration;

use muster_dialect::errno;
use muster_dialect::jobid::{ArraySel, JobSpec};
use muster_dialect::options::Parsed;
use muster_dialect::options::tables::SWAIT;
use muster_dialect::step::StepId;
use muster_fields::request::target;
use muster_proto::wire::{ListJobs, ListSteps, StepInfo, WaitStep, request};

use crate::connect::{Client, Refusal, Reporter, Variables, block_on, open};
use crate::request::command_line;

const TIMED_OUT: u8 = 1;
const FAILED: u8 = 2;
/// How long a controller holds back its answer while the step runs.
const PATIENCE_MS: u32 = 20_000;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SWAIT, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let waited = read(&parsed, &Variables::of_this_process()).and_then(|(job, limit)| {
        let Ok((_, reach)) = open(reporter) else { return Ok(FAILED) };
        let client = reach.client.without_giving_up();
        block_on(async {
            match tokio::time::timeout(limit, wait(&client, &job, reporter)).await {
                Ok(result) => result.map(|()| 0),
                Err(_) => Ok(TIMED_OUT),
            }
        })
    });
    waited.unwrap_or_else(|text| {
        reporter.error(&text);
        FAILED
    })
}

/// The job, and how long to wait for its steps.
fn read(parsed: &Parsed, variables: &Variables) -> Result<(JobSpec, Duration), String> {
    if parsed.has("quiet") && parsed.has("verbose") {
        return Err("--verbose (-v) and --quiet (-Q) are mutually exclusive".into());
    }
    let seconds = parsed.last("timeout").flatten().unwrap_or("0");
    let limit = match seconds.parse::<u32>() {
        Ok(0) => Duration::MAX,
        Ok(seconds) => Duration::from_secs(seconds.into()),
        Err(_) => return Err(format!("--timeout: invalid value '{seconds}' (must be a non-negative integer)")),
    };
    let text = match &parsed.operands[..] {
        [] => variables.get("SLURM_JOB_SLUID").or_else(|| variables.get("SLURM_JOB_ID")),
        [text] => Some(text.as_str()),
        _ => return Err("too many positional arguments (expected at most one job id)".into()),
    };
    let text = text.ok_or("no job id given and SLURM_JOB_SLUID/SLURM_JOB_ID are not set")?;
    match JobSpec::parse(text) {
        Ok(JobSpec { het: Some(_), .. }) => Err(format!("{text}: het-job offsets are not supported")),
        Ok(job @ JobSpec { step: None, array: None | Some(ArraySel::Task(_)), .. }) => Ok((job, limit)),
        _ => Err(format!("{text}: not the id of one job")),
    }
}

async fn wait(client: &Client, job: &JobSpec, reporter: Reporter) -> Result<(), String> {
    let failed = |refusal: Refusal| format!("cannot load JobId={job}: {}", refusal.text);
    let targets = vec![target(job)];
    let known = client.jobs(ListJobs { targets: targets.clone(), ..ListJobs::default() }).await.map_err(failed)?;
    if known.jobs.is_empty() {
        return Err(failed(Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, "")));
    }
    loop {
        let list =
            client.steps(ListSteps { targets: targets.clone(), ..ListSteps::default() }).await.map_err(failed)?;
        // The newest step is the most likely one to end last.
        let Some((sluid, step_id)) = list.steps.iter().rev().find_map(of_srun) else { return Ok(()) };
        reporter.verbose(&format!("waiting for step {step_id} of JobId={job}"));
        let wait = WaitStep { sluid, step_id, patience_ms: PATIENCE_MS, ..WaitStep::default() };
        let ended = client.call(request::Body::WaitStep(wait)).await;
        ended.map_err(|error| failed(Refusal::of(&error, "whether the step has ended")))?;
    }
}

fn of_srun(info: &StepInfo) -> Option<(u64, u32)> {
    let step_id = info.step.as_ref()?.spec.as_ref()?.step_id;
    StepId(step_id).is_normal().then_some((info.sluid, step_id))
}
