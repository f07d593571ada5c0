//! The part of a cycle for jobs that find nothing free, and may preempt others or share their cores.
//!
//! All such jobs are considered, wherever they are in the queue. A job suspends others rather than share cores, and shares
//! cores rather than end others. The work of a cycle is bounded; the next cycle goes on from there.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::state::Reason;
use muster_proto::durable::{Claim, Preempt};

use super::{Cycle, MayFit};
use crate::cluster::{PREEMPTS_MAX, VICTIMS_MAX};
use crate::inventory::InventoryPartition;
use crate::policy::cores::most_core_mates;
use crate::resources::BitSet;
use crate::sched::availability::Precedence;
use crate::sched::candidates::{Candidates, RunningJobs};
use crate::sched::contender::{Contender, ContenderKey, LOOKS_PER_WORK, precedence};
use crate::sched::contest::Contest;
use crate::sched::demand::Demand;
use crate::sched::pending_reason::PendingReason;
use crate::sched::pool::{Fate, Pool, Running};
use crate::sched::preempt::{Room, Search};
use crate::sched::prepared::Prepared;
use crate::sched::queue::{ClassQueue, Order, Place, Queue, Scope, Skip, Turn};
use crate::sched::share::SharedCores;
use crate::sched::standing::Job;
use crate::sched::start_now::Found;

/// Nodes that one cycle tries out for preemption and sharing. After that it begins no further search.
const TRIED_NODES_MAX: usize = 100_000;

/// What one cycle needs for these jobs. Nothing is computed before the first of them is considered.
pub(super) struct Contention<'s> {
    pub(super) running: &'s BTreeMap<u64, Arc<Running>>,
    pub(super) claims: &'s BTreeMap<u64, Claim>,
    ordinary_priorities: &'s BTreeMap<u64, u32>,
    /// The unit of priorities in the queue.
    scale: i64,
    arranged: Option<RunningJobs<'s>>,
    candidates: BTreeMap<ContenderKey, Candidates<'s>>,
    shared: SharedCores,
    work: usize,
}

impl<'s> Contention<'s> {
    pub(super) fn new(
        running: &'s BTreeMap<u64, Arc<Running>>,
        claims: &'s BTreeMap<u64, Claim>,
        ordinary_priorities: &'s BTreeMap<u64, u32>,
        scale: i64,
    ) -> Self {
        Self {
            running,
            claims,
            ordinary_priorities,
            scale,
            arranged: None,
            candidates: BTreeMap::new(),
            shared: SharedCores::default(),
            work: 0,
        }
    }

    /// The priority of a waiting job that preemption compares.
    pub(super) fn priority(&self, turn: Turn) -> u32 {
        let queued = || u32::try_from((turn.position.1.priority.0 / self.scale.max(1)).max(1)).unwrap_or(u32::MAX);
        let own = || self.ordinary_priorities.get(&turn.sluid).copied().unwrap_or_else(queued);
        self.claims.get(&turn.sluid).map_or_else(own, |claim| claim.priority)
    }

