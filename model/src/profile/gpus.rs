//! Adds up the samples of GPUs, for an attempt and for each of its steps.

use std::collections::BTreeMap;

use muster_proto::durable::{GpuRecording, Measure, ProfileInterval, measure::Kind};
use muster_proto::measures::of_task;

use super::GpuLoad;

/// By the index of the GPU.
pub(super) type GpuRecordings = BTreeMap<u32, GpuRecording>;

/// Adds a sample of the GPUs `indices` that stands for `length_ms`. Returns what it adds to a profile.
pub(super) fn record(
    recordings: &mut GpuRecordings,
    indices: &[u32],
    loads: &BTreeMap<u32, GpuLoad>,
    length_ms: u64,
) -> ProfileInterval {
    let mut sum = ProfileInterval::default();
    for index in indices {
        let Some(load) = loads.get(index) else { continue };
        let recording = recordings.entry(*index).or_default();
        if let Some(percent) = load.percent {
            let busy_ms = (length_ms * u64::from(percent)).div_ceil(100);
            recording.measured_ms += length_ms;
            recording.busy_ms += busy_ms;
            sum.gpu_measured_ms += length_ms;
            sum.gpu_busy_ms += busy_ms;
        }
        if let Some((before_mib, now_mib)) = recording.peak_mem_mib.zip(load.mem_mib) {
            recording.has_changed_memory |= before_mib != now_mib;
        }
        recording.mem_mib = load.mem_mib;
        recording.peak_mem_mib = recording.peak_mem_mib.max(load.mem_mib);
        if let Some(mem_mib) = load.mem_mib {
            *sum.gpu_mem_mib.get_or_insert(0) += mem_mib;
        }
    }
    sum
}

/// Whether all these GPUs are known to have no load. A change of a GPU's memory shows work between two samples.
pub(super) fn are_idle(recordings: &GpuRecordings, indices: &[u32], loads: &BTreeMap<u32, GpuLoad>) -> bool {
    let is_idle = |index: &u32| {
        let Some(load) = loads.get(index) else { return false };
        load.percent == Some(0) && recordings.get(index).is_none_or(|before| before.mem_mib == load.mem_mib)
    };
    !indices.is_empty() && indices.iter().all(is_idle)
}

/// `gres/gpuutil` and `gres/gpumem` of a step on this node. `tasks` is another measure of it, which names its tasks.
pub(super) fn measures(recordings: &GpuRecordings, tasks: &Measure) -> Vec<Measure> {
    let mean = |it: &GpuRecording| (it.busy_ms * 100 + it.measured_ms / 2).checked_div(it.measured_ms);
    let percent = recordings.values().filter_map(mean).reduce(u64::saturating_add);
    let bytes = recordings.values().filter_map(|it| Some(it.peak_mem_mib? << 20)).reduce(u64::saturating_add);
    let shared = |kind, total: u64| {
        let each = of_task(kind, total / u64::from(tasks.tasks.max(1)), tasks.max_task, tasks.max_node);
        Measure { tasks: tasks.tasks, total, ..each }
    };
    let load = percent.map(|total| shared(Kind::GpuPercent, total));
    let memory = bytes.map(|total| shared(Kind::GpuMemoryBytes, total));
    load.into_iter().chain(memory).collect()
}
