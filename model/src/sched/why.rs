//! `muster why`: what a job waits for, when it should start, and what would let it start now.
//!
//! The answer comes from the rules and from a plan that is made like every other one. It is made for a [`Standing`] of its
//! own, so that the scheduler loses no time.

use std::sync::Arc;

use crate::accounting::Owner;
use crate::cluster::Job as Record;
use crate::policy::limit::{Demand as Taken, Exceeded};
use crate::policy::{Denial, Readiness, partition};
use crate::resources::JobClass;
use crate::sched::class_plan::ClassPlan;
use crate::sched::demand::Demand;
use crate::sched::limits::Limits;
use crate::sched::pool::Shortfall;
use crate::sched::prepared::Prepared;
use crate::sched::queue::Scope;
use crate::sched::standing::Standing;
use crate::sched::start_now::Found;

/// Shorter time limits that are tried: each is half of the one before.
const SHORTER_MAX: u32 = 16;
/// The shortest one, seconds.
const SHORTEST_S: u32 = 60;

/// The answer.
#[derive(Clone, Debug, PartialEq)]
pub struct Why {
    /// What keeps the job from starting.
    pub cause: Cause,
    /// The power budget that it waits for.
    pub watts: Option<Shortfall>,
    /// Jobs before it in the queue of its partitions.
    pub ahead: u64,
    /// Its planned start, ms since the epoch. If it has none: the earliest time that the jobs before it allow. `None`:
    /// never, or not known.
    pub start_ms: Option<u64>,
    /// Whether the scheduler keeps resources free for this start.
    pub is_planned: bool,
    /// Changes with which it would start now.
    pub remedies: Vec<Remedy>,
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

/// A change of the job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remedy {
    /// A time limit of so many seconds.
    TimeLimit(u32),
    /// So many nodes and tasks.
    Size(u32, u32),
    /// Another partition.
    Partition(String),
}

impl Standing {
    /// Why a waiting job does not run. `readiness`: that of the record.
    pub fn why(&mut self, job: &Record, readiness: &Readiness, limits: &Limits) -> Why {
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
        let can_start_later = matches!(cause, Cause::Resources | Cause::Limit(_));
        let start_ms = if is_planned { Some(planned_ms) } else { self.earliest_ms(class).filter(|_| !job.is_het()) };
        let begin_ms = (cause == Cause::Itself(Denial::BeginTime)).then_some(readiness.begin_ms);
        Why {
            ahead: self.jobs_before(job.sluid()),
            watts: self.pool.watts.shortfalls.get(&job.sluid()).cloned(),
            start_ms: begin_ms.or(start_ms.filter(|_| cause == Cause::Resources)),
            is_planned,
            remedies: if can_start_later && !job.is_het() { self.remedies(class) } else { Vec::new() },
            cause,
        }
    }

    fn cause(&self, class: &Arc<JobClass>) -> Cause {
        let inventory = &self.pool.inventory;
        let denials = class.partitions.iter().map(|name| {
            let admitted = match inventory.partitions.get(name) {
                Some(partition) => partition::admits(class, partition, inventory, !class.reservation.is_empty()),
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

    fn exceeded(&self, class: &JobClass, partition: &str) -> Option<Exceeded> {
        let inventory = &self.pool.inventory;
        let least = Taken::least_granted(class, inventory.partitions.get(partition)?, inventory);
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
            let usable = self.pool.nodes_of(partition).usable;
            plan.update(&self.pool, partition, &usable).then(|| plan.earliest(&self.pool, self.pool.now))?
        });
        starts.map(|opening| u64::from(opening.start) * 1_000).min()
    }

    fn remedies(&self, class: &Arc<JobClass>) -> Vec<Remedy> {
        let (inventory, own) = (&self.pool.inventory, class.partitions.first().cloned().unwrap_or_default());
        let with = |change: &dyn Fn(&mut JobClass)| {
            let mut changed = (**class).clone();
            change(&mut changed);
            Arc::new(changed)
        };
        let limit_s = inventory.partitions.get(&own).map_or(0, |it| partition::time_limit_s(class, &it.rules));
        let shorter = (1..=SHORTER_MAX).map(|halvings| (limit_s >> halvings) / 60 * 60);
        let shorter = shorter.take_while(|limit_s| *limit_s >= SHORTEST_S);
        let time = shorter
            .into_iter()
            .find(|limit_s| self.would_start(&with(&|class| class.time_limit_s = Some(*limit_s)), &own));
        let (nodes, tasks) = (class.request.min_nodes.max(1), class.request.ntasks.max(1));
        let smaller = (1..u32::BITS).map(|halvings| (nodes >> halvings, tasks >> halvings));
        let size = smaller.take_while(|(_, tasks)| *tasks != 0).map(|(nodes, tasks)| (nodes.max(1), tasks));
        let size = size.into_iter().find(|(nodes, tasks)| {
            let smaller = with(&|class| {
                let request = &mut class.request;
                (request.min_nodes, request.ntasks) = (*nodes, *tasks);
                request.max_nodes = request.max_nodes.min(*nodes);
            });
            self.would_start(&smaller, &own)
        });
        let others = inventory.partitions.keys().filter(|name| !class.partitions.contains(name));
        let others =
            others.filter(|name| self.would_start(&with(&|class| class.partitions = vec![(*name).clone()]), name));
        let time = time.map(Remedy::TimeLimit).into_iter();
        let size = size.map(|(nodes, tasks)| Remedy::Size(nodes, tasks));
        time.chain(size).chain(others.cloned().map(Remedy::Partition)).collect()
    }

    /// Whether such a job would start now, beside all that is planned.
    fn would_start(&self, class: &Arc<JobClass>, name: &str) -> bool {
        let found = || {
            let partition = self.pool.inventory.partitions.get(name)?;
            partition::admits_user(class, &partition.rules).ok()?;
            partition::admits(class, partition, &self.pool.inventory, false).ok()?;
            let scope = Scope { partition: name.to_owned(), reservation: 0 };
            let prepared = Prepared::new(&self.pool, class, &scope, partition).ok()?;
            let demand = Demand::of(&prepared, &self.pool)?;
            let open = self.pool.nodes_of(partition).open;
            let is_found = matches!(self.pool.find(&prepared, &demand, &open), Found::Nodes(_));
            (is_found && self.pool.has_licenses(&prepared)).then_some(())
        };
        self.exceeded(class, name).is_none() && found().is_some()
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
        Standing::of(&scene.cluster).why(record, &scene.cluster.readiness(record), &Limits::default())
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
        let expected = [Remedy::TimeLimit(600), Remedy::Partition("debug".to_owned())];
        assert_eq!(second.remedies, expected);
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
