//! How a [`Standing`] follows the cluster: it reads the records that changed since the last time.
//!
//! Reading has two parts. While the state is locked, and no command is applied, [`Standing::look`] only shares records.
//! [`Standing::follow`] then takes what it needs from them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::accounting::{JobLoad, Owner};
use crate::cluster::{
    Changed, Cluster, InternedSpec, Job as Record, Node, began_ms, can_wait, is_ending, node_is_over,
};
use crate::inventory::Inventory;
use crate::policy::partition::UNLIMITED_S;
use crate::policy::priority::Priorities;
use crate::policy::reservation::Reservations;
use crate::policy::topology::blocked_around;
use crate::policy::{Readiness, has_user_nodes};
use crate::resources::licenses::FreeLicenses;
use crate::sched::account_limits::AccountRules;
use crate::sched::delay_boot::delays_boot;
use crate::sched::never::Never;
use crate::sched::paused_nodes::PausedNodes;
use crate::sched::pending_reason::Shown;
use crate::sched::pool::{Activity, Running, seconds};
use crate::sched::queue::ClassQueue;
use crate::sched::standing::{Standing, Waiting};

/// A job that is being ended is expected to release its resources after this time, ms.
const ENDING_MS: u64 = 30_000;
/// Records that are read at a time when the state is read for the first time. This takes a few milliseconds.
const READ_AT_ONCE: usize = 10_000;
/// Jobs that wait for what changes without an event. So many are looked at each time, in turn.
const POLLED_AT_ONCE: usize = 1_000;

/// Priorities of classes without jobs that may be remembered.
const CLASSES_SPARE: usize = 1_000;

/// How far the cluster was read.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReadMark {
    /// The number of changes that are known; `None`: nothing was read.
    changes: Option<u64>,
    /// The first reading has come to this sluid; `None`: it is complete.
    first: Option<u64>,
    /// `INCR_ONLY`: since fair share has changed, jobs were read again up to this sluid; `None`: all.
    again: Option<u64>,
    /// The last job that was polled.
    polled: u64,
}

/// Records that changed.
pub struct Update {
    now_ms: u64,
    mark: ReadMark,
    /// Everything is read again, for this inventory.
    anew: Option<Arc<Inventory>>,
    /// By sluid; `None`: there is no record any more.
    jobs: BTreeMap<u64, Option<JobRecord>>,
    /// By index.
    nodes: BTreeMap<u32, Arc<Node>>,
    paused: PausedNodes,
    licenses: FreeLicenses,
    accounts: AccountRules,
    priorities: Priorities,
    reservations: Arc<Reservations>,
    /// Counted when the first job needs it.
    failing_nodes: Option<usize>,
}

struct JobRecord {
    job: Arc<Record>,
    /// Of the first component of a heterogeneous job: the others.
    further: Vec<Arc<Record>>,
    readiness: Readiness,
    /// Its readiness may change without an event.
    is_polled: bool,
    /// See [`Cluster::may_seek_restart`].
    may_seek_restart: bool,
    /// See [`Cluster::least_shortened_s`].
    least_shortened_s: Option<u32>,
    /// What it counts for, while it runs.
    counted: Option<(Owner, JobLoad)>,
}

impl Update {
    fn new(cluster: &Cluster, now_ms: u64, mark: ReadMark) -> Self {
        let (licenses, reservations) = (cluster.licenses_free(), cluster.reservations.in_force().clone());
        let accounts = AccountRules::of(cluster);
        let (jobs, nodes, priorities) = (BTreeMap::new(), BTreeMap::new(), cluster.priorities());
        Self {
            now_ms,
            mark,
            anew: None,
            jobs,
            nodes,
            paused: PausedNodes::default(),
            licenses,
            accounts,
            priorities,
            reservations,
            failing_nodes: None,
        }
    }

    /// Only what runs, to estimate the start of a job without the queue.
    pub fn of_running(cluster: &Cluster, now_ms: u64) -> Self {
        let mut update = Self::new(cluster, now_ms.max(cluster.now_ms()), ReadMark::default());
        update.anew = Some(cluster.inventory());
        cluster.jobs.active().for_each(|job| update.add(cluster, job));
        update.add_all_nodes(cluster);
        update.paused = update.paused.followed(&update.nodes, update.now_ms);
        update
    }

