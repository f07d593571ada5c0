//! When and where jobs of a class could start in one partition, if all running jobs use their whole time limit.
//!
//! This looks at every node of the partition. So it is kept between cycles when each node could first serve, and updated
//! only for the nodes that changed.

use std::cmp::Reverse;
use std::sync::Arc;

use crate::inventory::InventoryPartition;
use crate::sched::amounts::Amounts;
use crate::sched::block_plan;
use crate::sched::partition_cap::PartitionCap;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::shape::Shape;
use crate::sched::timeline::{NEVER, Span, Time};

/// Times that are tried if a job needs both nodes and licenses.
const TRIES_MAX: usize = 100;

/// A possible start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Opening {
    pub(super) start: Time,
    /// Node positions, ascending, with what the job needs there.
    pub(super) nodes: Vec<(u32, Amounts)>,
}

/// See the module.
#[derive(Clone, Debug)]
pub(super) struct ClassPlan {
    pub(super) prepared: Arc<Prepared>,
    shape: Option<Shape>,
    /// The number of node changes that are known.
    changes: u64,
    /// By position: the first time at which the node has enough free resources, without planned starts. 0: now.
    ready: Vec<Time>,
}

impl ClassPlan {
    pub(super) fn new(prepared: Arc<Prepared>) -> Self {
        Self { prepared, shape: None, changes: 0, ready: Vec::new() }
    }

    /// Brings it up to date. Returns whether the usable nodes could run such a job if they were idle.
    pub(super) fn update(&mut self, pool: &Pool, partition: &InventoryPartition) -> bool {
        let shape = Shape::of(pool, &self.prepared, &partition.positions);
        let changed = pool.changed_since(self.changes).filter(|_| self.shape == shape);
        self.changes = pool.change_count();
        self.shape = shape;
        let Some(shape) = &self.shape else { return false };
        let time = |position: u32| {
            let Some(need) = shape.need(pool, position) else { return NEVER };
            let allowed = PartitionCap::of(pool, &self.prepared, position).map_or(0, |cap| cap.first_with(need));
            allowed.max(self.prepared.availability(pool, position).first_with(need))
        };
        let Some(changed) = changed else {
            self.ready = vec![NEVER; pool.nodes.len()];
            for position in self.prepared.nodes(pool, &partition.positions) {
                self.ready[position as usize] = time(position);
            }
            return true;
        };
        let in_partition = |position| partition.rules.nodes.contains(&pool.inventory.node(position).index);
        for &position in changed {
            if in_partition(position) && self.prepared.serves(pool, position) {
                self.ready[position as usize] = time(position);
            }
        }
        true
    }

    /// The earliest start from `from` on, of a job that cannot start now. If the amounts that it needs are free already,
    /// but not in a way that serves the job, it has to wait for idle nodes.
    pub(super) fn earliest(&self, pool: &Pool, from: Time) -> Option<Opening> {
        let shape = self.shape.as_ref()?;
        let opening = self.search(pool, shape, |position, at| (position, at), from)?;
        if opening.start != pool.now {
            return Some(opening);
        }
        let idle = shape.idle(pool);
        let when_idle = |position: u32, _| {
            let need = idle.need(pool, position);
            (position, need.map_or(NEVER, |need| self.prepared.availability(pool, position).first_with(need)))
        };
        self.search(pool, &idle, when_idle, pool.now + 1)
    }

    fn search(
        &self,
        pool: &Pool,
        shape: &Shape,
        ready: impl Fn(u32, Time) -> (u32, Time),
        from: Time,
    ) -> Option<Opening> {
        pool.earliest_with_watts(&self.prepared, from, |without, from| {
            let ready = |position, at| if without.contains(position) { (position, NEVER) } else { ready(position, at) };
            self.search_nodes(pool, shape, ready, from)
        })
    }