    /// Room for the job `sluid`, which restarts. What its own attempt still has counts as free, and is no victim.
    pub(super) fn room_for_restart(
        &mut self,
        pool: &mut Pool,
        job: &Contender<'_>,
        sluid: u64,
        may_preempt: bool,
        contest: &mut Contest,
    ) -> Option<Room<'s>> {
        let own = self.running.get(&sluid).map(|own| &**own);
        let found = if may_preempt {
            self.preempt(pool, job, own, contest)
        } else {
            let leaving = own.map(|own| (sluid, own)).into_iter().collect();
            Search::new(pool, job, Precedence::Plain, &mut self.work).run(&Candidates::default(), &leaving)
        };
        let mut room = found.ok()?;
        room.victims.retain(|victim| victim.sluid != sluid);
        Some(room)
    }

    /// Room for a component of a heterogeneous job. It gets none on nodes where it would suspend a job.
    pub(super) fn room_for_component(
        &mut self,
        pool: &mut Pool,
        job: &Contender<'_>,
        contest: &mut Contest,
    ) -> Option<Room<'s>> {
        let room = self.preempt(pool, job, None, contest).ok()?;
        let nodes: BitSet = pool.inventory.positions_in(&room.allocation).collect();
        let is_there = |other: &Running| other.positions.iter().any(|position| nodes.contains(*position));
        let candidates = self.candidates.get(&job.key())?;
        let suspends = candidates.in_order.iter().any(|(other, fate)| *fate == Fate::Waits && is_there(other));
        if suspends || candidates.suspended.iter().any(|other| is_there(other)) {
            return None;
        }
        Some(room)
    }

    /// Whether this job was preempted, in this cycle or before.
    pub(super) fn is_leaving(&self, sluid: u64) -> bool {
        self.arranged.as_ref().is_some_and(|running| running.leaving.contains_key(&sluid))
    }

    /// `own`: the last attempt of the job, if it still has resources.
    fn preempt(
        &mut self,
        pool: &mut Pool,
        job: &Contender<'_>,
        own: Option<&'s Running>,
        contest: &mut Contest,
    ) -> Result<Room<'s>, Found> {
        let precedence = precedence(job.rules, job.prepared, &pool.inventory);
        if precedence == Precedence::Plain {
            return Err(Found::TooFew(job.demand.nothing()));
        }
        let running = self.arranged.get_or_insert_with(|| RunningJobs::of(self.running, job.now_ms));
        let candidates = self.candidates.entry(job.key()).or_insert_with(|| {
            self.work += self.running.len() / LOOKS_PER_WORK;
            running.candidates(job, &pool.inventory)
        });
        contest.look_again_at(candidates.more_at_ms);
        if candidates.in_order.is_empty() && candidates.suspended.is_empty() && running.leaving.is_empty() {
            return Err(Found::TooFew(job.demand.nothing()));
        }
        let mut leaving = Cow::Borrowed(&running.leaving);
        if let Some(own) = own {
            leaving.to_mut().insert(own.sluid, own);
        }
        Search::new(pool, job, precedence, &mut self.work).run(candidates, &leaving)
    }
}

impl<'s> Cycle<'s> {
    /// Whether the site has preemption or shared cores.
    pub(super) fn has_contenders(&self) -> bool {
        self.accounts.preempt_rules().settings.is_on()
            || self.inventory.partitions.values().any(|partition| most_core_mates(&partition.rules) > 0)
    }

    pub(super) fn look_at_contenders(&mut self, queue: &Queue) {
        if !self.has_contenders() {
            return;
        }
        let mut walk = queue.walk(Order::Priority);
        while self.may_search() {
            let Some(turn) = walk.next(&Contenders(self)) else { break };
            self.contention.work += 1;
            // The walk has left out the partitions in which the job takes only what is free.
            for better in self.better_turns(queue, turn) {
                self.look_at(better);
            }
            self.look_at(turn);
        }
        self.known.contest.is_unfinished = !self.may_search();
    }

