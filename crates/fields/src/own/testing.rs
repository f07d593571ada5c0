//! Records of job 8 of alice, for the tests of this folder.

use muster_dialect::state::JobState;
use muster_proto::durable::measure::Kind;
use muster_proto::durable::{Attempt, JobKind, JobMemory, JobTarget, StepProgress, StepRecord, StepSpec, StepState};
use muster_proto::measures::of_task;
use muster_proto::wire::StepInfo;

use super::JobRecords;
use crate::records::Job;

/// It had four CPUs and 4,000 MiB on n1 for 10 of its 60 minutes.
pub(super) fn ended(state: JobState, change: impl FnOnce(&mut Job)) -> Job {
    let mut job = Job::default();
    job.spec.set_kind(JobKind::Batch);
    job.spec.identity.uid = 1_001;
    job.spec.identity.user_name = "alice".to_owned();
    job.spec.exec.work_dir = "/home/alice".to_owned();
    job.row.job_id = 8;
    job.row.sluid = 800;
    job.row.state = state.code();
    job.row.end_ms = 601_000;
    job.row.attempts = vec![Attempt { number: 1, start_ms: 1_000, ..Attempt::default() }];
    job.info.nodes = "n1".to_owned();
    job.info.batch_host = "n1".to_owned();
    job.info.num_nodes = 1;
    job.info.num_cpus = 4;
    job.info.num_tasks = 1;
    job.info.mem_mib = 4_000;
    job.info.run_ms = 600_000;
    job.info.effective_time_limit_s = 3_600;
    change(&mut job);
    job
}

pub(super) fn task(index: u32, state: JobState) -> Job {
    ended(state, |job| {
        job.row.array_job_id = 8;
        job.row.array_task = Some(index);
        job.row.job_id = 8 + index;
        job.row.sluid += u64::from(index);
    })
}

/// Adds step 0, which has ended.
pub(super) fn add_step(job: &mut Job, cpu_s: u64, mem_mib: u64) -> &mut StepProgress {
    let mut progress = StepProgress { state: StepState::Ended.into(), ..StepProgress::default() };
    progress.usage.user_us = cpu_s * 1_000_000;
    progress.usage.measures = vec![of_task(Kind::ResidentBytes, mem_mib << 20, 0, 0)];
    let peak_mib = mem_mib as u32;
    let memory =
        JobMemory { nodes: job.info.num_nodes, peak_mib, uncached_mib: peak_mib, total_uncached_mib: peak_mib };
    progress.usage.job_memory = Some(memory);
    let step = StepRecord { spec: Some(StepSpec::default()), progress: Some(progress), ..StepRecord::default() };
    job.info.steps.push(StepInfo { step: Some(step), nodes: "n1".to_owned(), ..StepInfo::default() });
    job.info.steps[0].step.as_mut().and_then(|step| step.progress.as_mut()).expect("it was just added")
}

pub(super) fn records(jobs: Vec<Job>) -> JobRecords {
    JobRecords::of(&JobTarget { job_id: 8, ..JobTarget::default() }, jobs).expect("there is a job")
}