    fn add(&mut self, cluster: &Cluster, job: &Arc<Record>) {
        let is_first = job.is_het() && job.row.het_offset == 0;
        let further: Vec<_> =
            if is_first { cluster.jobs.components(job).skip(1).cloned().collect() } else { Vec::new() };
        let readiness = if is_first { cluster.readiness_of_all(job) } else { cluster.readiness(job) };
        let is_polled = job.is_startable()
            && (readiness.array_room != u32::MAX
                || (job.spec().dependency.is_some() && cluster.jobs.waits_without_events(job.sluid())));
        let counted = self.accounts.counted(cluster, job);
        let failing = || *self.failing_nodes.get_or_insert_with(|| cluster.count_failing_nodes(self.now_ms));
        let may_seek_restart = cluster.may_seek_restart(job, self.now_ms, failing);
        // Limits and pauses change without an event for this job.
        let is_polled = is_polled || job.awaits_move();
        let least_shortened_s = if job.state().is_finished() { None } else { cluster.least_shortened_s(job) };
        let record =
            JobRecord { job: job.clone(), further, readiness, is_polled, may_seek_restart, least_shortened_s, counted };
        self.jobs.insert(job.sluid(), Some(record));
    }

    fn add_sluid(&mut self, cluster: &Cluster, sluid: u64) {
        let Some(job) = cluster.jobs.get(sluid) else { return drop(self.jobs.insert(sluid, None)) };
        self.add(cluster, job);
        if job.row.het_offset != 0 && !self.jobs.contains_key(&job.components().start) {
            self.add_sluid(cluster, job.components().start);
        }
        // When a task of an array ends, another one may start.
        if let Some(array) = cluster.jobs.get(job.row.array_sluid).filter(|_| job.row.array_sluid != sluid) {
            self.add(cluster, array);
        }
    }

    fn add_all_nodes(&mut self, cluster: &Cluster) {
        self.nodes = cluster.nodes.iter().map(|node| (node.index(), node.clone())).collect();
    }

    /// Reads some jobs again, for their new fair share. Plans are made meanwhile.
    fn read_again(&mut self, cluster: &Cluster) {
        let Some(after) = self.mark.again.take() else { return };
        for job in cluster.jobs.after(after).take(READ_AT_ONCE) {
            self.add(cluster, job);
            self.mark.again = Some(job.sluid());
        }
    }

