//! Which GPUs of an attempt are idle now, and for how long. People read this, and no rule acts on it.

use muster_proto::durable::{GpuActivity, Recording};
use muster_proto::wire::AttemptGpus;

use super::{Sample, gpus};

/// A sample may be so much older than two periods, because it waits for the library of the GPUs and for the steps.
const DELAY_MS_MAX: u64 = 10_000;

/// The state of the GPUs `indices` after a sample that `recording` does not have yet. A gap begins a new idle time.
pub(super) fn after_sample(recording: &Recording, indices: &[u32], sample: &Sample<'_>) -> Vec<GpuActivity> {
    let has_gap = !is_recent(recording, sample.now_ms, sample.period_ms);
    let mut activity = Vec::new();
    for &index in indices {
        if sample.gpus.get(&index).is_none_or(|load| load.percent.is_none()) {
            continue;
        }
        let before_ms = recording.gpu_activity.iter().find(|it| it.index == index).and_then(|it| it.idle_ms);
        let idle_ms = match before_ms {
            _ if !gpus::are_idle(&recording.gpus, &[index], sample.gpus) => None,
            Some(before_ms) if !has_gap => Some(before_ms.saturating_add(sample.now_ms - recording.sampled_ms)),
            _ => Some(0),
        };
        activity.push(GpuActivity { index, idle_ms });
    }
    activity
}

/// `None`: nothing is known about the present.
pub(super) fn report(recording: &Recording, now_ms: u64, period_ms: u64) -> Option<AttemptGpus> {
    if recording.gpu_activity.is_empty() || !is_recent(recording, now_ms, period_ms) {
        return None;
    }
    Some(AttemptGpus { sluid: recording.sluid, attempt: recording.attempt, gpus: recording.gpu_activity.clone() })
}

fn is_recent(recording: &Recording, now_ms: u64, period_ms: u64) -> bool {
    now_ms.saturating_sub(recording.sampled_ms) <= 2 * period_ms + DELAY_MS_MAX
}
