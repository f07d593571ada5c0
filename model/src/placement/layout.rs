//! Selects nodes among the candidates, and the number of tasks on each.
//!
//! Follows Slurm's block layout: it fills a node, but leaves the tasks of one core for each later node. For example, four
//! tasks on two nodes of four CPUs are 3 and 1. Only exclusive jobs (`--exclusive`) and `--overcommit`
//! distribute tasks evenly: 2 and 2.

use muster_proto::durable::GresBinding;

use crate::placement::capacity::{Capacity, Portion};
use crate::placement::deal::deal_out;
use crate::placement::request::ResourceRequest;
use crate::policy::partition::takes_count;

/// Node counts that are tried for one job.
const COUNTS_MAX: usize = 64;

/// A node (by position), and how much of the job it can take.
pub(crate) type Candidate = (u32, Capacity);
/// Nodes by position, with their part of a job.
pub(crate) type Portions = Vec<(u32, Portion)>;

/// The selected nodes by position, with their part of the job; `None`: the candidates are not enough.
///
/// `candidates` are in order of preference. The smallest number of nodes has priority over the preference.
pub(crate) fn choose(request: &ResourceRequest, candidates: &[Candidate]) -> Option<Vec<(u32, Portion)>> {
    let (required, others) = split_required(request, candidates)?;
    if !request.listed_tasks.is_empty() {
        return as_listed(request, required);
    }
    let available = (required.len() + others.len()) as u32;
    if available < request.min_nodes {
        return None;
    }
    let wanted = request.want_nodes.min(available);
    let downwards = (request.min_nodes..wanted).rev();
    let upwards = wanted.saturating_add(1)..=request.max_nodes.min(available);
    let tries = std::iter::once(wanted).chain(downwards).chain(upwards);
    let least = least_nodes(request, candidates);
    for count in tries.filter(|&count| count >= least && takes_count(&request.node_counts, count)).take(COUNTS_MAX) {
        let picked = if request.contiguous {
            pick_window(request, candidates, count)
        } else {
            pick(request, &required, &others, count)
        };
        if let Some(mut nodes) = picked {
            nodes.sort_unstable_by_key(|(position, _)| *position);
            return Some(spread(request, &nodes));
        }
    }
    None
}

/// `-m arbitrary`: each of the required nodes takes the tasks that the user has listed for it.
fn as_listed(request: &ResourceRequest, mut nodes: Vec<Candidate>) -> Option<Vec<(u32, Portion)>> {
    nodes.sort_unstable_by_key(|(position, _)| *position);
    for ((_, capacity), tasks) in nodes.iter_mut().zip(&request.listed_tasks) {
        capacity.tasks = Some(*tasks).filter(|tasks| *tasks <= capacity.tasks)?;
        capacity.first_tasks = *tasks;
    }
    suffices(request, &nodes).then(|| spread(request, &nodes))
}

/// Separates the required nodes. `None`: one of them is not a candidate.
fn split_required(request: &ResourceRequest, candidates: &[Candidate]) -> Option<(Vec<Candidate>, Vec<Candidate>)> {
    if request.required.is_empty() {
        return Some((Vec::new(), candidates.to_vec()));
    }
    let is_required = |position: &u32| request.required.binary_search(position).is_ok();
    let (required, others): (Vec<_>, Vec<_>) = candidates.iter().partition(|(position, _)| is_required(position));
    (required.len() == request.required.len()).then_some((required, others))
}

/// The minimum number of nodes, if the largest ones are used.
fn least_nodes(request: &ResourceRequest, candidates: &[Candidate]) -> u32 {
    let tasks = candidates.iter().map(|(_, capacity)| u64::from(capacity.tasks)).collect();
    let by_tasks = least_summands(tasks, u64::from(request.tasks));
    if request.gres_per_job.is_none() {
        return by_tasks;
    }
    by_tasks.max(least_summands(candidates.iter().map(|(_, capacity)| capacity.devices).collect(), devices(request)))
}

/// How many of the largest amounts add up to `goal`. If they are not enough: one more than there are.
fn least_summands(mut amounts: Vec<u64>, goal: u64) -> u32 {
    amounts.sort_unstable_by(|a, b| b.cmp(a));
    let mut sum = 0u64;
    let enough = amounts.iter().position(|amount| {
        sum = sum.saturating_add(*amount);
        sum >= goal
    });
    enough.unwrap_or(amounts.len()) as u32 + 1
}

fn devices(request: &ResourceRequest) -> u64 {
    request.gres_per_job.as_ref().map_or(0, |g| g.count)
}

/// What the nodes picked so far do not cover.
#[derive(Clone, Copy)]
struct Missing {
    tasks: u64,
    devices: u64,
}

