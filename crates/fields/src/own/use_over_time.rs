//! The profile of a run as series for a chart.

use muster_proto::durable::{Profile, ProfileInterval};
use schemars::JsonSchema;
use serde::Serialize;

use super::idle_parts::IdleParts;

/// What a run has used in each interval since its start. Null means not measured.
#[derive(Serialize, JsonSchema)]
pub(super) struct UseOverTime {
    start_ms: u64,
    interval_s: u32,
    /// The nodes that are included. A node that has failed, or does not answer, is not.
    nodes: u32,
    /// The mean number of busy CPUs.
    cpus: Vec<Option<f64>>,
    /// The sum of the highest samples of the nodes.
    mem_mib: Vec<Option<u64>>,
    /// The mean load of the GPUs.
    gpu_percent: Vec<Option<f64>>,
    /// The sum of the highest samples of the nodes.
    gpu_mem_mib: Vec<Option<u64>>,
    /// The mean load of the GPUs over the whole run.
    mean_gpu_percent: Option<f64>,
    /// The GPUs whose load was measured.
    measured_gpus: u32,
    /// The measured GPUs that had no load and no change of memory in any sample.
    idle_gpus: u32,
    idle: IdleParts,
}

impl UseOverTime {
    pub(super) fn of(profile: &Profile, start_ms: u64) -> Self {
        let each = profile.intervals.iter();
        let cpus = |it: &ProfileInterval| Some(ratio(it.cpu_ms, it.measured_ms)? * f64::from(profile.nodes));
        let gpu_percent = |it: &ProfileInterval| Some(100.0 * ratio(it.gpu_busy_ms, it.gpu_measured_ms)?);
        Self {
            start_ms,
            interval_s: profile.resolution_s,
            nodes: profile.nodes,
            cpus: each.clone().map(cpus).collect(),
            mem_mib: each.clone().map(|it| (it.measured_ms != 0).then_some(it.mem_mib)).collect(),
            gpu_percent: each.clone().map(gpu_percent).collect(),
            gpu_mem_mib: each.map(|it| it.gpu_mem_mib).collect(),
            mean_gpu_percent: gpu_percent(&profile.total()),
            measured_gpus: profile.gpus,
            idle_gpus: profile.idle_gpus,
            idle: IdleParts::of(profile),
        }
    }
}

fn ratio(part: u64, whole: u64) -> Option<f64> {
    (whole != 0).then(|| part as f64 / whole as f64)
}
