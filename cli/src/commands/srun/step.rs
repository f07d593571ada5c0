//! Makes the step, in a job that is there, and runs it.

use std::time::{Duration, Instant};

use futures::future::try_join_all;
use muster_channel::CallError;
use muster_dialect::errno::{self, SlurmError};
use muster_dialect::step_marker::{MARKER, run_of as marked_run};
use muster_proto::wire::{JobNow, MakeStep, StepMade, WaitJob, reply, request, wait_job};

use super::console::Console;
use super::ending::{EndSignal, ask_for_end};
use super::port::StepPort;
use super::prepare::{Inside, StepDraft};
use super::{background, multi_prog};
use crate::connect::{Client, Reach, Refusal, Reporter, Site, failed, send_ahead, unexpected};
use crate::request::{ClientSide, Granted, Signals, filter};

/// Refusals of a step that may be possible later.
const BUSY: [SlurmError; 6] = [
    errno::ESLURM_JOB_SUSPENDED,
    errno::ESLURM_NODES_BUSY,
    errno::ESLURM_DISABLED,
    errno::ESLURM_PORTS_BUSY,
    errno::ESLURM_PROLOG_RUNNING,
    errno::ESLURM_INTERCONNECT_BUSY,
];
const PAUSE_FIRST: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// As in Slurm, a step waits for other steps so long without a message.
const SILENT_WAIT: Duration = Duration::from_secs(60);
/// `wait(2)`'s form of exit code 1.
const FAILED: u32 = 1 << 8;

/// The job that a step is made in: by sluid where it is known, else by Slurm's id.
#[derive(Clone, Copy, Debug)]
struct JobRef {
    job_id: u32,
    sluid: u64,
}

impl JobRef {
    /// Whether this command made the allocation.
    fn is_ours(self) -> bool {
        self.sluid != 0
    }
}

/// A step of the job around this command. The exit code.
pub(super) async fn run_inside(
    site: &Site,
    reach: &Reach,
    mut step: StepDraft,
    inside: &Inside,
    client: &ClientSide,
    signals: &mut Signals,
    reporter: Reporter,
) -> u8 {
    let Inside::Job { id, .. } = inside else { return failed() };
    let job_id = id.parse().unwrap_or(0);
    if reporter.verbosity > 0
        && let Ok(now) = job_now(&reach.client, job_id).await
    {
        granted(job_id, now).report(reporter);
    }
    let is_outside = !has_variables_of(job_id);
    if is_outside || !step.is_sized() {
        let job = match job_now(&reach.client, job_id).await {
            Ok(now) => granted(job_id, now),
            Err(refusal) => return expired(job_id, &refusal, reporter),
        };
        if !step.is_sized() {
            step = step.sized_from_outside(&job);
        }
        if is_outside {
            step.name_memory_of(&job);
            step.name_distribution_in(&job);
        }
    }
    run_of(site, reach, step, JobRef { job_id, sluid: 0 }, client, signals, reporter).await.0
}

/// A step of an allocation of our own. Exit code and wait status.
pub(super) async fn run_in(
    site: &Site,
    reach: &Reach,
    step: StepDraft,
    granted: &Granted,
    client: &ClientSide,
    signals: &mut Signals,
    reporter: Reporter,
) -> (u8, u32) {
    let of = JobRef { job_id: granted.job_id, sluid: granted.sluid };
    run_of(site, reach, step, of, client, signals, reporter).await
}

async fn run_of(
    site: &Site,
    reach: &Reach,
    mut step: StepDraft,
    of: JobRef,
    client: &ClientSide,
    signals: &mut Signals,
    reporter: Reporter,
) -> (u8, u32) {
    step.parts().flat_map(|part| &part.warnings).for_each(|line| reporter.bare(&format!("srun: {line}")));
    if let Some(lines) = multi_prog::fault(&step.spec, step.spec.ntasks) {
        reporter.error(&lines);
        return (failed(), FAILED);
    }
    let port = StepPort::choose(&site.config);
    for name in ["SLURM_SRUN_COMM_PORT", "SLURM_STEP_LAUNCHER_PORT"] {
        step.set_for_all_tasks(name, &port.as_ref().map_or(0, |port| port.number).to_string());
    }
    let made = tokio::select! {
        made = make(site, &reach.client, &mut step, of, reporter) => made,
        signal = signals.deadly() => {
            reporter.error(&format!("Cancelled pending job step with signal {signal}"));
            return (failed(), FAILED);
        }
    };
    if let Ok(made) = &made {
        filter::post_submit(made.job_id, Some(made.step_id));
    }
    match made {
        Ok(made) if client.is_async => (background::announce(&made, client), 0),
        Ok(made) => {
            let launches: Vec<_> = step.parts().map(|part| part.launch.clone()).collect();
            let parts: Vec<_> = launches.iter().zip([&made].into_iter().chain(&made.components)).collect();
            let before = try_join_all(parts.iter().map(|(launch, made)| launch.before(reach, made, reporter)));
            let ready = tokio::select! {
                ready = before => ready.map(drop),
                _ = signals.deadly() => Err(failed()),
            };
            let result = match ready {
                Ok(()) => {
                    Console::new(site, reach, step, client, made.clone(), reporter).run(signals, !of.is_ours()).await
                }
                // The caller ends the job, and so the step. A step that is killed first would give the job its signal.
                Err(code) if of.is_ours() => (code, FAILED),
                Err(code) => {
                    for (_, made) in &parts {
                        ask_for_end(&reach.client, made, EndSignal::AtOnce).await;
                    }
                    (code, FAILED)
                }
            };
            for (launch, made) in parts {
                launch.after(made, reporter).await;
            }
            result
        }
        Err(refusal) if !of.is_ours() && refusal.error == errno::ESLURM_INVALID_JOB_ID => {
            (expired(of.job_id, &refusal, reporter), FAILED)
        }
        Err(refusal) => {
            let text = format!("Unable to create step for job {}: {}", of.job_id, refusal.text);
            // `report` shows only the text of some errors.
            let refusal = Refusal { text, ..refusal };
            (refusal.report(reporter, &refusal.text), FAILED)
        }
    }
}

