//! What a run was given over all its sizes.

use muster_dialect::tres::GPU;
use muster_proto::durable::NodeAllocation;

use super::efficiency::{attempt_of_run, gpus};
use crate::records::Job;

/// Resources times the milliseconds in which the run had them, without its suspensions.
#[derive(Default)]
pub(super) struct Allocated {
    pub(super) cpu_ms: u64,
    pub(super) gpu_ms: u64,
    pub(super) mem_mib_ms: u64,
}

impl Allocated {
    /// `run_ms` is the time of the whole run.
    pub(super) fn of(job: &Job, mut run_ms: u64) -> Self {
        let mut sum = Self::default();
        if let Some(attempt) = attempt_of_run(job) {
            let mut start_ms = attempt.start_ms;
            for size in &attempt.earlier_sizes {
                let shares = attempt.allocation.iter().flat_map(|it| &it.nodes).chain(&attempt.returned);
                let shares = shares.take(size.nodes as usize);
                let cpus = shares.clone().map(|share| u64::from(share.cpus)).sum();
                let size_ms = run_ms.min(attempt.running_s(start_ms..size.end_ms) * 1_000);
                sum.add(cpus, shares.map(gpus_of_share).sum(), size.mem_mib, size_ms);
                run_ms -= size_ms;
                start_ms = size.end_ms;
            }
        }
        sum.add(job.info.num_cpus.into(), gpus(job), job.info.mem_mib, run_ms);
        sum
    }

    /// CPUs times whole seconds.
    pub(super) fn cpu_s(job: &Job) -> u64 {
        Self::of(job, job.info.run_ms / 1_000 * 1_000).cpu_ms / 1_000
    }

    fn add(&mut self, cpus: u64, gpus: u64, mem_mib: u64, ms: u64) {
        self.cpu_ms = self.cpu_ms.saturating_add(cpus.saturating_mul(ms));
        self.gpu_ms = self.gpu_ms.saturating_add(gpus.saturating_mul(ms));
        self.mem_mib_ms = self.mem_mib_ms.saturating_add(mem_mib.saturating_mul(ms));
    }
}

pub(super) fn gpus_of_share(share: &NodeAllocation) -> u64 {
    share.gres.iter().filter(|gres| gres.name == GPU).map(|gres| gres.count).sum()
}
