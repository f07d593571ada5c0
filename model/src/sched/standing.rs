//! The scheduler's own form of the state. It stands between cycles, and follows what each commit changes.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_proto::durable::{Claim, NodeAllocation, Placement, TaskRange, WaitingJob};

use crate::inventory::Inventory;
use crate::policy::allocation::Nodes as _;
use crate::policy::priority::{Course, Priorities, QueuePriority};
use crate::policy::reservation::Reservations;
use crate::policy::{Denial, Readiness, partition};
use crate::resources::licenses::FreeLicenses;
use crate::resources::{JobClass, NodeFree};
use crate::sched::account_limits::AccountLimits;
use crate::sched::class_plan::ClassPlan;
use crate::sched::contender;
use crate::sched::follow::ReadMark;
use crate::sched::het::Component;
use crate::sched::known::Known;
use crate::sched::limits::Limits;
use crate::sched::never::Never;
use crate::sched::pending_reason::{PendingReason, Shown, news};
use crate::sched::pool::{Pool, Running, seconds};
use crate::sched::queue::{Place, Queue, Rank, Scope, Tier, course_of, queue_number};
use crate::sched::refusals::Refusals;
use crate::sched::requests::Requests;
use crate::sched::reserved::next_change;
use crate::sched::restart::Restart;
use crate::sched::scopes::Scopes;
use crate::sched::timeline::Time;

/// The number of a class that no job of the cluster has.
const TRIAL_CLASS: u64 = u64::MAX >> 2;

/// A waiting job, or an array with tasks that have not started.
#[derive(Clone, Debug, Default)]
pub(crate) struct Waiting {
    /// Higher first.
    pub priority: QueuePriority,
    /// When it was submitted, cluster time.
    pub submit_ms: u64,
    /// Number of its class: the same for jobs with equal classes.
    pub class_number: u64,
    /// Its request.
    pub class: Arc<JobClass>,
    /// Those of the further components of a heterogeneous job.
    pub further: Vec<Arc<JobClass>>,
    /// Whether the job itself has to wait.
    pub readiness: Readiness,
    /// For an array: tasks without a record of their own.
    pub tasks: Option<Vec<TaskRange>>,
    /// Of the array that the record is or belongs to; 0: none.
    pub array_job_id: u32,
    /// Whether it is cancelled if it cannot start at once.
    pub immediate: bool,
    /// What its row shows.
    pub shown: Shown,
}

/// A job in the queue.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Job {
    pub(super) rank: Rank,
    pub(super) class: u64,
    pub(super) array: Option<Box<Array>>,
    pub(super) throttle: Option<Throttle>,
    pub(super) immediate: bool,
    /// What its row shows; `None`: that it waits for its turn.
    shown: Option<Box<Shown>>,
}

impl Job {
    fn new(rank: Rank, class: u64, job: Waiting) -> Self {
        let array = job.tasks.map(|tasks| Box::new(Array { tasks }));
        let room = job.readiness.array_room;
        let throttle = (room != u32::MAX).then_some(Throttle { array_job_id: job.array_job_id, room });
        let shown = (job.shown != Shown::usual()).then(|| Box::new(job.shown));
        Self { rank, class, array, throttle, immediate: job.immediate, shown }
    }

    pub(super) fn shown(&self) -> Shown {
        self.shown.as_deref().cloned().unwrap_or_else(Shown::usual)
    }
}

/// Tasks that have not started.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Array {
    pub(super) tasks: Vec<TaskRange>,
}

/// The `%N` of an array. It also holds for the tasks that wait in records of their own, for example after a requeue.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Throttle {
    pub(super) array_job_id: u32,
    /// How many more tasks may run at the same time.
    pub(super) room: u32,
}

