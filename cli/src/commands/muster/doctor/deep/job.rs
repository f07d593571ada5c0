//! A test job: a batch script that only waits, while the command starts steps in it. So the results come through `srun`,
//! and need no shared file system.

use std::time::Duration;

use muster_channel::CallError;
use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{CancelJobs, JobKind, JobSpec, JobTarget};
use muster_proto::wire::{JobInfo, JobNow, NodeInfo, Submit, WaitJob, reply, request};
use tokio::time::Instant;

use super::super::super::UNEXPECTED_ANSWER;
use super::super::verdict::Verdict::{self, Failed, NotTried};
use super::trial::{Trial, ask, name_of, text_of};
use crate::connect::{Here, now_ms};

/// The memory of a test job on each node.
pub(super) const MEMORY_MIB: u64 = 256;
/// If the command is killed, a job that runs ends after this time.
const TIME_LIMIT_S: u32 = 300;
/// If the command is killed, a job that waits ends after this time.
const DEADLINE_MS: u64 = 3_600_000;
/// How long a test job waits for its nodes, which had room a moment ago.
const QUEUED: Duration = Duration::from_secs(15);
const POLL_MS: u32 = 1_000;

pub(super) struct TestJob<'a> {
    pub(super) trial: &'a Trial<'a>,
    pub(super) id: u32,
    sluid: u64,
    /// What it was given. It is empty until the job has started.
    pub(super) info: JobInfo,
}

/// A job with one CPU on each of these nodes, in any partition that has them all.
pub(super) fn spec(trial: &Trial<'_>, nodes: &[&NodeInfo], memory_mib: u64) -> JobSpec {
    let shared = trial.partitions.iter().filter(|it| nodes.iter().all(|node| node.partitions.contains(&it.name)));
    let usable_mib = nodes.iter().map(|node| node.real_memory_mib.saturating_sub(node.spec_mem_mib));
    let mut spec = JobSpec { kind: JobKind::Batch.into(), requeue: Some(false), ..JobSpec::default() };
    spec.name.clone_from(&trial.job_name);
    spec.alloc_host = Here::look(&[]).host;
    spec.identity.uid = trial.options.uid.as_raw();
    spec.identity.gid = trial.options.gid.as_raw();
    spec.policy.partitions = shared.map(|it| it.name.as_str()).collect::<Vec<_>>().join(",");
    spec.request.is_test = true;
    spec.request.required_nodes = nodes.iter().copied().map(name_of).collect::<Vec<_>>().join(",");
    spec.request.min_nodes = nodes.len() as u32;
    spec.request.max_nodes = nodes.len() as u32;
    // A node without RealMemory has 1 MiB, in which no task could run.
    if usable_mib.min().is_some_and(|mib| mib >= memory_mib) {
        spec.request.mem_per_node_mib = Some(memory_mib);
    }
    spec.timing.time_limit_s = Some(TIME_LIMIT_S);
    spec.timing.deadline_ms = now_ms() + DEADLINE_MS;
    spec.exec.work_dir = "/".into();
    spec.exec.std_out = "/dev/null".into();
    spec
}

/// Also reaches a job whose submit was interrupted. A job that is not cancelled ends by itself.
pub(super) async fn cancel_all(trial: &Trial<'_>) {
    let user = Some(trial.options.uid.as_raw());
    let cancel = CancelJobs { name: trial.job_name.clone(), user, ..CancelJobs::default() };
    let _ = ask(trial.reach, request::Body::CancelJobs(cancel)).await;
}

impl<'a> TestJob<'a> {
    /// Submits the job and waits until it runs. Cancels it otherwise.
    pub(super) async fn start(trial: &'a Trial<'a>, spec: JobSpec) -> Result<Self, Verdict> {
        let job = Self::submit(trial, spec).await?;
        match job.await_start().await {
            Ok(info) => Ok(Self { info, ..job }),
            Err(verdict) => {
                job.cancel().await;
                Err(verdict)
            }
        }
    }

