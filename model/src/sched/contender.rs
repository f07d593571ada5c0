//! A waiting job that may take resources which running jobs have: it preempts them, or shares their cores.

use std::hash::{DefaultHasher, Hash, Hasher};

use muster_proto::durable::{Allocation, GresBinding};

use crate::config::PreemptType;
use crate::inventory::{Inventory, InventoryPartition, Unit};
use crate::policy::cores::{Newcomer, core_mates};
use crate::policy::preemption::{Party, PreemptRules};
use crate::resources::BitSet;
use crate::sched::availability::Precedence;
use crate::sched::demand::Demand;
use crate::sched::pool::{Pool, Running, Trial};
use crate::sched::prepared::Prepared;
use crate::sched::queue::Scope;
use crate::sched::start_now::Found;

/// A search of so many nodes or jobs takes about as long as one node of a trial, the unit of work.
pub(super) const LOOKS_PER_WORK: usize = 50;

/// The same for jobs that may take the same resources from others: scope, [`kind`], and the priority if it matters.
pub(super) type ContenderKey = (Scope, u64, u32);

/// See the module.
#[derive(Clone, Copy)]
pub(super) struct Contender<'a> {
    pub(super) prepared: &'a Prepared,
    pub(super) partition: &'a InventoryPartition,
    pub(super) demand: &'a Demand,
    pub(super) rules: PreemptRules<'a>,
    pub(super) priority: u32,
    pub(super) now_ms: u64,
}

impl Contender<'_> {
    pub(super) fn party(&self) -> Party<'_> {
        let (qos, is_external) = (&self.prepared.class.qos, self.prepared.class.request.external);
        Party { qos, partition: &self.partition.rules, priority: self.priority, is_external }
    }

    /// `--exclusive=user` prevents preemption between users, unless the running job has whole nodes.
    pub(super) fn spares(&self, running: &Running) -> bool {
        let request = &self.prepared.request;
        let is_for_one_user = running.user_exclusive || (request.user_exclusive && !request.whole);
        let is_of_other_user = running.user != self.prepared.class.user;
        is_for_one_user && is_of_other_user && !running.whole_nodes
    }

    pub(super) fn key(&self) -> ContenderKey {
        let priority = if self.rules.compares_priorities(self.party()) { self.priority } else { 0 };
        (self.prepared.scope.clone(), self.demand.contender, priority)
    }

    /// The job, if it accepts so many others on each of its cores.
    pub(super) fn newcomer(&self, mates: u32) -> Newcomer<'_> {
        Newcomer { rules: self.rules, party: self.party(), mates, reservation: self.prepared.scope.reservation }
    }

    /// Where it could start during the trial.
    pub(super) fn find(&self, pool: &mut Pool, trial: &mut Trial, among: &[u32]) -> Found {
        pool.during(trial, |pool| pool.find_accepted((self.prepared, self.partition), self.demand, among, self.now_ms))
    }

    /// Moves the job to those cores of the trial that the fewest jobs have, unless its tasks are bound to sockets or devices.
    pub(super) fn prefer_idle_cores(&self, pool: &Pool, trial: &Trial, allocation: &mut Allocation) {
        let request = &self.prepared.request;
        let is_bound = request.tasks_per_socket != u32::MAX || request.gres_binding == GresBinding::Enforced;
        if request.select.unit == Unit::Socket || is_bound || request.core_spec.is_some() {
            return;
        }
        for part in &mut allocation.nodes {
            let tried = pool.inventory.position_of(part.node).and_then(|position| trial.get_key_value(&position));
            let Some((position, node)) = tried else { continue };
            if request.core_limits.hold_on(&pool.inventory.node_type(*position).total) {
                continue;
            }
            let (loads, chosen) = (pool.core_loads(*position), BitSet::from_bytes(&part.cores));
            let mut open: Vec<u32> = node.free.cores.iter().collect();
            open.sort_by_key(|core| (loads.of(*core), !chosen.contains(*core)));
            part.cores = open.into_iter().take(chosen.len() as usize).collect::<BitSet>().to_bytes().into();
        }
    }
}

/// See [`Precedence`].
pub(super) fn precedence(rules: PreemptRules<'_>, prepared: &Prepared, inventory: &Inventory) -> Precedence {
    let partition = inventory.partitions.get(&prepared.scope.partition).filter(|_| rules.settings.is_on());
    let is_external = prepared.class.request.external;
    let party = partition.map(|it| Party { qos: &prepared.class.qos, partition: &it.rules, priority: 0, is_external });
    let party =
        party.filter(|party| !prepared.class.request.is_test && rules.may_preempt(*party, inventory.lowest_tier()));
    party.map_or(Precedence::Plain, |party| Precedence::Rank(rules.rank(party)))
}

/// The same for jobs of a partition that may take the same resources from others; 0: the job takes only what is free.
pub(super) fn kind(rules: PreemptRules<'_>, prepared: &Prepared, partition: &InventoryPartition, pool: &Pool) -> u64 {
    let preempts = precedence(rules, prepared, &pool.inventory) != Precedence::Plain;
    let mates = core_mates(&prepared.class.request, &partition.rules);
    if !preempts && mates == 0 {
        return 0;
    }
    let mut kind = DefaultHasher::new();
    (mates, (preempts && rules.settings.kind == PreemptType::Qos).then_some(&prepared.class.qos)).hash(&mut kind);
    kind.finish().max(1)
}
