//! A class of jobs in one of its partitions, with everything that decides where such a job could run.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use crate::inventory::{ByType, InventoryPartition};
use crate::placement::capacity::{self, Capacity, FreeNode, Portion};
use crate::placement::choice;
use crate::placement::idle::type_capacities;
use crate::placement::request::ResourceRequest;
use crate::policy::{Denial, partition};
use crate::resources::{BitSet, JobClass};
use crate::sched::amounts::Amounts;
use crate::sched::availability::Availability;
use crate::sched::pool::Pool;
use crate::sched::queue::Scope;
use crate::sched::timeline::Time;

/// See the module.
#[derive(Clone, Debug)]
pub(super) struct Prepared {
    pub(super) class: Arc<JobClass>,
    pub(super) request: ResourceRequest,
    pub(super) scope: Scope,
    /// Seconds.
    pub(super) time_limit_s: u32,
    /// How much of a job an idle node takes.
    pub(super) capacities: ByType<Capacity>,
    /// Prefer the least loaded nodes.
    pub(super) least_loaded: bool,
    /// Whether the cluster has power budgets.
    pub(super) has_budgets: bool,
    /// The job runs only on these nodes; `None`: it names none, or needs more.
    only: Option<Vec<u32>>,
}

impl Prepared {
    /// `partition` has only the nodes that the scope has.
    pub(super) fn new(
        pool: &Pool,
        class: &Arc<JobClass>,
        scope: &Scope,
        partition: &InventoryPartition,
    ) -> Result<Self, Denial> {
        let inventory = &pool.inventory;
        let mut request = ResourceRequest::of_class(class, partition, inventory)?;
        let paused = pool.paused.positions(class.user, inventory);
        if !paused.is_empty() {
            request.excluded = joined(&request.excluded, &paused);
        }
        let only = !request.required.is_empty() && request.required.len() as u32 >= request.max_nodes;
        let is_here = |position: &u32| partition.rules.nodes.contains(&inventory.node(*position).index);
        Ok(Self {
            only: only.then(|| request.required.iter().copied().filter(is_here).collect()),
            capacities: type_capacities(&request, inventory),
            scope: scope.clone(),
            time_limit_s: partition::time_limit_s(class, &partition.rules),
            class: class.clone(),
            has_budgets: pool.has_budgets(),
            least_loaded: inventory.select.least_loaded || partition.rules.least_loaded,
            request,
        })
    }

    /// For another class with the same request.
    pub(super) fn for_class(&self, class: &Arc<JobClass>, partition: &InventoryPartition) -> Self {
        Self { class: class.clone(), time_limit_s: partition::time_limit_s(class, &partition.rules), ..self.clone() }
    }

    /// The same job, which also needs the nodes at the positions `required`, and does not take those at `excluded` unless it names them.
    pub(super) fn with_nodes(&self, required: &[u32], excluded: &[u32]) -> Self {
        let excluded: Vec<u32> =
            excluded.iter().copied().filter(|position| !self.request.required.contains(position)).collect();
        let mut changed = self.clone();
        changed.request.excluded = joined(&self.request.excluded, &excluded);
        if self.only.is_none() {
            changed.request.required = joined(&self.request.required, required);
        }
        changed
    }

    /// When the job runs if it starts then.
    pub(super) fn span_from(&self, start: Time) -> Range<Time> {
        start..start.saturating_add(self.time_limit_s.max(1))
    }

