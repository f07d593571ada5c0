//! The limits of associations and QOS in the scheduler: what runs, and what the current cycle starts.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::conf::AccountingEnforce;
use muster_dialect::qos::QosFlag;
use muster_proto::durable::Allocation;

use crate::accounting::{Accounting, JobLoad, Loads, Owner, Usages};
use crate::cluster::{Cluster, Job as Record};
use crate::config::Preemption;
use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::Denial;
use crate::policy::limit::{Demand, Exceeded, LimitCheck};
use crate::policy::preemption::PreemptRules;
use crate::policy::priority::Priorities;
use crate::resources::{JobClass, Tres};
use crate::sched::demand;
use crate::sched::prepared::Prepared;
use crate::sched::queue::Turn;

/// What is read of the cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct AccountRules {
    accounting: Arc<Accounting>,
    priorities: Priorities,
    /// Only of groups with a limit of past usage.
    usages: Usages,
    charged_s: u64,
    enforce: AccountingEnforce,
    preemption: Preemption,
}

impl AccountRules {
    pub(super) fn of(cluster: &Cluster) -> Self {
        let LimitCheck { enforce, charged_s, .. } = cluster.limit_check();
        let usages = if enforce.limits { cluster.metered_usages() } else { Usages::default() };
        let preemption = cluster.preempt_rules().settings;
        Self {
            accounting: cluster.accounting.clone(),
            priorities: cluster.priorities(),
            charged_s,
            usages,
            enforce,
            preemption,
        }
    }

    /// `None`: limits are not enforced, or the job does not run.
    pub(super) fn counted(&self, cluster: &Cluster, job: &Record) -> Option<(Owner, JobLoad)> {
        if !self.enforce.limits || job.live_attempt().is_none() {
            return None;
        }
        cluster.counted(job).filter(|(_, load)| load.runs)
    }
}

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct AccountLimits {
    rules: AccountRules,
    loads: Loads,
    /// Running jobs, by sluid.
    running: BTreeMap<u64, (Owner, JobLoad)>,
    /// Jobs that the last plan starts. They count until the state is read again.
    planned: Vec<(Owner, JobLoad)>,
}

impl AccountLimits {
    /// Whether any limit may hold, or a job may lack its association or QOS.
    pub(super) fn are_enforced(&self) -> bool {
        self.rules.enforce.limits || self.rules.enforce.associations || self.rules.enforce.qos
    }

    pub(super) fn accounting(&self) -> &Accounting {
        &self.rules.accounting
    }

    /// Takes over what was read. Returns whether more jobs may start than before.
    pub(super) fn follow(&mut self, rules: AccountRules) -> bool {
        for (owner, load) in std::mem::take(&mut self.planned) {
            self.loads.remove(&self.rules.accounting, &owner, &load);
        }
        let is_same = Arc::ptr_eq(&self.rules.accounting, &rules.accounting);
        let is_new = !is_same || self.rules.enforce != rules.enforce;
        let opened = is_new || self.rules.usages != rules.usages;
        let old = std::mem::replace(&mut self.rules, rules);
        if is_new && self.loads.are_grouped_anew(&old.accounting, &self.rules.accounting) {
            self.loads.regroup(&self.rules.accounting);
        }
        opened
    }

    /// Replaces what is known about a job. Returns whether it has less than before.
    pub(super) fn put(&mut self, sluid: u64, job: Option<(Owner, JobLoad)>) -> bool {
        if self.running.get(&sluid) == job.as_ref() {
            return false;
        }
        let before = self.running.remove(&sluid);
        if let Some((owner, load)) = &before {
            self.loads.remove(&self.rules.accounting, owner, load);
        }
        if let Some((owner, load)) = job {
            self.loads.add(&self.rules.accounting, &owner, &load);
            self.running.insert(sluid, (owner, load));
        }
        before.is_some()
    }

    /// Whether the same jobs may preempt under the new rules. The queue keeps these apart from the others.
    pub(super) fn has_same_preemptors(&self, new: &AccountRules) -> bool {
        let (old, new) = (self.preempt_rules(), PreemptRules { settings: new.preemption, accounting: &new.accounting });
        old.settings == new.settings
            && (std::ptr::eq(old.accounting, new.accounting) || old.preempting_qos().eq(new.preempting_qos()))
    }

