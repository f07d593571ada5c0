//! What cycles have found out since something became free the last time. Until then, free resources only decrease: who
//! could not start cannot start now, and planned starts stay as they are.

use std::collections::{BTreeMap, BTreeSet};

use crate::inventory::InventoryPartition;
use crate::resources::BitSet;
use crate::sched::contest::Contest;
use crate::sched::demand::Demand;
use crate::sched::plan_shares::PlanShares;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::queue::{Position, Scope, Turn};

/// Demands that are remembered for each scope.
pub(super) const DEMANDS_MAX: usize = 256;

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct Known {
    /// See [`Pool::open_nodes`].
    scopes: BTreeMap<Scope, Vec<u32>>,
    /// Too few nodes have so much free.
    too_high: BTreeMap<Scope, Vec<Demand>>,
    /// Classes that cannot start any more jobs in their partition of this number.
    pub(super) full: BTreeSet<(u64, usize)>,
    /// The same because of a limit of their association or QOS.
    pub(super) at_limit: BTreeSet<(u64, usize)>,
    /// The classes of `at_limit` that `assoc_limit_stop` has dealt with.
    pub(super) stopped: BTreeSet<(u64, usize)>,
    /// Classes whose further jobs have to wait, and get no planned start.
    pub(super) unplanned: BTreeSet<(u64, usize)>,
    /// Jobs of each user that seemed to fit, and did not.
    pub(super) misfits: BTreeMap<u32, u32>,
    /// Jobs with a planned start.
    pub(super) planned: BTreeSet<u64>,
    /// Their number by owner.
    pub(super) shares: PlanShares,
    /// Nodes that were looked at to plan heterogeneous jobs.
    pub(super) het_work: usize,
    /// The number of jobs for which nodes are kept free, by scope.
    pub(super) reserved: BTreeMap<Scope, u32>,
    /// The last job with a planned start, if no other one gets one.
    pub(super) last: Option<Position>,
    /// The same for scopes in which no other one gets one.
    pub(super) last_in: BTreeMap<Scope, Position>,
    /// Nodes that a job waits for. Who starts there before it, is backfilled.
    pub(super) awaited: BitSet,
    /// Scopes of which all nodes are awaited.
    awaited_whole: BTreeSet<Scope>,
    /// About jobs that may preempt others or share their cores.
    pub(super) contest: Contest,
}

impl Known {
    /// Whether a job waits for nodes that it may get later.
    pub(super) fn has_plans(&self) -> bool {
        !self.awaited.is_empty()
    }

    /// Whether planned starts stay as they are although this job has come.
    pub(super) fn stands_before(&self, new: &Turn) -> bool {
        let last = [self.last.as_ref(), self.last_in.get(&new.place.scope)];
        last.into_iter().flatten().any(|last| new.position > *last)
    }

    /// Only estimates were planned since then, so the next plan begins anew.
    pub(super) fn forget_last(&mut self) {
        (self.last, self.last_in) = (None, BTreeMap::new());
    }

    /// The open nodes of a scope. They may be full by now.
    pub(super) fn open_nodes(&mut self, pool: &Pool, scope: &Scope, partition: &InventoryPartition) -> &[u32] {
        if !self.scopes.contains_key(scope) {
            self.scopes.insert(scope.clone(), pool.open_nodes(partition));
        }
        &self.scopes[scope]
    }

    pub(super) fn is_too_high(&self, scope: &Scope, demand: &Demand) -> bool {
        self.too_high.get(scope).is_some_and(|known| known.iter().any(|other| demand.is_beyond(other)))
    }

    pub(super) fn add_too_high(&mut self, scope: &Scope, demand: Demand) {
        let known = self.too_high.entry(scope.clone()).or_default();
        known.retain(|other| !other.is_beyond(&demand));
        if known.len() < DEMANDS_MAX {
            known.push(demand);
        }
    }

    /// Whether an earlier job waits for one of its nodes.
    pub(super) fn is_behind(&self, pool: &Pool, prepared: &Prepared, partition: &InventoryPartition) -> bool {
        self.awaited_whole.contains(&prepared.scope)
            || prepared.nodes(pool, &partition.positions).any(|position| self.awaited.contains(position))
    }

    /// A job waits for the nodes that it named, or else for any of its partition.
    pub(super) fn await_nodes(&mut self, pool: &Pool, prepared: &Prepared, partition: &InventoryPartition) {
        // `withhold_awaited` reaches only the scopes that are known.
        self.open_nodes(pool, &prepared.scope, partition);
        if prepared.names_its_nodes() || self.awaited_whole.insert(prepared.scope.clone()) {
            prepared.nodes(pool, &partition.positions).for_each(|position| self.awaited.insert(position));
        }
    }

    /// Later jobs may not start on nodes that an earlier job waits for.
    pub(super) fn withhold_awaited(&mut self) {
        for open in self.scopes.values_mut() {
            open.retain(|position| !self.awaited.contains(*position));
        }
    }
}