/// See the module.
#[derive(Clone, Debug, Default)]
pub struct Standing {
    /// Cluster time.
    pub(super) now_ms: u64,
    pub(super) pool: Pool,
    pub(super) scopes: Arc<Scopes>,
    pub(super) queue: Queue,
    requests: Requests,
    /// The jobs of the queue, by sluid.
    pub(super) jobs: BTreeMap<u64, Job>,
    /// The further components of those that are heterogeneous.
    pub(super) components: BTreeMap<u64, Vec<Component>>,
    /// Jobs that cannot start whatever is free, if their rows do not show the reason yet.
    untold: BTreeMap<u64, (PendingReason, Shown)>,
    /// Jobs that may start later without a change of their record, or that reach their full age: (ms, sluid).
    pub(super) begins: BTreeSet<(u64, u64)>,
    /// By sluid: the time of the job's entry in `begins`, ms.
    pub(super) begin_of: BTreeMap<u64, u64>,
    pub(super) running: BTreeMap<u64, Arc<Running>>,
    /// Something became free since the last plan, so that any job may start.
    pub(super) opened: bool,
    /// Jobs that were added to the queue since then.
    pub(super) new: BTreeSet<u64>,
    pub(super) known: Known,
    pub(super) never: Never,
    /// By class, and by number of the partition.
    pub(super) class_plans: BTreeMap<(u64, usize), ClassPlan>,
    pub(super) refusals: Refusals,
    /// Indexes of the nodes of the last plan.
    pub(super) planned_nodes: BTreeSet<u32>,
    /// Jobs whose readiness may change without an event.
    pub(super) polled: BTreeSet<u64>,
    /// Of waiting jobs for which others were preempted, by sluid.
    pub(super) claims: BTreeMap<u64, Claim>,
    /// For the jobs that wait with the priority of a restart: the priority that preemption compares.
    pub(super) ordinary_priorities: BTreeMap<u64, u32>,
    /// The jobs that a coming reservation may shorten, because they recover from a fault, each with its least limit in seconds.
    pub(super) recovering: BTreeMap<u64, u32>,
    /// Jobs that keep their nodes after a fault, by sluid.
    pub(super) restarts: BTreeMap<u64, Restart>,
    /// What priorities depend on.
    pub(super) priorities: Priorities,
    /// The sum of each class that was looked at, by its number.
    pub(super) class_priorities: BTreeMap<u64, Option<i64>>,
    /// Limits of associations and QOS.
    pub(super) accounts: AccountLimits,
    /// When the next reservation begins or ends.
    reservations_change: Option<Time>,
    /// What was read of the cluster.
    pub(super) read: ReadMark,
}

impl Standing {
    /// Without jobs. No node is usable yet.
    pub(super) fn new(inventory: Arc<Inventory>, now_ms: u64) -> Self {
        let scopes = Arc::new(Scopes::new(inventory.clone()));
        let priorities = Priorities { inventory: inventory.clone(), ..Priorities::default() };
        Self { pool: Pool::new(inventory, seconds(now_ms)), scopes, now_ms, priorities, ..Self::default() }
    }

    /// Replaces the reservations. Jobs that wait may use the same ones as before.
    pub(super) fn put_reservations(&mut self, all: Arc<Reservations>) {
        if Arc::ptr_eq(&all, &self.pool.reservations) {
            return;
        }
        Arc::make_mut(&mut self.scopes).follow(&all);
        self.pool.put_reservations(all);
        self.reservations_change = next_change(self.pool.reservations.iter(), self.pool.now, false);
        self.refusals.changes.usable += 1;
        self.class_plans.clear();
        (self.never, self.opened) = (Never::default(), true);
    }

    /// Whether a reservation has begun or ended since the last plan.
    pub(super) fn pass_reservations(&mut self) -> bool {
        let passed = self.reservations_change.is_some_and(|at| at <= self.pool.now);
        if passed {
            self.reservations_change = next_change(self.pool.reservations.iter(), self.pool.now, false);
        }
        passed
    }

    /// Whether a reservation begins or ends at `now_ms`.
    pub(super) fn is_reservation_due(&self, now_ms: u64) -> bool {
        self.reservations_change.is_some_and(|at| at <= seconds(now_ms))
    }

