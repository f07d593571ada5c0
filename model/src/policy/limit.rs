//! Whether jobs are within the limits of associations and QOS. `limit_in_force.rs` says which limits hold.

use muster_dialect::conf::AccountingEnforce;
use muster_dialect::qos::QosFlag;
use muster_dialect::state::Reason;
use muster_dialect::tres::TresName;
use muster_proto::durable::{Allocation, Granted, LimitKind as Kind, SpentBudget};

use crate::accounting::{Accounting, FairShares, Group, JobLoad, Loads, ONE, Owner, Usages, scaled};
use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::limit_in_force::{LimitInForce, Part, is_time};
use crate::policy::limit_reason::{number_reason, tres_reason};
use crate::policy::memory::{Memory, memory};
use crate::policy::partition::time_limit_s;
use crate::policy::partition_sizing::in_partition;
use crate::policy::tres::{allocated, billing, expected, requested};
use crate::policy::{Denial, takes_whole_nodes};
use crate::resources::{JobClass, Tres};

/// What a job takes.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Demand {
    /// In all.
    pub tres: Tres,
    /// The most on one node.
    pub on_node: Tres,
    /// Indexes of its nodes; `None`: not chosen yet.
    pub nodes: Option<Vec<u32>>,
    /// Its time limit, seconds.
    pub time_limit_s: u64,
    /// The job may take more, so that limits of the least are not checked.
    pub may_be_more: bool,
    /// The most that the job may get with whole nodes. This counts for limits of the least.
    pub of_whole_nodes: Option<Tres>,
    /// The same with the most nodes of its range, and with the CPUs of its GPUs.
    pub of_most_nodes: Option<Tres>,
    /// What an operator has given it.
    pub granted: Granted,
}

impl Demand {
    /// What the job counts for if it starts at `start_s`, seconds since the epoch.
    pub fn into_load(self, start_s: u64) -> JobLoad {
        let (nodes, end_s) = (self.nodes.unwrap_or_default(), start_s + self.time_limit_s);
        JobLoad { runs: true, tres: self.tres, nodes, start_s, end_s, ..JobLoad::default() }
    }

    /// The least that a job of the class can run with.
    pub fn least(class: &JobClass, partition: &InventoryPartition, inventory: &Inventory) -> Self {
        let request = &*in_partition(&class.request, partition, inventory);
        let tres = requested(request, Some(partition), inventory);
        let nodes_max = if request.max_nodes == 0 { request.min_nodes.max(request.ntasks) } else { request.max_nodes };
        let mut on_node = tres.clone();
        on_node.each(|amount| amount.div_ceil(u64::from(nodes_max.max(1))));
        Self {
            tres,
            on_node,
            nodes: None,
            time_limit_s: time_limit_s(class, &partition.rules).into(),
            may_be_more: false,
            of_whole_nodes: None,
            of_most_nodes: None,
            granted: class.granted,
        }
    }

    /// The least demand with the CPUs and their memory that the job gets beyond its request, if it takes whole nodes.
    pub fn least_granted(class: &JobClass, partition: &InventoryPartition, inventory: &Inventory) -> Self {
        let mut least = Self::least(class, partition, inventory);
        if let Some(cpus) = Self::cpus_of_whole_node(class, partition, inventory) {
            least.on_node.cpus = least.on_node.cpus.max(cpus);
            least.tres.cpus = least.tres.cpus.max(cpus * least.tres.nodes);
            let request = in_partition(&class.request, partition, inventory);
            if let Memory::PerCpu(mib) = memory(&request, Some(partition), inventory) {
                let on_node_mib = mib.saturating_mul(cpus).min(partition.least_node.1);
                least.on_node.mem_mib = least.on_node.mem_mib.max(on_node_mib);
                least.tres.mem_mib = least.tres.mem_mib.max(on_node_mib.saturating_mul(least.tres.nodes));
            }
        }
        if takes_whole_nodes(&class.request, &partition.rules, inventory.select) {
            least.of_whole_nodes = Some(Self::largest_node(partition).times(least.tres.nodes));
        }
        least
    }

