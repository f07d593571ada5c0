//! What a job takes from its limits: its time limit if it names none, and the flags by which its QOS lifts the limits of a partition.
//!
//! The job stores these values, so the scheduler sees an ordinary job. While it waits, it follows changes of the limits.

use muster_dialect::qos::QosFlag;
use muster_dialect::state::JobState;
use muster_proto::durable::JobSpec;

use crate::accounting::{Owner, Qos};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::config::Partition;
use crate::policy::limit::Demand;
use crate::resources::{JobClass, UNLIMITED};

impl Cluster {
    /// Changes nothing unless the job waits.
    pub(crate) fn follow_limits_of(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).filter(|job| self.is_outdated(job)) else { return };
        let mut present = job.spec().clone();
        self.take_present_limits(&mut present);
        self.edit_job_and_spec(sluid, |_, spec| *spec = present);
    }

    /// Gives the request of a waiting job the values that a new job would get.
    pub(crate) fn take_present_limits(&self, spec: &mut JobSpec) {
        lift_limits(spec, self.qos_of(spec));
        let Some(limit) = self.followed_time_limit(spec, &JobClass::of(spec)) else { return };
        spec.timing.time_limit_s = Some(limit.seconds);
        let defaults = spec.defaults.get_or_insert_default();
        defaults.time_limit = limit.is_of_partition;
        defaults.limit_by_partition = limit.is_by_partition;
    }

    /// Whether the job waits, and [`Cluster::take_present_limits`] would change it.
    pub(crate) fn is_outdated(&self, job: &Job) -> bool {
        if !waits(job) {
            return false;
        }
        let spec = job.spec();
        let limit = self.followed_time_limit(spec, &job.interned().class);
        LiftedLimits::of(spec) != LiftedLimits::by(self.qos_of(spec))
            || limit.is_some_and(|limit| {
                let is_by_partition = spec.defaults.is_some_and(|defaults| defaults.limit_by_partition);
                Some(limit.seconds) != spec.timing.time_limit_s || limit.is_by_partition != is_by_partition
            })
    }

    /// `None`: the job keeps the time limit that it has. So it does under a limit of 0, with which it would start and end at once.
    fn followed_time_limit(&self, spec: &JobSpec, class: &JobClass) -> Option<FollowedLimit> {
        let first = self.partitions.get(class.partitions.first()?).filter(|_| follows_limits(spec))?;
        let of_accounts = self.longest_allowed_s(class, first).filter(|_| self.is_accounting());
        let seconds = Some(of_accounts.or(first.max_time_s).unwrap_or(UNLIMITED)).filter(|seconds| *seconds != 0)?;
        let has_only_max_time =
            |rules: &Partition| rules.max_time_s != Some(0) && self.longest_time_s(class, rules).is_none();
        Some(FollowedLimit {
            seconds: seconds.max(spec.timing.time_min_s),
            is_of_partition: of_accounts.is_none(),
            is_by_partition: class.partitions.len() > 1 && self.partitions_of(class).all(has_only_max_time),
        })
    }

    fn partitions_of<'a>(&'a self, class: &'a JobClass) -> impl Iterator<Item = &'a Partition> {
        class.partitions.iter().filter_map(|name| self.partitions.get(name)).map(|rules| &**rules)
    }

    /// `None`: no QOS and no association limits the time of such jobs.
    pub(crate) fn longest_allowed_s(&self, class: &JobClass, rules: &Partition) -> Option<u32> {
        let wall_s = u32::try_from(self.longest_time_s(class, rules)?).ok()?;
        let max_time_s = |rules: &Partition| rules.max_time_s.unwrap_or(UNLIMITED);
        let most_s = if class.request.any_time_limit {
            UNLIMITED
        } else {
            // The job may start in any of its partitions, so the first one must not cut it short.
            self.partitions_of(class).map(max_time_s).fold(max_time_s(rules), u32::max)
        };
        Some(wall_s.min(most_s))
    }

    fn longest_time_s(&self, class: &JobClass, rules: &Partition) -> Option<u64> {
        let (owner, check, inventory) = (Owner::of(class, &rules.name), self.limit_check(), self.borrow_inventory());
        let wall_s = check.wall_limit_s(&owner);
        let denies = owner.qos(&self.accounting).any(|qos| qos.has(QosFlag::DenyOnLimit));
        let least =
            inventory.partitions.get(&rules.name).filter(|_| denies).map(|it| Demand::least(class, it, inventory));
        let of_minutes = least.and_then(|least| check.longest_by_minutes_s(&owner, &least.tres));
        [wall_s, check.group_wall_s(&owner), of_minutes].into_iter().flatten().min()
    }

    fn qos_of(&self, spec: &JobSpec) -> Option<&Qos> {
        self.accounting.qos.get(&spec.policy.qos).filter(|_| self.is_accounting()).map(|qos| &**qos)
    }
}

struct FollowedLimit {
    seconds: u32,
    /// Whether it is `MaxTime`, because no QOS and no association has a limit.
    is_of_partition: bool,
    /// Whether it is only shown, because the job gets the limit of the partition in which it starts.
    is_by_partition: bool,
}

pub(crate) fn follows_limits(spec: &JobSpec) -> bool {
    spec.defaults.is_some_and(|defaults| defaults.follows_limits)
}

/// A requeued job is PENDING while its last run is still being ended.
pub(crate) fn waits(job: &Job) -> bool {
    job.state() == JobState::Pending && job.live_attempt().is_none()
}

/// The limits of partitions that do not hold for a job, by the flags of its QOS.
#[derive(PartialEq)]
struct LiftedLimits {
    time: bool,
    max_nodes: bool,
    min_nodes: bool,
}

impl LiftedLimits {
    fn by(qos: Option<&Qos>) -> Self {
        let has = |flag| qos.is_some_and(|qos| qos.has(flag));
        Self {
            time: has(QosFlag::PartitionTimeLimit),
            max_nodes: has(QosFlag::PartitionMaxNodes),
            min_nodes: has(QosFlag::PartitionMinNodes),
        }
    }

    fn of(spec: &JobSpec) -> Self {
        let request = &spec.request;
        Self { time: request.any_time_limit, max_nodes: request.any_max_nodes, min_nodes: request.any_min_nodes }
    }
}

pub(crate) fn lift_limits(spec: &mut JobSpec, qos: Option<&Qos>) {
    let lifted = LiftedLimits::by(qos);
    spec.request.any_time_limit = lifted.time;
    spec.request.any_max_nodes = lifted.max_nodes;
    spec.request.any_min_nodes = lifted.min_nodes;
}
