//! `--exclusive=topo`: such a job starts only in leaves without jobs, and blocks all their nodes until it ends.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Pool, Running, expected};
use crate::resources::BitSet;
use crate::sched::availability::{Planned, Precedence};
use crate::sched::prepared::Prepared;
use crate::sched::timeline::{NEVER, Span, Time};

/// First and last start times.
type Starts = Vec<(Time, Time)>;

impl Pool {
    /// Replaces the nodes that a job blocks, or that a plan has blocked under its sluid. Returns whether some became free.
    pub(in crate::sched) fn put_blocker(&mut self, sluid: u64, job: Option<&Arc<Running>>) -> bool {
        let before = self.blocked.remove(&sluid).unwrap_or_default();
        for position in &before {
            self.nodes[*position as usize].blockers.retain(|job| job.sluid != sluid);
        }
        job.into_iter().for_each(|job| self.block(job));
        let kept: BitSet = job.iter().flat_map(|job| &job.blocked).copied().collect();
        let freed: Vec<u32> = before.into_iter().filter(|position| !kept.contains(*position)).collect();
        freed.iter().for_each(|position| self.update(*position));
        !freed.is_empty()
    }

    pub(super) fn block(&mut self, job: &Arc<Running>) {
        for position in &job.blocked {
            self.blocked.entry(job.sluid).or_default().push(*position);
            self.nodes[*position as usize].blockers.push(job.clone());
            self.update(*position);
        }
    }

    /// Keeps the nodes free that a job on `positions` will block.
    pub(in crate::sched) fn plan_blocked(
        &mut self,
        prepared: &Prepared,
        positions: impl Iterator<Item = u32>,
        span: (Time, Time),
        precedence: Precedence,
    ) {
        for position in prepared.request.blocked_around(positions, &self.inventory) {
            let plan = Planned { span, amounts: self.total(position), capped_cpus: 0, precedence };
            self.plan(position, prepared.scope.reservation, plan);
        }
    }

    /// Whether the job can have the leaves of all these nodes now, if it needs them.
    pub(in crate::sched) fn are_leaves_free(&self, prepared: &Prepared, positions: &[u32]) -> bool {
        self.in_free_leaves(prepared, positions).len() == positions.len()
    }

    /// The nodes for which that holds.
    pub(in crate::sched) fn in_free_leaves<'a>(&self, prepared: &Prepared, positions: &'a [u32]) -> Cow<'a, [u32]> {
        if prepared.request.exclusive_topology.is_none() {
            return Cow::Borrowed(positions);
        }
        let mut spans = positions.iter().map(|position| (*position, self.now, self.now)).collect();
        self.keep_starts_in_free_leaves(prepared, &mut spans);
        spans.into_iter().map(|(position, ..)| position).collect()
    }

    /// Cuts the spans to the times at which the job can have the whole leaf of the node, if it needs that.
    pub(in crate::sched) fn keep_starts_in_free_leaves(&self, prepared: &Prepared, spans: &mut Vec<Span>) {
        if prepared.request.exclusive_topology.is_none() {
            return;
        }
        let mut by_leaf = BTreeMap::new();
        for (position, first, last) in std::mem::take(spans) {
            let leaf = prepared.request.topology.as_ref().map(|it| it.members(it.leaf_of[position as usize]));
            let leaf = leaf.filter(|members| !members.is_empty()).unwrap_or(std::slice::from_ref(&position));
            let starts = by_leaf.entry(leaf[0]).or_insert_with(|| self.idle_starts(prepared, leaf));
            spans.extend(within(starts, first, last).map(|(first, last)| (position, first, last)));
        }
    }

    /// When all these nodes are idle for the length of the job. One that is out of service only has to be without jobs.
    fn idle_starts(&self, prepared: &Prepared, positions: &[u32]) -> Starts {
        let parts = positions.iter().flat_map(|position| &self.nodes[*position as usize].parts);
        let mut starts = vec![(parts.map(|part| expected(part.job.end(), self.now)).max().unwrap_or(0), NEVER)];
        for &position in positions.iter().filter(|at| self.nodes[**at as usize].usable && self.may_fall(**at)) {
            let before = std::mem::take(&mut starts);
            let keep = |first, last| starts.extend(within(&before, first, last));
            prepared.availability(self, position).starts(self.total(position), prepared.time_limit_s, keep);
        }
        starts
    }
}

fn within(starts: &[(Time, Time)], first: Time, last: Time) -> impl Iterator<Item = (Time, Time)> {
    starts.iter().map(move |it| (it.0.max(first), it.1.min(last))).filter(|(first, last)| first <= last)
}
