//! `MaxCPUsPerNode` over time: the CPUs of a node that the jobs of one partition may have together.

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
}

impl<'a> PartitionCap<'a> {
    /// `None`: the partition of the job has no such limit.
    pub(super) fn of(pool: &'a Pool, job: &'a Prepared, position: u32) -> Option<Self> {
        let max = job.request.cpus_per_node_max;
        (max != u32::MAX).then_some(Self { pool, job, position, max })
    }

    /// The CPUs that these amounts count for.
    pub(super) fn cpus(&self, amounts: Amounts) -> u32 {
        (amounts.cores() * self.pool.inventory.node_type(self.position).total.cpus_per_core()).min(self.max)
    }

    /// The first time at which the limit has room for these amounts; 0: now.
    pub(super) fn first_with(&self, amounts: Amounts) -> Time {
        let times = std::iter::once(0).chain(self.running().map(|(end, _)| end));
        times.filter(|at| self.left_at(*at) >= self.cpus(amounts)).min().unwrap_or(0)
    }

    /// The CPUs for a job that starts now and runs until then, so that it delays no planned start.
    pub(super) fn until(&self, until: Time) -> u32 {
        let plans = self.job.availability(self.pool, self.position).plans().filter(|plan| plan.span.0 < until);
        plans.map(|plan| self.left_at(plan.span.0).saturating_sub(plan.capped_cpus)).fold(self.left_at(0), u32::min)
    }

    fn left_at(&self, at: Time) -> u32 {
        self.max.saturating_sub(self.running().filter(|(end, _)| *end > at).map(|(_, cpus)| cpus).sum())
    }

    /// The expected end and the CPUs of each job of the partition on the node.
    fn running(&self) -> impl Iterator<Item = (Time, u32)> {
        let jobs = self.pool.nodes[self.position as usize].jobs_of(&self.job.scope.partition);
        jobs.map(|(end, cpus)| (expected(end, self.pool.now), cpus))
    }
}
