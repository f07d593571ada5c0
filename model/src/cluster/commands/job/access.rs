//! Checks the partitions of a job at submit and update.

use std::sync::Arc;

use muster_dialect::errno;
use muster_proto::durable::{JobSpec, Request};

use crate::cluster::command_result::Refusal;
use crate::cluster::tables::cluster::Cluster;
use crate::config::{EnforceLimits, Partition};
use crate::placement::feasible::check_names;
use crate::policy::topology::check_segments;
use crate::policy::{Denial, partition};
use crate::resources::{JobClass, UNLIMITED};

/// Partitions that a job passes by `Alternate`. They may form a circle.
const ALTERNATES_MAX: usize = 64;

impl Cluster {
    /// Brings node lists into canonical form, which names each node once.
    pub(crate) fn canonicalise(&self, request: &mut Request) -> Result<(), Refusal> {
        let inventory = self.inventory();
        for list in [&mut request.required_nodes, &mut request.excluded_nodes] {
            *list = inventory.canonical_hosts(list).ok_or(Denial::NodeName)?;
        }
        Ok(())
    }

    /// The partitions that a job names, each once. If it names none, it gets the default partition.
    pub(crate) fn choose_partitions(&self, spec: &mut JobSpec) -> Result<Vec<Arc<Partition>>, Refusal> {
        if spec.policy.partitions.is_empty() {
            let default = self.partitions.default().ok_or(errno::ESLURM_DEFAULT_PARTITION_NOT_SET)?;
            spec.policy.partitions.clone_from(&default.name);
            return Ok(vec![default.clone()]);
        }
        let mut names: Vec<&str> = Vec::new();
        spec.policy.partitions.split(',').for_each(|name| {
            if !names.contains(&name) {
                names.push(name)
            }
        });
        let unknown = |name: &str| Refusal {
            message: format!("invalid partition specified: {name}"),
            ..Denial::Partition.into()
        };
        let find = |name: &&str| self.partitions.get(name).cloned().ok_or_else(|| unknown(name));
        let partitions = names.iter().map(find).collect::<Result<Vec<_>, _>>()?;
        spec.policy.partitions = names.join(",");
        Ok(partitions)
    }

    /// A job for a single partition that takes no jobs goes to its `Alternate`, or to the one of that.
    pub(crate) fn follow_alternates(&self, spec: &mut JobSpec) {
        let named = self.partitions.get(&spec.policy.partitions);
        let first = named.or_else(|| self.partitions.default().filter(|_| spec.policy.partitions.is_empty()));
        let Some(first) = first.filter(|it| !it.state.accepts_jobs()) else {
            return;
        };
        let chain = std::iter::successors(Some(first), |it| self.partitions.get(&it.alternate));
        if let Some(open) = chain.take(ALTERNATES_MAX).find(|it| it.state.accepts_jobs()) {
            spec.policy.partitions.clone_from(&open.name);
        }
    }

    /// Checks access, state and limits of each partition. Sets the job's time limit.
    pub(crate) fn check_partitions(&self, spec: &mut JobSpec, partitions: &[Arc<Partition>]) -> Result<(), Refusal> {
        let class = JobClass::of(spec);
        // One partition that admits the user is enough. The job never starts in the others.
        let is_admitted = self.settings().is_some_and(|settings| settings.enforce_part_limits != EnforceLimits::All)
            && partitions.iter().any(|rules| partition::admits_user(&class, rules).is_ok());
        for rules in partitions {
            if !is_admitted {
                partition::admits_user(&class, rules)?;
            }
            partition::takes_new_jobs(rules, spec.timing.immediate)?;
            if rules.alloc_nodes.is_some() && !rules.lists_host(&spec.alloc_host) {
                let why = format!("AllocNodes of the partition {} does not name {}", rules.name, spec.alloc_host);
                return Err(Refusal::new(errno::ESLURM_ACCESS_DENIED, why));
            }
        }
        let lacks_reservation = class.reservation.is_empty() && partitions.iter().all(|it| it.requires_reservation);
        if lacks_reservation {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        if spec.timing.time_limit_s.is_none() {
            spec.timing.time_limit_s = partitions.first().map(|rules| partition::default_time_limit_s(rules));
        }
        let limit = spec.timing.time_limit_s.filter(|&limit| limit != UNLIMITED);
        if limit.is_some_and(|limit| spec.timing.time_min_s > limit) {
            return Err(errno::ESLURM_INVALID_TIME_MIN_LIMIT.into());
        }
        self.check_limits(&JobClass { time_limit_s: JobClass::least_time_s(&spec.timing), ..class })
    }

    /// Checks an updated request as at submit, except whether any node fits: in Slurm such a job waits.
    pub(crate) fn check_changed_request(&self, before: &Request, spec: &JobSpec) -> Result<(), Refusal> {
        let after = &spec.request;
        if after == before {
            return Ok(());
        }
        if after.max_nodes != 0 && after.max_nodes < after.min_nodes {
            return Err(Denial::NodeCount.into());
        }
        check_names(&self.inventory(), after, &spec.identity)?;
        check_segments(spec, self.borrow_inventory())?;
        self.check_limits(&JobClass::of(spec))
    }

    /// Applies `EnforcePartLimits`. Without it, such a job waits.
    pub(super) fn check_limits(&self, class: &JobClass) -> Result<(), Refusal> {
        let enforce = self.settings().map_or(EnforceLimits::No, |settings| settings.enforce_part_limits);
        if enforce == EnforceLimits::No {
            return Ok(());
        }
        let inventory = self.inventory();
        let partitions = class.partitions.iter().filter_map(|name| inventory.partitions.get(name));
        let denials: Vec<Option<Denial>> = partitions
            .map(|partition| partition::within_limits(class, partition, &inventory, &self.accounting).err())
            .collect();
        let is_enough = enforce == EnforceLimits::Any && denials.iter().any(Option::is_none);
        match denials.into_iter().flatten().next().filter(|_| !is_enough) {
            Some(denial) => Err(denial.into()),
            None => Ok(()),
        }
    }
}

/// Some of Slurm's errors have a second line.
impl From<Denial> for Refusal {
    fn from(why: Denial) -> Self {
        match why {
            Denial::NodeCpus
            | Denial::NodeMemory
            | Denial::NodeShape
            | Denial::SegmentSize
            | Denial::SegmentNodes
            | Denial::Limit(_) => Refusal::new(why.errno(), why.to_string()),
            _ => why.errno().into(),
        }
    }
}