    /// [`Demand::least_granted`] for a job whose size is still open.
    pub fn of_range(class: &JobClass, partition: &InventoryPartition, inventory: &Inventory) -> Self {
        let mut least = Self::least_granted(class, partition, inventory);
        let most_nodes = class.request.max_nodes.min(u32::try_from(partition.positions.len()).unwrap_or(u32::MAX));
        if most_nodes > class.request.min_nodes || !least.tres.gres.is_empty() {
            least.of_most_nodes = Some(Self::with_nodes(most_nodes, class, partition, inventory));
        }
        least
    }

    /// What the job may get with so many nodes, or with its least number if that is higher.
    pub fn with_nodes(nodes: u32, class: &JobClass, partition: &InventoryPartition, inventory: &Inventory) -> Tres {
        let mut sized = class.clone();
        let request = &mut sized.request;
        request.min_nodes = request.min_nodes.max(nodes);
        if !request.ntasks_set {
            request.ntasks = request.ntasks.max(request.min_nodes.saturating_mul(request.ntasks_per_node));
        }
        let granted = Self::least_granted(&sized, partition, inventory);
        let mut tres = expected(&in_partition(&sized.request, partition, inventory), Some(partition), inventory);
        tres.raise_to(&granted.tres);
        granted.of_whole_nodes.iter().for_each(|whole| tres.raise_to(whole));
        tres
    }

    /// The most CPUs and devices that a node of the partition has. A job does not get its memory with it.
    fn largest_node(partition: &InventoryPartition) -> Tres {
        Tres { mem_mib: 0, ..partition.largest_node.clone().unwrap_or_default() }
    }

    /// Returns the CPUs that the job gets on the partition's smallest node, or `None` if it shares its nodes.
    fn cpus_of_whole_node(class: &JobClass, partition: &InventoryPartition, inventory: &Inventory) -> Option<u64> {
        if !takes_whole_nodes(&class.request, &partition.rules, inventory.select) || class.request.has_spec_resources()
        {
            return None;
        }
        Some(u64::from(partition.least_node.0.min(partition.rules.max_cpus_per_node.unwrap_or(u32::MAX))))
    }

    /// What it has with an allocation.
    pub fn of(
        class: &JobClass,
        allocation: &Allocation,
        partition: &InventoryPartition,
        inventory: &Inventory,
    ) -> Self {
        let tres = allocated(allocation, &class.request);
        let tres = Tres { billing: billing(&tres, &partition.rules, inventory), ..tres };
        let mut on_node = Tres::default();
        allocation.nodes.iter().for_each(|part| on_node.raise_to(&Tres::from(part)));
        let nodes = Some(allocation.nodes.iter().map(|part| part.node).collect());
        let time_limit_s = time_limit_s(class, &partition.rules).into();
        Self { tres, on_node, nodes, time_limit_s, granted: class.granted, ..Self::default() }
    }
}

/// The state against which candidates are checked.
#[derive(Clone, Copy, Debug)]
pub struct LimitCheck<'a> {
    /// Who has which limits.
    pub accounting: &'a Accounting,
    /// What the site has.
    pub inventory: &'a Inventory,
    /// For `UsageThreshold`.
    pub shares: &'a FairShares,
    /// What jobs have now.
    pub loads: &'a Loads,
    /// What they have used.
    pub usages: &'a Usages,
    /// When running jobs were last charged, seconds since the epoch.
    pub charged_s: u64,
    /// `AccountingStorageEnforce`, as far as it holds for jobs that wait.
    pub enforce: AccountingEnforce,
    /// Seconds since the epoch.
    pub now_s: u64,
}

/// A limit that keeps a job from starting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exceeded {
    /// As squeue shows it.
    pub reason: Reason,
    /// Whose jobs are counted.
    pub group: Group,
    /// The resource that is limited, if any.
    pub resource: Option<TresName>,
    /// The limit. Times are in seconds, fair share in millionths.
    pub limit: u64,
    /// What the group has, or has used, without the job.
    pub present: u64,
    /// The same with the job.
    pub with_job: u64,
    /// Whether these are times, or resources multiplied with times.
    pub is_time: bool,
}

