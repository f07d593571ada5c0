//! The scheduler's own form of the state. It stands between cycles, and follows what each commit changes.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_proto::durable::{Claim, NodeAllocation, Placement, TaskRange, WaitingJob};

use crate::inventory::Inventory;
use crate::policy::allocation::Nodes as _;
use crate::policy::priority::{Priorities, QueuePriority};
use crate::policy::reservation::Reservations;
use crate::policy::{Denial, Readiness};
use crate::resources::licenses::FreeLicenses;
use crate::resources::{JobClass, NodeFree};
use crate::sched::account_limits::AccountLimits;
use crate::sched::class_plan::ClassPlan;
use crate::sched::het::Component;
use crate::sched::known::Known;
use crate::sched::limits::Limits;
use crate::sched::look::ReadMark;
use crate::sched::never::Never;
use crate::sched::pending_reason::{PendingReason, Shown, news};
use crate::sched::pool::{Pool, Running, seconds};
use crate::sched::queue::{Queue, Rank, course_of, queue_number};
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

    /// What a reason is compared with. An immediate job is cancelled with its reason, so that counts as news in any case.
    fn shown_for_news(&self) -> Shown {
        if self.immediate { Shown::default() } else { self.shown.as_deref().cloned().unwrap_or_else(Shown::usual) }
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
    pub(super) requests: Requests,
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
    /// The jobs of the queue that are cancelled if they cannot start. Each cycle looks at them.
    pub(super) immediate: BTreeSet<u64>,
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
    /// Jobs that are read again after each change of the site, because their class alone does not decide their place: those that
    /// are heterogeneous, or restart.
    pub(super) own_rules: BTreeSet<u64>,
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

    /// Replaces the reservations.
    pub(super) fn put_reservations(&mut self, all: Arc<Reservations>) {
        if Arc::ptr_eq(&all, &self.pool.reservations) {
            return;
        }
        Arc::make_mut(&mut self.scopes).follow(&all);
        self.pool.put_reservations(all);
        self.reservations_change = next_change(self.pool.reservations.iter(), self.pool.now, false);
        self.forget_conclusions();
    }

    /// Jobs may have other nodes or rights than earlier cycles have found.
    pub(super) fn forget_conclusions(&mut self) {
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
            return self.insert(queued);
        }
        self.leave(before);
        let admitted = match readiness {
            Ok(()) if !job.further.is_empty() => self.admit_het_job(sluid, class, &job),
            Ok(()) => {
                self.admit_class(class, &job.class, &job.class);
                Ok(())
            }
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
        self.insert(Job::new(rank, class, job));
        self.new.insert(sluid);
    }

    fn insert(&mut self, job: Job) {
        let sluid = job.rank.sluid;
        if job.immediate {
            self.immediate.insert(sluid);
        }
        self.jobs.insert(sluid, job);
        self.note_denial(sluid);
    }

    /// If no partition admits a job of the queue, the next plan says why, unless its row does already.
    pub(super) fn note_denial(&mut self, sluid: u64) {
        let job = &self.jobs[&sluid];
        let denial = self.queue.classes[&job.class].denial.as_ref().map(|reason| (reason, job.shown_for_news()));
        match denial.filter(|(reason, shown)| news(sluid, shown, reason, self.now_ms, 0).is_some()) {
            Some((reason, shown)) => self.untold.insert(sluid, (reason.clone(), shown)),
            None => self.untold.remove(&sluid),
        };
    }

    /// A copy in which a waiting job has another request, and the same priority. `None`: no partition admits that.
    pub(super) fn with_class(&self, sluid: u64, class: &Arc<JobClass>) -> Option<Self> {
        let job = self.jobs.get(&sluid)?;
        let own = self.queue.classes.get(&job.class).filter(|own| own.denial.is_none())?;
        let number = queue_number(TRIAL_CLASS, course_of(job.class));
        let mut copy = self.clone();
        copy.leave(Some(job.clone()));
        copy.admit_class(number, class, &own.class);
        if copy.queue.classes[&number].denial.is_some() {
            return None;
        }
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
        self.immediate.remove(&job.rank.sluid);
        self.components.remove(&job.rank.sluid);
        self.opened |= self.known.planned.contains(&job.rank.sluid);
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
        !self.queue.has_turns() && self.untold.is_empty() && self.restarts.is_empty()
    }

    /// The reasons that rows do not show yet: those in `found`, and those of jobs that cannot start whatever is free.
    pub(super) fn news(&self, found: &[(u64, PendingReason)], limits: &Limits) -> Vec<WaitingJob> {
        let resolution_ms = u64::from(limits.bf_resolution_s) * 1_000;
        let own = self.untold.iter().map(|(sluid, (reason, shown))| (*sluid, reason, shown.clone()));
        let queued =
            found.iter().filter_map(|(sluid, reason)| Some((*sluid, reason, self.jobs.get(sluid)?.shown_for_news())));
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
