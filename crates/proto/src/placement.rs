//! The optional parts of requests and allocations, with their defaults.

use std::sync::LazyLock;

use crate::durable::{Attempt, AttemptNode, JobSpec, NodeAllocation, PlacementOptions, Request, StepSizing, StepSpec};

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

    /// `--core-spec`, which can be 0.
    pub fn spec_cores(&self) -> Option<u32> {
        (self.core_spec != 0 || self.options().zero_core_spec).then_some(self.core_spec)
    }

    /// Sets or removes `--core-spec`.
    pub fn set_spec_cores(&mut self, cores: Option<u32>) {
        self.core_spec = cores.unwrap_or(0);
        if cores == Some(0) || self.options().zero_core_spec {
            self.options_mut().zero_core_spec = cores == Some(0);
        }
    }

    /// Whether it has `--core-spec` or `--thread-spec`.
    pub fn has_spec_resources(&self) -> bool {
        self.spec_cores().is_some() || self.options().thread_spec != 0
    }

    /// Takes back the CPUs and memory that the rules of a partition have given.
    pub fn restore_asked(&mut self) {
        let Some(asked) = self.options().asked else { return };
        self.cpus_per_task = asked.cpus_per_task;
        self.min_cpus_per_node = asked.min_cpus_per_node;
        self.mem_per_cpu_mib = asked.mem_per_cpu_mib;
        self.options_mut().cpus_per_gpu = asked.cpus_per_gpu;
        self.mem_per_gres_mib = asked.mem_per_gres_mib;
    }

    /// Removes `--thread-spec` and `--core-spec=0`.
    pub fn clear_spec_options(&mut self) {
        if let Some(options) = &mut self.placement_options {
            options.thread_spec = 0;
            options.zero_core_spec = false;
        }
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

impl Attempt {
    /// The index of the node that runs the batch script: the one that `--batch` has chosen, or else the first.
    pub fn script_node(&self) -> Option<u32> {
        self.batch_node.or(self.nodes.first().map(|part| part.node))
    }

    /// Where the node with this index is among its nodes. They are in ascending order unless a topology or a resize has given
    /// them another, so a bisection comes first.
    pub fn position_of(&self, node: u32) -> Option<usize> {
        let found = self.nodes.binary_search_by_key(&node, |part| part.node).ok();
        found.or_else(|| self.nodes.iter().position(|part| part.node == node))
    }

    /// Its state on the node with this index.
    pub fn part_on(&self, node: u32) -> Option<&AttemptNode> {
        self.nodes.get(self.position_of(node)?)
    }
}

impl NodeAllocation {
    /// The CPUs that tasks may use, as `SLURM_JOB_CPUS_PER_NODE` counts them.
    pub fn task_cpus(&self) -> u32 {
        self.cpus.saturating_sub(self.idle_cpus)
    }
}