    /// Continues the first reading.
    fn read_on(&mut self, cluster: &Cluster) {
        let Some(after) = self.mark.first else { return };
        let mut last = None;
        for job in cluster.jobs.after(after).take(READ_AT_ONCE) {
            self.add(cluster, job);
            last = Some(job.sluid());
        }
        self.mark.first = last;
        // The resources on a node can be read when all jobs are known.
        if last.is_none() {
            self.add_all_nodes(cluster);
        }
    }
}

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

    /// Whether [`Standing::follow`] has seen all records, so that a plan can be made.
    pub fn is_complete(&self) -> bool {
        self.read.changes.is_some() && self.read.first.is_none()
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

    /// Reads what changed, at `now_ms`. Cluster time stands still while nothing is proposed, but begin times must still
    /// pass.
    pub fn look(&self, cluster: &Cluster, now_ms: u64) -> Update {
        let now_ms = now_ms.max(cluster.now_ms());
        let inventory = cluster.inventory();
        let mut update = Update::new(cluster, now_ms, ReadMark { changes: Some(cluster.recent.count()), ..self.read });
        let same = update.priorities.accounts.are_set_as(&self.priorities.accounts);
        let (all, known) = (&update.reservations, &self.pool.reservations);
        let same = same && (Arc::ptr_eq(all, known) || all.admits_as(known));
        let same = same && self.accounts.has_same_preemptors(&update.accounts);
        let same = same && self.accounts.has_same_accounts(&update.accounts);
        let known = same && Arc::ptr_eq(&inventory, &self.pool.inventory);
        match self.read.changes.filter(|_| known).and_then(|known| cluster.recent.since(known)) {
            Some(changed) => self.look_at(&mut update, cluster, changed),
            None => (update.anew, update.mark.first) = (Some(inventory), Some(0)),
        }
        update.read_on(cluster);
        let (new, old) = (&update.priorities.accounts, &self.priorities.accounts);
        if update.anew.is_none() && !Arc::ptr_eq(new, old) && new.peaks != old.peaks {
            update.mark.again = Some(0);
        }
        update.read_again(cluster);
        update.paused = self.pool.paused.followed(&update.nodes, now_ms);
        if update.anew.is_none() {
            for sluid in self.jobs_of(&self.pool.paused.changed_users(&update.paused)) {
                update.add_sluid(cluster, sluid);
            }
        }
        update
    }

    /// The jobs of these users that are in the queue, or restart.
    fn jobs_of(&self, users: &BTreeSet<u32>) -> Vec<u64> {
        if users.is_empty() {
            return Vec::new();
        }
        let classes = self.queue.classes.values().filter(|queue| users.contains(&queue.class.user));
        let restarting = self.restarts.iter().filter(|(_, restart)| users.contains(&restart.class.user));
        classes.flat_map(ClassQueue::sluids).chain(restarting.map(|(sluid, _)| *sluid)).collect()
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
        self.class_plans.clear();
        (self.never, self.opened) = (Never::default(), true);
    }

    fn look_at(&self, update: &mut Update, cluster: &Cluster, changed: impl Iterator<Item = Changed>) {
        let (mut jobs, mut nodes) = (BTreeSet::new(), self.planned_nodes.clone());
        for changed in changed {
            match changed {
                Changed::Job(sluid) => drop(jobs.insert(sluid)),
                Changed::Node(index) => drop(nodes.insert(index)),
            }
        }
        jobs.extend(self.refusals.planned.keys());
        jobs.extend(self.begins.iter().take_while(|(at, _)| *at <= update.now_ms).map(|(_, sluid)| sluid));
        let polled: Vec<u64> = self.polled.range(self.read.polled + 1..).take(POLLED_AT_ONCE).copied().collect();
        update.mark.polled = polled.get(POLLED_AT_ONCE - 1).copied().unwrap_or(0);
        jobs.extend(polled);
        jobs.into_iter().for_each(|sluid| update.add_sluid(cluster, sluid));
        update.nodes = nodes.into_iter().filter_map(|index| Some((index, cluster.nodes.get(index)?.clone()))).collect();
    }

    /// Takes over what [`Standing::look`] has read.
    pub fn follow(&mut self, update: Update) {
        if let Some(inventory) = update.anew {
            *self = Self::new(inventory, update.now_ms);
        }
        self.take_priorities(update.priorities);
        self.opened |= self.has_budget_ended(update.now_ms);
        let watts_before = self.pool.watts.forget_starts();
        (self.now_ms, self.read) = (update.now_ms, update.mark);
        self.pool.now = seconds(update.now_ms);
        if !self.accounts.has_same_accounting(&update.accounts) {
            // `MinTRESPerJob` is a part of the size that was planned for.
            self.class_plans.clear();
        }
        self.opened |= self.accounts.follow(update.accounts);
        self.put_reservations(update.reservations);
        self.put_paused(update.paused);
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

    /// Takes over fair share, if it was computed again.
    fn take_priorities(&mut self, priorities: Priorities) {
        if !Arc::ptr_eq(&self.priorities.accounts, &priorities.accounts) {
            self.priorities = priorities;
            self.queue.share_again(|class| self.priorities.bonus(class));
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
        let waits = record.filter(|record| record.job.is_startable() && record.job.row.het_offset == 0);
        let mut components = waits.iter().flat_map(|record| std::iter::once(&record.job).chain(&record.further));
        match components.find_map(|job| job.row.claim.as_deref()) {
            Some(claim) => self.claims.insert(sluid, claim.clone()),
            None => self.claims.remove(&sluid),
        };
        let mut waits = waits.map(|record| {
            let class = self.class_priority(record.job.interned());
            self.with_components(waiting(&self.priorities, class, self.now_ms, &record), &record.further)
        });
        if is_delayed && let Some(waiting) = &mut waits {
            waiting.delay_boot();
        }
        self.put_waiting(sluid, waits);
    }

    /// The sum of a class is computed once.
    pub(super) fn class_priority(&mut self, spec: &InternedSpec) -> Option<i64> {
        if self.class_priorities.len() > 2 * self.queue.classes.len() + CLASSES_SPARE {
            self.class_priorities.clear();
        }
        let of_class = || self.priorities.of_class(&spec.class).map(|class| class.sum());
        *self.class_priorities.entry(spec.class_number).or_insert_with(of_class)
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

fn waiting(priorities: &Priorities, class: Option<i64>, now_ms: u64, record: &JobRecord) -> Waiting {
    let row = &record.job.row;
    Waiting {
        priority: priorities.queued(class, record.job.own_priority(priorities), now_ms),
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