/// The order in which Slurm checks, so that a job over several limits shows the same reason.
#[rustfmt::skip]
const QOS_STEPS: &[(Kind, Part)] = &[
    (Kind::GrpJobs, Part::Number), (Kind::GrpWall, Part::Number), (Kind::MaxJobsPerAccount, Part::Number),
    (Kind::MaxJobs, Part::Number), (Kind::MaxWallPerJob, Part::Number),
    (Kind::MaxTresPerAccount, Part::Nodes), (Kind::MaxTresPerJob, Part::Nodes),
    (Kind::MaxTresPerUser, Part::Nodes), (Kind::GrpTres, Part::Nodes),
    (Kind::GrpTresMins, Part::Nodes), (Kind::GrpTresMins, Part::Others), (Kind::GrpTres, Part::Others),
    (Kind::GrpTresRunMins, Part::Nodes), (Kind::GrpTresRunMins, Part::Others),
    (Kind::MaxTresMinsPerJob, Part::Nodes), (Kind::MaxTresMinsPerJob, Part::Others),
    (Kind::MaxTresPerJob, Part::Others), (Kind::MaxTresPerNode, Part::Others),
    (Kind::MinTresPerJob, Part::Nodes), (Kind::MinTresPerJob, Part::Others),
    (Kind::MaxTresPerAccount, Part::Others), (Kind::MaxTresPerUser, Part::Others),
    (Kind::MaxTresRunMinsPerAccount, Part::Nodes), (Kind::MaxTresRunMinsPerAccount, Part::Others),
    (Kind::MaxTresRunMinsPerUser, Part::Nodes), (Kind::MaxTresRunMinsPerUser, Part::Others),
];

/// The same for associations.
#[rustfmt::skip]
const ASSOCIATION_STEPS: &[(Kind, Part)] = &[
    (Kind::MaxJobs, Part::Number), (Kind::MaxWallPerJob, Part::Number),
    (Kind::GrpJobs, Part::Number), (Kind::GrpWall, Part::Number),
    (Kind::MaxTresPerJob, Part::Nodes), (Kind::GrpTres, Part::Nodes),
    (Kind::MaxTresMinsPerJob, Part::Nodes), (Kind::MaxTresMinsPerJob, Part::Others),
    (Kind::MaxTresPerJob, Part::Others), (Kind::MaxTresPerNode, Part::Others),
    (Kind::GrpTresMins, Part::Nodes), (Kind::GrpTresMins, Part::Others), (Kind::GrpTres, Part::Others),
    (Kind::GrpTresRunMins, Part::Nodes), (Kind::GrpTresRunMins, Part::Others),
];

impl<'a> LimitCheck<'a> {
    /// Whether the job may start now.
    pub fn may_start(&self, owner: &Owner, job: &Demand) -> Result<(), Denial> {
        self.exceeded(owner, job).map_or(Ok(()), |it| Err(Denial::Limit(it.reason)))
    }

    /// The first limit because of which the job may not start now.
    pub fn exceeded(&self, owner: &Owner, job: &Demand) -> Option<Exceeded> {
        let limits = self.in_force(owner, QOS_STEPS, ASSOCIATION_STEPS);
        self.lost_access(owner, job.granted)
            .or_else(|| self.below_threshold(owner))
            .or_else(|| self.first_exceeded(&limits, owner, job))
    }

    /// Whether the job takes less than `MinTRESPerJob`.
    pub fn is_too_small(&self, owner: &Owner, job: &Demand) -> bool {
        let mut limits = self.in_force(owner, QOS_STEPS, ASSOCIATION_STEPS);
        limits.retain(|it| it.kind == Kind::MinTresPerJob);
        self.first_exceeded(&limits, owner, job).is_some()
    }

