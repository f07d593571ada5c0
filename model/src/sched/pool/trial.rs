//! Nodes as they would be if running jobs made room. A trial replaces only the nodes that differ, and only for the time
//! of a search, so that the usual search for nodes works on it.

use std::collections::BTreeMap;

use super::{Part, Pool, PoolNode, Running};
use crate::inventory::InventoryPartition;
use crate::policy::cores::{CoreLoads, Newcomer, Tenant};
use crate::policy::reserved::Stay;
use crate::policy::{Extent, allocation};
use crate::resources::{BitSet, NodeFree};
use crate::sched::availability::Precedence;
use crate::sched::demand::Demand;
use crate::sched::prepared::Prepared;
use crate::sched::start_now::Found;

/// What happens to a running job in a trial.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::sched) enum Fate {
    /// It goes on.
    Stays,
    /// It is suspended, if the rules allow that.
    Waits,
    /// It is gone.
    Ends,
}

/// The nodes that differ, by position.
pub(in crate::sched) type Trial = BTreeMap<u32, PoolNode>;

impl Pool {
    /// A node on which all cores are free that `newcomer` may take. `keep`: see `Availability::forget_plans`.
    pub(in crate::sched) fn try_node(
        &self,
        position: u32,
        newcomer: &Newcomer<'_>,
        keep: Option<Precedence>,
        fate: impl Fn(&Running) -> Fate,
    ) -> PoolNode {
        let real = &self.nodes[position as usize];
        let staying: Vec<&Part> = real.parts.iter().filter(|part| fate(&part.job) != Fate::Ends).collect();
        let open = newcomer.open_cores(staying.iter().map(|Part { job, allocation, .. }| Tenant {
            party: job.party(&self.inventory),
            cores: &allocation.cores,
            mates: job.core_mates,
            reservation: job.reservation,
            can_wait: job.is_settled() && fate(job) == Fate::Waits,
        }));
        let parts: Vec<Part> = staying.into_iter().map(|part| self.without(part, &open)).collect();
        let free = NodeFree::beside(&self.inventory.node_type(position).total, parts.iter().map(|it| &it.allocation));
        let blockers = real.blockers.iter().filter(|job| fate(job) != Fate::Ends).cloned().collect();
        let mut node = PoolNode {
            free,
            parts,
            blockers,
            common: real.common.clone(),
            reserved: real.reserved.clone(),
            reservations: real.reservations.clone(),
            ..*real
        };
        node.forget_plans(keep);
        self.derive(position, &mut node);
        node
    }

    fn without(&self, part: &Part, open: &BitSet) -> Part {
        let (mut rest, mut cores) = (part.allocation.clone(), BitSet::from_bytes(&part.allocation.cores));
        cores.subtract(open);
        rest.cores = cores.to_bytes().into();
        let extent = Extent::of(&part.allocation.cores, part.job.whole_nodes, open);
        Part { extent, ..Part::new(part.job.clone(), rest, &self.counted) }
    }

    /// Runs `search` with the nodes of the trial in place of the real ones.
    pub(in crate::sched) fn during<T>(&mut self, trial: &mut Trial, search: impl FnOnce(&mut Self) -> T) -> T {
        self.swap(trial);
        let found = search(self);
        self.swap(trial);
        found
    }

    fn swap(&mut self, trial: &mut Trial) {
        trial.iter_mut().for_each(|(position, node)| std::mem::swap(&mut self.nodes[*position as usize], node));
    }

    /// Where the job can start on the nodes `among`, checked by the rules of apply.
    pub(in crate::sched) fn find_accepted(
        &self,
        (prepared, partition): (&Prepared, &InventoryPartition),
        demand: &Demand,
        among: &[u32],
        now_ms: u64,
    ) -> Found {
        let own = self.reservations.by_id(prepared.scope.reservation).map(|it| &**it);
        let stay = Stay::new(own, now_ms, prepared.time_limit_s);
        let is_refused =
            |it: &_| allocation::accepts(&prepared.class, partition, &self.inventory, it, &stay, self).is_err();
        match self.find(prepared, demand, among) {
            Found::Nodes(allocation) if is_refused(&allocation) => Found::None,
            found => found,
        }
    }

    /// The number of jobs on each core of a node.
    pub(in crate::sched) fn core_loads(&self, position: u32) -> CoreLoads {
        let mut loads = CoreLoads::default();
        self.nodes[position as usize].parts.iter().for_each(|it| loads.add(&BitSet::from_bytes(&it.allocation.cores)));
        loads
    }
}
