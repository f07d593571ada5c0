//! Finds the running jobs that end or are suspended so that a waiting one can start.
//!
//! As in Slurm, candidates are added in order until the job fits. Then the last one goes first, those on the chosen nodes
//! follow, and the search is repeated, so that fewer are hit. Only those on the job's nodes become victims,
//! and those whose watts it needs.
//!
//! What preempted jobs are leaving, and the cores of suspended ones, cost no further victim, so they are used first.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::Allocation;

use crate::policy::topology::blocked_by;
use crate::resources::BitSet;
use crate::resources::licenses::Licenses;
use crate::sched::availability::Precedence;
use crate::sched::candidates::{Candidate, Candidates, is_completing};
use crate::sched::contender::{Contender, LOOKS_PER_WORK};
use crate::sched::pool::{Fate, Pool, Running, Trial};
use crate::sched::start_now::Found;

/// Each try has so many times the candidates of the last one, until they are enough.
const GROWTH: usize = 16;

/// Where a job starts, and the jobs that have to be gone before. If there are none, it starts now.
pub(super) struct Room<'s> {
    pub(super) allocation: Allocation,
    pub(super) victims: Vec<&'s Running>,
}

/// The search for one waiting job.
pub(super) struct Search<'a, 's> {
    pool: &'a mut Pool,
    job: &'a Contender<'a>,
    precedence: Precedence,
    /// Jobs that make room in any case, by sluid.
    given: BTreeMap<u64, Candidate<'s>>,
    /// The nodes without these, and without planned starts of lower precedence.
    base: Trial,
    /// Nodes that the job could use or block.
    nodes: BitSet,
    work: &'a mut usize,
}

impl<'a, 's> Search<'a, 's> {
    /// It adds its cost to `work`.
    pub(super) fn new(pool: &'a mut Pool, job: &'a Contender<'a>, precedence: Precedence, work: &'a mut usize) -> Self {
        let own = || job.prepared.nodes(pool, &job.partition.positions);
        let nodes = own().chain(job.prepared.request.blocked_around(own(), &pool.inventory)).collect();
        Self { pool, job, precedence, given: BTreeMap::new(), base: Trial::new(), nodes, work }
    }

