//! Finds nodes for a job that requests or prefers features of helpers.conf.

use muster_proto::durable::Allocation;

use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::start_now::Found;

/// Added to the weight of a node that has to change, so that it comes after the others.
const CHANGE_WEIGHT: u32 = 1 << 31;

impl Pool {
    /// `plain` is the result of the search that ignores which features are active.
    pub(super) fn find_with_features(&self, prepared: &Prepared, open: &[u32], plain: Found) -> Found {
        let request = &prepared.request;
        let may_change = request.may_change_features && !prepared.class.delays_boot;
        let best = |sets: &[Vec<String>]| {
            let first = |changes| sets.iter().find_map(|set| self.find_with_set(prepared, open, set, changes));
            first(false).or_else(|| may_change.then(|| first(true))?)
        };
        match best(&request.preferred_sets).or_else(|| best(&request.constraint.sets)) {
            Some(allocation) => Found::Nodes(allocation),
            None if request.constraint.sets.is_empty() => plain,
            None => Found::None,
        }
    }

    /// `changes`: also on nodes that have to activate a feature. These have no job, and none is planned meanwhile.
    fn find_with_set(&self, prepared: &Prepared, open: &[u32], set: &[String], changes: bool) -> Option<Allocation> {
        let (helpers, until) = (self.inventory.helpers.as_ref()?, self.now.saturating_add(prepared.time_limit_s));
        let is_ready = |at: u32| self.inventory.node_type(at).has_active(set);
        let can_change = |at: u32| {
            self.nodes[at as usize].occupants().is_empty()
                && self.inventory.node_type(at).offers(set)
                && !prepared.availability(self, at).is_planned_before(until)
        };
        let rank = |at: u32| {
            let (weight, sleep_rank) = self.rank(at);
            (if is_ready(at) { weight } else { weight.saturating_add(CHANGE_WEIGHT) }, sleep_rank)
        };
        let usable = prepared.nodes(self, open).filter(|at| self.nodes[*at as usize].usable);
        let nodes = usable.filter(|at| is_ready(*at) || (changes && can_change(*at)));
        let mut candidates: Vec<_> = nodes.filter_map(|at| Some((at, self.capacity(prepared, at, until)?))).collect();
        candidates.sort_by_cached_key(|(at, _)| rank(*at));
        let features = set.iter().filter(|name| helpers.changeable.contains(*name)).cloned().collect();
        Some(Allocation { features, ..self.allocate(prepared, candidates, until, rank)? })
    }

    /// Whether one of its nodes has to activate a feature.
    pub(super) fn changes_features(&self, allocation: &Allocation) -> bool {
        let mut positions = allocation.nodes.iter().filter_map(|part| self.inventory.position_of(part.node));
        !allocation.features.is_empty()
            && positions.any(|at| !self.inventory.node_type(at).has_active(&allocation.features))
    }
}