    /// One partition that refuses the job can spoil a list, so each is then tried alone.
    pub(super) async fn submit(trial: &'a Trial<'a>, mut spec: JobSpec) -> Result<Self, Verdict> {
        let all = spec.policy.partitions.clone();
        let mut choices: Vec<&str> =
            [all.as_str()].into_iter().chain(all.split(',')).filter(|it| !it.is_empty()).collect();
        choices.dedup();
        let mut obstacle = "none of its partitions is up".to_owned();
        for partitions in choices {
            spec.policy.partitions = partitions.to_owned();
            let submit = Submit {
                spec: Some(spec.clone()),
                script: format!("#!/bin/sh\nexec sleep {TIME_LIMIT_S}\n").into_bytes().into(),
                environment: b"PATH=/usr/bin:/bin\0".to_vec().into(),
                ..Submit::default()
            };
            match trial.reach.client.call(request::Body::Submit(submit)).await {
                Ok(reply::Body::Submitted(it)) => {
                    return Ok(Self { trial, id: it.job_id, sluid: it.sluid, info: JobInfo::default() });
                }
                Ok(_) => return Err(Failed(UNEXPECTED_ANSWER.into())),
                Err(error @ CallError::Refused(_)) => {
                    obstacle = format!("the test job is refused: {}", text_of(&error))
                }
                Err(error) => return Err(Failed(format!("a submit has failed: {}", text_of(&error)))),
            }
        }
        Err(NotTried(obstacle))
    }

    /// If this fails, [`cancel_all`] tries again.
    pub(super) async fn cancel(&self) {
        let target = JobTarget { job_id: self.id, sluid: self.sluid, ..JobTarget::default() };
        let cancel = CancelJobs { targets: vec![target], ..CancelJobs::default() };
        let _ = ask(self.trial.reach, request::Body::CancelJobs(cancel)).await;
    }

    /// Fails unless the job waits or runs. A job that was preempted or cancelled is no evidence against its node.
    pub(super) async fn look(&self, patience_ms: u32) -> Result<(JobState, JobNow), Verdict> {
        let wait = WaitJob { job_id: self.id, sluid: self.sluid, patience_ms, ..WaitJob::default() };
        let reply::Body::JobNow(now) = ask(self.trial.reach, request::Body::WaitJob(wait)).await.map_err(Failed)?
        else {
            return Err(Failed(UNEXPECTED_ANSWER.into()));
        };
        let row = now.job.as_ref().and_then(|job| job.row.as_ref());
        let Some((row, state)) = row.and_then(|row| Some((row, JobState::from_code(row.state)?))) else {
            return Err(Failed("the cluster has lost a test job".into()));
        };
        match state {
            _ if row.attempts.iter().any(|it| it.preempted_ms != 0) => {
                Err(NotTried("the test job was preempted".into()))
            }
            JobState::Pending | JobState::Running => Ok((state, now)),
            JobState::Failed | JobState::NodeFail | JobState::BootFail => {
                Err(Failed(format!("a test job has ended as {}", state.long())))
            }
            _ => Err(NotTried(format!("the test job is {}", state.long()))),
        }
    }

    async fn await_start(&self) -> Result<JobInfo, Verdict> {
        let began = Instant::now();
        loop {
            let (state, now) = self.look(POLL_MS).await?;
            let info = now.job.unwrap_or_default();
            if state == JobState::Running && now.reached {
                return Ok(info);
            }
            if state == JobState::Pending && began.elapsed() >= QUEUED {
                let reason = info.row.and_then(|row| Reason::from_code(u16::try_from(row.reason).ok()?));
                return Err(NotTried(format!("the test job has to wait ({})", reason.map_or("None", Reason::text))));
            }
            if began.elapsed() >= QUEUED + self.trial.wait {
                return Err(Failed("the prolog of a test job has not ended in time".into()));
            }
        }
    }
}
