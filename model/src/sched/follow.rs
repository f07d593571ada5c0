//! How a [`Standing`] follows the cluster: it takes over what [`Standing::look`] has read.
//!
//! Each update is taken over whole, so every plan is made for one state of the cluster, however fast that changes.

use std::sync::Arc;

use crate::cluster::{Cluster, Job as Record, began_ms, can_wait, is_ending, node_is_over};
use crate::inventory::Inventory;
use crate::policy::has_user_nodes;
use crate::policy::partition::UNLIMITED_S;
use crate::policy::priority::Priorities;
use crate::policy::topology::blocked_around;
use crate::sched::delay_boot::delays_boot;
use crate::sched::known::Known;
use crate::sched::look::{JobRecord, Update};
use crate::sched::paused_nodes::PausedNodes;
use crate::sched::pending_reason::Shown;
use crate::sched::pool::{Activity, Pool, Running, seconds};
use crate::sched::requests::Requests;
use crate::sched::standing::{Standing, Waiting};

/// A job that is being ended is expected to release its resources after this time, ms.
const ENDING_MS: u64 = 30_000;

impl Standing {
    /// Everything about the cluster.
    pub fn of(cluster: &Cluster) -> Self {
        let mut standing = Self::default();
        standing.catch_up(cluster, 0);
        standing
    }

    /// Reads what changed, in one go. For callers that do not share the state with others.
    pub fn catch_up(&mut self, cluster: &Cluster, now_ms: u64) {
        self.follow(self.look(cluster, now_ms));
        while !self.is_complete() {
            self.follow(self.look(cluster, now_ms));
        }
    }

    /// Whether a job may have become ready only because time passed.
    pub fn is_due(&self, now_ms: u64) -> bool {
        self.known.contest.is_outdated(now_ms)
            || self.known.contest.is_unfinished
            || !self.polled.is_empty()
            || self.read.again.is_some()
            || self.begins.first().is_some_and(|(at, _)| *at <= now_ms)
            || self.is_reservation_due(now_ms)
            || self.has_budget_ended(now_ms)
            || self.are_kept_nodes_due(now_ms)
            || self.pool.paused.has_one_ended(now_ms)
    }

    fn has_budget_ended(&self, now_ms: u64) -> bool {
        self.pool.inventory.power.next_end_s(seconds(self.now_ms)).is_some_and(|end| end <= seconds(now_ms))
    }

    /// The jobs of the users whose nodes change leave the queue. The same update brings them back.
    fn put_paused(&mut self, paused: PausedNodes) {
        let users = self.pool.paused.changed_users(&paused);
        self.pool.paused = paused;
        if users.is_empty() {
            return;
        }
        for sluid in self.jobs_of(&users) {
            self.put_waiting(sluid, None);
        }
        self.forget_conclusions();
    }

    /// Takes over what [`Standing::look`] has read.
    pub fn follow(&mut self, update: Update) {
        if update.is_anew {
            *self = Self::new(update.priorities.inventory.clone(), update.now_ms);
        }
        self.opened |= self.has_budget_ended(update.now_ms);
        self.put_inventory(&update.priorities.inventory, update.difference.inventory.nodes);
        self.take_priorities(update.priorities);
        let watts_before = self.pool.watts.forget_starts();
        // A change explains a refusal also if it was undone since.
        self.refusals.changes.usable += u64::from(update.mark.site_changes != self.read.site_changes);
        (self.now_ms, self.read) = (update.now_ms, update.mark);
        self.pool.now = seconds(update.now_ms);
        if !self.accounts.has_same_accounting(&update.accounts) {
            // `MinTRESPerJob` is a part of the size that was planned for.
            self.class_plans.clear();
            self.refusals.changes.usable += 1;
        }
        self.opened |= self.accounts.follow(update.accounts);
        self.put_reservations(update.reservations);
        self.put_paused(update.paused);
        self.admit_again(&update.difference);
        self.opened |= self.known.contest.is_outdated(self.now_ms);
        self.planned_nodes.clear();
        self.refusals.planned.clear();
        while let Some((_, sluid)) = self.begins.first().copied().filter(|(at, _)| *at <= self.now_ms) {
            self.begins.pop_first();
            self.begin_of.remove(&sluid);
        }
        for (sluid, record) in update.jobs {
            self.put_record(sluid, record);
        }
        for (index, node) in update.nodes {
            let Some(position) = self.pool.inventory.position_of(index) else { continue };
            let allocations = node.allocations.iter().map(|(sluid, allocation)| (*sluid, allocation));
            let known_rank = std::mem::replace(&mut self.pool.nodes[position as usize].sleep_rank, node.sleep_rank());
            self.opened |= known_rank != node.sleep_rank();
            if self.pool.inventory.select.powered_nodes_max.is_some() {
                self.opened |= self.pool.put_powered(position, node.is_powered());
            }
            self.opened |= self.pool.heat.put(&self.pool.inventory, position, node.row.inlet_celsius);
            self.put_node(position, node.is_usable(), node.free_for_jobs().into_owned(), allocations);
        }
        self.put_licenses(update.licenses);
        self.opened |= self.pool.watts.uses_less_than(&watts_before);
    }

