//! What jobs have used of what they were given. `seff` and the web page both say this.

use muster_dialect::tres::{GPU, TresList, TresName};
use muster_proto::durable::{Attempt, Profile, StepProgress};
use muster_proto::measures::cpu_ms;

use super::allocated::{Allocated, gpus_of_share};
use super::idle_parts::IdleParts;
use super::measured::{is_cpu_time_complete, is_memory_lower_bound, used_mem_bytes};
use crate::records::Job;

/// The use of one job, or of all tasks of an array. `None` means not measured.
#[derive(Debug, Default)]
pub struct Efficiency {
    /// The longest run.
    pub elapsed_s: u64,
    /// CPUs times seconds, over the runs whose use is known.
    pub allocated_cpu_s: u64,
    /// User and system time of all steps.
    pub used_cpu_ms: Option<u64>,
    /// Whether tasks are missing from `used_cpu_ms`.
    pub is_cpu_lower_bound: bool,
    /// The peak of the largest run on all its nodes, without cached files.
    pub used_mem_bytes: Option<u64>,
    /// Whether a run may have needed more than `used_mem_bytes`.
    pub is_mem_lower_bound: bool,
    /// Whether GPUs are missing from `gpu_load`.
    pub has_unmeasured_gpus: bool,
    /// Empty for several runs.
    pub idle: IdleParts,
    /// The GPUs of one run.
    pub gpus: u64,
    /// The mean load of the GPUs that were measured, from 0 to 1.
    pub gpu_load: Option<f64>,
    /// The highest sample of one GPU, and the memory that it has.
    pub gpu_mem_mib: Option<(u64, u64)>,
}

impl Efficiency {
    /// Jobs that have not run are left out.
    pub fn of(jobs: &[Job]) -> Self {
        let runs: Vec<&Job> = jobs.iter().filter(|job| job.is_placed()).collect();
        let profiles = || runs.iter().filter_map(|job| profile(job));
        let gpu_measured_ms: u64 = profiles().map(|it| it.total().gpu_measured_ms).sum();
        let gpu_busy_ms: u64 = profiles().map(|it| it.total().gpu_busy_ms).sum();
        let with_memory = profiles().filter(|it| it.total().gpu_mem_mib.is_some());
        let only_profile = if runs.len() == 1 { profiles().next() } else { None };
        let measured = runs.iter().filter(|job| used_cpu_ms(job).is_some());
        Self {
            elapsed_s: runs.iter().map(|job| job.info.run_ms / 1_000).max().unwrap_or(0),
            allocated_cpu_s: measured.map(|job| Allocated::cpu_s(job)).sum(),
            used_cpu_ms: runs.iter().filter_map(|job| used_cpu_ms(job)).reduce(u64::saturating_add),
            used_mem_bytes: runs.iter().filter_map(|job| used_mem_bytes(job)).max(),
            is_cpu_lower_bound: !runs.iter().all(|job| is_cpu_time_complete(job)),
            is_mem_lower_bound: runs.iter().any(|job| is_memory_lower_bound(job)),
            has_unmeasured_gpus: runs.iter().any(|job| profile(job).map_or(0, |it| u64::from(it.gpus)) < gpus(job)),
            idle: only_profile.map(IdleParts::of).unwrap_or_default(),
            gpus: runs.first().map_or(0, |job| gpus(job)),
            gpu_load: (gpu_measured_ms != 0).then(|| gpu_busy_ms as f64 / gpu_measured_ms as f64),
            gpu_mem_mib: with_memory.map(|it| (it.peak_gpu_mem_mib, it.gpu_capacity_mib)).max(),
        }
    }
}

pub(super) fn profile(job: &Job) -> Option<&Profile> {
    attempt_of_run(job)?.profile.as_deref()
}

/// A job that waits again still has the attempt of its last run, which has a record of its own.
pub(super) fn attempt_of_run(job: &Job) -> Option<&Attempt> {
    job.attempt().filter(|_| !job.is_pending() || job.is_requeued_run())
}

pub(super) fn gpus(job: &Job) -> u64 {
    if is_imported(job) {
        return gpus_in(&job.info.tres);
    }
    let nodes = attempt_of_run(job).and_then(|it| it.allocation.as_ref()).into_iter().flat_map(|it| &it.nodes);
    nodes.map(gpus_of_share).sum()
}

/// An imported run has its nodes and resources only as text.
pub(super) fn is_imported(job: &Job) -> bool {
    attempt_of_run(job).and_then(|it| it.allocation.as_ref()).is_some_and(|it| it.nodes.is_empty())
}

/// The GPUs in a list of TRES. A site may track them as a whole, by their types, or both.
pub(super) fn gpus_in(tres: &str) -> u64 {
    let mut of_types = 0;
    for (resource, count) in TresList::parse(tres).unwrap_or_default().0 {
        match resource {
            TresName::Gres { name, kind: None } if name == GPU => return count,
            TresName::Gres { name, .. } if name == GPU => of_types += count,
            _ => {}
        }
    }
    of_types
}

/// A node that has failed reports nothing.
pub(super) fn used_cpu_ms(job: &Job) -> Option<u64> {
    let measured = steps(job).filter(|step| !step.usage.measures.is_empty());
    measured.map(|step| cpu_ms(&step.usage)).reduce(u64::saturating_add)
}

fn steps(job: &Job) -> impl Iterator<Item = &StepProgress> {
    job.info.steps.iter().filter_map(|info| info.step.as_ref()?.progress.as_ref())
}

#[cfg(test)]
mod tests {
    use muster_dialect::state::JobState;
    use muster_proto::durable::Allocation;

    use super::super::testing::ended;
    use super::*;

    #[test]
    fn an_imported_run_has_the_gpus_of_its_tres() {
        let cases = [("cpu=4,gres/gpu:a100=2,gres/gpu=3", 3), ("gres/gpu:a100=2,gres/gpu:h100=4", 6), ("cpu=4", 0)];
        for (tres, count) in cases {
            let job = ended(JobState::Completed, |job| {
                job.row.attempts[0].allocation = Some(Allocation::default());
                job.info.tres = tres.to_owned();
            });
            assert_eq!(gpus(&job), count, "{tres}");
        }
    }
}
