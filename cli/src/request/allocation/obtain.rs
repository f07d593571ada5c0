//! Submits a job and waits for its allocation, with messages about the reason.

use std::time::Duration;

use muster_channel::CallError;
use muster_dialect::errno::{self, SlurmError};
use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{CancelJobs, JobSpec, JobTarget};
use muster_proto::wire::{JobNow, Submit, Submitted, WaitJob, reply, request, wait_job};
use tokio::time::Instant;

use super::prolog::report_failed_prolog;
use super::{Granted, keepalive};
use crate::connect::{Client, Refusal, Reporter, Site, refusal, submission_failed, unexpected};
use crate::request::{ClientSide, Signals, filter};

/// A job that starts within this time is not spoken of as waiting.
const AT_ONCE_MS: u32 = 400;
/// How long one question may wait for the start.
const PATIENCE_MS: u32 = 30_000;
/// A request that is now or never has its answer within this time.
const NOW_OR_NEVER: Duration = Duration::from_secs(10);

/// Why the command has no allocation. The error was printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Denied(pub(crate) u8);

/// The wait for one job.
struct Waiting<'a> {
    client: &'a Client,
    submitted: &'a Submitted,
    reporter: Reporter,
    immediate: Option<Duration>,
    /// `--immediate` without a time, or with one second.
    is_now_or_never: bool,
    began: Instant,
}

/// Submits, and waits until the job runs. Signals cancel it. `components`: further ones of a heterogeneous job.
pub(crate) async fn obtain(
    site: &Site,
    client: &Client,
    job: JobSpec,
    components: Vec<JobSpec>,
    wishes: &ClientSide,
    signals: &mut Signals,
    reporter: Reporter,
) -> Result<Granted, Denied> {
    let partitions = job.policy.partitions.clone();
    let is_heterogeneous = !components.is_empty();
    let submitted = match submit(client, job, components).await {
        Ok(submitted) => submitted,
        Err(error) => {
            let refusal = Refusal::of(&error, &wishes.unknown_submit()).about_partition(&partitions);
            return Err(Denied(refusal.report(reporter, &submission_failed(reporter.program, &refusal.text))));
        }
    };
    if !wishes.no_shell {
        keepalive::start(site, submitted.sluid, reporter);
    }
    if !submitted.message.is_empty() {
        reporter.verbatim().info(submitted.message.trim_end());
    }
    let immediate = wishes.immediate_s.map(|s| if s == 0 { NOW_OR_NEVER } else { Duration::from_secs(u64::from(s)) });
    let is_now_or_never = wishes.immediate_s.is_some_and(|seconds| seconds <= 1);
    let waiting =
        Waiting { client, submitted: &submitted, reporter, immediate, is_now_or_never, began: Instant::now() };
    tokio::select! {
        outcome = waiting.started(is_heterogeneous) => outcome,
        signal = signals.deadly() => Err(waiting.interrupted(signal).await),
    }
}

async fn submit(client: &Client, job: JobSpec, components: Vec<JobSpec>) -> Result<Submitted, CallError> {
    let submit = Submit { spec: Some(job), components, ..Submit::default() };
    match client.call(request::Body::Submit(submit)).await? {
        reply::Body::Submitted(submitted) => Ok(submitted),
        _ => Err(unexpected()),
    }
}