    /// Ids of the reservations in which no job may start now.
    pub(super) fn closed_reservations(&self) -> BTreeSet<u32> {
        let all = self.pool.reservations.iter();
        all.filter(|it| !it.is_open(self.now_ms)).map(|it| it.row.id).collect()
    }

    /// Replaces what is known about a record. `None`: it does not wait.
    pub(super) fn put_waiting(&mut self, sluid: u64, job: Option<Waiting>) {
        self.untold.remove(&sluid);
        if let Some(begin_ms) = self.begin_of.remove(&sluid) {
            self.begins.remove(&(begin_ms, sluid));
        }
        let before = self.jobs.remove(&sluid);
        let Some(job) = job else { return self.leave(before) };
        let readiness = job.readiness.check(self.now_ms);
        let priority = job.priority;
        let rank = Rank { priority: Reverse(priority.value), sluid, since: seconds(job.submit_ms) };
        let class = queue_number(job.class_number, priority.course);
        let look_again_ms = job.readiness.begin_ms.max(if readiness.is_ok() { priority.steady_at_ms } else { 0 });
        if look_again_ms > self.now_ms {
            self.begins.insert((look_again_ms, sluid));
            self.begin_of.insert(sluid, look_again_ms);
        }
        if readiness.is_ok() && before.as_ref().is_some_and(|before| (before.rank, before.class) == (rank, class)) {
            let queued = Job::new(rank, class, job);
            self.opened |= queued.array != before.and_then(|before| before.array);
            self.jobs.insert(sluid, queued);
            return;
        }
        self.leave(before);
        let admitted = match readiness {
            Ok(()) if !job.further.is_empty() => self.admit_het_job(sluid, class, &job),
            Ok(()) => self.admit_class(class, &job.class),
            // The reason was set when the job was held.
            Err(Denial::Held) => return,
            Err(denial) => Err(denial.into()),
        };
        if let Err(reason) = admitted {
            if news(sluid, &job.shown, &reason, self.now_ms, 0).is_some() {
                self.untold.insert(sluid, (reason, job.shown));
            }
            return;
        }
        self.queue.insert(class, rank);
        self.jobs.insert(sluid, Job::new(rank, class, job));
        self.new.insert(sluid);
    }

    /// A copy in which a waiting job has another request, and the same priority. `None`: no partition admits that.
    pub(super) fn with_class(&self, sluid: u64, class: &Arc<JobClass>) -> Option<Self> {
        let job = self.jobs.get(&sluid)?;
        let number = queue_number(TRIAL_CLASS, course_of(job.class));
        let mut copy = self.clone();
        copy.leave(Some(job.clone()));
        copy.admit_class(number, class).ok()?;
        copy.queue.insert(number, job.rank);
        copy.jobs.insert(sluid, Job { class: number, ..job.clone() });
        copy.opened = true;
        Some(copy)
    }

    /// A copy that has planned only the jobs before this one. Its pool has what is left for the job at its turn.
    pub(super) fn at_turn_of(&self, sluid: u64, limits: &Limits) -> Option<Self> {
        let positions = |job: &Job| self.queue.turns(job.class, job.rank).into_iter().map(|turn| turn.position);
        let first = positions(self.jobs.get(&sluid)?).min()?;
        let mut copy = self.clone();
        for (other, job) in &self.jobs {
            if positions(job).any(|position| position >= first) {
                let job = copy.jobs.remove(other);
                copy.leave(job);
            }
        }
        copy.opened = true;
        copy.plan(limits);
        Some(copy)
    }

    /// A job leaves the queue. If it had a planned start, others may use its time.
    fn leave(&mut self, job: Option<Job>) {
        let Some(job) = job else { return };
        self.queue.remove(job.class, job.rank);
        self.new.remove(&job.rank.sluid);
        self.components.remove(&job.rank.sluid);
        self.opened |= self.known.planned.contains(&job.rank.sluid);
    }