impl Missing {
    fn of(request: &ResourceRequest) -> Self {
        Self { tasks: u64::from(request.tasks), devices: devices(request) }
    }

    fn less(self, capacity: &Capacity) -> Self {
        Self {
            tasks: self.tasks.saturating_sub(u64::from(capacity.tasks)),
            devices: self.devices.saturating_sub(capacity.devices),
        }
    }

    fn none(self) -> bool {
        self.tasks == 0 && self.devices == 0
    }
}

fn suffices(request: &ResourceRequest, nodes: &[Candidate]) -> bool {
    nodes.iter().fold(Missing::of(request), |missing, (_, capacity)| missing.less(capacity)).none()
}

/// Picks `count` nodes: the required ones, then by preference as long as the remaining ones can cover the rest.
fn pick(request: &ResourceRequest, required: &[Candidate], others: &[Candidate], count: u32) -> Option<Vec<Candidate>> {
    let mut left = (count as usize).checked_sub(required.len())?;
    let mut picked = required.to_vec();
    let mut missing = required.iter().fold(Missing::of(request), |missing, (_, capacity)| missing.less(capacity));
    let most_later = most_later(others);
    for (at, candidate) in others.iter().enumerate() {
        if left == 0 {
            break;
        }
        let after = missing.less(&candidate.1);
        let (tasks, devices) = most_later[at + 1];
        let later = (left - 1) as u64;
        let enough_later = later.saturating_mul(tasks) >= after.tasks && later.saturating_mul(devices) >= after.devices;
        if enough_later || after.none() {
            picked.push(*candidate);
            (missing, left) = (after, left - 1);
        }
    }
    if left == 0 && missing.none() { Some(picked) } else { pick_biggest(request, required, others, count) }
}

/// At `i`: the largest number of tasks and of devices in `others[i..]`.
fn most_later(others: &[Candidate]) -> Vec<(u64, u64)> {
    let mut most = vec![(0, 0); others.len() + 1];
    for (at, (_, capacity)) in others.iter().enumerate().rev() {
        let (tasks, devices) = most[at + 1];
        most[at] = (tasks.max(u64::from(capacity.tasks)), devices.max(capacity.devices));
    }
    most
}

fn pick_biggest(
    request: &ResourceRequest,
    required: &[Candidate],
    others: &[Candidate],
    count: u32,
) -> Option<Vec<Candidate>> {
    let left = (count as usize).checked_sub(required.len())?;
    let mut sorted = others.to_vec();
    sorted.sort_by_key(|(_, capacity)| (std::cmp::Reverse(capacity.devices), std::cmp::Reverse(capacity.tasks)));
    let mut picked = required.to_vec();
    picked.extend(sorted.into_iter().take(left));
    (picked.len() == count as usize && suffices(request, &picked)).then_some(picked)
}

/// `count` consecutive nodes that include the required ones.
fn pick_window(request: &ResourceRequest, candidates: &[Candidate], count: u32) -> Option<Vec<Candidate>> {
    let mut sorted = candidates.to_vec();
    sorted.sort_unstable_by_key(|(position, _)| *position);
    let in_row = |w: &&[Candidate]| w[w.len() - 1].0 - w[0].0 + 1 == count;
    let holds =
        |w: &&[Candidate]| request.required.iter().all(|position| (w[0].0..=w[w.len() - 1].0).contains(position));
    let window = sorted.windows(count as usize).filter(in_row).filter(holds).find(|w| suffices(request, w))?;
    Some(window.to_vec())
}

/// Distributes tasks and devices over the nodes, by position.
fn spread(request: &ResourceRequest, nodes: &[Candidate]) -> Vec<(u32, Portion)> {
    if let [(position, _)] = nodes {
        return vec![(*position, Portion { tasks: request.tasks, devices: devices(request) })];
    }
    let devices = spread_devices(request, nodes);
    let tasks = match request.tasks_per_device {
        0 => spread_tasks(request, nodes),
        each => devices.iter().map(|devices| each.saturating_mul(*devices as u32).max(1)).collect(),
    };
    let portions = tasks.into_iter().zip(devices).map(|(tasks, devices)| Portion { tasks, devices });
    nodes.iter().map(|(position, _)| *position).zip(portions).collect()
}

fn spread_tasks(request: &ResourceRequest, nodes: &[Candidate]) -> Vec<u32> {
    if request.fills_nodes {
        return vec![request.tasks_per_node; nodes.len()];
    }
    let is_even = request.overcommit || request.whole;
    let evenly: Vec<u32> = nodes.iter().map(|(_, it)| if is_even { it.tasks } else { it.first_tasks }).collect();
    let mut counts = deal_out(request.tasks, &evenly, 1);
    let mut left = counts.iter().fold(request.tasks, |left, count| left.saturating_sub(*count));
    for (count, (_, capacity)) in counts.iter_mut().zip(nodes) {
        let more = left.min(capacity.tasks - *count);
        (*count, left) = (*count + more, left - more);
    }
    counts
}

