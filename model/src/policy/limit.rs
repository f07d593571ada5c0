//! The limits of associations and QOS.
//!
//! For each limit and resource, the first of these that sets it decides, also if a later one is stricter: the QOS of the
//! partition, the job's QOS (the other way round with `OverPartQOS`), the user's association, the accounts above it. A
//! `Grp` limit of an account counts all jobs below it, and every account has its own.

use muster_dialect::conf::AccountingEnforce;
use muster_dialect::state::Reason;
use muster_dialect::tres::TresName;
use muster_proto::durable::{Allocation, LimitKind as Kind};

use crate::accounting::{Accounting, Association, Group, Limits, Loads, Owner, Qos, Usages, is_of_group};
use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::Denial;
use crate::policy::limit_reason::{Level, number_reason, tres_reason};
use crate::policy::partition::time_limit_s;
use crate::policy::tres::{allocated, billing, requested};
use crate::resources::{JobClass, Tres};

/// One in the factors of a QOS.
const ONE: u128 = 1_000_000;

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
}

impl Demand {
    /// The least that a job of the class can run with.
    pub fn least(class: &JobClass, partition: &InventoryPartition, inventory: &Inventory) -> Self {
        let request = &class.request;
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
        }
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
        Self { tres, on_node, nodes, time_limit_s, may_be_more: false }
    }
}

/// The state against which candidates are checked.
#[derive(Clone, Copy, Debug)]
pub struct LimitCheck<'a> {
    /// Who has which limits.
    pub accounting: &'a Accounting,
    /// What jobs have now.
    pub loads: &'a Loads,
    /// What they have used.
    pub usages: &'a Usages,
    /// `AccountingStorageEnforce`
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
    /// The limit. Times are in seconds.
    pub limit: u64,
    /// What the group has, or has used, without the job.
    pub present: u64,
    /// The same with the job.
    pub with_job: u64,
    /// Whether these are times, or resources multiplied with times.
    pub is_time: bool,
}

/// Which limits of a kind a step checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    /// The kind has no resources.
    Number,
    /// Only that of nodes.
    Nodes,
    /// All except that of nodes.
    Others,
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

