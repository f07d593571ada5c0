//! One scheduling cycle: starts the jobs that fit, and plans the start of the first ones that do not.
//!
//! 1. Jobs are considered in order. The first one of each partition that cannot start gets a planned start: the earliest
//!    time that the time limits of running jobs allow. No later job may delay it.
//! 2. After that, free nodes look for jobs: of all others, only those are considered that request no more than is free.
//!    So no job waits beside idle nodes, however many wait before it.
//! 3. Now and then, the starts of the first `bf_max_job_test` jobs are estimated. This keeps no nodes free.
//!
//! If nothing has become free since the last cycle, only new jobs are considered.
//!
//! As in Slurm, a start beyond `bf_window` is only an estimate, and keeps no nodes free. The first job of each partition
//! is an exception, so that it starts some day.

mod claims;
mod contend;
mod het;
mod limit_stop;
mod restarts;
mod shortened;
mod time_min;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::state::Reason;
use muster_proto::durable::{Allocation, CommitPlan, Placement, Preempt, TaskRange};

use self::contend::Contention;
use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::cores::core_mates;
use crate::policy::partition::UNLIMITED_S;
use crate::policy::reserved::Stay;
use crate::policy::topology::blocked_by;
use crate::policy::{Denial, allocation};
use crate::resources::JobClass;
use crate::sched::account_limits::AccountLimits;
use crate::sched::availability::Planned;
use crate::sched::class_plan::{ClassPlan, Opening};
use crate::sched::contender::precedence;
use crate::sched::demand::Demand;
use crate::sched::het::Component;
use crate::sched::known::Known;
use crate::sched::limits::Limits;
use crate::sched::never::Never;
use crate::sched::partition_cap::PartitionCap;
use crate::sched::pending_reason::{PendingReason, Reasons};
use crate::sched::pool::{Pool, Running, Trial, ends_within, seconds};
use crate::sched::prepared::Prepared;
use crate::sched::queue::{ClassQueue, Order, Place, Queue, Scope, Skip, Turn, Walk};
use crate::sched::reserved_reason::reserved_reason;
use crate::sched::scopes::Scopes;
use crate::sched::standing::{Job, Standing};
use crate::sched::start_now::Found;
use crate::sched::timeline::Time;

/// If more jobs of a user seemed to fit and did not, the user's further ones wait until something becomes free.
const MISFITS_MAX: u32 = 200;

impl Standing {
    /// The jobs to start, and new reasons for those that wait. The same state always gives the same plan.
    ///
    /// Until [`Standing::follow`] brings the result, the plan counts as carried out.
    pub fn plan(&mut self, limits: &Limits) -> CommitPlan {
        self.pool.pass_until(seconds(self.now_ms));
        self.restarts.retain(|_, restart| !restart.has_lapsed(self.now_ms));
        let opened = std::mem::take(&mut self.opened) | self.pass_reservations() | self.has_claims();
        if opened {
            self.queue.rise_to(self.priorities.risen(self.now_ms));
        }
        self.new.extend(&self.immediate);
        let new = std::mem::take(&mut self.new).into_iter().filter_map(|sluid| self.jobs.get(&sluid));
        let mut new: Vec<Turn> = new.flat_map(|job| self.queue.turns(job.class, job.rank)).collect();
        let immediate: BTreeSet<u64> = new.iter().map(|it| it.sluid).filter(|it| self.immediate.contains(it)).collect();
        new.sort_by_key(|turn| turn.position);
        let stands = !opened && !limits.estimates && new.iter().all(|turn| self.known.stands_before(turn));
        if !stands && (opened || self.known.has_plans()) {
            self.known = Known::default();
            self.pool.forget_plans();
        }
        let mut cycle = Cycle {
            limits,
            now_ms: self.now_ms,
            inventory: self.pool.inventory.clone(),
            scopes: self.scopes.clone(),
            closed: self.closed_reservations(),
            pool: &mut self.pool,
            accounts: &mut self.accounts,
            jobs: &self.jobs,
            components: &self.components,
            recovering: &self.recovering,
            refused: self.refusals.reasons().collect(),
            known: &mut self.known,
            never: &mut self.never,
            plans: &mut self.class_plans,
            started: BTreeMap::new(),
            throttled: BTreeMap::new(),
            placements: Vec::new(),
            preempts: Vec::new(),
            moves: Vec::new(),
            restarting: BTreeSet::new(),
            contention: Contention::new(
                &self.running,
                &self.claims,
                &self.ordinary_priorities,
                self.priorities.scale(),
            ),
            reasons: Reasons::default(),
            considered: BTreeSet::new(),
        };
        cycle.serve_restarts(&self.queue, &self.restarts);
        cycle.serve_claims(&self.queue);
        let is_unfinished = stands && cycle.known.contest.is_unfinished;
        match stands {
            true => new.into_iter().for_each(|turn| drop(cycle.look_at(turn))),
            false
                if limits.estimates
                    || cycle.has_contenders()
                    || cycle.may_shorten_some()
                    || cycle.somebody_fits(&self.queue, (!opened).then_some(new)) =>
            {
                cycle.look_at_all(&self.queue);
            }
            false => {}
        }
        if is_unfinished {
            cycle.look_at_contenders(&self.queue);
        }
        immediate.into_iter().for_each(|sluid| cycle.reasons.note(sluid, PendingReason::of(Reason::Priority)));
        let reasons = cycle.reasons_of_waiting();
        let Cycle { placements, preempts, moves, considered, .. } = cycle;
        self.opened = placements.len() >= limits.max_placements;
        let waiting_jobs = self.news(&reasons, limits);
        self.expect(&placements);
        let (considered, site_changes) = (considered.len() as u32, self.read.site_changes);
        CommitPlan { waiting_jobs, placements, preempts, moves, pass_us: 0, considered, site_changes }
    }
}

