//! What is sampled on a node, and what a sample says.

use std::collections::BTreeMap;

use muster_dialect::step::StepId;
use muster_dialect::tres::GPU;
use muster_proto::durable::GresAllocation;

use crate::agent::{Agent, AttemptKey, Phase};

/// An attempt that runs on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SampledAttempt {
    /// Which attempt.
    pub key: AttemptKey,
    /// When its first step was launched, by the boot-time clock; 0: it has had none.
    pub running_since_ms: u64,
    /// The GPUs that it has for itself. The load of a shared one says nothing about a single job.
    pub gpus: Vec<u32>,
    /// The steps with tasks that have not ended, each with its GPUs.
    pub steps: BTreeMap<u32, Vec<u32>>,
}

/// What the tasks of a step use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaskLoad {
    /// Since the start of the step.
    pub cpu_ms: u64,
    /// At this moment.
    pub resident_bytes: u64,
}

/// What a GPU has done since the last sample, or does at this moment. `None`: the library does not know.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GpuLoad {
    /// The share of the time in which it ran a kernel, 0 to 100.
    pub percent: Option<u32>,
    /// Its memory that is in use.
    pub mem_mib: Option<u64>,
    /// All of its memory.
    pub capacity_mib: Option<u64>,
}

/// One sample of an attempt. Steps and GPUs that have not answered are missing.
pub struct Sample<'a> {
    /// By the boot-time clock.
    pub now_ms: u64,
    /// The time between two samples of a long job.
    pub period_ms: u64,
    /// By the id of the step.
    pub steps: &'a BTreeMap<u32, TaskLoad>,
    /// By the index of the GPU.
    pub gpus: &'a BTreeMap<u32, GpuLoad>,
}

/// The attempts of the node that are prepared, and not being ended.
#[must_use]
pub fn sampled_attempts(agent: &Agent) -> Vec<SampledAttempt> {
    let mut attempts = Vec::new();
    for row in agent.attempts().filter(|row| row.phase() == Phase::Prepared) {
        let allocation = row.prepare.as_ref().and_then(|prepare| prepare.allocation.as_ref());
        let gpus = allocation.map_or_else(Vec::new, |it| whole_gpus(&it.gres));
        let mut steps = BTreeMap::new();
        for step in row.steps.iter().filter(|step| step.exit.is_none() && step.step != StepId::EXTERN.0) {
            steps.insert(step.step, step.place.as_ref().map_or_else(|| gpus.clone(), |it| whole_gpus(&it.gres)));
        }
        attempts.push(SampledAttempt { key: row.key(), running_since_ms: row.running_since_ms, gpus, steps });
    }
    attempts
}

fn whole_gpus(gres: &[GresAllocation]) -> Vec<u32> {
    let mut indices = Vec::new();
    for bitmap in gres.iter().filter(|it| it.name == GPU).map(|it| &it.indices) {
        let is_set = |bit: &u32| bitmap[*bit as usize / 8] >> (bit % 8) & 1 == 1;
        indices.extend((0..bitmap.len() as u32 * 8).filter(is_set));
    }
    indices
}
