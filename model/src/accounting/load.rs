//! What the jobs of each group have now. Derived, never stored.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::qos::QosFlag;
use muster_dialect::tres::TresName;

use crate::accounting::usage::{FACTOR_ONE, scaled};
use crate::accounting::{Accounting, Association, Group, Owner, Qos};
use crate::resources::Tres;

/// A job as its groups count it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobLoad {
    /// Jobs and tasks of arrays that are not over.
    pub submitted: u64,
    /// Those of them that wait and gain age.
    pub accruing: u64,
    /// If a limit keeps it from gaining age: when it became eligible (ms), and its sluid.
    pub awaits_age: Option<(u64, u64)>,
    /// Whether it runs.
    pub runs: bool,
    /// Its resources, while it runs.
    pub tres: Tres,
    /// Indexes of its nodes.
    pub nodes: Vec<u32>,
    /// When its time limit ends, seconds since the epoch.
    pub end_s: u64,
    /// When its time limit began.
    pub start_s: u64,
}

/// The sum of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// Jobs and tasks of arrays that are not over.
    pub submitted: u64,
    /// Those of them that wait and gain age.
    pub accruing: u64,
    /// Records that a limit keeps from gaining age.
    pub awaiting_age: u64,
    /// Running jobs.
    pub jobs: u64,
    /// Resources of running jobs. Two jobs on one node count two nodes here.
    pub tres: Tres,
    /// Running jobs by their `UsageFactor`, so that sums stay exact.
    runs: BTreeMap<u64, Runs>,
    /// Jobs on each node.
    nodes: BTreeMap<u32, u32>,
}

/// Running jobs with the same `UsageFactor`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Runs {
    tres: Tres,
    /// Resources of each job, times the end of its time limit in seconds.
    ends: Tres,
    /// Resources by the second at which jobs started. Shared with copies for listings.
    starts: Arc<BTreeMap<u64, Tres>>,
}

impl Load {
    /// How many nodes the running jobs have.
    pub fn nodes(&self) -> u64 {
        self.nodes.len() as u64
    }

    /// How many nodes they would have with these.
    pub fn nodes_with(&self, more: &[u32]) -> u64 {
        self.nodes() + more.iter().filter(|node| !self.nodes.contains_key(node)).count() as u64
    }

    /// What the running jobs may still use until their time limits end, in seconds of each resource, times `UsageFactor`.
    pub fn remaining(&self, now_s: u64) -> Tres {
        let of = |(factor, runs): (&u64, &Runs)| {
            let mut remaining = runs.ends.clone();
            remaining.subtract(&runs.tres.clone().times(now_s));
            remaining.each(|amount| scaled(amount, *factor));
            remaining
        };
        self.runs.iter().map(of).sum()
    }

    /// The same for one resource, with what the jobs have used since they were charged at `charged_s`.
    pub fn uncharged(&self, name: &TresName, charged_s: u64) -> u64 {
        let of = |(factor, runs): (&u64, &Runs)| {
            let since = runs.ends.amount(name).saturating_sub(runs.tres.amount(name).saturating_mul(charged_s));
            let later = runs.starts.range(charged_s..).map(|(at, it)| it.amount(name).saturating_mul(at - charged_s));
            scaled(later.fold(since, u64::saturating_sub), *factor)
        };
        self.runs.iter().map(of).fold(0, u64::saturating_add)
    }

    fn add_runs<'a>(&mut self, factor: u64, starts: impl IntoIterator<Item = (&'a u64, &'a Tres)>, ends: &Tres) {
        let runs = self.runs.entry(factor).or_default();
        for (start_s, tres) in starts {
            runs.tres.add(tres);
            Arc::make_mut(&mut runs.starts).entry(*start_s).or_default().add(tres);
        }
        runs.ends.add(ends);
    }

    fn add(&mut self, job: &JobLoad, factor: u64) {
        self.submitted += job.submitted;
        self.accruing += job.accruing;
        self.awaiting_age += u64::from(job.awaits_age.is_some());
        if job.runs {
            self.jobs += 1;
            self.tres.add(&job.tres);
            self.add_runs(factor, [(&job.start_s, &job.tres)], &job.tres.clone().times(job.end_s));
            job.nodes.iter().for_each(|node| *self.nodes.entry(*node).or_default() += 1);
        }
    }

    fn remove(&mut self, job: &JobLoad, factor: u64) {
        self.submitted -= job.submitted;
        self.accruing -= job.accruing;
        self.awaiting_age -= u64::from(job.awaits_age.is_some());
        if !job.runs {
            return;
        }
        self.jobs -= 1;
        self.tres.subtract(&job.tres);
        let runs = self.runs.entry(factor).or_default();
        runs.tres.subtract(&job.tres);
        runs.ends.subtract(&job.tres.clone().times(job.end_s));
        let starts = Arc::make_mut(&mut runs.starts);
        let together = starts.entry(job.start_s).or_default();
        together.subtract(&job.tres);
        if *together == Tres::default() {
            starts.remove(&job.start_s);
        }
        if runs.tres == Tres::default() {
            self.runs.remove(&factor);
        }
        for node in &job.nodes {
            if let Some(jobs) = self.nodes.get_mut(node) {
                *jobs -= 1;
                if *jobs == 0 {
                    self.nodes.remove(node);
                }
            }
        }
    }

    fn merge(&mut self, other: &Self, factor: u64) {
        self.accruing += other.accruing;
        self.awaiting_age += other.awaiting_age;
        self.submitted += other.submitted;
        self.jobs += other.jobs;
        self.tres.add(&other.tres);
        other.runs.values().for_each(|runs| self.add_runs(factor, &*runs.starts, &runs.ends));
        other.nodes.iter().for_each(|(node, jobs)| *self.nodes.entry(*node).or_default() += jobs);
    }
}

