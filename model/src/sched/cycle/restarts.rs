//! The very first part of a cycle: jobs that restart after a fault keep their healthy nodes, and get the others before any job
//! of the queue.
//!
//! A job looks for room as soon as its work has ended, as if its old attempt were gone. So free nodes are kept and other jobs are
//! preempted while the proof of a node's death is awaited.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::state::Reason;
use muster_proto::durable::Allocation;

use super::Cycle;
use super::shortened::LATE_START_S;
use crate::cluster::{MOVES_MAX, RestartStage};
use crate::inventory::InventoryPartition;
use crate::resources::BitSet;
use crate::sched::availability::{Planned, Precedence};
use crate::sched::class_plan::{ClassPlan, Opening};
use crate::sched::contender::Contender;
use crate::sched::demand::Demand;
use crate::sched::never::why_never;
use crate::sched::pending_reason::PendingReason;
use crate::sched::pool::{Fate, Running, Trial, seconds};
use crate::sched::preempt::Room;
use crate::sched::prepared::Prepared;
use crate::sched::queue::{Queue, Turn};
use crate::sched::reserved_reason::reserved_reason;
use crate::sched::restart::Restart;
use crate::sched::shape::Shape;
use crate::sched::start_now::Found;
use crate::sched::timeline::NEVER;

/// Why a job that restarts has to wait.
struct RestartReason {
    shown: PendingReason,
    /// Reservations leave it too few nodes.
    is_reserved: bool,
}

impl<'s> Cycle<'s> {
    /// All nodes are kept first, so that no job takes those of another as its replacement.
    pub(super) fn serve_restarts(&mut self, queue: &Queue, restarts: &BTreeMap<u64, Restart>) {
        for (sluid, restart) in restarts {
            self.keep_own_nodes(*sluid, restart);
            if matches!(restart.stage, RestartStage::Undecided | RestartStage::Ending) {
                self.keep_limits(restart);
            }
        }
        let decided = restarts.iter().filter(|(_, restart)| restart.seeks_nodes && !restart.is_pausing);
        // Each search looks at a whole partition. The others keep their nodes, and get their turn when these have started.
        for (at, (sluid, restart)) in decided.enumerate() {
            if at < MOVES_MAX && self.has_room() {
                self.free_own_nodes(*sluid, restart);
                self.serve_restart(queue, *sluid, restart);
            } else {
                self.restarting.insert(*sluid);
            }
        }
        let lacks_nodes = |restart: &Restart| self.healthy_parts(restart).len() < restart.allocation.nodes.len();
        let pausing = restarts.iter().filter(|(_, restart)| restart.is_pausing);
        let wanting = pausing.filter(|(_, restart)| !restart.avoided.is_empty() || lacks_nodes(restart));
        let wanting: Vec<_> = wanting.take(MOVES_MAX).collect();
        for (sluid, restart) in wanting {
            self.keep_better_nodes(*sluid, restart);
        }
    }

    /// During its pause, a job exchanges the nodes that it avoids or has lost for free ones. In a full cluster it would
    /// never find any later.
    fn keep_better_nodes(&mut self, sluid: u64, restart: &Restart) {
        let scopes = self.scopes.clone();
        let Some(partition) = scopes.get(&restart.place.scope) else { return };
        let Ok(anywhere) = Prepared::new(self.pool, &restart.class, &restart.place.scope, partition) else { return };
        let healthy: Vec<u32> = self.healthy_parts(restart).into_iter().map(|(position, _)| position).collect();
        self.free_own_nodes(sluid, restart);
        let mut wishes = self.without_avoided(restart, &anywhere, partition, &healthy);
        wishes.push(anywhere.with_nodes(&healthy, &[]));
        for prepared in wishes {
            if let Some(room) = self.room_for(sluid, restart, &prepared, partition, false) {
                return self.withhold(sluid, &prepared, &room.allocation);
            }
        }
        self.keep_own_nodes(sluid, restart);
    }