struct Cycle<'s> {
    limits: &'s Limits,
    now_ms: u64,
    inventory: Arc<Inventory>,
    scopes: Arc<Scopes>,
    /// Ids of reservations in which no job may start yet.
    closed: BTreeSet<u32>,
    pool: &'s mut Pool,
    accounts: &'s mut AccountLimits,
    jobs: &'s BTreeMap<u64, Job>,
    components: &'s BTreeMap<u64, Vec<Component>>,
    /// See [`Standing::recovering`].
    recovering: &'s BTreeMap<u64, u32>,
    /// Classes that are left out, with the reason.
    refused: BTreeMap<u64, &'s str>,
    known: &'s mut Known,
    never: &'s mut Never,
    plans: &'s mut BTreeMap<(u64, usize), ClassPlan>,
    /// Started tasks of each job.
    started: BTreeMap<u64, u32>,
    /// Tasks that have started or have a claim, of each array that has a throttle, by its id.
    throttled: BTreeMap<u32, u32>,
    placements: Vec<Placement>,
    preempts: Vec<Preempt>,
    /// Jobs that leave a failing node.
    moves: Vec<u64>,
    /// Jobs that were served as restarts, and are not considered again.
    restarting: BTreeSet<u64>,
    contention: Contention<'s>,
    reasons: Reasons,
    /// Jobs that were considered.
    considered: BTreeSet<u64>,
}