    /// `DenyOnLimit`: whether the job could start if no other one had ever run. Limits of the number of jobs only make it
    /// wait, also if they are 0.
    pub fn may_ever_start(&self, owner: &Owner, job: &Demand) -> Result<(), Denial> {
        let mut limits = self.in_force(owner, QOS_STEPS, ASSOCIATION_STEPS);
        limits.retain(|it| it.resource.is_some() || is_time(it.kind));
        let alone = LimitCheck { loads: &Loads::default(), usages: &Usages::default(), ..*self };
        alone.first_exceeded(&limits, owner, job).map_or(Ok(()), |it| Err(Denial::Limit(it.reason)))
    }

    /// With `UsageFactorSafe` the time limit counts with the usage factor: in Slurm 22.05.8 for all limits of time.
    fn first_exceeded(&self, limits: &[LimitInForce], owner: &Owner, job: &Demand) -> Option<Exceeded> {
        let qos =
            self.accounting.qos.get(&owner.qos).filter(|qos| self.enforce.safe && qos.has(QosFlag::UsageFactorSafe));
        let factor = qos.and_then(|qos| qos.row.usage_factor);
        let charged = factor.map(|factor| Demand { time_limit_s: scaled(job.time_limit_s, factor), ..job.clone() });
        limits.iter().find_map(|limit| self.check(charged.as_ref().unwrap_or(job), limit))
    }

    /// Jobs wait while they have no association, or that does not have their QOS, as far as these are enforced.
    fn lost_access(&self, owner: &Owner, granted: Granted) -> Option<Exceeded> {
        if !self.enforce.associations && !self.enforce.qos {
            return None;
        }
        let lacks_qos = |own| self.enforce.qos && !owner.qos.is_empty() && !self.accounting.allows_qos(own, &owner.qos);
        let (reason, id) = match owner.association(self.accounting) {
            None if self.enforce.associations => (Reason::InvalidAccount, 0),
            Some(own) if !granted.qos && lacks_qos(own) => (Reason::InvalidQos, own.row.association),
            _ => return None,
        };
        let group = Group::Association(id);
        Some(Exceeded { reason, group, resource: None, limit: 0, present: 0, with_job: 0, is_time: false })
    }

    /// `EnforceUsageThreshold`: jobs wait while the fair share of their association is below `UsageThreshold`.
    fn below_threshold(&self, owner: &Owner) -> Option<Exceeded> {
        self.inventory.priority.as_ref().filter(|_| self.enforce.limits)?;
        let mut enforcing = owner.qos(self.accounting).filter(|qos| qos.has(QosFlag::EnforceUsageThreshold));
        let limit = enforcing.find_map(|qos| qos.row.usage_threshold)?;
        let id = owner.association(self.accounting)?.row.association;
        let present = (self.shares.get(&id).filter(|it| !it.is_new)?.factor * 1_000_000 + ONE / 2) / ONE;
        let (reason, group) = (Reason::QosUsageThreshold, Group::Association(id));
        (present < limit).then_some(Exceeded {
            reason,
            group,
            resource: None,
            limit,
            present,
            with_job: present,
            is_time: false,
        })
    }

    /// Whether the job would bring the group over the limit.
    fn check(&self, job: &Demand, limit: &LimitInForce) -> Option<Exceeded> {
        let LimitInForce { level, kind, resource: name, group, limit } = *limit;
        let is_time = is_time(kind);
        let (present, with_job) = match name {
            None => self.measure(job, kind, group),
            Some(name) => self.measure_resource(job, kind, name, group),
        };
        // As in Slurm, an operator's update is no exception to the limits of nodes, devices or billing.
        let is_granted = match name {
            Some(TresName::Cpu) => job.granted.cpus,
            Some(TresName::Mem) => job.granted.memory,
            _ => false,
        };
        let is_over = match kind {
            Kind::MaxWallPerJob if job.granted.time => false,
            Kind::MaxTresPerJob | Kind::MaxTresPerNode if is_granted => false,
            Kind::MaxTresMinsPerJob if job.granted.time || is_granted => false,
            Kind::MinTresPerJob => with_job < limit && !job.may_be_more,
            // A group that has used up its GPUs may still run jobs without any.
            _ => with_job > limit && name.is_none_or(|name| job.tres.amount(name) != 0),
        };
        let reason = name.map_or_else(|| number_reason(level, kind), |name| tres_reason(level, kind, name));
        is_over.then(|| Exceeded { reason, group, resource: name.cloned(), limit, present, with_job, is_time })
    }

