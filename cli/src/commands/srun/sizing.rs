//! Options that size a step by the nodes, cores and GPUs of its job. Sources: srun(1), and the answers that `deploy/sweep` compares.

use std::collections::BTreeSet;

use muster_dialect::hostlist;
use muster_dialect::tres::GPU;
use muster_fields::request::gpu_count;
use muster_proto::durable::{NodeAllocation, Sharing, StepSizing, StepSpec};

use crate::connect::Reporter;
use crate::request::{Draft, Granted, Source};

/// Without `--ntasks`: how the number of tasks follows from the allocation.
#[derive(Clone, Copy, Debug)]
pub(super) enum TaskRule {
    /// `--cpus-per-task`: as many as the CPUs allow.
    ByCpus,
    /// `--ntasks-per-gpu`: so many for each GPU.
    ByGpus(u32),
}

impl TaskRule {
    /// `None`: the number is known, or is that of the nodes.
    pub(super) fn of(draft: &Draft, is_inside: bool) -> Option<Self> {
        let (request, is_given) = (&draft.job.request, |name| draft.is_given(name, Source::CommandLine));
        let has_count = request.ntasks_set || request.ntasks_per_node != 0 || !request.tres_per_task.is_empty();
        let names_nodes = is_inside && ["nodelist", "exclude", "relative"].into_iter().any(is_given);
        match request.options().ntasks_per_gpu {
            _ if draft.client.interactive || is_given("ntasks") => None,
            0 => (is_given("cpus-per-task") && !has_count && !names_nodes).then_some(Self::ByCpus),
            tasks => is_inside.then_some(Self::ByGpus(tasks)),
        }
    }

    /// The tasks on the first `spec.min_nodes` nodes of the job.
    pub(super) fn tasks(self, spec: &StepSpec, granted: &Granted) -> u32 {
        let allocation = granted.info.row.as_ref().and_then(|row| row.attempts.last()?.allocation.as_ref());
        let all = allocation.map_or(&[][..], |allocation| &allocation.nodes);
        let tasks = match self {
            // A step on some nodes has one task on each.
            Self::ByCpus if (spec.min_nodes as usize) < all.len() => 0,
            Self::ByCpus => all.iter().map(|node| usable_cpus(spec, node) / spec.cpus_per_task.max(1)).sum(),
            Self::ByGpus(each) => {
                let of_nodes = gpu_count(&spec.tres_per_node).saturating_mul(spec.min_nodes.into());
                let devices = all.iter().take(spec.min_nodes as usize).flat_map(|node| &node.gres);
                let gpus = match gpu_count(&spec.tres_per_step).max(of_nodes) {
                    0 => devices.filter(|gres| gres.name == GPU).map(|gres| gres.count).sum(),
                    own => own,
                };
                u32::try_from(gpus).unwrap_or(u32::MAX).saturating_mul(each)
            }
        };
        tasks.max(spec.min_nodes)
    }
}

fn usable_cpus(spec: &StepSpec, node: &NodeAllocation) -> u32 {
    let (cores, sizing) = (node.cores.iter().map(|byte| byte.count_ones()).sum::<u32>(), spec.sizing());
    let of_core = [sizing.threads_per_core, sizing.ntasks_per_core.saturating_mul(spec.cpus_per_task)];
    of_core
        .into_iter()
        .filter(|cpus| *cpus != 0)
        .fold(node.task_cpus(), |most, cpus| most.min(cores.saturating_mul(cpus)))
}

/// Decides between `--ntasks` and `--ntasks-per-node` if they do not agree.
pub(super) fn reconcile_tasks(draft: &mut Draft) {
    let is_given = |name| draft.is_given(name, Source::CommandLine);
    // The tasks of the job were meant for all of its nodes.
    let replaces_tasks = is_given("nodes") && !is_given("ntasks");
    let request = &mut draft.job.request;
    let (tasks, per_node) = (request.ntasks, request.ntasks_per_node);
    let nodes = request.max_nodes.max(request.min_nodes);
    if per_node == 0 || nodes == 0 {
        return;
    }
    if replaces_tasks {
        request.ntasks = 0;
        request.ntasks_set = false;
    } else if tasks > nodes.saturating_mul(per_node) {
        Reporter::new("srun").bare(&format!(
            "srun: warning: can't honor --ntasks-per-node set to {per_node} which doesn't match the requested tasks \
             {tasks} with the maximum number of requested nodes {nodes}. Ignoring --ntasks-per-node."
        ));
        request.ntasks_per_node = 0;
    }
}

/// How many nodes a step gets that names no number of nodes or tasks. `of_job` is a host list.
pub(super) fn nodes_left(spec: &StepSpec, of_job: &str) -> u32 {
    let names = |list: &str| hostlist::parse(list).unwrap_or_default().into_iter().collect::<BTreeSet<_>>();
    let count = if !spec.nodes.is_empty() {
        names(&spec.nodes).len()
    } else if spec.ntasks_per_node != 0 {
        1
    } else {
        names(of_job).difference(&names(&spec.excluded_nodes)).count().saturating_sub(spec.relative as usize)
    };
    u32::try_from(count).unwrap_or(u32::MAX).max(1)
}

/// Completes a step that has its devices. In a job of its own, most of these options have already sized the job.
pub(super) fn apply(spec: &mut StepSpec, draft: &Draft, is_inside: bool) {
    let (request, options) = (&draft.job.request, draft.job.request.options());
    let is_given = |name| draft.is_given(name, Source::CommandLine);
    let has_gpus = !spec.without_gres && !draft.client.interactive;
    if options.ntasks_per_gpu != 0 && has_gpus && spec.gpu_bind.is_empty() {
        spec.gpu_bind = format!("single:{}", options.ntasks_per_gpu);
        spec.isolates_gpus = !draft.allows_task_sharing();
    }
    let mut sizing = StepSizing {
        threads_per_core: request.threads_per_core,
        ntasks_per_core: request.ntasks_per_core,
        ntasks_per_gpu: if has_gpus && !is_given("ntasks") { options.ntasks_per_gpu } else { 0 },
        ..StepSizing::default()
    };
    if is_inside {
        (sizing.cpus_per_gpu, sizing.mem_per_gpu_mib) = (options.cpus_per_gpu, request.mem_per_gres_mib);
        sizing.gres_binding = options.gres_binding;
        spec.exact |= is_given("cpus-per-gpu");
    } else {
        // Here --exclusive means whole nodes. As in Slurm, it also implies --exact if the tasks are counted.
        let counts_tasks = is_given("ntasks") || is_given("ntasks-per-node");
        let implies_exact = request.sharing() == Sharing::Exclusive && counts_tasks && spec.exclusive;
        spec.exact = draft.step.exact || implies_exact || is_given("cpus-per-task");
        spec.exclusive = false;
    }
    spec.sizing = (sizing != StepSizing::default()).then(|| Box::new(sizing));
}
