//! Sets of array tasks as ranges, such as `1-5` or `10-100:10`. In canonical form they are ascending and
//! disjoint, and a single task has step 1.

use muster_proto::durable::TaskRange;

/// Ranges of one array, or in one command.
pub const RANGES_MAX: usize = 10_000;

/// Tasks of overlapping ranges that cannot be merged as ranges. Muster's commands merge them before they send them.
const WRITTEN_OUT_MAX: u64 = 1_000;

/// Number of tasks.
pub fn count(ranges: &[TaskRange]) -> u64 {
    ranges.iter().map(TaskRange::count).sum()
}

/// Whether `task` is in `ranges`, which are canonical. Takes a binary search.
pub fn contains(ranges: &[TaskRange], task: u32) -> bool {
    let after = ranges.partition_point(|range| range.last < task);
    ranges.get(after).is_some_and(|range| range.has(task))
}

/// The same for ranges in any form.
pub fn names(ranges: &[TaskRange], task: u32) -> bool {
    ranges.iter().any(|range| range.has(task))
}

/// All tasks, ascending within each range.
pub fn tasks(ranges: &[TaskRange]) -> impl Iterator<Item = u32> + '_ {
    ranges.iter().flat_map(|range| (range.first..=range.last).step_by(range.step.max(1) as usize))
}

/// The lowest task.
pub fn lowest(ranges: &[TaskRange]) -> Option<u32> {
    ranges.iter().filter(|range| range.count() > 0).map(|range| range.first).min()
}

/// The highest task.
pub fn highest(ranges: &[TaskRange]) -> Option<u32> {
    tasks_last(ranges).max()
}

fn tasks_last(ranges: &[TaskRange]) -> impl Iterator<Item = u32> + '_ {
    let filled = ranges.iter().filter(|range| range.count() > 0);
    filled.map(|range| range.last - (range.last - range.first) % range.step.max(1))
}

/// Removes `task`. One range may become two.
pub fn remove(ranges: &[TaskRange], task: u32) -> Vec<TaskRange> {
    remove_all(ranges, &[task])
}

/// Removes `taken`, which are ascending.
pub fn remove_all(ranges: &[TaskRange], taken: &[u32]) -> Vec<TaskRange> {
    let mut left = Vec::with_capacity(ranges.len() + taken.len());
    let mut taken = taken.iter().copied().peekable();
    for range in ranges {
        let step = range.step.max(1);
        let mut first = range.first;
        while let Some(task) = taken.next_if(|task| *task <= range.last) {
            if !range.has(task) || task < first {
                continue;
            }
            if task > first {
                left.push(canonical(first, task - step, step));
            }
            first = task.saturating_add(step);
        }
        if first <= range.last {
            left.push(canonical(first, range.last, step));
        }
    }
    left
}

/// The tasks that are in both. The cost depends on the number of ranges, not on the number of tasks.
pub fn intersect(some: &[TaskRange], others: &[TaskRange]) -> Vec<TaskRange> {
    let mut both = Vec::new();
    let (mut one, mut other) = (some.iter().peekable(), others.iter().peekable());
    while let (Some(left), Some(right)) = (one.peek(), other.peek()) {
        both.extend(common(left, right));
        if left.last <= right.last {
            one.next()
        } else {
            other.next()
        };
    }
    both
}

/// The common tasks of two ranges: from the first one on, at each common multiple of the steps.
fn common(one: &TaskRange, other: &TaskRange) -> Option<TaskRange> {
    let (step, other_step) = (i128::from(one.step.max(1)), i128::from(other.step.max(1)));
    let (divisor, inverse) = invert(step, other_step);
    let apart = i128::from(other.first) - i128::from(one.first);
    if apart % divisor != 0 {
        return None;
    }
    let modulus = other_step / divisor;
    let meet = i128::from(one.first) + step * ((apart / divisor).rem_euclid(modulus) * inverse % modulus);
    let (every, from) = (step * modulus, i128::from(one.first.max(other.first)));
    let first =
        u32::try_from(meet + (from - meet).max(0).unsigned_abs().div_ceil(every.unsigned_abs()) as i128 * every);
    let (first, last) = (first.ok()?, one.last.min(other.last));
    (first <= last).then(|| canonical(first, last, u32::try_from(every).unwrap_or(u32::MAX)))
}

/// The greatest common divisor `d` of both, and the inverse of `step / d` modulo `modulus / d` (extended Euclid).
fn invert(step: i128, modulus: i128) -> (i128, i128) {
    let (mut rest, mut next) = (step, modulus);
    let (mut factor, mut next_factor) = (1, 0);
    while next != 0 {
        let times = rest / next;
        (rest, next) = (next, rest - times * next);
        (factor, next_factor) = (next_factor, factor - times * next_factor);
    }
    (rest, factor.rem_euclid(modulus / rest))
}

fn canonical(first: u32, last: u32, step: u32) -> TaskRange {
    let last = last - (last - first) % step;
    TaskRange { first, last, step: if first == last { 1 } else { step } }
}

