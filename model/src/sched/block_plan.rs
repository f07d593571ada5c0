//! The planned start of a job in a block topology: one pass over the times at which nodes begin and cease to serve.

use std::cmp::Reverse;

use crate::inventory::Inventory;
use crate::placement::blocks::cells;
use crate::policy::blocks::{BlockRule, Tally};
use crate::sched::timeline::{NEVER, Span, Time};

/// An event is one number, which sorts fast: the time, this bit if the node begins to serve, and the node's leaf.
const BEGINS: u64 = 1 << 31;

/// The first time from `from` on at which the job fits, and its group.
pub(super) fn first_start(rule: &BlockRule, spans: &[Span], from: Time) -> Option<(Time, usize)> {
    let mut events = Vec::with_capacity(spans.len());
    for &(position, first, last) in spans.iter().filter(|(_, _, last)| *last >= from) {
        let event = |at: Time| u64::from(at) << 32 | rule.leaf(position) as u64;
        events.push(event(first.max(from)) | BEGINS);
        if last != NEVER {
            events.push(event(last + 1));
        }
    }
    let (mut tally, mut rest, mut count) = (Tally::new(rule), &mut events[..], spans.len() / 4 + 1);
    // Many jobs fit early, so later events are sorted only when they are needed.
    while !rest.is_empty() {
        if count < rest.len() {
            rest.select_nth_unstable(count);
        }
        let (next, later) = rest.split_at_mut(count.min(rest.len()));
        next.sort_unstable();
        for event in &*next {
            let leaf = (event % BEGINS) as usize;
            if event & BEGINS == 0 {
                tally.remove(leaf);
            } else if tally.add(leaf) {
                return Some(((event >> 32) as Time, rule.group(leaf)));
            }
        }
        (rest, count) = (later, 2 * count);
    }
    None
}

/// The job's nodes, ascending. In each of its blocks these are the lightest ones, and among them those that come free last.
pub(super) fn choose(
    rule: &BlockRule,
    spans: &[Span],
    start: Time,
    group: usize,
    inventory: &Inventory,
) -> Option<Vec<u32>> {
    let serving = spans
        .iter()
        .filter(|(at, first, last)| rule.group(rule.leaf(*at)) == group && (*first..=*last).contains(&start));
    let mut nodes: Vec<(u32, Time)> = serving.map(|(position, first, _)| (*position, *first)).collect();
    nodes.sort_by_key(|(position, _)| rule.leaf(*position));
    let mut positions = Vec::new();
    for (cell, count) in cells(rule, &nodes, |_| false)? {
        let mut cell = cell.to_vec();
        if count < cell.len() {
            cell.select_nth_unstable_by_key(count, |&(at, first)| (inventory.node(at).weight, Reverse(first), at));
        }
        positions.extend(cell[..count].iter().map(|(position, _)| position));
    }
    positions.sort_unstable();
    Some(positions)
}
