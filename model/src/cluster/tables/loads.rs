//! Counts jobs for their associations and QOS.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::state::Reason;

use crate::accounting::{AgeQueue, JobLoad, Loads, Owner, Usages};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, began_ms};
use crate::policy::Denial;
use crate::policy::limit::{Demand, LimitCheck};
use crate::policy::partition::UNLIMITED_S;
use crate::policy::tres::allocated;
use crate::resources::{JobClass, Tres};

/// A job, with its owner.
pub(crate) type Counted = (Owner, JobLoad);

impl Cluster {
    /// `None`: accounting is off, or the job is over.
    pub(crate) fn counted(&self, job: &Job) -> Option<Counted> {
        if !self.settings().is_some_and(|settings| settings.accounting) {
            return None;
        }
        let load = load_of(job);
        (load.submitted != 0 || load.runs).then(|| (owner_of(job), load))
    }

    /// Counts a record that changed.
    pub(crate) fn recount(&mut self, before: Option<Counted>, after: Option<Counted>) {
        if before == after {
            return;
        }
        if let Some((owner, load)) = before {
            self.loads.remove(&self.accounting, &owner, &load);
            load.awaits_age.into_iter().for_each(|turn| self.age_queue.remove(&owner, turn));
        }
        if let Some((owner, load)) = after {
            self.loads.add(&self.accounting, &owner, &load);
            load.awaits_age.into_iter().for_each(|turn| self.age_queue.add(&owner, turn));
        }
    }

    /// The limits that hold now.
    pub fn limit_check(&self) -> LimitCheck<'_> {
        LimitCheck {
            accounting: &self.accounting,
            inventory: self.borrow_inventory(),
            shares: &self.account_priorities().fair_shares,
            loads: &self.loads,
            usages: &self.usages,
            enforce: self.enforced(),
            charged_s: self.meta.usage_ms / 1_000,
            now_s: self.now_ms() / 1_000,
        }
    }

    /// The limit of their association or QOS because of which jobs of the class wait. `None`: no limit keeps them.
    pub fn limit_reason(&self, class: &JobClass) -> Option<Reason> {
        let check = self.limit_check();
        let denial = |name: &String| {
            let demand = Demand::of_range(class, check.inventory.partitions.get(name)?, check.inventory);
            check.may_start(&Owner::of(class, name), &demand).err()
        };
        // One partition without a denial is enough.
        let denials: Option<Vec<Denial>> = class.partitions.iter().map(denial).collect();
        denials.and_then(|denials| denials.first().copied()).map(Denial::reason)
    }

    /// What the groups have used whose usage is limited.
    pub(crate) fn metered_usages(&self) -> Usages {
        let of = |group| (group, self.usages.get(group).clone());
        Usages(self.accounting.metered().map(of).collect())
    }

    /// All sums, from the records.
    pub(crate) fn loads_anew(&self) -> (Loads, AgeQueue) {
        let (mut loads, mut age_queue) = (Loads::default(), AgeQueue::default());
        if !self.settings().is_some_and(|settings| settings.accounting) {
            return (loads, age_queue);
        }
        // Most jobs only wait. Those of one class have the same owner, and are counted together.
        let mut classes: BTreeMap<u64, Counted> = BTreeMap::new();
        for job in self.jobs.iter() {
            let load = load_of(job);
            if load.submitted != 0 && load.awaits_age.is_none() && job.live_attempt().is_none() {
                let class = classes.entry(job.interned().class_number);
                let (_, sum) = class.or_insert_with(|| (owner_of(job), JobLoad::default()));
                sum.submitted += load.submitted;
                sum.accruing += load.accruing;
            } else if let Some((owner, load)) = self.counted(job) {
                loads.add(&self.accounting, &owner, &load);
                load.awaits_age.into_iter().for_each(|turn| age_queue.add(&owner, turn));
            }
        }
        classes.values().for_each(|(owner, sum)| loads.add(&self.accounting, owner, sum));
        (loads, age_queue)
    }

    /// Takes the QOS of partitions from the configuration in force.
    pub(crate) fn take_partition_qos(&mut self) {
        let with_qos = self.partitions.iter().filter(|partition| !partition.qos.is_empty());
        let names: BTreeMap<_, _> = with_qos.map(|partition| (partition.name.clone(), partition.qos.clone())).collect();
        if names != self.accounting.partition_qos {
            Arc::make_mut(&mut self.accounting).partition_qos = names;
            self.loads.regroup(&self.accounting);
        }
    }
}

/// Who a job counts for. Until it starts, its first partition counts.
pub(crate) fn owner_of(job: &Job) -> Owner {
    let class = &job.interned().class;
    let allocation = job.live_attempt().and_then(|attempt| attempt.allocation.as_ref());
    let partition = allocation.map(|allocation| &allocation.partition).or(class.partitions.first());
    Owner::of(class, partition.map_or("", String::as_str))
}

fn load_of(job: &Job) -> JobLoad {
    let submitted = match () {
        () if job.state().is_finished() => 0,
        () if job.is_array() => job.pending_task_count(),
        () => 1,
    };
    let Some(attempt) = job.live_attempt().filter(|attempt| attempt.end_ms == 0) else {
        let row = &job.row;
        let waits = job.is_startable() && row.eligible_ms != 0;
        let accruing = if waits && row.accrue_ms != 0 { submitted.saturating_sub(row.without_age.into()) } else { 0 };
        let awaits_age = (waits && job.is_without_age()).then_some((row.eligible_ms, row.sluid));
        return JobLoad { submitted, accruing, awaits_age, ..JobLoad::default() };
    };
    let allocation = attempt.allocation.as_ref();
    let tres = allocation.map(|allocation| allocated(allocation, job.request())).unwrap_or_default();
    let limit_s = u64::from(job.time_limit_s().unwrap_or(UNLIMITED_S));
    JobLoad {
        submitted,
        runs: true,
        tres: Tres { billing: attempt.billing, ..tres },
        nodes: allocation.iter().flat_map(|it| &it.nodes).map(|share| share.node).collect(),
        start_s: (began_ms(attempt) + attempt.suspended_ms) / 1_000,
        end_s: (began_ms(attempt) + attempt.suspended_ms) / 1_000 + limit_s,
        ..JobLoad::default()
    }
}
