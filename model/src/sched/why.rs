//! `muster why`: what a job waits for, when it should start, and what would let it start now.
//!
//! The answer comes from the rules and from a plan that is made like every other one. It is made for a [`Standing`] of its
//! own, so that the scheduler loses no time.

use std::sync::Arc;

use muster_dialect::state::Reason;
use muster_proto::wire::JobChange;

use crate::accounting::Owner;
use crate::cluster::Job as Record;
use crate::policy::limit::{Demand as Taken, Exceeded};
use crate::policy::{Denial, Readiness, partition};
use crate::resources::JobClass;
use crate::sched::class_plan::ClassPlan;
use crate::sched::limits::Limits;
use crate::sched::pool::Shortfall;
use crate::sched::prepared::Prepared;
use crate::sched::queue::Scope;
use crate::sched::remedies::{ClassAfter, PLANNED_JOBS_MAX, Remedies};
use crate::sched::shortage::Shortage;
use crate::sched::standing::Standing;

/// The answer.
#[derive(Clone, Debug, PartialEq)]
pub struct Why {
    /// What keeps the job from starting.
    pub cause: Cause,
    /// The reason that the plan gives it. Its row may get this only with the next cycle that has estimates.
    pub reason: Reason,
    /// The text that is shown instead of that reason.
    pub reason_detail: String,
    /// The power budget that it waits for.
    pub watts: Option<Shortfall>,
    /// Jobs before it in the queue of its partitions.
    pub ahead: u64,
    /// Its planned start, ms since the epoch. If it has none: the earliest time that the jobs before it allow. `None`:
    /// never, or not known.
    pub start_ms: Option<u64>,
    /// Whether the scheduler keeps resources free for this start.
    pub is_planned: bool,
    /// What it needs more of than is free.
    pub shortages: Vec<Shortage>,
    /// Changes with which it would start now.
    pub remedies: Vec<JobChange>,
}

/// See [`Why::cause`].
#[derive(Clone, Debug, PartialEq)]
pub enum Cause {
    /// It starts in a moment.
    Nothing,
    /// The job itself: it is held, depends on others, or begins later.
    Itself(Denial),
    /// No partition admits it: the name of each, and why.
    Partitions(Vec<(String, Denial)>),
    /// A limit of its association or QOS.
    Limit(Exceeded),
    /// Nothing that it could use is free, or others come first.
    Resources,
}

impl Standing {
    /// Why a waiting job does not run. `readiness`: that of the record.
    pub fn why(&mut self, job: &Record, readiness: &Readiness, limits: &Limits, class_after: ClassAfter<'_>) -> Why {
        let plan = self.plan(&Limits { estimates: true, ..*limits });
        let class = &job.interned().class;
        let told = plan.waiting_jobs.iter().find(|waiting| waiting.sluid == job.sluid());
        let planned_ms = told.map_or(job.row.estimated_start_ms, |waiting| waiting.estimated_start_ms);
        let is_planned = planned_ms != 0 && self.known.planned.contains(&job.sluid());
        let cause = match readiness.check(self.now_ms) {
            _ if plan.placements.iter().any(|placement| placement.sluid == job.sluid()) => Cause::Nothing,
            Err(denial) => Cause::Itself(denial),
            Ok(()) => self.cause(class),
        };
        let (mut shortages, mut remedies) = (Vec::new(), Vec::new());
        if matches!(cause, Cause::Resources | Cause::Limit(_)) && !job.is_het() {
            let is_short = self.jobs.len() <= PLANNED_JOBS_MAX;
            let own_turn = if is_short { self.at_turn_of(job.sluid(), limits) } else { None };
            let at_turn = own_turn.as_ref().unwrap_or(self);
            shortages = at_turn.shortages(class);
            remedies = Remedies::new(self, at_turn, job.sluid(), limits, class_after).of(class);
        }
        let start_ms = if is_planned { Some(planned_ms) } else { self.earliest_ms(class).filter(|_| !job.is_het()) };
        let begin_ms = (cause == Cause::Itself(Denial::BeginTime)).then_some(readiness.begin_ms);
        let new_reason = told.and_then(|waiting| Reason::from_code(u16::try_from(waiting.reason).ok()?));
        Why {
            reason: new_reason.unwrap_or_else(|| job.reason()),
            reason_detail: told.map_or(&job.row.reason_detail, |waiting| &waiting.detail).clone(),
            ahead: self.jobs_before(job.sluid()),
            watts: self.pool.watts.shortfalls.get(&job.sluid()).cloned(),
            start_ms: begin_ms.or(start_ms.filter(|_| cause == Cause::Resources)),
            is_planned,
            shortages,
            remedies,
            cause,
        }
    }