    /// Makes a place in the queue for jobs of this class, or returns why none of them can start.
    fn admit_class(&mut self, number: u64, class: &Arc<JobClass>) -> Result<(), PendingReason> {
        if self.queue.classes.contains_key(&number) {
            return Ok(());
        }
        let mut places = self.places_of(class)?;
        if class.partitions.len() > 1 && course_of(number) != Course::Fixed {
            places.iter_mut().for_each(|place| place.offset = self.priorities.offset_in(class, &place.scope.partition));
        }
        self.queue.add_class(number, class.clone(), places, self.priorities.bonus(class));
        Ok(())
    }

    /// Where jobs of this class may start.
    pub(super) fn places_of(&mut self, class: &Arc<JobClass>) -> Result<Vec<Place>, PendingReason> {
        let mut places: Vec<Place> = Vec::new();
        let mut reasons = Vec::new();
        let choices = self.pool.reservations.choices(class, self.accounts.accounting(), &self.pool.inventory);
        let reservations: Vec<u32> = choices.into_iter().map(|choice| choice.map_or(0, |it| it.row.id)).collect();
        if reservations.is_empty() {
            return Err(Denial::Reservation.into());
        }
        let scopes = reservations.iter().flat_map(|reservation| {
            class.partitions.iter().map(|name| Scope { partition: name.clone(), reservation: *reservation })
        });
        for (number, scope) in scopes.enumerate() {
            match self.place(class, number, scope.clone()) {
                Ok(place) if places.iter().all(|known| known.scope != place.scope) => places.push(place),
                Ok(_) => {}
                Err(denial) => {
                    let partition = self.pool.inventory.partitions.get(&scope.partition);
                    let text = partition
                        .map(|it| partition::account_text(denial, class, &it.rules, self.accounts.accounting()));
                    reasons.push(PendingReason { detail: text.unwrap_or_default(), ..denial.into() });
                }
            }
        }
        if places.is_empty() {
            return Err(reasons.into_iter().min_by_key(PendingReason::severity).unwrap_or_default());
        }
        Ok(places)
    }

    fn place(&mut self, class: &Arc<JobClass>, number: usize, scope: Scope) -> Result<Place, Denial> {
        let inventory = &self.pool.inventory;
        let partition = inventory.partitions.get(&scope.partition).ok_or(Denial::Partition)?;
        partition::admits(class, partition, inventory, self.accounts.accounting(), scope.reservation != 0)?;
        if scope.reservation != 0 {
            Arc::make_mut(&mut self.scopes).add(&scope, &self.pool.reservations);
        }
        let partition = self.scopes.get(&scope).ok_or(Denial::Partition)?;
        let (prepared, demand) = self.requests.prepare(&self.pool, class, &scope, partition)?;
        let contender = contender::kind(self.accounts.preempt_rules(), &prepared, partition, &self.pool);
        let demand = demand.of_contender(contender);
        let tier = Tier { has_reservation: !class.reservation.is_empty(), partition: partition.rules.priority_tier };
        Ok(Place { scope, tier, offset: 0, number, demand })
    }

    /// Replaces what is known about a job's attempt, which has resources on `nodes` (positions). `None`: it has none.
    pub(super) fn put_running(&mut self, sluid: u64, job: Option<Running>, nodes: impl Iterator<Item = u32>) {
        let known = self.running.get(&sluid).map(|known| &**known);
        if known == job.as_ref() {
            // A plan may have given it licenses, and it never ran under this sluid: it is an array, or has ended already.
            self.pool.licenses.put_running(sluid, self.running.get(&sluid));
            self.opened |= self.pool.put_blocker(sluid, self.running.get(&sluid));
            return;
        }
        self.opened |= self.known.contest.is_open;
        let was_known = known.is_some();
        known.iter().for_each(|known| self.pool.watts.remove(known));
        job.iter().for_each(|job| self.pool.watts.add(job));
        let job = job.map(Arc::new);
        self.pool.licenses.put_running(sluid, job.as_ref());
        self.opened |= self.pool.put_blocker(sluid, job.as_ref());
        match job {
            Some(job) => {
                if was_known {
                    nodes.for_each(|position| self.pool.put_running(position, &job));
                }
                self.running.insert(sluid, job);
            }
            None => drop(self.running.remove(&sluid)),
        }
        self.refusals.changes.running += u64::from(!was_known || !self.running.contains_key(&sluid));
    }