    /// What the group has, without and with the job: jobs, or seconds of wall time.
    fn measure(&self, job: &Demand, kind: Kind, group: Group) -> (u64, u64) {
        match kind {
            Kind::MaxWallPerJob => (0, job.time_limit_s.div_ceil(60) * 60),
            Kind::GrpWall => self.used(self.usages.get(group).wall_s, job.time_limit_s),
            _ => (self.loads.get(group).jobs, self.loads.get(group).jobs.saturating_add(1)),
        }
    }

    /// The same for a resource: an amount, or seconds of it.
    fn measure_resource(&self, job: &Demand, kind: Kind, name: &TresName, group: Group) -> (u64, u64) {
        let (load, own) = (self.loads.get(group), job.tres.amount(name));
        let own_seconds = own.saturating_mul(job.time_limit_s);
        let running_seconds = || load.remaining(self.now_s).amount(name);
        match kind {
            Kind::MaxTresPerJob => (0, own),
            Kind::MinTresPerJob => {
                let possible = job.of_whole_nodes.iter().chain(&job.of_most_nodes);
                (0, possible.map(|most| most.amount(name)).fold(own, u64::max))
            }
            Kind::MaxTresPerNode => (0, job.on_node.amount(name)),
            Kind::MaxTresMinsPerJob => (0, own_seconds),
            Kind::GrpTresRunMins | Kind::MaxTresRunMinsPerUser | Kind::MaxTresRunMinsPerAccount => {
                (running_seconds(), running_seconds().saturating_add(own_seconds))
            }
            Kind::GrpTresMins => {
                let used = self.usages.get(group).tres.amount(name);
                self.used(used, load.uncharged(name, self.charged_s).saturating_add(own_seconds))
            }
            _ if *name == TresName::Node => {
                let with = job.nodes.as_ref().map(|nodes| load.nodes_with(nodes));
                (load.nodes(), with.unwrap_or_else(|| load.nodes().max(own)))
            }
            _ => (load.tres.amount(name), load.tres.amount(name).saturating_add(own)),
        }
    }

    /// With `safe`, everything that may still be used must fit. Otherwise jobs start while something is left.
    fn used(&self, used_s: u64, expected_s: u64) -> (u64, u64) {
        (used_s, used_s.saturating_add(if self.enforce.safe { expected_s } else { 1 }))
    }

    /// Whether the owner may submit `tasks` more jobs.
    /// `counted`: groups that count these jobs already.
    pub fn may_submit(&self, owner: &Owner, tasks: u64, counted: &[Group]) -> Result<(), Denial> {
        let of_qos = numbers([Kind::GrpSubmitJobs, Kind::MaxSubmitJobsPerAccount, Kind::MaxSubmitJobs]);
        let limits = self.in_force(owner, &of_qos, &numbers([Kind::MaxSubmitJobs, Kind::GrpSubmitJobs]));
        let mut new = limits.iter().filter(|it| !counted.contains(&it.group));
        let over = new.find(|it| self.loads.get(it.group).submitted.saturating_add(tasks) > it.limit);
        over.map_or(Ok(()), |it| Err(Denial::Limit(number_reason(it.level, it.kind))))
    }