/// Fills a node, but leaves one device for each later one.
fn spread_devices(request: &ResourceRequest, nodes: &[Candidate]) -> Vec<u64> {
    let mut left = devices(request);
    if let (GresBinding::Enforced, Ok(all @ 1..)) = (request.gres_binding, u32::try_from(left)) {
        let most: Vec<u32> = nodes.iter().map(|(_, capacity)| capacity.devices.min(left) as u32).collect();
        return deal_out(all, &most, 1).into_iter().map(u64::from).collect();
    }
    let give = |((_, capacity), later): (&Candidate, u64)| {
        let given = capacity.devices.min(left.saturating_sub(later).max(u64::from(left > 0)));
        left -= given;
        given
    };
    nodes.iter().zip((0..nodes.len() as u64).rev()).map(give).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sched::testing::request;

    fn nodes(tasks: &[u32]) -> Vec<Candidate> {
        (0..)
            .zip(tasks)
            .map(|(position, &tasks)| (position, Capacity { tasks, first_tasks: 1, devices: u64::MAX }))
            .collect()
    }

    fn chosen(request: &ResourceRequest, tasks: &[u32]) -> Option<Vec<(u32, u32)>> {
        choose(request, &nodes(tasks))
            .map(|n| n.into_iter().map(|(position, portion)| (position, portion.tasks)).collect())
    }

    #[test]
    fn block_fills_a_node_but_leaves_one_task_for_each_later_one() {
        assert_eq!(chosen(&request("-N2 -n4"), &[4, 4]), Some(vec![(0, 3), (1, 1)]));
        assert_eq!(chosen(&request("-N4 -n8"), &[4, 4, 4, 4]), Some(vec![(0, 4), (1, 2), (2, 1), (3, 1)]));
        assert_eq!(chosen(&request("-N2 -n5"), &[4, 4]), Some(vec![(0, 4), (1, 1)]));
        assert_eq!(chosen(&request("-N2 -n3"), &[4, 4]), Some(vec![(0, 2), (1, 1)]));
    }

    #[test]
    fn whole_and_overcommitted_nodes_share_tasks_evenly() {
        assert_eq!(chosen(&request("-N3 -n7 --exclusive"), &[4, 4, 4]), Some(vec![(0, 3), (1, 2), (2, 2)]));
        assert_eq!(chosen(&request("-N2 -n5 --exclusive"), &[4, 1]), Some(vec![(0, 4), (1, 1)]));
        assert_eq!(chosen(&request("-N2 -n5 --exclusive"), &[1, 4]), Some(vec![(0, 1), (1, 4)]));
        assert_eq!(chosen(&request("-N2 -n6 -O"), &[u32::MAX, u32::MAX]), Some(vec![(0, 3), (1, 3)]));
    }

    #[test]
    fn without_a_node_count_the_fewest_nodes_are_used() {
        assert_eq!(chosen(&request("-n6"), &[4, 4, 4, 4]), Some(vec![(0, 4), (1, 2)]));
        assert_eq!(chosen(&request("-n6"), &[1, 4, 1, 4]), Some(vec![(1, 4), (3, 2)]));
        assert_eq!(chosen(&request("-n5"), &[1, 4, 4, 4]), Some(vec![(0, 1), (1, 4)]));
        assert_eq!(chosen(&request("-n4"), &[1, 2, 4]), Some(vec![(2, 4)]));
        assert_eq!(chosen(&request("-n9"), &[4, 4]), None);
    }

    #[test]
    fn a_range_of_nodes_takes_as_many_as_there_are() {
        assert_eq!(chosen(&request("-N1-3"), &[4, 4]), Some(vec![(0, 1), (1, 1)]));
        assert_eq!(chosen(&request("-N1-3 -n2"), &[4, 4, 4]), Some(vec![(0, 1), (1, 1)]));
        assert_eq!(chosen(&request("-N3-4"), &[4, 4]), None);
    }

    #[test]
    fn contiguous_nodes_stand_in_a_row() {
        let mut candidates = nodes(&[4, 4, 4, 4]);
        candidates.remove(1);
        let picked = choose(&request("-N2 --contiguous"), &candidates).unwrap();
        assert_eq!(picked.iter().map(|n| n.0).collect::<Vec<_>>(), vec![2, 3]);
    }
}
