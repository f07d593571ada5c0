//! The optional parts of requests and allocations, with their defaults.

use std::sync::LazyLock;

use crate::durable::{JobSpec, NodeAllocation, PlacementOptions, Request, StepSizing, StepSpec};

impl Request {
    /// Its rare options; all are zero if it has none.
    pub fn options(&self) -> &PlacementOptions {
        static NONE: LazyLock<PlacementOptions> = LazyLock::new(PlacementOptions::default);
        self.placement_options.as_deref().unwrap_or(&NONE)
    }

    /// The same for a change.
    pub fn options_mut(&mut self) -> &mut PlacementOptions {
        self.placement_options.get_or_insert_default()
    }
}

impl JobSpec {
    /// `--segment` as the user gave it; 0: not given.
    pub fn segment_size(&self) -> u32 {
        self.tuning.as_ref().map_or(0, |tuning| tuning.segment_size)
    }
}

impl StepSpec {
    /// Whether the step takes only the CPUs of its tasks, and not all that its job has on its nodes.
    pub fn has_exact_cpus(&self) -> bool {
        self.exact || self.cpus_per_task_set || self.exclusive
    }

    /// Its ports: `12000-12002`, `12000`, or nothing.
    pub fn ports_text(&self) -> String {
        match self.ports.map(|ports| (ports.first, ports.count)) {
            None => String::new(),
            Some((first, 0 | 1)) => first.to_string(),
            Some((first, count)) => format!("{first}-{}", first.saturating_add(count - 1)),
        }
    }

    /// All zero if it has none.
    pub fn sizing(&self) -> StepSizing {
        self.sizing.as_deref().copied().unwrap_or_default()
    }
}

impl NodeAllocation {
    /// The CPUs that tasks may use, as `SLURM_JOB_CPUS_PER_NODE` counts them.
    pub fn task_cpus(&self) -> u32 {
        self.cpus.saturating_sub(self.idle_cpus)
    }
}
