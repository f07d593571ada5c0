//! The changes with which a waiting job would start now.
//!
//! Each one is tried as the update that its owner would send. So the advice cannot differ from what was tried.

use std::cell::Cell;
use std::sync::Arc;

use muster_proto::durable::{JobField, JobSpec, UpdateJob};
use muster_proto::wire::JobChange;
use muster_proto::wire::fewer_gpus::Per;

use crate::inventory::InventoryPartition;
use crate::policy::partition;
use crate::resources::JobClass;
use crate::sched::demand::Demand;
use crate::sched::limits::Limits;
use crate::sched::prepared::Prepared;
use crate::sched::queue::Scope;
use crate::sched::smaller::largest_sizes;
use crate::sched::standing::Standing;
use crate::sched::start_now::Found;
use crate::sched::why::Cause;

/// Time limits that a plan is asked to confirm: the longest one that fits, and then each time half of that.
const SHORTER_MAX: u32 = 16;
/// Up to this length of the queue, further plans are made for an answer. Each needs a copy of the queue.
pub(super) const PLANNED_JOBS_MAX: usize = 20_000;
/// The plans of the search for smaller sizes have so many jobs together, so a long queue allows few of them.
const SEARCH_JOBS_MAX: usize = 12 * PLANNED_JOBS_MAX;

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
    if let Some(gpus) = &change.gpus {
        let (field, list) = match gpus.per() {
            Per::Job => (JobField::TresPerJob, &mut spec.request.tres_per_job),
            Per::Node => (JobField::Gres, &mut spec.request.tres_per_node),
            Per::Task => (JobField::TresPerTask, &mut spec.request.tres_per_task),
        };
        *list = gpus.list.replace("gres/", "gres:");
        fields.push(field);
    }
    if !change.partition.is_empty() {
        spec.policy.partitions.clone_from(&change.partition);
        fields.push(JobField::Partitions);
    }
    UpdateJob { fields: fields.into_iter().map(Into::into).collect(), spec: Some(spec), ..UpdateJob::default() }
}

/// The search for one job.
pub(super) struct Remedies<'a> {
    standing: &'a Standing,
    /// Its pool is without the job's own planned start, unless the queue is too long for that.
    at_turn: &'a Standing,
    sluid: u64,
    limits: &'a Limits,
    class_after: ClassAfter<'a>,
}

impl<'a> Remedies<'a> {
    pub(super) fn new(
        standing: &'a Standing,
        at_turn: &'a Standing,
        sluid: u64,
        limits: &'a Limits,
        class_after: ClassAfter<'a>,
    ) -> Self {
        Self { standing, at_turn, sluid, limits, class_after }
    }

    /// The longest time limit that helps, the largest sizes, and each other partition.
    pub(super) fn of(&self, class: &JobClass) -> Vec<JobChange> {
        let others = self.standing.pool.inventory.partitions.keys().filter(|name| !class.partitions.contains(name));
        let others = others.map(|name| JobChange { partition: name.clone(), ..JobChange::default() });
        let mut all = Vec::from_iter(self.time_limit(class));
        all.extend(self.sizes(class));
        all.extend(others.filter(|change| self.helps(change)));
        all
    }

    fn time_limit(&self, class: &JobClass) -> Option<JobChange> {
        let own = self.standing.pool.inventory.partitions.get(class.partitions.first()?)?;
        let limit_minutes = partition::time_limit_s(class, &own.rules) / 60;
        let limit = |time_limit_minutes| JobChange { time_limit_minutes, ..JobChange::default() };
        let fits = |minutes| self.class_that_fits(&limit(minutes)).is_some();
        let mut longest = longest_below(limit_minutes, fits);
        // A gap shrinks while the user reads the advice. So the limit must leave a minute of it free.
        if self.is_allowed(&limit(longest + 1)) {
            longest = rounded_down(longest.saturating_sub(1));
        }
        let shorter = (0..SHORTER_MAX).map(|halvings| longest >> halvings).take_while(|minutes| *minutes != 0);
        shorter.map(limit).find(|change| self.helps(change))
    }

    fn sizes(&self, class: &JobClass) -> Vec<JobChange> {
        let jobs = self.standing.jobs.len();
        let jobs_left = Cell::new(SEARCH_JOBS_MAX);
        largest_sizes(&class.request, |change| {
            let Some(class) = self.class_that_fits(change) else { return false };
            if jobs > PLANNED_JOBS_MAX {
                return true;
            }
            // A plan also costs the copy of the nodes.
            let cost = jobs.max(self.standing.pool.nodes.len()).min(PLANNED_JOBS_MAX);
            let Some(left) = jobs_left.get().checked_sub(cost) else { return false };
            jobs_left.set(left);
            self.is_confirmed(&class)
        })
    }

    fn helps(&self, change: &JobChange) -> bool {
        self.class_that_fits(change).is_some_and(|class| self.is_confirmed(&class))
    }

    /// Whether no limit of a partition, a QOS or an association forbids it, whatever is free.
    fn is_allowed(&self, change: &JobChange) -> bool {
        (self.class_after)(&update_of(change))
            .is_some_and(|class| self.standing.cause(&Arc::new(class)) == Cause::Resources)
    }

    /// The class of the job after the change, if such a job fits now beside the jobs before it.
    fn class_that_fits(&self, change: &JobChange) -> Option<Arc<JobClass>> {
        let class = Arc::new((self.class_after)(&update_of(change))?);
        let (standing, pool) = (self.at_turn, &self.at_turn.pool);
        let fits = |(prepared, partition): &(Prepared, &InventoryPartition)| {
            let Some(demand) = Demand::of(prepared, pool) else { return false };
            standing.exceeded(&class, &prepared.scope.partition).is_none()
                && pool.has_licenses(prepared)
                && matches!(pool.find(prepared, &demand, &pool.open_nodes(partition)), Found::Nodes(_))
        };
        if standing.places_now(&class).iter().any(fits) { Some(class) } else { None }
    }

    /// A changed job also changes the plan: another job can get its planned start, or it gets one in another of its partitions.
    fn is_confirmed(&self, class: &Arc<JobClass>) -> bool {
        if self.standing.jobs.len() > PLANNED_JOBS_MAX {
            return true;
        }
        let Some(mut trial) = self.standing.with_class(self.sluid, class) else { return false };
        trial.plan(self.limits).placements.iter().any(|placement| placement.sluid == self.sluid)
    }
}

impl Standing {
    /// The partitions that admit such a job now, each with the nodes of one of the reservations that it may use, or of none.
    pub(super) fn places_now(&self, class: &Arc<JobClass>) -> Vec<(Prepared, &InventoryPartition)> {
        let (pool, accounting) = (&self.pool, self.accounts.accounting());
        let place = |scope: Scope| {
            let whole = pool.inventory.partitions.get(&scope.partition)?;
            partition::admits_user(class, &whole.rules).ok()?;
            partition::admits(class, whole, &pool.inventory, accounting, scope.reservation != 0).ok()?;
            if !pool.has_time_in(&scope, class, self.now_ms) {
                return None;
            }
            let partition = self.scopes.get(&scope)?;
            Some((Prepared::new(pool, class, &scope, partition).ok()?, partition))
        };
        let choices = pool.reservations.choices(class, accounting, &pool.inventory).into_iter();
        let open = choices.filter(|choice| choice.is_none_or(|it| it.is_open(self.now_ms)));
        let scopes = open.flat_map(|choice| {
            let reservation = choice.map_or(0, |it| it.row.id);
            class.partitions.iter().map(move |name| Scope { partition: name.clone(), reservation })
        });
        scopes.filter_map(place).collect()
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
