//! The figures of `seff` as JSON.

use schemars::JsonSchema;
use serde::Serialize;

use super::advice::NextRun;
use super::{Efficiency, JobRecords};

/// The use of a job, or of all tasks of an array together. Null means not known.
#[derive(Serialize, JsonSchema)]
pub struct JobEfficiency {
    /// The tasks or components that have started.
    runs: usize,
    /// The longest run.
    elapsed_s: u64,
    /// The largest limit of a run. Null: unlimited.
    time_limit_s: Option<u32>,
    /// CPUs times seconds, over the runs whose use is known.
    allocated_cpu_s: u64,
    /// The sum of all steps.
    used_cpu_ms: Option<u64>,
    /// Whether tasks are missing from `used_cpu_ms`.
    is_cpu_lower_bound: bool,
    /// The largest allocation of a run.
    mem_mib: u64,
    /// The highest peak of a run.
    used_mem_bytes: Option<u64>,
    /// Whether a run may have needed more than `used_mem_bytes`.
    is_mem_lower_bound: bool,
    /// The GPUs of the first run.
    gpus: u64,
    /// The mean load of the GPUs that were measured.
    mean_gpu_percent: Option<f64>,
    /// Whether GPUs are missing from that mean.
    has_unmeasured_gpus: bool,
    /// A host list: the nodes whose running steps are not included. They were not asked, or have not answered.
    unmeasured_nodes: String,
    #[serde(flatten)]
    next_run: NextRun,
}

impl JobEfficiency {
    /// `unmeasured_nodes` comes from [`JobRecords::add_live`].
    pub fn of(records: &JobRecords, unmeasured_nodes: String) -> Self {
        let used = Efficiency::of(records.members());
        let runs = || records.members().iter().filter(|job| job.is_placed());
        Self {
            runs: runs().count(),
            elapsed_s: used.elapsed_s,
            time_limit_s: runs().map(|job| job.info.effective_time_limit_s).max().filter(|limit| *limit != u32::MAX),
            allocated_cpu_s: used.allocated_cpu_s,
            used_cpu_ms: used.used_cpu_ms,
            is_cpu_lower_bound: used.is_cpu_lower_bound,
            mem_mib: runs().map(|job| job.info.mem_mib).max().unwrap_or(0),
            used_mem_bytes: used.used_mem_bytes,
            is_mem_lower_bound: used.is_mem_lower_bound,
            gpus: used.gpus,
            mean_gpu_percent: used.gpu_load.map(|load| 100.0 * load),
            has_unmeasured_gpus: used.has_unmeasured_gpus,
            unmeasured_nodes,
            next_run: NextRun::of(records.members()),
        }
    }
}