    /// `Err`: why preemption does not help.
    pub(super) fn run(self, all: &Candidates<'s>, leaving: &BTreeMap<u64, &'s Running>) -> Result<Room<'s>, Found> {
        let is_spared = |(running, _): &Candidate| self.job.spares(running);
        if !all.in_order.iter().any(is_spared) {
            return self.among(all, leaving);
        }
        let in_order = all.in_order.iter().copied().filter(|it| !is_spared(it)).collect();
        let others = Candidates { in_order, suspended: all.suspended.clone(), more_at_ms: all.more_at_ms };
        // The same demand of another user may fit.
        self.among(&others, leaving).map_err(|_| Found::None)
    }

    fn among(mut self, all: &Candidates<'s>, leaving: &BTreeMap<u64, &'s Running>) -> Result<Room<'s>, Found> {
        *self.work += (all.in_order.len() + all.suspended.len() + leaving.len()) / LOOKS_PER_WORK;
        let leaving = leaving.values().map(|job| (*job, Fate::Ends));
        self.give(all.suspended.iter().map(|job| (*job, Fate::Waits)).chain(leaving));
        let for_licenses = self.license_holders(all).ok_or(Found::TooFew(self.job.demand.licenses()))?;
        self.give(for_licenses.iter().map(|job| (*job, Fate::Ends)));
        let helps = |(job, _): &Candidate| common_nodes(job, &self.nodes) > 0;
        let fresh = all.in_order.iter().copied().filter(|(job, _)| !self.given.contains_key(&job.sluid));
        let mut chosen: Vec<Candidate> = fresh.filter(helps).collect();
        if chosen.is_empty() && for_licenses.is_empty() && !self.given.values().any(helps) {
            return Err(Found::TooFew(self.job.demand.licenses()));
        }
        let idle = self.pool.planned.iter().filter(|at| !self.pool.nodes[*at as usize].free.cores.is_empty());
        self.base = self.trial(positions(self.given.values()).chain(idle).collect(), &[]);
        let mut allocation = self.fewest(&mut chosen)?;
        let nodes = self.nodes_of(&allocation);
        let trial = self.trial(nodes.clone(), &chosen);
        self.job.prefer_idle_cores(self.pool, &trial, &mut allocation);
        let hit = chosen.iter().chain(self.given.values());
        let hit = hit.filter(|(job, fate)| *fate == Fate::Ends && common_nodes(job, &nodes) > 0).map(|(job, _)| *job);
        let mut seen = BTreeSet::new();
        let mut victims: Vec<_> = for_licenses.into_iter().chain(hit).filter(|job| seen.insert(job.sluid)).collect();
        let others = ending(self.given.values().chain(&chosen)).filter(|job| !seen.contains(&job.sluid));
        let holders = |pool: &mut Pool| pool.watt_holders(self.job.prepared, &allocation, others);
        let for_watts = self.pool.without_watts_of(victims.iter().copied(), self.precedence, holders);
        victims.extend(for_watts);
        Ok(Room { allocation, victims })
    }

    fn give(&mut self, jobs: impl Iterator<Item = Candidate<'s>>) {
        self.given.extend(jobs.map(|candidate| (candidate.0.sluid, candidate)));
    }

    /// The first jobs that have the missing licenses (`reclaim_licenses`). `None`: all of them have too few, or
    /// jobs that have ended by themselves are about to return enough.
    fn license_holders(&self, all: &Candidates<'s>) -> Option<Vec<&'s Running>> {
        let prepared = self.job.prepared;
        let own = prepared.scope.reservation;
        let mut missing = self.pool.licenses.missing(&prepared.request.licenses, own, prepared.time_limit_s);
        if !missing.is_empty() {
            let completing = self.pool.licenses.holders().filter(|job| is_completing(job, self.job.now_ms));
            for job in completing.filter(|job| job.reservation == own) {
                take_off(&mut missing, job);
            }
            if missing.is_empty() {
                return None;
            }
        }
        let fresh = all.in_order.iter().filter(|(job, _)| !self.given.contains_key(&job.sluid));
        let mut ending =
            self.given.values().chain(fresh).filter(|(job, fate)| *fate == Fate::Ends && job.reservation == own);
        let mut holders = Vec::new();
        while !missing.is_empty() {
            let (job, _) = ending.find(|(job, _)| job.licenses.keys().any(|name| missing.contains_key(name)))?;
            take_off(&mut missing, job);
            holders.push(*job);
        }
        Some(holders)
    }

    /// Keeps as few candidates as the order allows. Returns where the job starts without them.
    fn fewest(&mut self, chosen: &mut Vec<Candidate<'s>>) -> Result<Allocation, Found> {
        let settings = self.job.rules.settings;
        let mut allocation = self.cut(chosen)?;
        for round in 1..=settings.reorder_count as usize {
            if chosen.len() <= round {
                break;
            }
            chosen.rotate_right(1);
            if !settings.strict_order {
                let nodes = self.nodes_of(&allocation);
                chosen[round..].sort_by_cached_key(|(job, _)| Reverse(common_nodes(job, &nodes)));
            }
            allocation = self.cut(chosen)?;
        }
        Ok(allocation)
    }

    /// Keeps the first candidates, as many as are needed. Its cost grows with their number, not with that of all.
    fn cut(&mut self, chosen: &mut Vec<Candidate<'s>>) -> Result<Allocation, Found> {
        let (mut least, mut enough) = (0, 0);
        let mut allocation = loop {
            match self.find_without(&chosen[..enough]) {
                Found::Nodes(allocation) => break allocation,
                // The trial has only the nodes that serve this job.
                Found::TooFew(_) if enough == chosen.len() => return Err(Found::TooFew(*self.job.demand)),
                Found::None if enough == chosen.len() => return Err(Found::None),
                _ => (least, enough) = (enough + 1, (enough * GROWTH).clamp(1, chosen.len())),
            }
        };
        while least < enough {
            let middle = least.midpoint(enough);
            match self.find_without(&chosen[..middle]) {
                Found::Nodes(found) => (allocation, enough) = (found, middle),
                _ => least = middle + 1,
            }
        }
        chosen.truncate(enough);
        Ok(allocation)
    }

    fn find_without(&mut self, chosen: &[Candidate<'s>]) -> Found {
        let (job, mut trial) = (self.job, self.trial(positions(chosen.iter()).collect(), chosen));
        *self.work += 1 + job.partition.positions.len() / LOOKS_PER_WORK;
        self.pool.without_watts_of(ending(self.given.values().chain(chosen)), self.precedence, |pool| {
            pool.during(&mut self.base, |pool| job.find(pool, &mut trial, &job.partition.positions))
        })
    }

    /// These nodes, if the given and the chosen jobs make room.
    fn trial(&mut self, nodes: BitSet, chosen: &[Candidate<'s>]) -> Trial {
        let fates: BTreeMap<u64, Fate> = chosen.iter().map(|(job, fate)| (job.sluid, *fate)).collect();
        let fate = |job: &Running| {
            let given = || self.given.get(&job.sluid).map(|(_, fate)| fate);
            fates.get(&job.sluid).or_else(given).copied().unwrap_or(Fate::Stays)
        };
        let node = |at| (at, self.pool.try_node(at, &self.job.newcomer(0), Some(self.precedence), fate));
        let trial: Trial = nodes.iter().filter(|at| self.nodes.contains(*at)).map(node).collect();
        *self.work += trial.len();
        trial
    }

    fn nodes_of(&self, allocation: &Allocation) -> BitSet {
        self.pool.inventory.positions_in(allocation).chain(blocked_by(allocation, &self.pool.inventory)).collect()
    }
}

/// The licenses of this job are no longer missing.
fn take_off(missing: &mut Licenses, job: &Running) {
    missing.retain(|name, count| {
        *count = count.saturating_sub(job.licenses.get(name).copied().unwrap_or(0));
        *count > 0
    });
}

fn positions<'c, 's: 'c>(jobs: impl Iterator<Item = &'c Candidate<'s>>) -> impl Iterator<Item = u32> {
    jobs.flat_map(|(job, _)| job.positions.iter().chain(&job.blocked).copied())
}

fn ending<'c, 's: 'c>(
    jobs: impl Iterator<Item = &'c Candidate<'s>> + Clone,
) -> impl Iterator<Item = &'s Running> + Clone {
    jobs.filter(|(_, fate)| *fate == Fate::Ends).map(|(job, _)| *job)
}

fn common_nodes(job: &Running, nodes: &BitSet) -> usize {
    job.positions.iter().chain(&job.blocked).filter(|position| nodes.contains(**position)).count()
}
