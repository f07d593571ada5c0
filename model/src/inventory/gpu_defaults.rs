//! `DefCpuPerGPU` and `DefMemPerGPU`.

use muster_dialect::conf::{Config, Value};

use crate::config::Partition;

/// What a job gets for each of its GPUs unless it names its own. 0: not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GpuDefaults {
    pub cpus: u64,
    pub mem_mib: u64,
}

impl GpuDefaults {
    pub(super) fn of_cluster(config: &Config) -> Self {
        let number = |key| if let Some(Value::Number(number)) = config.setting(key) { *number } else { 0 };
        Self { cpus: number("DefCpuPerGPU"), mem_mib: number("DefMemPerGPU") }
    }

    /// Each key of the partition replaces that of the cluster.
    pub(super) fn in_partition(self, partition: &Partition) -> Self {
        let Some(own) = &partition.conf else { return self };
        Self {
            cpus: own.def_cpu_per_gpu.unwrap_or(self.cpus),
            mem_mib: own.def_mem_per_gpu_mib.unwrap_or(self.mem_mib),
        }
    }
}
