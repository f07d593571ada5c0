//! The three options for memory, and the value of each that is enough for a run.

use muster_proto::wire::Advice;

use super::steps::srun_steps;
use super::trial::with_margin;
use crate::own::measured::node_memory;
use crate::records::Job;

/// The advised memory of a node is a multiple of this.
const MEMORY_STEP_MIB: u64 = 100;

/// What the value of the option is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MemoryUnit {
    Node,
    Cpu,
    Gpu,
}

impl MemoryUnit {
    /// The one that the job had, also by the site's default. Its script may read the variable of that unit.
    pub(super) fn of(job: &Job) -> Self {
        let request = &job.spec.request;
        if request.mem_per_gres_mib != 0 {
            Self::Gpu
        } else if request.mem_per_cpu_mib > Some(0) {
            Self::Cpu
        } else {
            Self::Node
        }
    }

    pub(super) fn advice(self, mib: u64, why: &str) -> Advice {
        let option = match self {
            Self::Node => "--mem",
            Self::Cpu => "--mem-per-cpu",
            Self::Gpu => "--mem-per-gpu",
        };
        Advice { option: option.to_owned(), value: format!("{mib}M"), amount: mib, why: why.to_owned() }
    }

    /// The value that is enough with so many `units` in all, however the next run is spread over nodes. `None`: the
    /// peak is not known.
    pub(super) fn enough_mib(self, job: &Job, units: u64) -> Option<u64> {
        let peak = node_memory(job).filter(|peak| !peak.is_lower_bound)?;
        let node_mib = with_margin(peak.mib).next_multiple_of(MEMORY_STEP_MIB);
        let nodes = u64::from(job.info.num_nodes.max(1));
        if self == Self::Node {
            return Some(if has_fixed_layout(job) { node_mib } else { node_mib * nodes });
        }
        let has_small_step = srun_steps(job).any(|step| step.ntasks < job.info.num_tasks);
        // The smallest share that a node or a step may get has to hold the whole peak.
        let least_units = if nodes > 1 && !job.spec.request.tres_per_job.is_empty() {
            1
        } else if has_fixed_layout(job) && !has_small_step {
            units / nodes
        } else {
            units / u64::from(job.info.num_tasks.max(1))
        };
        Some(node_mib.div_ceil(least_units.max(1)))
    }
}

/// Whether each node has the same number of tasks in every run.
pub(super) fn has_fixed_layout(job: &Job) -> bool {
    let request = &job.spec.request;
    let is_even = request.ntasks_per_node.max(1).saturating_mul(request.max_nodes) == job.info.num_tasks;
    request.max_nodes == 1 || (request.min_nodes == request.max_nodes && is_even)
}
