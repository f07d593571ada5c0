//! Ranks and variables in heterogeneous jobs and steps.

use muster_dialect::variables::{Layout, Step};
use muster_dialect::{cpus_per_node, het};
use muster_proto::durable::{HetStep, StepSpec};
use muster_proto::wire::{ComponentFacts, LaunchStep};

use super::environment::{Environment, requested, set_all};
use crate::job_variables;

/// The tasks of a component follow those of the components before it.
pub(super) fn ranks(step: &StepSpec, own: Vec<u32>) -> Vec<u32> {
    let first = step.het.as_ref().map_or(0, |het| het.first_task);
    own.into_iter().map(|task| task.saturating_add(first)).collect()
}

/// Replaces variables about one component by those about all. Changes nothing for other jobs and steps.
pub(super) fn add_variables(env: &mut Environment, order: &LaunchStep, task_ids: &[u32]) {
    if let Some(id) = order.facts.as_ref().map(|facts| facts.het_job_id).filter(|id| *id != 0) {
        set_all(env, vec![("SLURM_JOB_ID", id.to_string()), ("SLURM_JOBID", id.to_string())]);
    }
    order.components.iter().enumerate().for_each(|(offset, component)| add_component(env, offset, component));
    if let Some(spec @ StepSpec { het: Some(all), .. }) = &order.spec {
        add_whole_step(env, spec, all, order.step_position, task_ids);
    }
}

fn add_component(env: &mut Environment, offset: usize, component: &ComponentFacts) {
    let (Some(job), Some(facts)) = (&component.job, &component.facts) else { return };
    let layout = Layout { node_count: facts.node_count, tasks_per_node: &facts.tasks, ..Layout::default() };
    let own =
        [job_variables::job(job, facts).for_tasks(), requested(&job.request, facts).variables(), layout.of_nodes()];
    for (name, value) in own.into_iter().flatten().filter(|(name, _)| het::is_set_for_each(name)) {
        env.extend(het::names(name, offset).map(|name| (name, value.clone())));
    }
}

fn add_whole_step(env: &mut Environment, spec: &StepSpec, all: &HetStep, position: u32, task_ids: &[u32]) {
    let [tasks, cpus] = [&all.tasks, &all.job_cpus].map(|counts| cpus_per_node::parse(counts).unwrap_or_default());
    let node_position = all.first_node.saturating_add(position);
    let layout = Layout { node_count: tasks.len() as u32, tasks_per_node: &all.tasks, node_position, task_ids };
    let (ntasks, umask) = (tasks.iter().sum(), spec.exec.umask);
    set_all(env, Step { id: spec.step_id, nodes: &all.nodes, ntasks, umask, layout, ..Step::default() }.variables());
    set_all(env, layout.variables());
    let of_jobs = vec![
        ("SLURM_JOB_NODELIST", all.job_nodes.clone()),
        ("SLURM_NODELIST", all.job_nodes.clone()),
        ("SLURM_JOB_NUM_NODES", cpus.len().to_string()),
        ("SLURM_JOB_CPUS_PER_NODE", all.job_cpus.clone()),
    ];
    set_all(env, of_jobs);
}