    /// The limits of jobs that gain age. `ACCRUE_ALWAYS` lifts them.
    pub(crate) fn age_limits(&self, owner: &Owner) -> Vec<LimitInForce<'a>> {
        let steps = numbers([Kind::GrpJobsAccrue, Kind::MaxJobsAccruePerAccount, Kind::MaxJobsAccrue]);
        let is_lifted = self.inventory.priority.as_ref().is_some_and(|rules| rules.accrues_always);
        if is_lifted { Vec::new() } else { self.in_force(owner, &steps, &steps) }
    }

    /// Whether running jobs end when their minutes are used up. With `safe` they never do.
    pub(crate) fn may_end_jobs(&self) -> bool {
        self.enforce.limits && !self.enforce.safe && self.accounting.metered().next().is_some()
    }

    /// The first budget that is used up: `GrpWall`, or `GrpTRESMins` of one of these resources.
    pub(crate) fn spent_budget(&self, owner: &Owner, tres: &Tres) -> Option<SpentBudget> {
        let steps =
            [(Kind::GrpWall, Part::Number), (Kind::GrpTresMins, Part::Nodes), (Kind::GrpTresMins, Part::Others)];
        for LimitInForce { resource, group, limit, .. } in self.in_force(owner, &steps, &steps) {
            let used = self.usages.get(group);
            let used_s = resource.map_or(used.wall_s, |name| used.tres.amount(name));
            if used_s >= limit && resource.is_none_or(|name| tres.amount(name) != 0) {
                let resource = resource.map(TresName::to_string).unwrap_or_default();
                return Some(SpentBudget { resource, limit_s: limit, used_s, ..self.budget_of(group) });
            }
        }
        None
    }

    /// Has only the names of the group.
    fn budget_of(&self, group: Group) -> SpentBudget {
        let mut budget = SpentBudget::default();
        match group {
            Group::Association(id) => {
                if let Some(association) = self.accounting.associations.get(&id) {
                    budget.account.clone_from(&association.row.account);
                    budget.user.clone_from(&association.row.user);
                    budget.partition.clone_from(&association.row.partition);
                }
            }
            Group::Qos(id) | Group::QosUser(id, _) | Group::QosAccount(id, _) => {
                if let Some(qos) = self.accounting.qos.values().find(|qos| qos.row.qos == id) {
                    budget.qos.clone_from(&qos.row.name);
                }
            }
        }
        budget
    }

    /// `MaxWall` in force, seconds: the time limit of jobs that name none.
    pub fn wall_limit_s(&self, owner: &Owner) -> Option<u64> {
        self.number(owner, Kind::MaxWallPerJob)
    }

    /// The smallest `GrpWall` in force, seconds. `None` also if it is 0, which lets no job run.
    pub(crate) fn group_wall_s(&self, owner: &Owner) -> Option<u64> {
        let steps = numbers([Kind::GrpWall]);
        self.in_force(owner, &steps, &steps).iter().map(|it| it.limit).min().filter(|limit_s| *limit_s != 0)
    }

    /// The longest whole minutes for which all limits of minutes allow these resources, seconds. It is one minute at least.
    pub(crate) fn longest_by_minutes_s(&self, owner: &Owner, tres: &Tres) -> Option<u64> {
        let limits = self.in_force(owner, QOS_STEPS, ASSOCIATION_STEPS);
        let longest_s = |it: &LimitInForce| it.limit.checked_div(tres.amount(it.resource?));
        limits
            .iter()
            .filter(|it| is_time(it.kind))
            .filter_map(longest_s)
            .min()
            .map(|seconds| (seconds / 60).max(1) * 60)
    }

    /// `MinPrioThreshold`: the least priority of jobs for which nodes are kept free.
    pub fn reserve_threshold(&self, owner: &Owner) -> Option<u64> {
        self.number(owner, Kind::MinPrioThreshold)
    }

    fn number(&self, owner: &Owner, kind: Kind) -> Option<u64> {
        self.in_force(owner, &numbers([kind]), &numbers([kind])).first().map(|it| it.limit)
    }
}

fn numbers<const N: usize>(kinds: [Kind; N]) -> [(Kind, Part); N] {
    kinds.map(|kind| (kind, Part::Number))
}