    /// What is free on a node for the job.
    #[inline]
    pub(super) fn availability<'a>(&self, pool: &'a Pool, position: u32) -> &'a Availability {
        pool.nodes[position as usize].for_jobs_of(self.scope.reservation)
    }

    /// The job's nodes among `all` of its partition, in order of preference.
    pub(super) fn nodes<'a>(&'a self, pool: &'a Pool, all: &'a [u32]) -> impl Iterator<Item = u32> + 'a {
        let among = self.only.as_deref().unwrap_or(all).iter().copied();
        among.filter(|position| self.is_suitable(pool, *position))
    }

    /// Whether a node of the partition is one of the job's nodes.
    pub(super) fn serves(&self, pool: &Pool, position: u32) -> bool {
        self.only.as_ref().is_none_or(|only| only.contains(&position)) && self.is_suitable(pool, position)
    }

    fn is_suitable(&self, pool: &Pool, position: u32) -> bool {
        let node_type = pool.inventory.node(position).node_type;
        self.capacities.get(node_type).is_some() && self.request.excluded.binary_search(&position).is_err()
    }

    /// Whether the job runs only on nodes that it names.
    pub(super) fn names_its_nodes(&self) -> bool {
        self.only.is_some()
    }

    /// The amounts that a portion takes of an idle node of this type; `None`: it does not fit.
    pub(super) fn amounts(&self, pool: &Pool, node_type: u32, portion: Portion) -> Option<Amounts> {
        self.capacities.get(node_type)?;
        let inventory = &pool.inventory;
        let total = &inventory.node_types[node_type as usize].total;
        let (select, cpus_left) = (self.request.select, self.request.cpus_per_node_max);
        let idle = FreeNode { select, total, free: &total.free(), cpus_left, partition_cores: &BitSet::default() };
        let taken = pool.counted.taken(&capacity::allocate(&self.request, idle, 0, portion)?);
        // The cores of --core-spec have to be free too.
        Some(if self.request.whole { taken.with_cores(total.cores) } else { taken })
    }

    /// The least that the job takes of a node of this type. If devices of several types serve it, it needs none of each.
    pub(super) fn least_amounts(&self, pool: &Pool, node_type: u32) -> Option<Amounts> {
        let (request, kinds) = (&self.request, &pool.inventory.node_types[node_type as usize].total.gres);
        let one =
            self.amounts(pool, node_type, Portion { tasks: 1, devices: request.gres_per_job.is_some().into() })?;
        let mut asked = request.gres_per_node.iter().chain(&request.gres_per_task).chain(&request.gres_per_job);
        let has_choice = asked.any(|it| it.kind.is_none() && kinds.keys().filter(|of| of.name == it.name).count() > 1);
        Some(if has_choice { one.minus(one.devices()) } else { one })
    }

    /// What is kept free for a planned start of a portion, on a node that has the job's features already.
    pub(super) fn planned_amounts(&self, pool: &Pool, node_type: u32, portion: Portion) -> Option<Amounts> {
        let (own, total) = (self.amounts(pool, node_type, portion)?, pool.totals[node_type as usize]);
        // Amounts do not tell which GPUs are shared, so such a job waits for all of them.
        let needs_all_devices =
            own.devices() != Amounts::default() && pool.inventory.node_types[node_type as usize].total.shares_gpus();
        Some(match () {
            () if self.request.user_exclusive => total,
            () if needs_all_devices => own.plus(total.devices()).min(total),
            () => own,
        })
    }

    /// The least number of nodes of this kind that take the job.
    pub(super) fn nodes_of(&self, capacity: &Capacity) -> u32 {
        let devices = self.request.gres_per_job.as_ref().map_or(0, |gres| gres.count);
        let by_devices = u32::try_from(devices.div_ceil(capacity.devices.max(1))).unwrap_or(u32::MAX);
        self.request.min_nodes.max(self.request.tasks.div_ceil(capacity.tasks.max(1))).max(by_devices)
    }

    /// The least number of nodes that take the job. `None`: no node takes any of it.
    pub(super) fn nodes_min(&self) -> Option<u32> {
        self.capacities.values().map(|capacity| self.nodes_of(&capacity)).min()
    }

    /// How many nodes are enough for a start. `None`: the job has special requests, so look at all of them.
    pub(super) fn goal_nodes(&self) -> Option<u32> {
        let request = &self.request;
        let tasks_max = self.capacities.values().map(|capacity| capacity.tasks).max().unwrap_or(1);
        let nodes = request.want_nodes.max(request.tasks.div_ceil(tasks_max));
        let prefers_some = self.least_loaded || request.prefer.is_some() || (nodes > 1 && request.topology.is_some());
        let is_plain = request.gres_per_job.is_none() && choice::takes_any_nodes(request, nodes);
        (is_plain && !prefers_some).then_some(nodes)
    }
}

/// The positions of both lists, in ascending order.
fn joined(own: &[u32], more: &[u32]) -> Arc<[u32]> {
    let all: BTreeSet<u32> = own.iter().chain(more).copied().collect();
    all.into_iter().collect()
}