/// The sums of all groups.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Loads {
    /// Without `UsageFactor`, which may change.
    owners: BTreeMap<Owner, Load>,
    groups: BTreeMap<Group, Load>,
}

impl Loads {
    /// The sum of a group.
    pub fn get(&self, group: Group) -> &Load {
        static NONE: std::sync::LazyLock<Load> = std::sync::LazyLock::new(Load::default);
        self.groups.get(&group).unwrap_or(&NONE)
    }

    /// The owners that have jobs which are not over.
    pub(crate) fn owners(&self) -> impl Iterator<Item = &Owner> {
        self.owners.keys()
    }

    /// What the running jobs of each association may still use, times `UsageFactor`: seconds of each resource.
    pub fn remaining_usage(&self, accounting: &Accounting, now_s: u64) -> BTreeMap<u32, Tres> {
        let mut usage: BTreeMap<u32, Tres> = BTreeMap::new();
        for (owner, load) in self.owners.iter().filter(|(_, load)| load.jobs != 0) {
            let own = accounting.charged(&owner.qos, load.remaining(now_s));
            let lineage = owner.association(accounting).into_iter().flat_map(|own| accounting.lineage(own));
            lineage.for_each(|it| usage.entry(it.row.association).or_default().add(&own));
        }
        usage
    }

    /// Counts a job.
    pub fn add(&mut self, accounting: &Accounting, owner: &Owner, job: &JobLoad) {
        self.owners.entry(owner.clone()).or_default().add(job, FACTOR_ONE);
        let factor = accounting.usage_factor(&owner.qos);
        for group in owner.groups(accounting) {
            self.groups.entry(group).or_default().add(job, factor);
        }
    }

    /// The sums of this owner's groups, as if one of its jobs had ended. Other groups are left out.
    pub(crate) fn without(&self, accounting: &Accounting, owner: &Owner, job: &JobLoad) -> Self {
        let mut loads = Self::default();
        for group in owner.groups(accounting) {
            loads.groups.extend(self.groups.get(&group).map(|load| (group, load.clone())));
        }
        loads.remove(accounting, owner, job);
        loads
    }

    /// Counts it no longer. `accounting` and `job` are those with which it was counted.
    pub fn remove(&mut self, accounting: &Accounting, owner: &Owner, job: &JobLoad) {
        let factor = accounting.usage_factor(&owner.qos);
        if let Some(load) = self.owners.get_mut(owner) {
            load.remove(job, FACTOR_ONE);
            if *load == Load::default() {
                self.owners.remove(owner);
            }
        }
        for group in owner.groups(accounting) {
            let Some(load) = self.groups.get_mut(&group) else { continue };
            load.remove(job, factor);
            if *load == Load::default() {
                self.groups.remove(&group);
            }
        }
    }

    /// Whether jobs count for other groups since accounts, users or QOS changed.
    pub fn are_grouped_anew(&self, before: &Accounting, after: &Accounting) -> bool {
        let has_jobs = |it: &Association| it.row.user.is_empty() || self.has(&it.row.account, &it.row.user);
        let of_groups = |it: &Qos| (it.row.qos, it.row.usage_factor, it.has(QosFlag::OverPartQOS));
        let associations = after.associations.changes(&before.associations);
        before.partition_qos != after.partition_qos
            || associations.iter().any(|it| it.alters(Association::place) && it.rows().any(has_jobs))
            || after.qos.changes(&before.qos).iter().any(|it| it.alters(of_groups))
    }

    fn has(&self, account: &str, user: &str) -> bool {
        self.owners.keys().any(|owner| owner.account == account && owner.user == user)
    }

    /// Computes all sums again, because associations or QOS changed.
    pub fn regroup(&mut self, accounting: &Accounting) {
        self.groups.clear();
        for (owner, load) in &self.owners {
            for group in owner.groups(accounting) {
                self.groups.entry(group).or_default().merge(load, accounting.usage_factor(&owner.qos));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job(cpus: u64, nodes: &[u32], end_s: u64) -> JobLoad {
        let tres = Tres { cpus, nodes: nodes.len() as u64, ..Tres::default() };
        JobLoad { submitted: 1, runs: true, tres, nodes: nodes.to_vec(), end_s, ..JobLoad::default() }
    }

    #[test]
    fn jobs_on_one_node_use_one_node() {
        let mut load = Load::default();
        load.add(&job(2, &[1, 2], 100), FACTOR_ONE);
        load.add(&job(1, &[2], 160), FACTOR_ONE);
        assert_eq!((load.nodes(), load.nodes_with(&[2, 3]), load.tres.nodes), (2, 3, 3));
        assert_eq!(load.remaining(40).cpus, 2 * 60 + 120);
        load.remove(&job(1, &[2], 160), FACTOR_ONE);
        load.remove(&job(2, &[1, 2], 100), FACTOR_ONE);
        assert_eq!(load, Load::default());
    }
}