    /// `None`: the job cannot restart here now, and is planned like any other.
    fn serve_restart(&mut self, queue: &Queue, sluid: u64, restart: &Restart) -> Option<()> {
        let scopes = self.scopes.clone();
        let partition = scopes.get(&restart.place.scope)?;
        let mut turn = None;
        if restart.stage == RestartStage::Waiting {
            let own = self.turn_of(queue, sluid, &restart.allocation)?;
            self.is_within_limits(own, partition).ok()?;
            turn = Some(own);
        }
        let anywhere = Prepared::new(self.pool, &restart.class, &restart.place.scope, partition).ok()?;
        let healthy: Vec<u32> = self.healthy_parts(restart).into_iter().map(|(position, _)| position).collect();
        let preferred = self.without_avoided(restart, &anywhere, partition, &healthy);
        // If no block has a replacement beside the healthy nodes, the job takes other nodes.
        let wishes = [anywhere.with_nodes(&healthy, &[]), anywhere];
        // The job neither waits nor preempts only to avoid a node.
        let on_free_nodes: Vec<&Prepared> = preferred.iter().chain(&wishes).collect();
        let found = self
            .first_room(sluid, restart, &on_free_nodes, partition, false)
            .or_else(|| self.first_room(sluid, restart, &wishes.each_ref(), partition, true));
        match found {
            Some((prepared, room)) => self.take_room(sluid, restart, turn, &prepared, partition, room)?,
            None => self.wait_for_replacement(sluid, restart, &wishes[1], partition, &healthy),
        }
        self.restarting.insert(sluid);
        Some(())
    }

    /// The first of the wishes that has room with the job's full time limit, or else until a reservation begins.
    fn first_room(
        &mut self,
        sluid: u64,
        restart: &Restart,
        wishes: &[&Prepared],
        partition: &InventoryPartition,
        may_preempt: bool,
    ) -> Option<(Prepared, Room<'s>)> {
        let find = |cycle: &mut Self, job: &Prepared| cycle.room_for(sluid, restart, job, partition, may_preempt);
        for wish in wishes.iter().copied() {
            if let Some(room) = find(self, wish) {
                return Some((wish.clone(), room));
            }
        }
        let margin_s = if may_preempt || restart.stage != RestartStage::Waiting { LATE_START_S } else { 0 };
        wishes.iter().find_map(|wish| self.shortened(sluid, wish, partition, margin_s, find))
    }

    /// The positions of the attempt's nodes that the job may get again, with what is kept on each.
    fn healthy_parts(&self, restart: &Restart) -> Vec<(u32, Planned)> {
        if restart.until_ms <= self.now_ms {
            return Vec::new();
        }
        let paused = self.pool.paused.positions(restart.class.user, &self.inventory);
        let mut parts = Vec::new();
        for part in &restart.allocation.nodes {
            let Some(position) = self.inventory.position_of(part.node) else { continue };
            if self.pool.nodes[position as usize].usable && !paused.contains(&position) {
                let amounts = self.pool.counted.taken(part);
                parts.push((
                    position,
                    Planned { span: (0, NEVER), amounts, capped_cpus: 0, precedence: Precedence::Claim },
                ));
            }
        }
        parts
    }

    /// What the old attempt has not released needs no plan. A release is followed by a cycle.
    fn keep_own_nodes(&mut self, sluid: u64, restart: &Restart) {
        for (position, plan) in self.healthy_parts(restart) {
            if !self.pool.has_part_of(position, sluid) {
                self.pool.plan(position, restart.place.scope.reservation, plan);
            }
        }
        self.known.contest.claimants.insert(sluid);
    }