    fn search_nodes(
        &self,
        pool: &Pool,
        shape: &Shape,
        ready: impl Fn(u32, Time) -> (u32, Time),
        from: Time,
    ) -> Option<Opening> {
        let (licenses, length) = (&self.prepared.request.licenses, self.prepared.time_limit_s);
        let serving = (0..).zip(self.ready.iter().copied()).filter(|(_, at)| *at != NEVER);
        let mut spans = Spans { list: Vec::new() };
        for (position, at) in serving.map(|(position, at)| ready(position, at)).filter(|(_, at)| *at != NEVER) {
            if !pool.may_fall(position) {
                spans.list.push((position, at, NEVER));
            } else if let Some(need) = shape.need(pool, position) {
                let add =
                    |first: Time, last| spans.list.extend((at <= last).then_some((position, first.max(at), last)));
                self.prepared.availability(pool, position).starts(need, length, add);
            }
        }
        pool.keep_starts_in_free_leaves(&self.prepared, &mut spans.list);
        let rule =
            if let Shape::Even(nodes @ 2.., _) = shape { self.prepared.request.block_rule(*nodes) } else { None };
        let mut from = from;
        for _ in 0..TRIES_MAX {
            let (start, group) = match &rule {
                Some(rule) => block_plan::first_start(rule, &spans.list, from)?,
                None => (spans.first_with(shape.count(), from)?, 0),
            };
            from = pool.licenses.earliest(licenses, self.prepared.scope.reservation, start, length)?;
            if from == start {
                let positions = match &rule {
                    Some(rule) => block_plan::choose(rule, &spans.list, start, group, &pool.inventory)?,
                    None => spans.choose(pool, start, shape.count()),
                };
                let need = |position| Some((position, shape.need(pool, position)?));
                return Some(Opening { start, nodes: positions.into_iter().filter_map(need).collect() });
            }
        }
        None
    }
}

/// Nodes that could serve a job.
struct Spans {
    list: Vec<Span>,
}

impl Spans {
    /// The first time from `from` on at which `count` nodes serve.
    fn first_with(&self, count: usize, from: Time) -> Option<Time> {
        let later = || self.list.iter().filter(|(_, _, last)| *last >= from);
        let mut begins: Vec<Time> = later().map(|(_, first, _)| from.max(*first)).collect();
        let mut ends: Vec<Time> = later().map(|(_, _, last)| *last).filter(|last| *last != NEVER).collect();
        // By then enough nodes serve, even if all that end have ended.
        let enough = count + ends.len();
        if begins.len() > enough {
            begins.select_nth_unstable(enough);
            begins.truncate(enough);
        }
        begins.sort_unstable();
        ends.sort_unstable();
        let mut ended = 0;
        (1..).zip(&begins).find_map(|(begun, at)| {
            while ends.get(ended).is_some_and(|end| end < at) {
                ended += 1;
            }
            (begun >= count + ended).then_some(*at)
        })
    }

    /// The lightest nodes that serve then, and among them those that come free last. Ascending.
    fn choose(self, pool: &Pool, start: Time, count: usize) -> Vec<u32> {
        let serve = self.list.into_iter().filter(|(_, first, last)| (*first..=*last).contains(&start));
        let rank = |(position, first, _)| (pool.inventory.node(position).weight, Reverse(first), position);
        let mut serve: Vec<_> = serve.map(rank).collect();
        if serve.len() > count {
            serve.select_nth_unstable(count);
            serve.truncate(count);
        }
        let mut positions: Vec<u32> = serve.into_iter().map(|(_, _, position)| position).collect();
        positions.sort_unstable();
        positions
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_earliest_start_is_that_found_by_trying_each_second(
            spans in prop::collection::vec((0u32..60, 0u32..60, any::<bool>()), 0..12),
            count in 1usize..6,
            from in 0u32..50,
        ) {
            let span = |(at, (first, length, ends)): (u32, (Time, Time, bool))| {
                (at, first, if ends { first + length } else { NEVER })
            };
            let spans = Spans { list: (0..).zip(spans).map(span).collect() };
            let serve = |at: Time| spans.list.iter().filter(|(_, first, last)| (*first..=*last).contains(&at)).count();
            prop_assert_eq!(spans.first_with(count, from), (from..200).find(|at| serve(*at) >= count));
        }
    }
}
