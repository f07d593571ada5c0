//! The first part of a cycle: jobs for which others were preempted get those resources, or these are kept for them.

use muster_dialect::state::Reason;
use muster_proto::durable::{Allocation, Claim};

use super::Cycle;
use crate::inventory::InventoryPartition;
use crate::policy::Denial;
use crate::sched::availability::{Planned, Precedence};
use crate::sched::candidates::is_leaving;
use crate::sched::pending_reason::PendingReason;
use crate::sched::prepared::Prepared;
use crate::sched::queue::{Queue, Turn};
use crate::sched::start_now::Found;

impl Cycle<'_> {
    pub(super) fn serve_claims(&mut self, queue: &Queue) {
        let (of_het_jobs, claims): (Vec<_>, Vec<_>) =
            self.contention.claims.iter().partition(|(sluid, _)| self.components.contains_key(*sluid));
        let mut left: Vec<(Turn, &Claim)> = claims
            .into_iter()
            .filter_map(|(sluid, claim)| Some((self.turn_of(queue, *sluid, claim.allocation.as_ref()?)?, claim)))
            .collect();
        left.retain(|(turn, claim)| self.start_claimed(*turn, claim).is_none());
        left.retain(|(turn, claim)| self.keep_claimed(*turn, claim).is_none());
        // What was freed is not enough any more, or further jobs have to be suspended.
        left.into_iter().for_each(|(turn, _)| drop(self.look_at(turn)));
        for (sluid, _) in of_het_jobs {
            let Some(job) = self.jobs.get(sluid) else { continue };
            for turn in queue.turns(job.class, job.rank) {
                self.look_at(turn);
            }
        }
    }

    /// The job in the partition and reservation of this allocation. `None`: it may not start there any more.
    pub(super) fn turn_of<'q>(&self, queue: &'q Queue, sluid: u64, allocation: &Allocation) -> Option<Turn<'q>> {
        let job = self.jobs.get(&sluid)?;
        let reservation = self.pool.reservations.get(&allocation.reservation).map_or(0, |it| it.row.id);
        let is_there =
            |it: &Turn| it.place.scope.partition == allocation.partition && it.place.scope.reservation == reservation;
        let turn = queue.turns(job.class, job.rank).into_iter().find(is_there)?;
        let is_open = self.is_open(&turn.place.scope, &turn.queue.class);
        (is_open && self.may_start(sluid, job) && !self.refused.contains_key(&turn.class)).then_some(turn)
    }

    /// Positions of the claimed nodes. `None`: the job cannot use one of them any more.
    fn claimed_nodes(&self, claim: &Claim, partition: &InventoryPartition) -> Option<Vec<u32>> {
        let position = |node: u32| self.inventory.position_of(node).filter(|_| partition.rules.nodes.contains(&node));
        let nodes = claim.allocation.as_ref()?.nodes.iter();
        nodes.map(|part| position(part.node).filter(|at| self.pool.nodes[*at as usize].usable)).collect()
    }

    /// `None`: the job cannot start on its nodes yet.
    fn start_claimed(&mut self, turn: Turn, claim: &Claim) -> Option<()> {
        let (scopes, job) = (self.scopes.clone(), self.jobs.get(&turn.sluid).filter(|_| self.has_room())?);
        let partition = scopes.get(&turn.place.scope)?;
        let prepared = self.prepare(turn, partition).ok().filter(|it| self.pool.has_licenses(it))?;
        let nodes = self.claimed_nodes(claim, partition)?;
        let Found::Nodes(allocation) = self.pool.find(&prepared, &turn.place.demand, &nodes) else { return None };
        self.place(turn, job, &prepared, partition, allocation).ok()
    }

    /// `None`: waiting does not help.
    fn keep_claimed(&mut self, turn: Turn, claim: &Claim) -> Option<()> {
        let scopes = self.scopes.clone();
        let partition = scopes.get(&turn.place.scope)?;
        let mut victims = claim.victims.iter().filter_map(|sluid| self.contention.running.get(sluid));
        victims.find(|victim| is_leaving(victim, self.now_ms))?;
        self.claimed_nodes(claim, partition)?;
        let prepared = self.prepare(turn, partition).ok()?;
        self.keep(turn, &prepared, partition, claim.allocation.as_ref()?).ok()
    }

    /// No other job gets these resources. They count for limits already, so that no job is preempted in vain.
    pub(super) fn keep(
        &mut self,
        turn: Turn,
        prepared: &Prepared,
        partition: &InventoryPartition,
        allocation: &Allocation,
    ) -> Result<(), Denial> {
        self.count_start(prepared, partition, allocation)?;
        self.withhold(turn.sluid, prepared, allocation);
        if let Some(throttle) = self.jobs.get(&turn.sluid).and_then(|job| job.throttle) {
            *self.throttled.entry(throttle.array_job_id).or_default() += 1;
        }
        self.reasons.note(turn.sluid, PendingReason::of(Reason::Resources));
        Ok(())
    }

    /// No other job gets these resources.
    pub(super) fn withhold(&mut self, sluid: u64, prepared: &Prepared, allocation: &Allocation) {
        let until = self.pool.now.saturating_add(prepared.time_limit_s);
        for part in &allocation.nodes {
            let Some(position) = self.inventory.position_of(part.node) else { continue };
            let plan = Planned {
                span: (0, until),
                amounts: self.pool.counted.taken(part),
                capped_cpus: 0,
                precedence: Precedence::Claim,
            };
            self.pool.plan(position, prepared.scope.reservation, plan);
        }
        self.pool.plan_blocked(prepared, self.inventory.positions_in(allocation), (0, until), Precedence::Claim);
        self.pool.licenses.plan(0, until, &prepared.request.licenses);
        let draw = self.pool.draw(prepared, allocation);
        self.pool.watts.plan(0..until, &draw, Precedence::Claim);
        self.known.contest.claimants.insert(sluid);
    }
}