    pub(super) fn cause(&self, class: &Arc<JobClass>) -> Cause {
        let (inventory, accounting) = (&self.pool.inventory, self.accounts.accounting());
        let denials = class.partitions.iter().map(|name| {
            let admitted = match inventory.partitions.get(name) {
                Some(partition) => {
                    partition::admits(class, partition, inventory, accounting, !class.reservation.is_empty())
                }
                None => Err(Denial::Partition),
            };
            (name.clone(), admitted)
        });
        let (admitted, denied): (Vec<_>, Vec<_>) = denials.partition(|(_, admitted)| admitted.is_ok());
        let Some((name, _)) = admitted.first() else {
            let denied = denied.into_iter().filter_map(|(name, denial)| Some((name, denial.err()?)));
            return Cause::Partitions(denied.collect());
        };
        self.exceeded(class, name).map_or(Cause::Resources, Cause::Limit)
    }

    pub(super) fn exceeded(&self, class: &JobClass, partition: &str) -> Option<Exceeded> {
        let inventory = &self.pool.inventory;
        let least = Taken::of_range(class, inventory.partitions.get(partition)?, inventory);
        self.accounts.exceeded(&Owner::of(class, partition), &least, self.now_ms)
    }

    /// Jobs in the queue that come before this one in one of its partitions.
    fn jobs_before(&self, sluid: u64) -> u64 {
        let Some(own) = self.jobs.get(&sluid) else { return 0 };
        let turns = self.queue.turns(own.class, own.rank);
        let is_before = |other: &crate::sched::standing::Job| {
            let others = self.queue.turns(other.class, other.rank);
            turns.iter().any(|turn| {
                others.iter().any(|other| other.place.scope == turn.place.scope && other.position < turn.position)
            })
        };
        self.jobs.values().filter(|other| is_before(other)).count() as u64
    }

    /// The earliest start beside all that is planned, ms.
    fn earliest_ms(&self, class: &Arc<JobClass>) -> Option<u64> {
        let starts = class.partitions.iter().filter_map(|name| {
            let partition = self.pool.inventory.partitions.get(name)?;
            let scope = Scope { partition: name.clone(), reservation: 0 };
            let prepared = Prepared::new(&self.pool, class, &scope, partition).ok()?;
            let mut plan = ClassPlan::new(prepared.into());
            plan.update(&self.pool, partition).then(|| plan.earliest(&self.pool, self.pool.now))?
        });
        starts.map(|opening| u64::from(opening.start) * 1_000).min()
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::JobSpec;

    use super::*;
    use crate::cluster::testing::{Scene, batch, changed};

    fn job(cpus: u32, time_limit_s: u32) -> JobSpec {
        changed(batch(), |spec| {
            spec.request.mem_per_cpu_mib = Some(100);
            (spec.request.min_nodes, spec.request.max_nodes, spec.request.ntasks) =
                (cpus.div_ceil(4), cpus.div_ceil(4), cpus);
            spec.timing.time_limit_s = Some(time_limit_s);
            spec.policy.partitions = "short".to_owned();
        })
    }

    fn why(scene: &Scene, sluid: u64) -> Why {
        let record = scene.job(sluid);
        let class_after = |update: &_| scene.cluster.class_after_update(record, update);
        Standing::of(&scene.cluster).why(record, &scene.cluster.readiness(record), &Limits::default(), &class_after)
    }

    #[test]
    fn a_job_behind_a_planned_one_is_told_what_would_help() {
        let mut scene = Scene::up();
        scene.run(changed(job(4, 600), |spec| spec.policy.partitions.clear()), &[(0, 15)]);
        let wide = scene.submit(job(8, 1_200));
        let narrow = scene.submit(job(4, 1_200));
        let first = why(&scene, wide);
        assert_eq!((first.cause, first.ahead, first.is_planned), (Cause::Resources, 0, true));
        assert_eq!(first.start_ms, Some(1_600_000));
        let second = why(&scene, narrow);
        assert_eq!((&second.cause, second.ahead), (&Cause::Resources, 1));
        let shorter = JobChange { time_limit_minutes: 9, ..JobChange::default() };
        let elsewhere = JobChange { partition: "debug".to_owned(), ..JobChange::default() };
        assert_eq!(second.remedies, [shorter, elsewhere]);
    }

    #[test]
    fn a_held_job_says_so() {
        let mut scene = Scene::up();
        let held = scene.submit(changed(job(1, 60), |spec| spec.policy.hold = true));
        assert_eq!(why(&scene, held).cause, Cause::Itself(Denial::Held));
        let free = scene.submit(job(1, 60));
        assert_eq!(why(&scene, free).cause, Cause::Nothing);
    }
}