    /// A run stops counting for the limits of its account and QOS when its work ends. While the job keeps its nodes, it
    /// keeps its room within these limits too, or its user's next job would take that.
    fn keep_limits(&mut self, restart: &Restart) {
        let scopes = self.scopes.clone();
        let Some(partition) = scopes.get(&restart.place.scope) else { return };
        if self.now_ms < restart.until_ms {
            // A job that is over a limit has no room to keep.
            let _ = self.accounts.start(&restart.class, &restart.allocation, partition, &self.inventory, self.now_ms);
        }
    }

    fn free_own_nodes(&mut self, sluid: u64, restart: &Restart) {
        for (position, plan) in self.healthy_parts(restart) {
            if !self.pool.has_part_of(position, sluid) {
                self.pool.withdraw(position, restart.place.scope.reservation, plan);
            }
        }
        self.known.contest.claimants.remove(&sluid);
    }

    /// The job's request without the nodes that it avoids: first with its other nodes, then anywhere.
    fn without_avoided(
        &self,
        restart: &Restart,
        whole: &Prepared,
        partition: &InventoryPartition,
        healthy: &[u32],
    ) -> Vec<Prepared> {
        let is_here = |node: &&u32| partition.rules.nodes.contains(node);
        let positions = restart.avoided.iter().filter(is_here).filter_map(|node| self.inventory.position_of(*node));
        let avoided: Vec<u32> = positions.filter(|position| self.pool.nodes[*position as usize].usable).collect();
        if avoided.is_empty() {
            return Vec::new();
        }
        let others: Vec<u32> = healthy.iter().copied().filter(|position| !avoided.contains(position)).collect();
        vec![whole.with_nodes(&others, &avoided), whole.with_nodes(&[], &avoided)]
    }