    /// Replaces what is known about the node at `position`. `allocations` are those of running jobs, by sluid.
    pub(super) fn put_node<'a>(
        &mut self,
        position: u32,
        usable: bool,
        free: NodeFree,
        allocations: impl Iterator<Item = (u64, &'a NodeAllocation)>,
    ) {
        if self.pool.nodes[position as usize].usable != usable {
            self.refusals.changes.usable += 1;
            (self.never, self.opened) = (Never::default(), true);
        }
        let now = |pool: &Pool| pool.nodes[position as usize].for_jobs_of(0).until(0);
        let (before, had_jobs) = (now(&self.pool), self.pool.has_jobs(position));
        let with_job = |(sluid, allocation)| Some((self.running.get(&sluid)?.clone(), allocation));
        self.pool.put_node(position, usable, free, allocations.filter_map(with_job));
        // A job with `--exclusive=topo` also waits for jobs on nodes that are out of service.
        self.opened |= had_jobs && !self.pool.has_jobs(position);
        self.opened |= !now(&self.pool).fit(before) || self.pool.is_reserved(position) || self.known.contest.is_open;
    }

    pub(super) fn put_licenses(&mut self, free: FreeLicenses) {
        self.opened |= !self.pool.licenses.free.has(&free.0);
        self.pool.licenses.free = free;
    }

    /// Whether resources are kept for jobs that preempt or restart, or were in the last cycle. Each cycle does that anew.
    pub(super) fn has_claims(&self) -> bool {
        !self.claims.is_empty() || !self.restarts.is_empty() || !self.known.contest.claimants.is_empty()
    }

    /// Whether there is no job that could start, and no reason to write.
    pub fn has_nothing_to_do(&self) -> bool {
        self.jobs.is_empty() && self.untold.is_empty() && self.restarts.is_empty()
    }

    /// The reasons that rows do not show yet: those in `found`, and those of jobs that cannot start whatever is free.
    pub(super) fn news(&self, found: &[(u64, PendingReason)], limits: &Limits) -> Vec<WaitingJob> {
        let resolution_ms = u64::from(limits.bf_resolution_s) * 1_000;
        let own = self.untold.iter().map(|(sluid, (reason, shown))| (*sluid, reason, shown.clone()));
        let queued = found.iter().filter_map(|(sluid, reason)| {
            let job = self.jobs.get(sluid)?;
            // An immediate job is cancelled with the reason, so it counts as news in any case.
            Some((*sluid, reason, if job.immediate { Shown::default() } else { job.shown() }))
        });
        let all = queued.chain(own);
        let new = all.filter_map(|(sluid, reason, shown)| news(sluid, &shown, reason, self.now_ms, resolution_ms));
        new.take(limits.max_waiting_jobs).collect()
    }

    /// These placements count as carried out until the state is read again.
    pub(super) fn expect(&mut self, placements: &[Placement]) {
        let mut planned = BTreeMap::new();
        for placement in placements {
            // Further components of a heterogeneous job are not in the queue.
            let job = self.jobs.get(&placement.sluid);
            planned.insert(placement.sluid, job.map_or(0, |job| job.class));
            self.planned_nodes.extend(placement.allocation.iter().flat_map(|it| &it.nodes).map(|part| part.node));
            if job.is_some_and(|job| job.array.is_none()) {
                self.put_waiting(placement.sluid, None);
            }
        }
        self.refusals.expect(planned);
    }
}