/// The canonical form of ranges that a user wrote. `None`: there are no ranges or more than [`RANGES_MAX`], a range is
/// reversed, a task is above `task_max`, or ranges with steps overlap and have more than [`WRITTEN_OUT_MAX`] tasks.
pub fn normalise(ranges: &[TaskRange], task_max: u32) -> Option<Vec<TaskRange>> {
    let sound = |range: &TaskRange| range.first <= range.last && range.last <= task_max;
    if ranges.is_empty() || ranges.len() > RANGES_MAX || !ranges.iter().all(sound) {
        return None;
    }
    let mut sorted: Vec<TaskRange> =
        ranges.iter().map(|range| canonical(range.first, range.last, range.step.max(1))).collect();
    sorted.sort_by_key(|range| (range.first, range.last));
    let merged = join_whole(sorted);
    if is_disjoint(&merged) {
        return Some(merged);
    }
    if count(&merged) > WRITTEN_OUT_MAX {
        return None;
    }
    let mut all: Vec<u32> = tasks(&merged).collect();
    all.sort_unstable();
    all.dedup();
    Some(of_sorted(&all)).filter(|ranges| ranges.len() <= RANGES_MAX)
}

fn is_disjoint(ranges: &[TaskRange]) -> bool {
    ranges.windows(2).all(|pair| pair[0].last < pair[1].first)
}

/// Merges overlapping ranges of step 1. `sorted` by their first task.
fn join_whole(sorted: Vec<TaskRange>) -> Vec<TaskRange> {
    let mut joined: Vec<TaskRange> = Vec::with_capacity(sorted.len());
    for range in sorted {
        match joined.last_mut() {
            Some(before) if before.step == 1 && range.step == 1 && range.first <= before.last => {
                before.last = before.last.max(range.last);
            }
            _ => joined.push(range),
        }
    }
    joined
}

/// Ranges of step 1, from ascending distinct tasks.
fn of_sorted(tasks: &[u32]) -> Vec<TaskRange> {
    let mut ranges: Vec<TaskRange> = Vec::new();
    for &task in tasks {
        match ranges.last_mut() {
            Some(range) if range.last + 1 == task => range.last = task,
            _ => ranges.push(TaskRange { first: task, last: task, step: 1 }),
        }
    }
    ranges
}

#[cfg(test)]
mod tests {
    use super::*;

    fn range(first: u32, last: u32, step: u32) -> TaskRange {
        TaskRange { first, last, step }
    }

    #[test]
    fn removing_each_task_leaves_none() {
        let mut left = vec![range(10, 100, 10), range(200, 203, 1)];
        let all: Vec<u32> = tasks(&left).collect();
        assert_eq!(all.len() as u64, count(&left));
        for (at, task) in all.iter().enumerate() {
            assert!(contains(&left, *task));
            left = remove(&left, *task);
            assert_eq!(count(&left), (all.len() - at - 1) as u64);
        }
        assert!(left.is_empty());
    }

    #[test]
    fn a_task_in_the_middle_splits_its_range() {
        assert_eq!(remove(&[range(1, 9, 2)], 5), vec![range(1, 3, 2), range(7, 9, 2)]);
        assert_eq!(remove(&[range(1, 3, 1)], 2), vec![range(1, 1, 1), range(3, 3, 1)]);
        assert_eq!(highest(&[range(1, 10, 4)]), Some(9));
    }

    #[test]
    fn overlapping_ranges_count_each_task_once() {
        assert_eq!(normalise(&[range(5, 7, 1), range(1, 6, 1)], 10), Some(vec![range(1, 7, 1)]));
        assert_eq!(normalise(&[range(5, 1, 1)], 10), None);
        assert_eq!(normalise(&[range(0, 11, 1)], 10), None);
    }

    /// 100 KB of text could otherwise expand to 6 GB of tasks.
    #[test]
    fn many_ranges_over_one_another_cost_no_more_than_they_are_long() {
        let same = vec![range(0, 4_000_000, 1); RANGES_MAX];
        assert_eq!(normalise(&same, 4_000_000), Some(vec![range(0, 4_000_000, 1)]));
        let odd: Vec<_> = (0..1_000).map(|at| range(at, 4_000_000, 2)).collect();
        assert_eq!(normalise(&odd, 4_000_000), None);
        assert_eq!(normalise(&vec![range(1, 1, 1); RANGES_MAX + 1], 10), None);
    }

    proptest::proptest! {
        #[test]
        fn sets_of_ranges_are_sets_of_tasks(
            some in proptest::collection::vec((0u32..60, 0u32..40, 1u32..9), 1..5),
            others in proptest::collection::vec((0u32..60, 0u32..40, 1u32..9), 1..5),
        ) {
            let written = |ranges: &[(u32, u32, u32)]| -> Vec<TaskRange> {
                ranges.iter().map(|(first, length, step)| range(*first, first + length, *step)).collect()
            };
            let set = |ranges: &[TaskRange]| tasks(ranges).collect::<std::collections::BTreeSet<u32>>();
            let (some, others) = (written(&some), written(&others));
            let (one, other) = (normalise(&some, 200).unwrap(), normalise(&others, 200).unwrap());
            proptest::prop_assert_eq!(set(&one), set(&some));
            let both = intersect(&one, &other);
            proptest::prop_assert_eq!(set(&both), &set(&one) & &set(&other));
            proptest::prop_assert!(is_disjoint(&both));
            let taken: Vec<u32> = set(&other).into_iter().collect();
            proptest::prop_assert_eq!(set(&remove_all(&one, &taken)), &set(&one) - &set(&other));
        }
    }
}