impl LimitCheck<'_> {
    /// Whether the job may start now.
    pub fn may_start(&self, owner: &Owner, job: &Demand) -> Result<(), Denial> {
        self.exceeded(owner, job).map_or(Ok(()), |it| Err(Denial::Limit(it.reason)))
    }

    /// The first limit because of which the job may not start now.
    pub fn exceeded(&self, owner: &Owner, job: &Demand) -> Option<Exceeded> {
        if !self.enforce.limits {
            return None;
        }
        let qos: Vec<&Qos> = owner.qos(self.accounting).map(|qos| &**qos).collect();
        let with_limits = qos.iter().enumerate().filter(|(_, own)| !own.limits.is_empty());
        let of_qos = with_limits.filter_map(|(at, own)| self.exceeded_of_qos(owner, job, own, &qos[..at])).next();
        of_qos.or_else(|| self.exceeded_of_associations(owner, job, &qos))
    }

    fn exceeded_of_qos(&self, owner: &Owner, job: &Demand, qos: &Qos, before: &[&Qos]) -> Option<Exceeded> {
        for (kind, part) in QOS_STEPS {
            let group = self.group_of(owner, qos, *kind);
            for (name, limit) in limits_of(&qos.limits, *kind, *part) {
                let found = || self.check(job, Level::Qos, *kind, name, limit, group);
                if let Some(exceeded) = (!is_set(before, *kind, name)).then(found).flatten() {
                    return Some(exceeded);
                }
            }
        }
        None
    }

    fn group_of(&self, owner: &Owner, qos: &Qos, kind: Kind) -> Group {
        let id = qos.row.qos;
        match kind {
            Kind::MaxJobs | Kind::MaxSubmitJobs | Kind::MaxTresPerUser | Kind::MaxTresRunMinsPerUser => {
                Group::QosUser(id, owner.uid)
            }
            Kind::MaxJobsPerAccount
            | Kind::MaxSubmitJobsPerAccount
            | Kind::MaxTresPerAccount
            | Kind::MaxTresRunMinsPerAccount => {
                let account = self.accounting.association(&owner.account, "", "");
                Group::QosAccount(id, account.map_or(0, |it| it.row.association))
            }
            _ => Group::Qos(id),
        }
    }

    fn exceeded_of_associations(&self, owner: &Owner, job: &Demand, qos: &[&Qos]) -> Option<Exceeded> {
        let own = owner.association(self.accounting)?;
        let lineage: Vec<&Association> = self.accounting.lineage(own).map(|it| &**it).collect();
        if lineage.iter().all(|association| association.limits.is_empty()) {
            return None;
        }
        let factor = owner.qos(self.accounting).find_map(|qos| qos.row.limit_factor).map_or(ONE, u128::from);
        for (kind, part) in ASSOCIATION_STEPS {
            for (at, association) in lineage.iter().enumerate() {
                let counted = if is_of_group(*kind) { association } else { lineage[0] };
                let group = Group::Association(counted.row.association);
                for (name, limit) in limits_of(&association.limits, *kind, *part) {
                    let below = &lineage[..at];
                    let is_replaced = is_set(qos, *kind, name)
                        || !is_of_group(*kind) && below.iter().any(|it| has_limit(&it.limits, *kind, name));
                    let limit = if name.is_some() { (u128::from(limit) * factor / ONE) as u64 } else { limit };
                    let found = || self.check(job, Level::Association, *kind, name, limit, group);
                    if let Some(exceeded) = (!is_replaced).then(found).flatten() {
                        return Some(exceeded);
                    }
                }
            }
        }
        None
    }

    /// Whether the job would bring the group over the limit.
    fn check(
        &self,
        job: &Demand,
        level: Level,
        kind: Kind,
        name: Option<&TresName>,
        limit: u64,
        group: Group,
    ) -> Option<Exceeded> {
        let is_time = is_time(kind);
        let limit = if is_time { limit.saturating_mul(60) } else { limit };
        let (present, with_job) = match name {
            None => self.measure(job, kind, group),
            Some(name) => self.measure_resource(job, kind, name, group),
        };
        let is_over = match kind {
            Kind::MinTresPerJob => with_job < limit && !job.may_be_more,
            _ => with_job > limit,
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
            Kind::MaxTresPerJob | Kind::MinTresPerJob => (0, own),
            Kind::MaxTresPerNode => (0, job.on_node.amount(name)),
            Kind::MaxTresMinsPerJob => (0, own_seconds),
            Kind::GrpTresRunMins | Kind::MaxTresRunMinsPerUser | Kind::MaxTresRunMinsPerAccount => {
                (running_seconds(), running_seconds().saturating_add(own_seconds))
            }
            Kind::GrpTresMins => {
                let used = self.usages.get(group).tres.amount(name);
                self.used(used, running_seconds().saturating_add(own_seconds))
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
    pub fn may_submit(&self, owner: &Owner, tasks: u64) -> Result<(), Denial> {
        const QOS: [Kind; 3] = [Kind::GrpSubmitJobs, Kind::MaxSubmitJobsPerAccount, Kind::MaxSubmitJobs];
        const ASSOCIATION: [Kind; 2] = [Kind::MaxSubmitJobs, Kind::GrpSubmitJobs];
        if !self.enforce.limits {
            return Ok(());
        }
        let is_over = |group, limit| self.loads.get(group).submitted.saturating_add(tasks) > limit;
        let qos: Vec<&Qos> = owner.qos(self.accounting).map(|qos| &**qos).collect();
        for (at, own) in qos.iter().enumerate() {
            for kind in QOS {
                let limit = own.limits.number(kind).filter(|_| !is_set(&qos[..at], kind, None));
                if limit.is_some_and(|limit| is_over(self.group_of(owner, own, kind), limit)) {
                    return Err(denial(Level::Qos, kind));
                }
            }
        }
        let Some(own) = owner.association(self.accounting) else { return Ok(()) };
        for kind in ASSOCIATION.into_iter().filter(|kind| !is_set(&qos, *kind, None)) {
            let mut of_kind = self.accounting.lineage(own).filter_map(|it| Some((it, it.limits.number(kind)?)));
            let is_over = match is_of_group(kind) {
                true => of_kind.any(|(it, limit)| is_over(Group::Association(it.row.association), limit)),
                false => {
                    of_kind.next().is_some_and(|(_, limit)| is_over(Group::Association(own.row.association), limit))
                }
            };
            if is_over {
                return Err(denial(Level::Association, kind));
            }
        }
        Ok(())
    }

    /// `MaxWall` in force, seconds: the time limit of jobs that name none.
    pub fn wall_limit_s(&self, owner: &Owner) -> Option<u64> {
        if !self.enforce.limits {
            return None;
        }
        let of_qos = owner.qos(self.accounting).find_map(|qos| qos.limits.number(Kind::MaxWallPerJob));
        let own = || self.accounting.inherited(owner.association(self.accounting)?, Kind::MaxWallPerJob);
        of_qos.or_else(own).map(|minutes| minutes.saturating_mul(60))
    }
}

/// Limits of these kinds are in minutes.
fn is_time(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::GrpTresMins
            | Kind::GrpTresRunMins
            | Kind::GrpWall
            | Kind::MaxTresMinsPerJob
            | Kind::MaxTresRunMinsPerAccount
            | Kind::MaxTresRunMinsPerUser
            | Kind::MaxWallPerJob
    )
}

fn denial(level: Level, kind: Kind) -> Denial {
    Denial::Limit(number_reason(level, kind))
}

fn limits_of(limits: &Limits, kind: Kind, part: Part) -> impl Iterator<Item = (Option<&TresName>, u64)> {
    let number = limits.number(kind).filter(|_| part == Part::Number).map(|limit| (None, limit));
    let tres = limits.tres(kind).filter(move |(name, _)| match part {
        Part::Number => false,
        Part::Nodes => **name == TresName::Node,
        Part::Others => **name != TresName::Node,
    });
    number.into_iter().chain(tres.map(|(name, limit)| (Some(name), limit)))
}

fn has_limit(limits: &Limits, kind: Kind, name: Option<&TresName>) -> bool {
    name.map_or_else(|| limits.number(kind), |name| limits.of_resource(kind, name)).is_some()
}

/// Whether one of these QOS sets the limit.
fn is_set(qos: &[&Qos], kind: Kind, name: Option<&TresName>) -> bool {
    qos.iter().any(|qos| has_limit(&qos.limits, kind, name))
}
