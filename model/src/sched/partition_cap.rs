//! `MaxCPUsPerNode` over time: the CPUs of a node that the jobs of one partition may have together.
//!
//! `MaxCPUsPerSocket` and `RestrictedCoresPerGPU` count too. Otherwise a job that waits for one of them would seem to have
//! enough, and the whole node would be kept free for it.

use crate::resources::BitSet;
use crate::sched::amounts::Amounts;
use crate::sched::pool::{Pool, expected};
use crate::sched::prepared::Prepared;
use crate::sched::timeline::Time;

/// See the module.
pub(super) struct PartitionCap<'a> {
    pool: &'a Pool,
    job: &'a Prepared,
    position: u32,
    max: u32,
    /// Whether the limits on cores hold for the job on this node.
    limits_cores: bool,
}

impl<'a> PartitionCap<'a> {
    /// `None`: the job has no such limit on the node.
    pub(super) fn of(pool: &'a Pool, job: &'a Prepared, position: u32) -> Option<Self> {
        let max = job.request.cpus_per_node_max;
        let limits_cores = job.request.core_limits.hold_on(&pool.inventory.node_type(position).total);
        (max != u32::MAX || limits_cores).then_some(Self { pool, job, position, max, limits_cores })
    }

    /// The CPUs that these amounts count for.
    pub(super) fn cpus(&self, amounts: Amounts) -> u32 {
        (amounts.cores() * self.pool.inventory.node_type(self.position).total.cpus_per_core()).min(self.max)
    }

    /// The first time at which the limit has room for these amounts; 0: now.
    pub(super) fn first_with(&self, amounts: Amounts) -> Time {
        let ends = self.pool.nodes[self.position as usize].ends().map(|end| expected(end, self.pool.now));
        let times = std::iter::once(0).chain(ends);
        times.filter(|at| self.left_at(*at) >= self.cpus(amounts)).min().unwrap_or(0)
    }

    /// The CPUs for a job that starts now and runs until then, so that it delays no planned start.
    pub(super) fn until(&self, until: Time) -> u32 {
        let plans = self.job.availability(self.pool, self.position).plans().filter(|plan| plan.span.0 < until);
        plans.map(|plan| self.left_at(plan.span.0).saturating_sub(plan.capped_cpus)).fold(self.left_at(0), u32::min)
    }

    fn left_at(&self, at: Time) -> u32 {
        let left = self.max.saturating_sub(self.running().filter(|(end, _)| *end > at).map(|(_, cpus)| cpus).sum());
        if self.limits_cores { left.min(self.allowed_at(at)) } else { left }
    }

    /// The CPUs of the cores that are free then, and that the job may take. A job with GPUs counts those of every GPU.
    fn allowed_at(&self, at: Time) -> u32 {
        let total = &self.pool.inventory.node_type(self.position).total;
        let (mut free, mut partition_cores) = (total.core_set(), BitSet::default());
        let jobs = self.pool.nodes[self.position as usize].held_cores();
        for (job, cores) in jobs.filter(|(job, _)| expected(job.end(), self.pool.now) > at) {
            free.subtract(&cores);
            if job.partition == self.job.scope.partition {
                partition_cores.add(&cores);
            }
        }
        let request = &self.job.request;
        let allowed = request.core_limits.allowed(free, total, |_| request.has_gpus(), &partition_cores);
        allowed.len() * total.cpus_per_core()
    }

    /// The expected end and the CPUs of each job of the partition on the node.
    fn running(&self) -> impl Iterator<Item = (Time, u32)> {
        let jobs = self.pool.nodes[self.position as usize].jobs_of(&self.job.scope.partition);
        jobs.map(|(end, cpus)| (expected(end, self.pool.now), cpus))
    }
}