    pub(super) fn preempt_rules(&self) -> PreemptRules<'_> {
        PreemptRules { settings: self.rules.preemption, accounting: &self.rules.accounting }
    }

    /// Whether nothing is kept free for a job: by `NoReserve`, or because its priority is below `MinPrioThreshold`.
    /// `threshold` holds if no QOS sets one.
    pub(super) fn keep_nothing(&self, turn: &Turn, threshold: u32) -> bool {
        let class = &turn.queue.class;
        let own = self.check(0).reserve_threshold(&Owner::of(class, &turn.place.scope.partition));
        let priority = (turn.position.1.priority.0 / self.rules.priorities.scale()).max(1);
        priority.unsigned_abs() < own.unwrap_or(threshold.into())
            || self.rules.accounting.qos.get(&class.qos).is_some_and(|qos| qos.has(QosFlag::NoReserve))
    }

    pub(super) fn has_same_accounting(&self, rules: &AccountRules) -> bool {
        Arc::ptr_eq(&self.rules.accounting, &rules.accounting)
    }

    /// A job with a range of nodes needs so many that it meets `MinTRESPerJob`. Its start is then planned for that size.
    pub(super) fn widened(&self, mut job: Prepared, partition: &InventoryPartition, now_ms: u64) -> Prepared {
        if !self.are_enforced() || job.class.request.max_nodes <= job.request.min_nodes {
            return job;
        }
        let (check, owner) = (self.check(now_ms), Owner::of(&job.class, &partition.rules.name));
        let is_too_small = |nodes: &u32| {
            let tres = Demand::with_nodes(*nodes, &job.class, partition, check.inventory);
            check.is_too_small(&owner, &Demand { tres, ..Demand::default() })
        };
        let sizes: Vec<u32> = (job.request.min_nodes..=job.request.max_nodes).take(partition.positions.len()).collect();
        if let Some(least) = sizes.get(sizes.partition_point(is_too_small)) {
            job.request.min_nodes = *least;
            job.request.want_nodes = job.request.want_nodes.max(*least);
        }
        job
    }

    /// A job with a range of nodes (`-N1-4`) wants no more than its limits allow. `None`: they allow all.
    pub(super) fn narrowed(&self, job: &Prepared, partition: &InventoryPartition, now_ms: u64) -> Option<Prepared> {
        let (least, wanted) = (job.request.min_nodes, job.request.want_nodes);
        if !self.are_enforced() || wanted <= least {
            return None;
        }
        let (check, owner) = (self.check(now_ms), Owner::of(&job.class, &partition.rules.name));
        let is_allowed = |nodes: &u32| {
            let mut class = (*job.class).clone();
            class.request.min_nodes = *nodes;
            // Nodes that the group does not have yet.
            let nodes = Some((u32::MAX - nodes..u32::MAX).collect());
            check
                .exceeded(
                    &owner,
                    &Demand { nodes, may_be_more: true, ..Demand::least_granted(&class, partition, check.inventory) },
                )
                .is_none()
        };
        let more: Vec<u32> = (least + 1..=wanted).take(partition.positions.len()).collect();
        let too_many = more.get(more.partition_point(is_allowed))?;
        let mut narrowed = job.clone();
        narrowed.request.want_nodes = too_many - 1;
        Some(narrowed)
    }

    fn check(&self, now_ms: u64) -> LimitCheck<'_> {
        let AccountRules { accounting, priorities, usages, enforce, .. } = &self.rules;
        let (inventory, shares) = (&priorities.inventory, &priorities.accounts.fair_shares);
        LimitCheck {
            accounting,
            inventory,
            shares,
            loads: &self.loads,
            usages,
            enforce: *enforce,
            charged_s: self.rules.charged_s,
            now_s: now_ms / 1_000,
        }
    }

    /// The limit because of which a job may not start.
    pub(super) fn exceeded(&self, owner: &Owner, job: &Demand, now_ms: u64) -> Option<Exceeded> {
        self.check(now_ms).exceeded(owner, job)
    }

    /// Whether a job may start that takes at least so much.
    pub(super) fn admit(&self, class: &JobClass, partition: &str, least: &demand::Demand, now_ms: u64) -> bool {
        let (cpus, mem_mib) = (u64::from(least.each.cores()), u64::from(least.each.memory_mib()));
        let on_node = Tres { cpus, mem_mib, nodes: 1, ..Tres::default() };
        let tres = on_node.clone().times(u64::from(least.nodes.max(1)));
        let demand = Demand {
            tres,
            on_node,
            time_limit_s: least.length.into(),
            may_be_more: true,
            granted: class.granted,
            ..Demand::default()
        };
        !self.are_enforced() || self.check(now_ms).may_start(&Owner::of(class, partition), &demand).is_ok()
    }

    /// Whether a job of the class may start, wherever it runs.
    pub(super) fn admit_class(
        &self,
        class: &JobClass,
        partition: &InventoryPartition,
        inventory: &Inventory,
        now_ms: u64,
    ) -> Result<(), Denial> {
        if !self.are_enforced() {
            return Ok(());
        }
        let owner = Owner::of(class, &partition.rules.name);
        self.check(now_ms).may_start(&owner, &Demand::of_range(class, partition, inventory))
    }

    /// Takes back the last `count` starts.
    pub(super) fn take_back(&mut self, count: usize) {
        for (owner, load) in self.planned.drain(self.planned.len().saturating_sub(count)..) {
            self.loads.remove(&self.rules.accounting, &owner, &load);
        }
    }

    /// Counts a job that starts with this allocation, or returns why it may not.
    pub(super) fn start(
        &mut self,
        class: &JobClass,
        allocation: &Allocation,
        partition: &InventoryPartition,
        inventory: &Inventory,
        now_ms: u64,
    ) -> Result<(), Denial> {
        if !self.are_enforced() {
            return Ok(());
        }
        let owner = Owner::of(class, &partition.rules.name);
        let demand = Demand::of(class, allocation, partition, inventory);
        self.check(now_ms).may_start(&owner, &demand)?;
        let load = demand.into_load(now_ms / 1_000);
        self.loads.add(&self.rules.accounting, &owner, &load);
        self.planned.push((owner, load));
        Ok(())
    }
}
