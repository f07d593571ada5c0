//! The largest sizes below that of a job with which it would start: fewer nodes and tasks, fewer GPUs, or both.
//!
//! All numbers first shrink in proportion, so that the job keeps its shape. Then each grows again as far as it can.

use muster_dialect::tres::{GPU, GresRequest};
use muster_proto::durable::Request;
use muster_proto::wire::fewer_gpus::Per;
use muster_proto::wire::{FewerGpus, JobChange};

/// Up to so many values of a number are all tried, because a smaller job can be refused where a larger one is not.
/// A wider range is tried in as many steps, and then bisected.
const STEPS_MAX: u32 = 32;
/// How often the numbers grow in turn. One that has grown seldom makes room for another.
const ROUNDS_MAX: usize = 3;

/// The numbers of nodes, tasks and GPUs.
type Size = [u32; 3];
const NODES: usize = 0;
const TASKS: usize = 1;
const GPUS: usize = 2;

/// At most one change of the nodes and tasks, and one of the GPUs. Both change together only if neither helps alone.
pub(super) fn largest_sizes(request: &Request, starts: impl Fn(&JobChange) -> bool) -> Vec<JobChange> {
    let search = Search::of(request, &starts);
    let mut found: Vec<Size> = [&[NODES, TASKS][..], &[GPUS]].into_iter().filter_map(|it| search.largest(it)).collect();
    if found.is_empty() && search.whole[GPUS] > 1 {
        found.extend(search.largest(&[NODES, TASKS, GPUS]));
    }
    found.into_iter().map(|size| search.change(size)).collect()
}

struct Search<'a> {
    /// What the job requests. Its tasks are 0 if they follow from its nodes.
    whole: Size,
    /// The list that has its GPUs, and their position in it.
    gpus: Option<(Per, Vec<GresRequest>, usize)>,
    /// `--ntasks-per-gpu`, or 0.
    tasks_per_gpu: u32,
    starts: &'a dyn Fn(&JobChange) -> bool,
}

impl<'a> Search<'a> {
    fn of(request: &Request, starts: &'a dyn Fn(&JobChange) -> bool) -> Self {
        let lists = [
            (Per::Job, &request.tres_per_job),
            (Per::Node, &request.tres_per_node),
            (Per::Task, &request.tres_per_task),
        ];
        let gpus = lists.into_iter().find_map(|(per, text)| {
            let list = GresRequest::parse_list(text).ok()?;
            let at = list.iter().position(|it| it.name == GPU && it.count != 0)?;
            Some((per, list, at))
        });
        let gpu_count = gpus.as_ref().map_or(0, |(_, list, at)| u32::try_from(list[*at].count).unwrap_or(u32::MAX));
        let nodes = request.min_nodes.max(1);
        let has_own_tasks = request.ntasks_set || request.ntasks > nodes.saturating_mul(request.ntasks_per_node.max(1));
        let whole = [nodes, if has_own_tasks { request.ntasks } else { 0 }, gpu_count];
        Self { whole, gpus, tasks_per_gpu: request.options().ntasks_per_gpu, starts }
    }

    /// `numbers` are those that may change.
    fn largest(&self, numbers: &[usize]) -> Option<Size> {
        let steps = numbers.iter().map(|number| self.whole[*number]).max()?;
        let scaled = |step: u32| {
            let mut size = self.whole;
            for number in numbers {
                let part = (u64::from(size[*number]) * u64::from(step)).div_ceil(steps.into());
                size[*number] = u32::try_from(part).expect("a part is at most the whole");
            }
            size
        };
        let mut size = scaled(highest(0, steps.checked_sub(1)?, |step| self.starts(scaled(step)))?);
        for _ in 0..ROUNDS_MAX {
            let before = size;
            for number in numbers {
                let grown = highest(size[*number], self.whole[*number], |to| self.starts(with(size, *number, to)));
                size = grown.map_or(size, |to| with(size, *number, to));
            }
            if size == before {
                break;
            }
        }
        Some(size)
    }

    fn starts(&self, size: Size) -> bool {
        size != self.whole && self.keeps_tasks_per_gpu(size) && (self.starts)(&self.change(size))
    }

    /// Otherwise the job would start, and its steps would not.
    fn keeps_tasks_per_gpu(&self, [nodes, tasks, gpus]: Size) -> bool {
        let times = if matches!(self.gpus, Some((Per::Node, ..))) { nodes } else { 1 };
        self.tasks_per_gpu == 0 || tasks.max(nodes) == gpus.saturating_mul(times).saturating_mul(self.tasks_per_gpu)
    }

    /// A number that stays is left out, so that a range of nodes stays one.
    fn change(&self, size: Size) -> JobChange {
        let changed = |number: usize| if size[number] == self.whole[number] { 0 } else { size[number] };
        let mut change = JobChange { nodes: changed(NODES), tasks: changed(TASKS), ..JobChange::default() };
        if let (Some((per, list, at)), count @ 1..) = (&self.gpus, changed(GPUS)) {
            let mut list = list.clone();
            list[*at].count = count.into();
            let items: Vec<String> = list.iter().map(|item| format!("gres/{item}")).collect();
            change.gpus = Some(FewerGpus { per: (*per).into(), count, list: items.join(",") });
        }
        change
    }
}

/// Each node has at least one task.
fn with(mut size: Size, number: usize, value: u32) -> Size {
    size[number] = value;
    if size[TASKS] != 0 {
        size[TASKS] = size[TASKS].max(size[NODES]);
    }
    size
}

/// The highest value above `low` and up to `high` for which `holds` is true.
fn highest(low: u32, high: u32, holds: impl Fn(u32) -> bool) -> Option<u32> {
    let first = low.checked_add(1).filter(|first| *first <= high)?;
    let step = (high - low).div_ceil(STEPS_MAX);
    let mut good = (0..=(high - first) / step).rev().map(|steps| first + steps * step).find(|value| holds(*value))?;
    let mut last = good.saturating_add(step - 1).min(high);
    while good < last {
        let middle = good + (last - good).div_ceil(2);
        if holds(middle) {
            good = middle;
        } else {
            last = middle - 1;
        }
    }
    Some(good)
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn the_highest_value_of_a_wide_range_is_found_with_few_tries() {
        for limit in [0, 1, 31, 32, 33, 9_999, 99_999, 100_000] {
            let tries = Cell::new(0);
            let holds = |value| {
                tries.set(tries.get() + 1);
                value <= limit
            };
            assert_eq!(highest(0, 100_000, holds), (limit != 0).then_some(limit));
            assert!(tries.get() <= 45, "{} tries for {limit}", tries.get());
        }
    }

    #[test]
    fn tasks_and_gpus_shrink_together_if_one_follows_from_the_other() {
        let mut request =
            Request { ntasks: 8, ntasks_set: true, tres_per_job: "gres:gpu:4".into(), ..Request::default() };
        request.options_mut().ntasks_per_gpu = 2;
        let found = largest_sizes(&request, |change| change.gpus.as_ref().is_some_and(|gpus| gpus.count <= 3));
        assert_eq!(Vec::from_iter(found.iter().map(|it| (it.tasks, it.gpus.as_ref().unwrap().count))), [(6, 3)]);
    }

    #[test]
    fn a_narrow_range_may_have_gaps() {
        assert_eq!(highest(0, 20, |value| value == 4 || value == 12), Some(12));
    }
}
