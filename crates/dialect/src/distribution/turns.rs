//! Computes the numbers of tasks from the number of tasks on each node.
//!
//! Nodes take turns: with `block` a node gets all of its tasks in one turn, with `cyclic` one task, with `plane=SIZE`
//! SIZE tasks. So only the counts are stored and sent, not a number for each task.

use std::ops::Range;

use super::arbitrary;

/// How nodes take turns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn<'a> {
    /// One after the other, each with so many tasks.
    Tasks(u32),
    /// As listed: see [`arbitrary`].
    Listed(&'a str),
}

/// From the text of `--distribution`.
#[must_use]
pub fn turn(distribution: &str) -> Turn<'_> {
    if let Some(list) = distribution.strip_prefix(arbitrary::PREFIX) {
        return Turn::Listed(list);
    }
    let word = distribution.split([':', ',']).next().unwrap_or_default().to_ascii_lowercase();
    Turn::Tasks(match word.strip_prefix("plane") {
        Some(size) => size.trim_start_matches('=').parse().unwrap_or(1).max(1),
        None if word == "cyclic" => 1,
        None => u32::MAX,
    })
}

/// Calls `each` for every turn, in the order of task numbers, with the node's position and the tasks that it gets.
/// `counts`: tasks of each node.
pub fn each_turn(turn: Turn<'_>, counts: &[u32], each: impl FnMut(usize, Range<u32>)) {
    match turn {
        Turn::Tasks(tasks) => in_rounds(tasks, counts, each),
        Turn::Listed(list) => as_listed(list, counts, each),
    }
}

fn as_listed(list: &str, counts: &[u32], mut each: impl FnMut(usize, Range<u32>)) {
    let (mut left, mut next) = (counts.to_vec(), 0_u32);
    for (node, tasks) in arbitrary::runs(list).flatten() {
        let Some(left) = left.get_mut(node).filter(|left| **left >= tasks) else { return };
        let end = next.saturating_add(tasks);
        each(node, next..end);
        (next, *left) = (end, *left - tasks);
    }
}

fn in_rounds(turn: u32, counts: &[u32], mut each: impl FnMut(usize, Range<u32>)) {
    let mut open: Vec<(usize, u32)> = counts.iter().copied().enumerate().filter(|(_, count)| *count > 0).collect();
    let mut next = 0u32;
    while !open.is_empty() {
        for (node, left) in &mut open {
            let taken = turn.max(1).min(*left);
            let end = next.saturating_add(taken);
            each(*node, next..end);
            (next, *left) = (end, *left - taken);
        }
        open.retain(|(_, left)| *left > 0);
    }
}

/// The numbers of the tasks of the node at `position`, ascending.
#[must_use]
pub fn tasks_of(turn: Turn<'_>, counts: &[u32], position: usize) -> Vec<u32> {
    let mut tasks = Vec::new();
    each_turn(turn, counts, |node, numbers| {
        if node == position {
            tasks.extend(numbers);
        }
    });
    tasks
}

#[cfg(test)]
mod tests {
    use super::*;

    fn numbers(distribution: &str, counts: &[u32]) -> Vec<Vec<u32>> {
        (0..counts.len()).map(|node| tasks_of(turn(distribution), counts, node)).collect()
    }

    #[test]
    fn block_fills_nodes_cyclic_deals_plane_deals_in_runs() {
        assert_eq!(numbers("", &[4, 2]), [vec![0, 1, 2, 3], vec![4, 5]]);
        assert_eq!(numbers("block:cyclic", &[4, 2]), [vec![0, 1, 2, 3], vec![4, 5]]);
        assert_eq!(numbers("cyclic:block,Pack", &[3, 3]), [vec![0, 2, 4], vec![1, 3, 5]]);
        assert_eq!(numbers("Cyclic", &[4, 1]), [vec![0, 2, 3, 4], vec![1]]);
        assert_eq!(numbers("plane=2", &[3, 3]), [vec![0, 1, 4], vec![2, 3, 5]]);
        assert_eq!(numbers("block", &[0, 2]), [vec![], vec![0, 1]]);
    }

    #[test]
    fn a_size_that_is_none_is_one() {
        assert_eq!([turn("plane"), turn("plane=0"), turn("plane=x"), turn("plane=8")], [1, 1, 1, 8].map(Turn::Tasks));
    }
}