    /// `has_other_nodes`: the pool is emptied. The same update fills it again.
    fn put_inventory(&mut self, inventory: &Arc<Inventory>, has_other_nodes: bool) {
        let reservations = self.pool.reservations.clone();
        if has_other_nodes {
            let paused = std::mem::take(&mut self.pool.paused);
            self.pool = Pool::new(inventory.clone(), self.pool.now);
            self.pool.paused = paused;
            self.running.clear();
        } else if Arc::ptr_eq(inventory, &self.pool.inventory) {
            return;
        } else {
            self.pool.put_inventory(inventory.clone());
        }
        Arc::make_mut(&mut self.scopes).put_inventory(inventory.clone(), &reservations);
        self.refusals.forget();
        (self.known, self.requests) = (Known::default(), Requests::default());
        self.forget_conclusions();
    }

    fn take_priorities(&mut self, priorities: Priorities) {
        let old = std::mem::replace(&mut self.priorities, priorities);
        let new = &self.priorities;
        if !Arc::ptr_eq(&old.accounts.fair_shares, &new.accounts.fair_shares) {
            self.queue.share_again(|class| new.bonus(class));
            self.opened = true;
        }
    }

    fn put_record(&mut self, sluid: u64, record: Option<JobRecord>) {
        let inventory = self.pool.inventory.clone();
        self.opened |= self.accounts.put(sluid, record.as_ref().and_then(|record| record.counted.clone()));
        let job = record.as_ref().map(|record| &record.job);
        let running = job.and_then(|job| self.running_of(job));
        let parts = job.and_then(|job| job.live_attempt()).into_iter().flat_map(|attempt| &attempt.nodes);
        let nodes = parts.filter(|part| !node_is_over(part)).filter_map(|part| inventory.position_of(part.node));
        self.put_running(sluid, running, nodes);
        self.put_restart(sluid, job.map(Arc::as_ref), record.as_ref().is_some_and(|record| record.may_seek_restart));
        match record.as_ref().and_then(|record| record.least_shortened_s) {
            Some(least_s) => self.recovering.insert(sluid, least_s),
            None => self.recovering.remove(&sluid),
        };
        let further = record.iter().flat_map(|record| &record.further);
        let is_delayed = job.into_iter().chain(further).any(|job| delays_boot(job, &inventory, self.now_ms));
        match is_delayed || record.as_ref().is_some_and(|record| record.is_polled) {
            true => self.polled.insert(sluid),
            false => self.polled.remove(&sluid),
        };
        let has_own_rules = |job: &Arc<Record>| {
            job.is_het() && job.is_startable() || job.row.expediting || job.restart_stage().is_some()
        };
        match job.is_some_and(has_own_rules) {
            true => self.own_rules.insert(sluid),
            false => self.own_rules.remove(&sluid),
        };
        let waits = record.filter(|record| record.job.is_startable() && record.job.row.het_offset == 0);
        let mut components = waits.iter().flat_map(|record| std::iter::once(&record.job).chain(&record.further));
        match components.find_map(|job| job.row.claim.as_deref()) {
            Some(claim) => self.claims.insert(sluid, claim.clone()),
            None => self.claims.remove(&sluid),
        };
        let mut waits = waits.map(|record| match record.further.is_empty() {
            true => waiting(&self.priorities, self.now_ms, &record),
            false => {
                self.with_components(waiting(&self.priorities, self.now_ms, &record), &record.job, &record.further)
            }
        });
        if is_delayed && let Some(waiting) = &mut waits {
            waiting.delay_boot();
        }
        self.put_waiting(sluid, waits);
    }

