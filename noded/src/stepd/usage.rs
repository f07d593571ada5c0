//! Measures the tasks of the step: by samples while they run, and exactly when each ends.

use std::rc::Rc;

use muster_proto::durable::{JobMemory, Usage};
use muster_proto::measures::cpu_ms;
use tokio::time::{Duration, sleep};

use super::state::{Stage, StepState};
use crate::containment::own_step;
use crate::step_protocol::messages::{Pids, StepLoad};

/// The pause before the first sample. It doubles up to `JobAcctGatherFrequency`, so that short steps have samples too.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
/// The peak of each task is read only if the job has had so much more than the samples show. Short steps save the reads.
const MISSED_BYTES_MIN: u64 = 16 << 20;

/// Takes samples from the start of the tasks until none lives.
pub(super) async fn sample_loop(state: Rc<StepState>) {
    let _ = state.stage.subscribe().wait_for(|stage| *stage != Stage::Waiting).await;
    let mut pause = FIRST_PAUSE;
    while state.tasks.has_live() {
        sleep(pause).await;
        sample(&state);
        pause = (pause * 2).min(Duration::from_secs(state.launch.sample_s.into()));
    }
}

/// Measures the tasks now. Returns the resident memory of the step, bytes.
fn sample(state: &Rc<StepState>) -> u64 {
    let members = own_step::members();
    let resident_bytes = state.tasks.sample(&members, &state.memory_meter, state.launch.cgroups());
    state.enforce_memory(resident_bytes, &members);
    sample_cache(state);
    resident_bytes
}

/// The answer to the node daemon's `Measure`.
pub(super) fn measured_now(state: &Rc<StepState>) -> Pids {
    let resident_bytes = sample(state);
    let usage = so_far(state);
    let load = StepLoad { cpu_ms: cpu_ms(&usage), resident_bytes };
    Pids { measures: usage.measures, load: Some(load), ..Pids::default() }
}

/// What the step has used on this node, with the kernel's peak of memory. Its cgroups must still exist.
pub(super) fn at_end(state: &StepState) -> Usage {
    let Some(cgroups) = state.launch.cgroups() else { return so_far(state) };
    let Some(peak_bytes) = cgroups.job_peak_bytes() else { return so_far(state) };
    sample_cache(state);
    let cache_bytes = state.largest_cache_bytes.get();
    let uncached_bytes = peak_bytes.saturating_sub(cache_bytes);
    let has_missed_peak = uncached_bytes >= state.tasks.resident_bytes() + MISSED_BYTES_MIN;
    if has_missed_peak && state.memory_meter.measures_resident_set() {
        state.tasks.raise_to_peaks(cgroups, cache_bytes);
    }
    let mib = |bytes: u64| u32::try_from(bytes.div_ceil(1 << 20)).unwrap_or(u32::MAX);
    let uncached_mib = mib(uncached_bytes);
    let memory = JobMemory { nodes: 1, peak_mib: mib(peak_bytes), uncached_mib, total_uncached_mib: uncached_mib };
    Usage { job_memory: Some(memory), ..so_far(state) }
}

/// A file that the job deletes leaves the cache, but stays in the kernel's peak.
fn sample_cache(state: &StepState) {
    if let Some(bytes) = state.launch.cgroups().and_then(|cgroups| cgroups.job_cache_bytes()) {
        state.largest_cache_bytes.set(bytes.max(state.largest_cache_bytes.get()));
    }
}

/// What the step has used on this node. Tasks that still run count as of their last sample.
fn so_far(state: &StepState) -> Usage {
    let position = state.launch.order.as_ref().map_or(0, |order| order.step_position);
    let times = state.launch.cgroups().and_then(|cgroups| cgroups.usage()).unwrap_or_else(own_step::usage);
    let reached = state.reached_limit.get();
    Usage {
        measures: state.tasks.measures(position),
        out_of_memory: reached.is_some(),
        reached_limit: reached.unwrap_or_default().into(),
        ..times
    }
}