impl Waiting<'_> {
    /// In Slurm a heterogeneous job always waits first, and wrappers expect the lines about that.
    async fn started(&self, is_heterogeneous: bool) -> Result<Granted, Denied> {
        let mut told = false;
        let mut patience_ms = AT_ONCE_MS;
        loop {
            let now = self.ask(patience_ms).await?;
            match stage(&now) {
                Stage::Runs => {
                    if is_heterogeneous && !told {
                        self.announce(&now);
                    }
                    if told || is_heterogeneous {
                        self.reporter.info(&format!("job {} has been allocated resources", self.submitted.job_id));
                    }
                    return Ok(self.granted(now));
                }
                Stage::Ended => return Err(self.over(&now)),
                Stage::Waits => {}
                Stage::Prepares => {
                    patience_ms = PATIENCE_MS;
                    continue;
                }
            }
            if self.is_hopeless(&now) || self.immediate.is_some_and(|limit| self.began.elapsed() >= limit) {
                self.cancel().await;
                return Err(self.over(&now));
            }
            if !told && !self.is_now_or_never {
                self.announce(&now);
                told = true;
            }
            patience_ms = PATIENCE_MS;
        }
    }

    async fn ask(&self, patience_ms: u32) -> Result<JobNow, Denied> {
        let left = self.immediate.map(|limit| limit.saturating_sub(self.began.elapsed()).as_millis());
        let left = left.and_then(|ms| u32::try_from(ms).ok()).unwrap_or(u32::MAX);
        let wait = WaitJob {
            job_id: self.submitted.job_id,
            sluid: self.submitted.sluid,
            until: wait_job::Until::Started.into(),
            patience_ms: patience_ms.min(left.max(AT_ONCE_MS)),
            last_notice: None,
        };
        match self.client.call(request::Body::WaitJob(wait)).await {
            Ok(reply::Body::JobNow(now)) => Ok(now),
            Ok(_) => Err(self.failed(&Refusal::of(&unexpected(), ""))),
            Err(error) => Err(self.failed(&Refusal::of(&error, "whether the job runs"))),
        }
    }

    fn failed(&self, refusal: &Refusal) -> Denied {
        Denied(refusal.report(self.reporter, &submission_failed(self.reporter.program, &refusal.text)))
    }

    /// Why it waits, if that is more than that others run.
    fn announce(&self, now: &JobNow) {
        let id = self.submitted.job_id;
        if let Some(why) = reason(now).and_then(reason_error) {
            self.reporter.info(&why.text());
        }
        if self.reporter.program == "salloc" {
            self.reporter.info(&format!("Pending job allocation {id}"));
            filter::post_submit(id, None);
        }
        self.reporter.info(&format!("job {id} queued and waiting for resources"));
    }

    /// The job has to start now, and waits for something else than resources.
    fn is_hopeless(&self, now: &JobNow) -> bool {
        use Reason::{BeginTime, Dependency, JobHeldAdmin, JobHeldUser};
        self.is_now_or_never && matches!(reason(now), Some(JobHeldUser | JobHeldAdmin | Dependency | BeginTime))
    }

    /// The job ended before it started.
    fn over(&self, now: &JobNow) -> Denied {
        if report_failed_prolog(now, self.reporter) {
            return Denied(refusal::failed());
        }
        if self.immediate.is_some() {
            let why = reason(now).and_then(reason_error).filter(|_| self.is_now_or_never);
            self.reporter.error(&match if self.is_hopeless(now) { Some(errno::ESLURM_DEPENDENCY) } else { why } {
                Some(why) => submission_failed(self.reporter.program, &why.text()),
                None => format!("Unable to allocate resources: {}", errno::ESLURM_NODES_BUSY.text()),
            });
            let code = std::env::var("SLURM_EXIT_IMMEDIATE").ok().and_then(|code| code.parse().ok());
            return Denied(code.unwrap_or_else(refusal::failed));
        }
        if self.reporter.program == "salloc" {
            self.reporter.info(&format!("Job allocation {} has been revoked.", self.submitted.job_id));
        }
        self.reporter.info("Job has been cancelled");
        self.reporter.error(&submission_failed(self.reporter.program, &errno::ESLURM_ALREADY_DONE.text()));
        Denied(refusal::failed())
    }

    /// A signal while it waits cancels it.
    async fn interrupted(&self, _signal: i32) -> Denied {
        self.cancel().await;
        let id = self.submitted.job_id;
        if self.reporter.program == "salloc" {
            self.reporter.info(&format!("Job allocation {id} has been revoked."));
            self.reporter.info("Job aborted due to signal");
        } else {
            self.reporter.info(&format!("Job allocation {id} has been revoked"));
            self.reporter.info(&format!("Force Terminated JobId={id}"));
        }
        Denied(refusal::failed())
    }

    async fn cancel(&self) {
        let target = JobTarget { job_id: self.submitted.job_id, sluid: self.submitted.sluid, ..JobTarget::default() };
        let cancel = CancelJobs { targets: vec![target], ..CancelJobs::default() };
        let call = self.client.call(request::Body::CancelJobs(cancel));
        let _over = tokio::time::timeout(NOW_OR_NEVER, call).await;
    }

    fn granted(&self, now: JobNow) -> Granted {
        Granted {
            job_id: self.submitted.job_id,
            sluid: self.submitted.sluid,
            info: now.job.unwrap_or_default(),
            nodes: now.nodes,
        }
    }
}

enum Stage {
    Waits,
    /// It has its nodes, and they run the prolog.
    Prepares,
    Runs,
    Ended,
}

fn stage(now: &JobNow) -> Stage {
    let state = now.job.as_ref().and_then(|job| job.row.as_ref()).map_or(0, |row| row.state);
    match JobState::from_code(state) {
        _ if !now.known => Stage::Ended,
        Some(JobState::Pending) => Stage::Waits,
        Some(JobState::Running | JobState::Suspended) if now.reached => Stage::Runs,
        Some(JobState::Running | JobState::Suspended) => Stage::Prepares,
        _ => Stage::Ended,
    }
}

fn reason(now: &JobNow) -> Option<Reason> {
    let row = now.job.as_ref()?.row.as_ref()?;
    Reason::from_code(u16::try_from(row.reason).ok()?)
}

/// Slurm's message for a job that waits for another reason than its turn.
fn reason_error(reason: Reason) -> Option<SlurmError> {
    match reason {
        Reason::JobHeldUser | Reason::JobHeldAdmin => Some(errno::ESLURM_JOB_HELD),
        Reason::PartitionDown => Some(errno::ESLURM_PARTITION_DOWN),
        Reason::PartitionInactive => Some(errno::ESLURM_PARTITION_NOT_AVAIL),
        Reason::ReqNodeNotAvail => Some(errno::ESLURM_NODE_NOT_AVAIL),
        Reason::PartitionNodeLimit | Reason::PartitionTimeLimit | Reason::PartitionConfig => {
            Some(errno::ESLURM_REQUESTED_PART_CONFIG_UNAVAILABLE)
        }
        _ => None,
    }
}