    fn running_of(&self, job: &Record) -> Option<Running> {
        let attempt = job.live_attempt()?;
        let mut limit_s = job.time_limit_s().unwrap_or(UNLIMITED_S);
        if self.pool.inventory.select.has_soft_time_min && job.spec().timing.time_min_s != 0 {
            limit_s = limit_s.min(job.spec().timing.time_min_s);
        }
        let limit_ends_ms =
            began_ms(attempt).saturating_add(u64::from(limit_s) * 1_000).saturating_add(attempt.suspended_ms);
        let ending = is_ending(attempt) || attempt.end_ms != 0;
        let name = attempt.allocation.as_ref().map_or("", |allocation| &allocation.reservation);
        let reservation = self.pool.reservations.get(name);
        let confining = reservation.filter(|reservation| reservation.confines());
        let limit_ends_ms = confining.map_or(limit_ends_ms, |it| it.window(self.now_ms).end.min(limit_ends_ms));
        let known_ms = self.running.get(&job.sluid()).map_or(u64::MAX, |known| known.end_ms);
        let inventory = &self.pool.inventory;
        let owned = attempt.allocation.as_ref().and_then(|it| it.exclusive_topology.as_deref());
        let held =
            attempt.nodes.iter().filter(|part| !node_is_over(part)).filter_map(|part| inventory.position_of(part.node));
        Some(Running {
            sluid: job.sluid(),
            partition: attempt.allocation.as_ref().map(|a| a.partition.clone()).unwrap_or_default(),
            user: job.spec().identity.uid,
            user_exclusive: attempt.allocation.as_ref().is_some_and(|it| has_user_nodes(job.request(), it)),
            positions: attempt.nodes.iter().filter_map(|part| self.pool.inventory.position_of(part.node)).collect(),
            blocked: blocked_around(owned, held, inventory),
            qos: job.spec().policy.qos.clone(),
            is_external: job.is_external(),
            start_ms: began_ms(attempt),
            activity: match () {
                () if attempt.preempted_ms != 0 => Activity::Leaving,
                () if ending || !can_wait(attempt) => Activity::Changing,
                () if attempt.suspended_since_ms != 0 => Activity::Suspended,
                () => Activity::Running,
            },
            core_mates: attempt.core_mates,
            priority: attempt.priority.unwrap_or(u32::MAX),
            whole_nodes: attempt.allocation.as_ref().is_some_and(|allocation| allocation.whole_nodes),
            end_ms: match attempt.end_ms {
                0 if ending => known_ms.min(self.now_ms + ENDING_MS),
                0 if attempt.preempt_end_ms != 0 => limit_ends_ms.min(attempt.preempt_end_ms),
                0 => limit_ends_ms,
                end_ms => end_ms,
            },
            reservation: reservation.map_or(0, |reservation| reservation.row.id),
            licenses: job.held_licenses(),
            watts: job.draw(&self.pool.inventory),
        })
    }
}

fn waiting(priorities: &Priorities, now_ms: u64, record: &JobRecord) -> Waiting {
    let row = &record.job.row;
    Waiting {
        priority: priorities.queued(0, record.job.own_priority(priorities), now_ms),
        submit_ms: row.submit_ms,
        class_number: record.job.interned().class_number,
        class: record.job.interned().class.clone(),
        further: Vec::new(),
        readiness: record.readiness,
        tasks: record.job.is_array().then(|| row.pending_tasks.clone()),
        array_job_id: row.array_job_id,
        immediate: record.job.spec().timing.immediate,
        shown: Shown::of(row),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::testing::{BATCH, Scene, batch, changed};
    use crate::sched::Limits;

    /// A node hangs in its epilog. If it counted as free in 30 s for ever, only jobs of 30 s could start beside it.
    #[test]
    fn a_node_that_does_not_release_its_job_stops_others_only_for_a_while() {
        let mut scene = Scene::up();
        let hangs = scene.run(batch(), &[(0, 15)]);
        scene.exit(hangs, 0, BATCH, 0);
        scene.submit(changed(batch(), |spec| (spec.request.min_nodes, spec.request.ntasks) = (4, 16)));
        let small = scene.submit(changed(batch(), |spec| spec.timing.time_limit_s = Some(60)));
        let starts = |scene: &Scene| {
            let plan = Standing::of(&scene.cluster).plan(&Limits::default());
            plan.placements.iter().any(|placement| placement.sluid == small)
        };
        assert!(!starts(&scene));
        scene.later(60_000);
        scene.submit(changed(batch(), |spec| spec.policy.hold = true));
        assert!(starts(&scene));
    }
}