impl Cycle<'_> {
    /// Whether a job could start if nothing were planned: one of these, or any. If not, planned starts have no effect yet.
    fn somebody_fits(&mut self, queue: &Queue, only: Option<Vec<Turn>>) -> bool {
        if !self.pool.has_free_cores() {
            return false;
        }
        if let Some(only) = only {
            return only.into_iter().any(|turn| self.fits(turn));
        }
        let is_open = |scope: &Scope| self.scopes.get(scope).is_some_and(|it| self.pool.has_open_node(it));
        let mut walk = queue.walk_in(Order::Priority, is_open);
        while let Some(turn) = self.next_that_may_fit(&mut walk) {
            if self.fits(turn) {
                return true;
            }
        }
        false
    }

    fn fits(&mut self, turn: Turn) -> bool {
        let scopes = self.scopes.clone();
        let Some(partition) = scopes.get(&turn.place.scope) else { return false };
        let is_left_out = self.is_left_out(turn.class, turn.queue, turn.place) || self.is_over_misfits(turn.queue);
        let Ok(prepared) = self.prepare(turn, partition) else { return false };
        !is_left_out
            && self.is_within_limits(turn, partition).is_ok()
            && self.has_licenses(turn, &prepared)
            && self.find(turn, &prepared, partition).is_some()
    }

    fn next_that_may_fit<'q>(&self, walk: &mut Walk<'q>) -> Option<Turn<'q>> {
        walk.next(&MayFit(self))
    }

    /// Whether jobs of this class cannot start, whatever is free.
    fn is_left_out(&self, class: u64, queue: &ClassQueue, place: &Place) -> bool {
        self.refused.contains_key(&class)
            || self.never.reason(class, place.number).is_some()
            || !self.is_open(&place.scope, &queue.class)
    }

    /// Whether the reservation of the scope, if it has one, takes jobs of this class now.
    fn is_open(&self, scope: &Scope, class: &JobClass) -> bool {
        !self.closed.contains(&scope.reservation) && self.pool.has_time_in(scope, class, self.now_ms)
    }

    fn look_at_all(&mut self, queue: &Queue) {
        self.plan_first(queue, true);
        self.look_at_contenders(queue);
        if self.limits.max_jobs_backfill > 0 {
            self.fill_gaps(queue);
            if self.limits.estimates {
                self.plan_first(queue, false);
                self.known.forget_last();
            }
        }
        let planned = self.known.planned.iter();
        let in_use: BTreeSet<u64> = planned.filter_map(|sluid| Some(self.jobs.get(sluid)?.class)).collect();
        self.plans.retain(|(class, _), _| in_use.contains(class));
    }

    /// Considers jobs in order, and plans the start of those that have to wait: in each partition of those for which nodes
    /// are kept free (`reserve`), or of `bf_max_job_test` in all.
    ///
    /// Jobs that can never start do not keep others from a planned start. Only the first of them are explained.
    fn plan_first(&mut self, queue: &Queue, reserve: bool) {
        let mut walk = queue.walk(Order::Priority);
        while self.has_room() && !self.is_first_part_over() {
            let explained = self.reasons.len() >= self.limits.max_waiting_jobs;
            let next = walk.next(&First { cycle: self, explained, reserve });
            let Some(turn) = next else { return };
            if let Some((prepared, reason)) = self.look_at(turn) {
                self.wait(turn, prepared, reason);
            } else if self.stops_at_limits() {
                self.wait_at_limit(turn);
            }
            self.known.last = Some(turn.position).filter(|_| self.is_first_part_over());
            if self.known.reserved.get(&turn.place.scope).is_some_and(|count| *count >= self.limits.reserved) {
                self.known.last_in.entry(turn.place.scope.clone()).or_insert(turn.position);
            }
        }
    }

    /// Starts jobs on nodes that are free until the next planned start there.
    fn fill_gaps(&mut self, queue: &Queue) {
        let order = match self.limits.shortest_first_s {
            Some(passed_s) => Order::Shortest(self.pool.now.saturating_sub(passed_s)),
            None => Order::Waited(self.pool.now),
        };
        let mut walk = queue.walk(order);
        while self.has_room() {
            let Some(turn) = self.next_that_may_fit(&mut walk) else { return };
            self.look_at(turn);
        }
    }

    fn has_room(&self) -> bool {
        self.placements.len() < self.limits.max_placements
    }

    fn is_first_part_over(&self) -> bool {
        match self.limits.max_jobs_backfill {
            0 => self.considered.len() >= self.limits.max_jobs_main as usize,
            most => self.known.planned.len() >= most as usize,
        }
    }

    /// Starts the job, or as many tasks of the array as can start. Returns why it has to wait, if its start can be
    /// planned.
    fn look_at(&mut self, turn: Turn) -> Option<(Arc<Prepared>, PendingReason)> {
        let job = self.jobs.get(&turn.sluid).filter(|job| self.may_start(turn.sluid, job))?;
        if self.is_over_misfits(turn.queue) || !self.has_room() {
            return None;
        }
        self.considered.insert(turn.sluid);
        let refused = self.refused.get(&turn.class).map(|why| PendingReason::refused(why));
        if let Some(reason) = refused.or_else(|| self.never.reason(turn.class, turn.place.number).cloned()) {
            self.reasons.note(turn.sluid, reason);
            return None;
        }
        if !self.is_open(&turn.place.scope, &turn.queue.class) {
            self.reasons.note(turn.sluid, PendingReason::of(Reason::Reservation));
            return None;
        }
        let scopes = self.scopes.clone();
        let partition = scopes.get(&turn.place.scope)?;
        let prepared = match self.prepare(turn, partition) {
            Ok(prepared) => prepared,
            Err(denial) => {
                self.reasons.note(turn.sluid, denial.into());
                return None;
            }
        };
        // Listings explain limits, so nothing is written to the log.
        self.is_within_limits(turn, partition).ok()?;
        while self.has_room() && self.may_start(turn.sluid, job) {
            let Err(reason) = self.start(turn, job, &prepared, partition) else { continue };
            let is_at_limit = self.known.at_limit.contains(&(turn.class, turn.place.number));
            let keeps_nothing = self.accounts.keep_nothing(&turn, self.limits.reserve_priority)
                || self.is_beyond_share(turn)
                || (prepared.class.delays_boot && !prepared.request.constraint.sets.is_empty());
            self.known.unplanned.extend(keeps_nothing.then_some((turn.class, turn.place.number)));
            if is_at_limit || self.known.contest.claimants.contains(&turn.sluid) || keeps_nothing {
                self.reasons.note(turn.sluid, reason);
                return None;
            }
            return Some((prepared, reason));
        }
        if self.has_room() {
            self.reasons.note(turn.sluid, PendingReason::of(Reason::JobArrayTaskLimit));
        }
        None
    }

    /// Whether the job would need a planned start, and its owner has no more of them.
    fn is_beyond_share(&self, turn: Turn) -> bool {
        let (class, partition) = (&turn.queue.class, &turn.place.scope.partition);
        self.known.shares.is_used_up(self.limits.shares, class, partition) && !self.known.planned.contains(&turn.sluid)
    }

    fn is_over_misfits(&self, queue: &ClassQueue) -> bool {
        self.known.misfits.get(&queue.class.user).is_some_and(|misfits| *misfits >= MISFITS_MAX)
    }

    fn prepare(&self, turn: Turn, partition: &InventoryPartition) -> Result<Arc<Prepared>, Denial> {
        match self.plans.get(&(turn.class, turn.place.number)) {
            Some(known) => Ok(known.prepared.clone()),
            None => {
                let prepared = Prepared::new(self.pool, &turn.queue.class, &turn.place.scope, partition)?;
                Ok(Arc::new(self.accounts.widened(prepared, partition, self.now_ms)))
            }
        }
    }

    /// Limits only become tighter until a job ends, so a class that is over one is not looked at again.
    fn is_within_limits(&mut self, turn: Turn, partition: &InventoryPartition) -> Result<(), Denial> {
        let admitted = self.accounts.admit_class(&turn.queue.class, partition, &self.inventory, self.now_ms);
        if admitted.is_err() {
            self.known.at_limit.insert((turn.class, turn.place.number));
        }
        admitted
    }

    fn started(&self, sluid: u64) -> u32 {
        self.started.get(&sluid).copied().unwrap_or(0)
    }

    /// Whether something of the job is left to start.
    fn is_left(&self, sluid: u64, job: &Job) -> bool {
        let started = self.started(sluid);
        job.array.as_ref().map_or(started == 0, |array| nth(&array.tasks, started).is_some())
    }

    fn may_start(&self, sluid: u64, job: &Job) -> bool {
        let has_room =
            job.throttle.is_none_or(|it| self.throttled.get(&it.array_job_id).is_none_or(|count| *count < it.room));
        // A task with a claim is counted already.
        let has_room = has_room || self.known.contest.claimants.contains(&sluid);
        has_room && self.is_left(sluid, job) && !self.restarting.contains(&sluid)
    }

    /// Starts the job or the next task of the array, or returns why it cannot start.
    fn start(
        &mut self,
        turn: Turn,
        job: &Job,
        prepared: &Prepared,
        partition: &InventoryPartition,
    ) -> Result<(), PendingReason> {
        if let Some(components) = self.components_of(turn) {
            return self.start_together(turn, job, &components);
        }
        if !self.has_licenses(turn, prepared) {
            return self.start_otherwise(turn, job, prepared, partition, Denial::LicensesTaken.into());
        }
        let narrowed = self.accounts.narrowed(prepared, partition, self.now_ms);
        let wanted = narrowed.as_ref().unwrap_or(prepared);
        match self
            .find(turn, wanted, partition)
            .map(|found| self.find_longest(turn, wanted, partition).unwrap_or(found))
        {
            Some(allocation) if self.pool.check_powered([&allocation]).is_err() => {
                let open = self.known.open_nodes(self.pool, &prepared.scope, partition);
                let awake = self.pool.find_powered(wanted, &turn.place.demand, open);
                self.place(turn, job, prepared, partition, awake.unwrap_or(allocation))
            }
            Some(allocation) => self.place(turn, job, prepared, partition, allocation),
            None => self.start_otherwise(turn, job, prepared, partition, PendingReason::of(Reason::Resources)),
        }
    }

    /// What is free does not suffice for the job as it is. `reason` is why it waits if nothing else helps.
    fn start_otherwise(
        &mut self,
        turn: Turn,
        job: &Job,
        prepared: &Prepared,
        partition: &InventoryPartition,
        reason: PendingReason,
    ) -> Result<(), PendingReason> {
        let on_free_nodes =
            |cycle: &mut Self, shorter: &Prepared| cycle.free_room(shorter, partition, &turn.place.demand);
        match self.shortened(turn.sluid, prepared, partition, 0, on_free_nodes) {
            Some((shorter, room)) => self.add_placement(turn, job, &shorter, partition, room.allocation),
            None => self.contend(turn, job, prepared, partition, reason),
        }
    }

    fn has_licenses(&mut self, turn: Turn, prepared: &Prepared) -> bool {
        let has = self.pool.has_licenses(prepared);
        if !has {
            self.known.add_too_high(&prepared.scope, turn.place.demand.licenses());
        }
        has
    }

    /// Where the job can start now.
    fn find(&mut self, turn: Turn, prepared: &Prepared, partition: &InventoryPartition) -> Option<Allocation> {
        let key = (turn.class, turn.place.number);
        if self.known.full.contains(&key) || self.known.is_too_high(&prepared.scope, &turn.place.demand) {
            return None;
        }
        let open = self.known.open_nodes(self.pool, &prepared.scope, partition);
        let too_wide = self.pool.too_wide(prepared, &turn.place.demand, open);
        match too_wide.map_or_else(|| self.pool.find(prepared, &turn.place.demand, open), Found::TooFew) {
            Found::Nodes(allocation) => return Some(allocation),
            Found::TooFew(demand) => self.known.add_too_high(&prepared.scope, demand),
            Found::None => *self.known.misfits.entry(prepared.class.user).or_default() += 1,
        }
        self.known.full.insert(key);
        None
    }

    /// Checks the rules again, as apply will, and adds the placement.
    fn place(
        &mut self,
        turn: Turn,
        job: &Job,
        prepared: &Prepared,
        partition: &InventoryPartition,
        allocation: Allocation,
    ) -> Result<(), PendingReason> {
        let own = self.pool.reservations.by_id(prepared.scope.reservation).cloned();
        let stay = Stay::new(own.as_deref(), self.now_ms, prepared.time_limit_s);
        let accepted =
            allocation::accepts(&prepared.class, partition, &self.inventory, &allocation, &stay, &*self.pool);
        accepted.map_err(|why| PendingReason::refused(&why.describe(&self.inventory)))?;
        self.add_placement(turn, job, prepared, partition, allocation)
    }

    /// Adds a placement whose nodes were checked, unless it is over a limit.
    fn add_placement(
        &mut self,
        turn: Turn,
        job: &Job,
        prepared: &Prepared,
        partition: &InventoryPartition,
        allocation: Allocation,
    ) -> Result<(), PendingReason> {
        let own = self.pool.reservations.by_id(prepared.scope.reservation).cloned();
        let longer = self.lengthened(prepared, partition, &allocation);
        let prepared = longer.as_ref().unwrap_or(prepared);
        let (class, sluid) = (&prepared.class, turn.sluid);
        if let Err(denial) = self.count_start(prepared, partition, &allocation) {
            self.known.at_limit.insert((turn.class, turn.place.number));
            return Err(denial.into());
        }
        let running = Arc::new(Running {
            sluid,
            partition: prepared.scope.partition.clone(),
            qos: prepared.class.qos.clone(),
            blocked: blocked_by(&allocation, &self.inventory),
            core_mates: core_mates(&class.request, &partition.rules),
            user: prepared.class.user,
            user_exclusive: prepared.request.user_exclusive,
            // After the commit, a node that changes its features is not usable.
            whole_nodes: allocation.whole_nodes || self.pool.changes_features(&allocation),
            end_ms: ends_within(own.as_deref(), self.now_ms, u64::from(prepared.time_limit_s) * 1_000),
            reservation: prepared.scope.reservation,
            licenses: prepared.request.licenses.clone(),
            watts: self.pool.draw(prepared, &allocation),
            ..Running::default()
        });
        let mut positions = allocation.nodes.iter().filter_map(|part| self.inventory.position_of(part.node));
        let backfill = positions.any(|position| self.known.awaited.contains(position));
        self.pool.start(&running, allocation.nodes.iter());
        let started = self.started.entry(sluid).or_default();
        let array_task = job.array.as_ref().and_then(|array| nth(&array.tasks, *started));
        *started += 1;
        if let Some(throttle) = job.throttle {
            *self.throttled.entry(throttle.array_job_id).or_default() += 1;
        }
        self.placements.push(Placement {
            sluid,
            array_task,
            allocation: Some(allocation),
            backfill,
            time_limit_s: class.time_max_s,
        });
        Ok(())
    }

    /// Counts a start for the limits of accounts, or returns the limit that forbids it.
    fn count_start(
        &mut self,
        prepared: &Prepared,
        partition: &InventoryPartition,
        allocation: &Allocation,
    ) -> Result<(), Denial> {
        self.pool.check_powered([allocation])?;
        self.accounts.start(&prepared.class, allocation, partition, &self.inventory, self.now_ms)
    }

    /// The job has to wait. Plans its start, so that later jobs do not delay it.
    fn wait(&mut self, turn: Turn, prepared: Arc<Prepared>, reason: PendingReason) {
        if let Some(components) = self.components_of(turn) {
            return self.wait_together(turn, &components, reason);
        }
        let scopes = self.scopes.clone();
        let Some(partition) = scopes.get(&turn.place.scope) else { return };
        let key = (turn.class, turn.place.number);
        let plan = self.plans.entry(key).or_insert_with(|| ClassPlan::new(prepared.clone()));
        if !plan.update(self.pool, partition) {
            let reason = self.never.add(self.pool, turn, &prepared, partition);
            return self.reasons.note(turn.sluid, reason);
        }
        let mut reason = reason;
        if reason.reason == Reason::Resources {
            let open = self.known.open_nodes(self.pool, &prepared.scope, partition);
            reason = self.pool.power_reason(turn.sluid, &prepared, &turn.place.demand, open).unwrap_or(reason);
        }
        if reason.reason == Reason::Resources
            && let Some(reserved) = reserved_reason(self.pool, &prepared, partition, self.now_ms)
        {
            reason = reserved;
        }
        if reason.reason == Reason::Resources && self.known.is_behind(self.pool, &prepared, partition) {
            reason.reason = Reason::Priority;
        }
        if self.limits.max_jobs_backfill > 0 {
            self.known.await_nodes(self.pool, &prepared, partition);
            if self.known.planned.insert(turn.sluid) {
                self.known.shares.add(self.limits.shares, &turn.queue.class, &turn.place.scope.partition);
                let opening = self.plan_start(turn.sluid, key, &prepared, partition);
                self.estimate(&mut reason, opening);
            }
        } else if !matches!(reason.reason, Reason::Licenses | Reason::PowerNotAvail) {
            // Without backfill, a job that waits for a license does not block later jobs, as in Slurm.
            self.known.await_nodes(self.pool, &prepared, partition);
            self.known.withhold_awaited();
        }
        self.reasons.note(turn.sluid, reason);
    }

    fn estimate(&self, reason: &mut PendingReason, opening: Option<Opening>) {
        if self.limits.estimates {
            reason.start_ms = Some(opening.as_ref().map_or(0, |opening| u64::from(opening.start) * 1_000));
            let nodes = opening.map(|opening| opening.nodes).unwrap_or_default();
            reason.nodes = self.inventory.fold(nodes.into_iter().map(|(position, _)| position));
        }
    }

    fn plan_start(
        &mut self,
        sluid: u64,
        key: (u64, usize),
        prepared: &Prepared,
        partition: &InventoryPartition,
    ) -> Option<Opening> {
        self.pool.watts.searches += 1;
        let full = self.plans.get(&key)?.earliest(self.pool, self.pool.now);
        let earliest = |cycle: &mut Self, shorter: &Prepared| cycle.earliest_in(Trial::new(), shorter, partition);
        let (shorter, opening) = self.earlier_opening(sluid, prepared, partition, full, earliest)?;
        let prepared = shorter.as_ref().unwrap_or(prepared);
        if self.take_planned_start(&prepared.scope, opening.start) {
            self.keep_free(prepared, &opening);
        }
        Some(opening)
    }

    /// Whether nodes are kept free for a start at that time. If so, it counts for the scope.
    fn take_planned_start(&mut self, scope: &Scope, start: Time) -> bool {
        let starts_within = |seconds: u32| start < self.pool.now.saturating_add(seconds);
        let is_first = !self.known.reserved.contains_key(scope);
        let is_kept =
            starts_within(self.limits.bf_window_s.saturating_add(1)) || (is_first && starts_within(UNLIMITED_S));
        if is_kept {
            *self.known.reserved.entry(scope.clone()).or_default() += 1;
        }
        is_kept
    }

    fn keep_free(&mut self, prepared: &Prepared, opening: &Opening) {
        let span = (opening.start, opening.start.saturating_add(prepared.time_limit_s));
        let precedence = precedence(self.accounts.preempt_rules(), prepared, &self.inventory);
        for (position, amounts) in &opening.nodes {
            let capped_cpus = PartitionCap::of(self.pool, prepared, *position).map_or(0, |cap| cap.cpus(*amounts));
            let plan = Planned { span, amounts: *amounts, capped_cpus, precedence };
            self.pool.plan(*position, prepared.scope.reservation, plan);
        }
        self.pool.plan_blocked(prepared, opening.nodes.iter().map(|(position, _)| *position), span, precedence);
        self.pool.licenses.plan(span.0, span.1, &prepared.request.licenses);
        let draw = self.pool.planned_draw(prepared, opening);
        self.pool.watts.plan(span.0..span.1, &draw, precedence);
    }

    /// In the order of the queue.
    fn reasons_of_waiting(&mut self) -> Vec<(u64, PendingReason)> {
        let mut reasons = std::mem::take(&mut self.reasons).into_list();
        reasons.retain(|(sluid, _)| self.jobs.get(sluid).is_some_and(|job| self.is_left(*sluid, job)));
        reasons
    }
}

