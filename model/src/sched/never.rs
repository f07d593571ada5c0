//! Jobs that the usable nodes of a partition could not run even if they were idle, and why.

use std::collections::BTreeMap;

use muster_dialect::state::Reason;

use crate::inventory::InventoryPartition;
use crate::placement::{choice, idle};
use crate::sched::demand::Demand;
use crate::sched::known::DEMANDS_MAX;
use crate::sched::pending_reason::PendingReason;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::queue::{Scope, Turn};

/// Slurm's text if the nodes would be suitable but are not up.
pub const NODES_DOWN: &str =
    "Nodes required for job are DOWN, DRAINED or reserved for jobs in higher priority partitions";
/// Classes that are remembered.
const KNOWN_MAX: usize = 10_000;

/// See the module. Valid until a node becomes usable or unusable.
#[derive(Clone, Debug, Default)]
pub(super) struct Never {
    /// By class, and by number of the partition.
    classes: BTreeMap<(u64, usize), PendingReason>,
    /// Too few nodes have so much in all.
    demands: BTreeMap<Scope, Vec<Demand>>,
}

impl Never {
    pub(super) fn reason(&self, class: u64, partition: usize) -> Option<&PendingReason> {
        self.classes.get(&(class, partition))
    }

    pub(super) fn has_demand(&self, scope: &Scope, demand: &Demand) -> bool {
        self.demands.get(scope).is_some_and(|known| known.iter().any(|other| demand.is_beyond(other)))
    }

    /// Remembers a class. Returns the reason.
    pub(super) fn add(
        &mut self,
        pool: &Pool,
        turn: Turn,
        prepared: &Prepared,
        partition: &InventoryPartition,
    ) -> PendingReason {
        let mut demand = turn.place.demand.anywhere();
        demand.length = 0;
        let is_large = |at: &&u32| pool.nodes[**at as usize].usable && demand.each.fit(pool.total(**at));
        let has_enough = partition.positions.iter().filter(is_large).count() >= demand.nodes as usize;
        let known = self.demands.entry(prepared.scope.clone()).or_default();
        if !has_enough && !known.iter().any(|it| demand.is_beyond(it)) {
            known.retain(|other| !other.is_beyond(&demand));
            if known.len() < DEMANDS_MAX {
                known.push(demand);
            }
        }
        let reason = why_never(pool, prepared, partition);
        if self.classes.len() < KNOWN_MAX {
            self.classes.insert((turn.class, turn.place.number), reason.clone());
        }
        reason
    }
}

pub(super) fn why_never(pool: &Pool, prepared: &Prepared, partition: &InventoryPartition) -> PendingReason {
    let mut paused = pool.paused.positions(prepared.class.user, &pool.inventory);
    paused.retain(|position| partition.rules.nodes.contains(&pool.inventory.node(*position).index));
    if !paused.is_empty() {
        return PendingReason::unavailable(&pool.inventory.fold(paused));
    }
    let request = &prepared.request;
    let all = idle::idle_candidates(request, &pool.inventory, partition, &prepared.capacities);
    if request.switches != 0 {
        return PendingReason::of(Reason::Resources);
    }
    if choice::choose(request, &pool.inventory, &all).is_none() {
        return PendingReason::of(if request.has_extra_constraint {
            Reason::Constraints
        } else {
            Reason::BadConstraints
        });
    }
    let unusable = |position: &u32| !pool.nodes[*position as usize].usable;
    let mut missing: Vec<u32> = request.required.iter().copied().filter(unusable).collect();
    if missing.is_empty() {
        missing = all.iter().map(|(position, _)| *position).filter(unusable).collect();
    }
    // Slurm names the nodes if the job requested them by name or feature, or if no suitable one is usable.
    let named =
        !request.required.is_empty() || request.constraint.names().next().is_some() || missing.len() == all.len();
    if named {
        PendingReason::unavailable(&pool.inventory.fold(missing))
    } else {
        PendingReason { detail: NODES_DOWN.to_owned(), ..PendingReason::of(Reason::Resources) }
    }
}
