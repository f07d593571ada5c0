//! Plans a start at which both the nodes and their watts are free.

use super::narrow::Headroom;
use crate::policy::watts::{Draw, Share};
use crate::resources::BitSet;
use crate::sched::class_plan::Opening;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::timeline::{NEVER, Time};

/// Planned starts times nodes of the cluster. After that, a job that waits for watts gets no estimate in this cycle.
const WATT_PLANNING_MAX: usize = 500_000;

impl Pool {
    /// `search` returns the earliest start from a time on, without some positions and regardless of watts.
    pub(in crate::sched) fn earliest_with_watts(
        &self,
        prepared: &Prepared,
        from: Time,
        search: impl Fn(&BitSet, Time) -> Option<Opening>,
    ) -> Option<Opening> {
        let first = search(&BitSet::default(), from)?;
        if self.short_budget(&self.planned_draw(prepared, &first), &prepared.span_from(first.start)).is_none() {
            return Some(first);
        }
        if self.watts.searches * self.nodes.len() > WATT_PLANNING_MAX {
            return None;
        }
        let nodes = &self.inventory.partitions.get(&prepared.scope.partition)?.positions;
        let with_shares = |opening: Opening| {
            let shares: Vec<Share> = self.planned_shares(&opening).collect();
            (opening, shares)
        };
        first_success(&self.times_from(first.start), |from| {
            let opening = search(&BitSet::default(), from)?;
            let start = opening.start;
            let again = |without: &BitSet| search(without, start).filter(|it| it.start == start).map(with_shares);
            let headroom = Headroom::new(self, self.consumer(prepared), prepared.span_from(start));
            headroom.narrow(nodes, with_shares(opening), again)
        })
    }

    /// The first time from `from` on at which `draw` is free for the time limit of `prepared`.
    pub(in crate::sched) fn earliest_for_draw(&self, prepared: &Prepared, draw: &Draw, from: Time) -> Option<Time> {
        let if_free = |at| self.short_budget(draw, &prepared.span_from(at)).is_none().then_some(at);
        if_free(from).or_else(|| first_success(&self.times_from(from), if_free))
    }

    pub(in crate::sched) fn planned_draw(&self, prepared: &Prepared, opening: &Opening) -> Draw {
        self.consumer(prepared).draw(self.planned_shares(opening))
    }

    fn planned_shares(&self, opening: &Opening) -> impl Iterator<Item = Share> {
        opening.nodes.iter().map(|(position, amounts)| self.share(*position, *amounts))
    }

    /// `from`, and the later times at which watts or nodes become free. Ascending.
    fn times_from(&self, from: Time) -> Vec<Time> {
        let periods = self.inventory.power.budgets.iter().map(|budget| budget.period.end);
        let all = self.watts.returns(self.now).chain(periods).chain(self.due.iter().map(|(at, _)| *at));
        let mut times: Vec<Time> = all.filter(|at| (from..NEVER).contains(at)).chain([from]).collect();
        times.sort();
        times.dedup();
        times
    }
}

/// Tries times in growing steps, and then bisects. So it may miss a short gap before a later plan or budget.
fn first_success<T>(times: &[Time], attempt: impl Fn(Time) -> Option<T>) -> Option<T> {
    let (mut least, mut enough, last) = (0usize, 0usize, times.len().checked_sub(1)?);
    let mut best = loop {
        match attempt(times[enough]) {
            Some(found) => break found,
            None if enough == last => return None,
            None => (least, enough) = (enough + 1, (2 * enough).clamp(1, last)),
        }
    };
    while least < enough {
        let middle = least.midpoint(enough);
        match attempt(times[middle]) {
            Some(found) => (best, enough) = (found, middle),
            None => least = middle + 1,
        }
    }
    Some(best)
}