    /// Where the job could start if its old attempt were gone.
    fn room_for(
        &mut self,
        sluid: u64,
        restart: &Restart,
        prepared: &Prepared,
        partition: &InventoryPartition,
        may_preempt: bool,
    ) -> Option<Room<'s>> {
        let demand = &restart.place.demand;
        if restart.stage == RestartStage::Waiting && !may_preempt {
            return self.free_room(prepared, partition, demand);
        }
        let rules = self.accounts.preempt_rules();
        let job = Contender { prepared, partition, demand, rules, priority: restart.priority, now_ms: self.now_ms };
        self.contention.room_for_restart(self.pool, &job, sluid, may_preempt, &mut self.known.contest)
    }

    /// Where the job can start now. What is known about its class does not hold, because `prepared` differs from that.
    pub(super) fn free_room(
        &mut self,
        prepared: &Prepared,
        partition: &InventoryPartition,
        demand: &Demand,
    ) -> Option<Room<'s>> {
        let open = self.known.open_nodes(self.pool, &prepared.scope, partition);
        let found = self.pool.find_accepted((prepared, partition), demand, open, self.now_ms);
        let Found::Nodes(allocation) = found else { return None };
        self.pool.has_licenses(prepared).then_some(Room { allocation, victims: Vec::new() })
    }

    fn take_room(
        &mut self,
        sluid: u64,
        restart: &Restart,
        turn: Option<Turn>,
        prepared: &Prepared,
        partition: &InventoryPartition,
        room: Room<'s>,
    ) -> Option<()> {
        let is_free = room.victims.is_empty();
        match turn {
            Some(turn) if is_free => {
                let job = self.jobs.get(&sluid)?;
                return self.add_placement(turn, job, prepared, partition, room.allocation).ok();
            }
            Some(turn) => self.keep(turn, prepared, partition, &room.allocation).ok()?,
            // The job counts for its limits already.
            None => self.withhold(sluid, prepared, &self.not_yet_own(sluid, &room.allocation)),
        }
        if restart.stage == RestartStage::Moving && is_free && !restart.is_leaving {
            self.moves.push(sluid);
        }
        if room.victims.iter().any(|victim| !self.contention.is_leaving(victim.sluid)) {
            self.end_victims(sluid, room);
        }
        Some(())
    }

    /// The allocation without the nodes that the old attempt still has.
    fn not_yet_own(&self, sluid: u64, allocation: &Allocation) -> Allocation {
        let mut rest = allocation.clone();
        rest.nodes
            .retain(|part| self.inventory.position_of(part.node).is_some_and(|at| !self.pool.has_part_of(at, sluid)));
        rest
    }

    /// The missing nodes get a planned start, so other jobs may use them until then. The healthy ones stay idle,
    /// unless a reservation keeps the job out for longer than it would keep them.
    fn wait_for_replacement(
        &mut self,
        sluid: u64,
        restart: &Restart,
        prepared: &Prepared,
        partition: &InventoryPartition,
        healthy: &[u32],
    ) {
        let earliest = |cycle: &mut Self, job: &Prepared| cycle.earliest_restart(sluid, restart, job, partition);
        let with_full_limit = earliest(self, prepared);
        let (shorter, opening) = self.earlier_opening(sluid, prepared, partition, with_full_limit, earliest).unzip();
        let shorter = shorter.flatten();
        let prepared = shorter.as_ref().unwrap_or(prepared);
        let mut reason = self.restart_reason(prepared, partition);
        let is_kept_out = reason.is_reserved && opening.as_ref().is_some_and(|it| it.start > seconds(restart.until_ms));
        let mut own = BitSet::default();
        if restart.stage != RestartStage::Waiting || !is_kept_out {
            self.keep_own_nodes(sluid, restart);
            own = healthy.iter().copied().collect();
        }
        if let Some(opening) = &opening {
            self.known.planned.insert(sluid);
            let nodes = opening.nodes.iter().copied().filter(|(position, _)| !own.contains(*position)).collect();
            self.keep_free(prepared, &Opening { start: opening.start, nodes });
        }
        if restart.stage == RestartStage::Waiting {
            if !is_kept_out {
                self.keep_limits(restart);
            }
            self.estimate(&mut reason.shown, opening);
            self.reasons.note(sluid, reason.shown);
        }
    }

    fn restart_reason(&mut self, prepared: &Prepared, partition: &InventoryPartition) -> RestartReason {
        let other = |shown| RestartReason { shown, is_reserved: false };
        if !self.pool.has_licenses(prepared) {
            return other(PendingReason::of(Reason::Licenses));
        }
        if Shape::of(self.pool, prepared, &partition.positions).is_none() {
            return other(why_never(self.pool, prepared, partition));
        }
        match reserved_reason(self.pool, prepared, partition, self.now_ms) {
            Some(shown) => RestartReason { shown, is_reserved: true },
            None => other(PendingReason::of(Reason::Resources)),
        }
    }

    fn earliest_restart(
        &mut self,
        sluid: u64,
        restart: &Restart,
        prepared: &Prepared,
        partition: &InventoryPartition,
    ) -> Option<Opening> {
        let rules = self.accounts.preempt_rules();
        let demand = &restart.place.demand;
        let job = Contender { prepared, partition, demand, rules, priority: restart.priority, now_ms: self.now_ms };
        let fate = |other: &Running| if other.sluid == sluid { Fate::Ends } else { Fate::Stays };
        let mut trial = Trial::new();
        for position in self.contention.running.get(&sluid).iter().flat_map(|own| &own.positions) {
            trial.insert(*position, self.pool.try_node(*position, &job.newcomer(0), Some(Precedence::Plain), fate));
        }
        self.earliest_in(trial, prepared, partition)
    }

    /// The earliest start of a job that differs from its class, while the nodes are as in `trial`.
    pub(super) fn earliest_in(
        &mut self,
        mut trial: Trial,
        prepared: &Prepared,
        partition: &InventoryPartition,
    ) -> Option<Opening> {
        let mut plan = ClassPlan::new(Arc::new(prepared.clone()));
        self.pool.during(
            &mut trial,
            |pool| {
                if plan.update(pool, partition) { plan.earliest(pool, pool.now) } else { None }
            },
        )
    }
}