    /// The turns of the same job that come before this one.
    fn better_turns<'q>(&self, queue: &'q Queue, turn: Turn) -> Vec<Turn<'q>> {
        let Some(job) = self.jobs.get(&turn.sluid).filter(|_| turn.queue.places.len() > 1) else { return Vec::new() };
        let mut turns = queue.turns(job.class, job.rank);
        turns.retain(|it| it.position < turn.position && it.place.demand.contender == 0);
        turns.sort_by_key(|it| it.position);
        turns
    }

    pub(super) fn may_search(&self) -> bool {
        self.has_room() && self.contention.work < TRIED_NODES_MAX && self.preempts.len() < PREEMPTS_MAX
    }

    /// The job cannot start on what is free, for this `reason`. Starts it on the cores of others, or preempts them.
    pub(super) fn contend(
        &mut self,
        turn: Turn,
        job: &Job,
        prepared: &Prepared,
        partition: &InventoryPartition,
        reason: PendingReason,
    ) -> Result<(), PendingReason> {
        if turn.place.demand.contender == 0 || self.known.contest.claimants.contains(&turn.sluid) {
            return Err(reason);
        }
        self.known.contest.is_open = true;
        if !self.may_search() {
            self.known.contest.is_unfinished = true;
            return Err(reason);
        }
        match self.find_room(turn, prepared, partition, reason.reason != Reason::Licenses) {
            Some(room) if room.victims.is_empty() => {
                return self.add_placement(turn, job, prepared, partition, room.allocation);
            }
            Some(room) if self.keep(turn, prepared, partition, &room.allocation).is_ok() => {
                self.end_victims(turn.sluid, room)
            }
            Some(_) => drop(self.known.at_limit.insert((turn.class, turn.place.number))),
            None => {}
        }
        Err(reason)
    }

    fn find_room(
        &mut self,
        turn: Turn,
        prepared: &Prepared,
        partition: &InventoryPartition,
        has_licenses: bool,
    ) -> Option<Room<'s>> {
        let (rules, demand, priority) =
            (self.accounts.preempt_rules(), &turn.place.demand, self.contention.priority(turn));
        let job = Contender { prepared, partition, demand, rules, priority, now_ms: self.now_ms };
        let (contest, class, user) = (&mut self.known.contest, (turn.class, turn.place.number), prepared.class.user);
        // A new job with a higher priority may find room where others did not.
        let is_known = contest.has_failed(class) || contest.is_too_high(&prepared.scope, demand);
        if contest.is_over_failures(user) || (is_known && !rules.compares_priorities(job.party())) {
            return None;
        }
        let preempted = match has_licenses || rules.settings.reclaims_licenses {
            true => self.contention.preempt(self.pool, &job, None, contest),
            false => Err(Found::TooFew(demand.licenses())),
        };
        let withheld = if self.limits.max_jobs_backfill == 0 { &self.known.awaited } else { &BitSet::default() };
        let shared = match preempted {
            Ok(room) if room.victims.is_empty() => return Some(room),
            _ if has_licenses => self.contention.shared.find(self.pool, &job, withheld, &mut self.contention.work),
            _ => Found::TooFew(demand.licenses()),
        };
        match (shared, preempted) {
            (Found::Nodes(allocation), _) => Some(Room { allocation, victims: Vec::new() }),
            (_, Ok(room)) => Some(room),
            (shared, Err(preempted)) => {
                contest.fail(class, user, &prepared.scope, [preempted, shared]);
                None
            }
        }
    }

    /// If there are too many for one decision, the others follow when these are gone.
    pub(super) fn end_victims(&mut self, sluid: u64, mut room: Room<'s>) {
        room.victims.truncate(VICTIMS_MAX);
        if let Some(running) = &mut self.contention.arranged {
            running.leaving.extend(room.victims.iter().map(|victim| (victim.sluid, *victim)));
        }
        let victims = room.victims.iter().map(|victim| victim.sluid).collect();
        self.preempts.push(Preempt { sluid, victims, allocation: Some(room.allocation) });
    }
}

/// Leaves out the jobs that take only what is free, and those that are known to find no room, neither free nor taken.
struct Contenders<'c, 's>(&'c Cycle<'s>);

impl Skip for Contenders<'_, '_> {
    fn is_hopeless(&self, scope: &Scope, demand: &Demand) -> bool {
        demand.contender == 0
            || (self.0.known.contest.is_too_high(scope, demand) && self.0.known.is_too_high(scope, demand))
            || self.0.never.has_demand(scope, demand)
    }

    fn is_at_limit(&self, scope: &Scope, queue: &ClassQueue, least: &Demand) -> bool {
        self.0.known.contest.is_over_failures(queue.class.user) || MayFit(self.0).is_at_limit(scope, queue, least)
    }

    fn is_closed(&self, class: u64, queue: &ClassQueue, place: &Place) -> bool {
        let (known, key) = (&self.0.known, (class, place.number));
        known.contest.has_failed(key)
            || (known.full.contains(&key) && known.contest.is_too_high(&place.scope, &place.demand))
            || known.contest.is_over_failures(queue.class.user)
            || known.at_limit.contains(&key)
            || self.0.is_left_out(class, queue, place)
            || self.0.is_over_misfits(queue)
    }
}