fn refused(error: &CallError) -> Refusal {
    Refusal::of(error, "whether the step was made")
}

async fn request_for(client: &Client, step: &mut StepDraft, of: JobRef) -> Result<MakeStep, Refusal> {
    let mut environment = step.environment.encoded().map_err(|error| Refusal {
        error: errno::SLURM_ERROR,
        filter: Default::default(),
        before: Vec::new(),
        text: error.to_string(),
    })?;
    step.spec.exec.environment = send_ahead(client, 0, &mut environment).await.map_err(|error| refused(&error))?;
    let marker = std::env::var(MARKER).unwrap_or_default();
    let (caller_sluid, caller_attempt) = marked_run(&marker).unwrap_or_default();
    Ok(MakeStep {
        caller_sluid,
        caller_attempt,
        job_id: of.job_id,
        array_task: None,
        components: Vec::new(),
        knows_first_task: true,
        takes_any_nodes: step.takes_any_nodes,
        sluid: of.sluid,
        spec: Some(step.spec.clone()),
        environment: environment.into(),
    })
}

/// Asks until there is room, unless the user wants it now or never.
async fn make(
    site: &Site,
    client: &Client,
    step: &mut StepDraft,
    of: JobRef,
    reporter: Reporter,
) -> Result<StepMade, Refusal> {
    // Not earlier: without a name service, the request for an allocation has to fail first.
    if let Some(address) = site.own_address().await {
        step.set_for_all_tasks("SLURM_LAUNCH_NODE_IPADDR", &address);
        step.set_for_all_tasks("SLURM_SRUN_COMM_HOST", &address);
    }
    let mut wanted = request_for(client, step, of).await?;
    for (sluid, part) in &mut step.further {
        wanted.components.push(request_for(client, part, JobRef { sluid: *sluid, ..of }).await?);
    }
    let mut pause = PAUSE_FIRST;
    let (mut told, mut has_waited, since) = (false, false, Instant::now());
    loop {
        match client.call(request::Body::MakeStep(wanted.clone())).await {
            Ok(reply::Body::StepMade(made)) => {
                if has_waited {
                    reporter.info(&format!("Step created for StepId={}.{}", made.job_id, made.step_id));
                }
                return Ok(made);
            }
            Ok(_) => return Err(refused(&unexpected())),
            Err(error) => {
                let refusal = refused(&error);
                // The script of a job may start before the cluster has the report that its prolog is over.
                let is_early = refusal.error == errno::ESLURM_PROLOG_RUNNING && is_task_of(of.job_id);
                if !is_early && (step.spec.immediate || !BUSY.contains(&refusal.error)) {
                    return Err(refusal);
                }
                has_waited |= !is_early;
                let is_usual = [errno::ESLURM_NODES_BUSY, errno::ESLURM_PORTS_BUSY].contains(&refusal.error);
                let is_silent = is_early || (is_usual && reporter.verbosity <= 0 && since.elapsed() < SILENT_WAIT);
                if !told && !is_silent {
                    let (job, why) = (of.job_id, &refusal.text);
                    if refusal.error == errno::ESLURM_DISABLED {
                        refusal.before.iter().for_each(|line| reporter.info(line));
                    }
                    reporter.info(&format!("Job {job} step creation temporarily disabled, retrying ({why})"));
                    told = true;
                }
            }
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 3 / 2).min(PAUSE_MAX);
    }
}

/// Whether a node has started this process as a part of the job.
fn is_task_of(job_id: u32) -> bool {
    std::env::var_os("SLURMD_NODENAME").is_some() && has_variables_of(job_id)
}

pub(super) fn has_variables_of(job_id: u32) -> bool {
    std::env::var("SLURM_JOB_ID") == Ok(job_id.to_string())
}

async fn job_now(client: &Client, job_id: u32) -> Result<JobNow, Refusal> {
    let wait = WaitJob { job_id, sluid: 0, until: wait_job::Until::Started.into(), patience_ms: 0, last_notice: None };
    match client.call(request::Body::WaitJob(wait)).await {
        Ok(reply::Body::JobNow(now)) if now.known => Ok(now),
        Ok(reply::Body::JobNow(_)) => Err(Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, "")),
        Ok(_) => Err(Refusal::of(&unexpected(), "")),
        Err(error) => Err(Refusal::of(&error, "whether the job runs")),
    }
}

fn granted(job_id: u32, now: JobNow) -> Granted {
    Granted { job_id, sluid: now.sluid, info: now.job.unwrap_or_default(), nodes: now.nodes }
}

/// The job that the environment names is not there.
pub(super) fn expired(job_id: u32, refusal: &Refusal, reporter: Reporter) -> u8 {
    reporter.error(&format!("Unable to confirm allocation for job {job_id}: {}", refusal.text));
    reporter.info(&format!("Check SLURM_JOB_ID environment variable. Expired or invalid job {job_id}"));
    failed()
}
