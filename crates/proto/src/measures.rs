//! Adds up what tasks have used: on a node over its tasks, and in the cluster over the nodes of a step.

use crate::durable::{Energy, JobMemory, Measure, Usage, measure::Kind};

/// The amount of one task. `node`: its position in the step's nodes.
pub fn of_task(kind: Kind, amount: u64, task: u32, node: u32) -> Measure {
    Measure {
        kind: kind.into(),
        tasks: 1,
        total: amount,
        max: amount,
        max_task: task,
        max_node: node,
        min: amount,
        min_task: task,
        min_node: node,
    }
}

/// Adds the usage of other tasks.
pub fn add_usage(sum: &mut Usage, more: &Usage) {
    sum.user_us = sum.user_us.saturating_add(more.user_us);
    sum.system_us = sum.system_us.saturating_add(more.system_us);
    sum.out_of_memory |= more.out_of_memory;
    sum.reached_limit = sum.reached_limit.max(more.reached_limit);
    if let Some(memory) = &more.job_memory {
        add_job_memory(sum.job_memory.get_or_insert_default(), memory);
    }
    sum.energy = Energy::sum([sum.energy, more.energy]);
    more.measures.iter().chain(&more.gpu_measures).for_each(|measure| add_measure(&mut sum.measures, measure));
}

/// The processor time of a step on a node. Without cgroups, only its measures include the tasks that still run.
pub fn cpu_ms(usage: &Usage) -> u64 {
    let of_tasks = usage.measures.iter().find(|it| it.kind() == Kind::CpuMs).map_or(0, |it| it.total);
    of_tasks.max(usage.user_us.saturating_add(usage.system_us) / 1_000)
}

/// Adds one quantity of other tasks. Unknown kinds are left out, so the list stays short whatever a node reports.
pub fn add_measure(sums: &mut Vec<Measure>, more: &Measure) {
    if Kind::try_from(more.kind).is_err() {
        return;
    }
    let Some(sum) = sums.iter_mut().find(|sum| sum.kind == more.kind) else { return sums.push(*more) };
    sum.tasks = sum.tasks.saturating_add(more.tasks);
    sum.total = sum.total.saturating_add(more.total);
    // Of tasks with equal amounts the first one is named, in whatever order their nodes report.
    if (more.max, sum.max_task) > (sum.max, more.max_task) {
        (sum.max, sum.max_task, sum.max_node) = (more.max, more.max_task, more.max_node);
    }
    if (more.min, more.min_task) < (sum.min, sum.min_task) {
        (sum.min, sum.min_task, sum.min_node) = (more.min, more.min_task, more.min_node);
    }
}

fn add_job_memory(sum: &mut JobMemory, more: &JobMemory) {
    sum.nodes = sum.nodes.saturating_add(more.nodes);
    sum.peak_mib = sum.peak_mib.max(more.peak_mib);
    sum.uncached_mib = sum.uncached_mib.max(more.uncached_mib);
    sum.total_uncached_mib = sum.total_uncached_mib.saturating_add(more.total_uncached_mib);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sum_names_the_extreme_tasks_in_any_order_of_reports() {
        let mut tasks = [(5, 0, 0), (9, 1, 0), (2, 2, 1), (9, 3, 1), (2, 4, 2)];
        for _ in 0..tasks.len() {
            tasks.rotate_left(1);
            let mut sums = Vec::new();
            for (amount, task, node) in tasks {
                add_measure(&mut sums, &of_task(Kind::Pages, amount, task, node));
                add_measure(&mut sums, &Measure { kind: 77, ..Measure::default() });
            }
            let least = of_task(Kind::Pages, 2, 2, 1);
            assert_eq!(sums, [Measure { tasks: 5, total: 27, max: 9, max_task: 1, max_node: 0, ..least }]);
        }
    }
}
