//! The changes with which a waiting job would start now.
//!
//! Each one is tried as the update that its owner would send. So the advice cannot differ from what was tried.

use std::sync::Arc;

use muster_proto::durable::{JobField, JobSpec, UpdateJob};
use muster_proto::wire::JobChange;

use crate::policy::partition;
use crate::resources::JobClass;
use crate::sched::demand::Demand;
use crate::sched::limits::Limits;
use crate::sched::prepared::Prepared;
use crate::sched::queue::Scope;
use crate::sched::standing::Standing;
use crate::sched::start_now::Found;

/// Time limits that a plan is asked to confirm: the longest one that fits, and then each time half of that.
const SHORTER_MAX: u32 = 16;
/// Up to this length of the queue, a plan confirms each change. The plan needs a copy of the queue.
const CONFIRMED_JOBS_MAX: usize = 20_000;

/// Gives the class that the job would have after an update. `None`: the update would be refused.
pub type ClassAfter<'a> = &'a dyn Fn(&UpdateJob) -> Option<JobClass>;

/// The update that `scontrol update` sends for a change, without its target.
#[must_use]
pub fn update_of(change: &JobChange) -> UpdateJob {
    let mut spec = JobSpec::default();
    let mut fields = Vec::new();
    if change.time_limit_minutes != 0 {
        spec.timing.time_limit_s = Some(change.time_limit_minutes.saturating_mul(60));
        fields.push(JobField::TimeLimit);
    }
    if change.nodes != 0 {
        spec.request.min_nodes = change.nodes;
        spec.request.max_nodes = change.nodes;
        fields.extend([JobField::MinNodes, JobField::MaxNodes]);
    }
    if change.tasks != 0 {
        spec.request.ntasks = change.tasks;
        fields.push(JobField::Tasks);
    }
    if !change.partition.is_empty() {
        spec.policy.partitions.clone_from(&change.partition);
        fields.push(JobField::Partitions);
    }
    UpdateJob { fields: fields.into_iter().map(Into::into).collect(), spec: Some(spec), ..UpdateJob::default() }
}

impl Standing {
    /// The longest time limit that helps, the largest size, and each other partition.
    pub(super) fn remedies(
        &self,
        sluid: u64,
        class: &JobClass,
        limits: &Limits,
        class_after: ClassAfter<'_>,
    ) -> Vec<JobChange> {
        let starts = |class: Arc<JobClass>| self.would_fit(&class) && self.is_confirmed(sluid, &class, limits);
        let helps = |change: &JobChange| class_after(&update_of(change)).map(Arc::new).is_some_and(starts);
        let partitions = &self.pool.inventory.partitions;
        let own = class.partitions.first().and_then(|name| partitions.get(name));
        let limit_minutes = own.map_or(0, |it| partition::time_limit_s(class, &it.rules)) / 60;
        let limit = |time_limit_minutes| JobChange { time_limit_minutes, ..JobChange::default() };
        let fits = |minutes| class_after(&update_of(&limit(minutes))).is_some_and(|it| self.would_fit(&Arc::new(it)));
        // A gap shrinks while the user reads the advice. So the limit must leave a minute of it free.
        let longest = rounded_down(longest_below(limit_minutes, fits).saturating_sub(1));
        let shorter = (0..SHORTER_MAX).map(|halvings| longest >> halvings).take_while(|minutes| *minutes != 0);
        let time = shorter.map(limit).find(helps);
        let size = smaller_sizes(class).into_iter().find(helps);
        let others = partitions.keys().filter(|name| !class.partitions.contains(name));
        let others = others.map(|name| JobChange { partition: name.clone(), ..JobChange::default() }).filter(helps);
        time.into_iter().chain(size).chain(others).collect()
    }

    /// A changed job also changes the plan: another job can get its planned start, or it gets one in another of its partitions.
    fn is_confirmed(&self, sluid: u64, class: &Arc<JobClass>, limits: &Limits) -> bool {
        if self.jobs.len() > CONFIRMED_JOBS_MAX {
            return true;
        }
        let Some(mut trial) = self.with_class(sluid, class) else { return false };
        trial.plan(limits).placements.iter().any(|placement| placement.sluid == sluid)
    }

    /// Whether such a job fits now in one of its partitions, beside all that is planned.
    fn would_fit(&self, class: &Arc<JobClass>) -> bool {
        let fits = |name: &str| {
            let partition = self.pool.inventory.partitions.get(name)?;
            partition::admits_user(class, &partition.rules).ok()?;
            partition::admits(class, partition, &self.pool.inventory, self.accounts.accounting(), false).ok()?;
            let scope = Scope { partition: name.to_owned(), reservation: 0 };
            let prepared = Prepared::new(&self.pool, class, &scope, partition).ok()?;
            let demand = Demand::of(&prepared, &self.pool)?;
            let open = self.pool.nodes_of(partition).open;
            let is_found = matches!(self.pool.find(&prepared, &demand, &open), Found::Nodes(_));
            (is_found && self.pool.has_licenses(&prepared)).then_some(())
        };
        // The trial is outside of all reservations, so it says nothing about a job that needs one.
        class.reservation.is_empty()
            && class.partitions.iter().any(|name| self.exceeded(class, name).is_none() && fits(name).is_some())
    }
}

/// The most minutes below `too_long` that fit, or 0.
fn longest_below(mut too_long: u32, fits: impl Fn(u32) -> bool) -> u32 {
    let mut longest = 0;
    while too_long - longest > 1 {
        let middle = longest.midpoint(too_long);
        if fits(middle) {
            longest = middle;
        } else {
            too_long = middle;
        }
    }
    longest
}

/// Whole hours or multiples of five minutes, where that costs at most a twentieth.
fn rounded_down(minutes: u32) -> u32 {
    let step = [60, 5].into_iter().find(|step| minutes >= 20 * step).unwrap_or(1);
    minutes / step * step
}

/// Each is half of the one before. A number that the user has left open stays open.
fn smaller_sizes(class: &JobClass) -> Vec<JobChange> {
    let request = &class.request;
    let has_nodes = request.min_nodes > 1 || request.max_nodes != 0;
    let mut sizes = Vec::new();
    for halvings in 1..u32::BITS {
        let nodes = request.min_nodes >> halvings;
        let tasks = request.ntasks >> halvings;
        if nodes == 0 && tasks == 0 {
            break;
        }
        sizes.push(JobChange {
            nodes: if has_nodes { nodes.max(1) } else { 0 },
            tasks: if request.ntasks > 1 { tasks.max(1) } else { 0 },
            ..JobChange::default()
        });
    }
    sizes
}