/// Leaves out the jobs that cannot start now.
struct MayFit<'c, 's>(&'c Cycle<'s>);

impl Skip for MayFit<'_, '_> {
    fn is_hopeless(&self, scope: &Scope, demand: &Demand) -> bool {
        self.0.known.is_too_high(scope, demand) || self.0.never.has_demand(scope, demand)
    }

    fn is_at_limit(&self, scope: &Scope, queue: &ClassQueue, least: &Demand) -> bool {
        !self.0.accounts.admit(&queue.class, &scope.partition, least, self.0.now_ms)
    }

    fn is_closed(&self, class: u64, queue: &ClassQueue, place: &Place) -> bool {
        let key = (class, place.number);
        self.0.known.full.contains(&key)
            || self.0.known.at_limit.contains(&key)
            || self.0.is_left_out(class, queue, place)
            || self.0.is_over_misfits(queue)
    }
}

/// The first jobs of the queue. When enough of them are explained, those are left out that cannot start later either.
struct First<'c, 's> {
    cycle: &'c Cycle<'s>,
    explained: bool,
    /// Scopes are left out in which enough jobs have a planned start.
    reserve: bool,
}

impl Skip for First<'_, '_> {
    fn is_hopeless(&self, scope: &Scope, demand: &Demand) -> bool {
        (self.reserve && self.cycle.known.last_in.contains_key(scope))
            || (self.explained && self.cycle.never.has_demand(scope, demand))
    }

    /// Listings explain the limits, so these jobs need no look.
    fn is_at_limit(&self, scope: &Scope, queue: &ClassQueue, least: &Demand) -> bool {
        !self.cycle.stops_at_limits() && MayFit(self.cycle).is_at_limit(scope, queue, least)
    }

    fn is_closed(&self, class: u64, queue: &ClassQueue, place: &Place) -> bool {
        (self.explained && self.cycle.is_left_out(class, queue, place))
            || (self.explained && self.cycle.known.unplanned.contains(&(class, place.number)))
            || self.cycle.skips_at_limit((class, place.number))
            || self.cycle.is_over_misfits(queue)
    }
}

/// The `n`-th task of the ranges, counted from 0.
fn nth(tasks: &[TaskRange], mut n: u32) -> Option<u32> {
    for range in tasks {
        let step = range.step.max(1);
        let count = range.last.checked_sub(range.first).map_or(0, |span| span / step + 1);
        if n < count {
            return Some(range.first + n * step);
        }
        n -= count;
    }
    None
}
