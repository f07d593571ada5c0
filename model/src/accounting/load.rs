//! What the jobs of each group have now. Derived, never stored.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::qos::QosFlag;

use crate::accounting::{Accounting, Association, Group, Owner};
use crate::resources::Tres;

/// A job as its groups count it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobLoad {
    /// Jobs and tasks of arrays that are not over.
    pub submitted: u64,
    /// Whether it runs.
    pub runs: bool,
    /// Its resources, while it runs.
    pub tres: Tres,
    /// Indexes of its nodes.
    pub nodes: Vec<u32>,
    /// When its time limit ends, seconds since the epoch.
    pub end_s: u64,
}

/// The sum of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// Jobs and tasks of arrays that are not over.
    pub submitted: u64,
    /// Running jobs.
    pub jobs: u64,
    /// Resources of running jobs. Two jobs on one node count two nodes here.
    pub tres: Tres,
    /// Resources of each running job, times the end of its time limit in seconds.
    ends: Tres,
    /// Jobs on each node.
    nodes: BTreeMap<u32, u32>,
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

    /// What the running jobs may still use until their time limits end, in seconds of each resource.
    pub fn remaining(&self, now_s: u64) -> Tres {
        let mut remaining = self.ends.clone();
        remaining.subtract(&self.tres.clone().times(now_s));
        remaining
    }

    fn add(&mut self, job: &JobLoad) {
        self.submitted += job.submitted;
        if job.runs {
            self.jobs += 1;
            self.tres.add(&job.tres);
            self.ends.add(&job.tres.clone().times(job.end_s));
            job.nodes.iter().for_each(|node| *self.nodes.entry(*node).or_default() += 1);
        }
    }

    fn remove(&mut self, job: &JobLoad) {
        self.submitted -= job.submitted;
        if !job.runs {
            return;
        }
        self.jobs -= 1;
        self.tres.subtract(&job.tres);
        self.ends.subtract(&job.tres.clone().times(job.end_s));
        for node in &job.nodes {
            if let Some(jobs) = self.nodes.get_mut(node) {
                *jobs -= 1;
                if *jobs == 0 {
                    self.nodes.remove(node);
                }
            }
        }
    }

    fn merge(&mut self, other: &Self) {
        self.submitted += other.submitted;
        self.jobs += other.jobs;
        self.tres.add(&other.tres);
        self.ends.add(&other.ends);
        other.nodes.iter().for_each(|(node, jobs)| *self.nodes.entry(*node).or_default() += jobs);
    }
}

/// The sums of all groups.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Loads {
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
        self.owners.entry(owner.clone()).or_default().add(job);
        for group in owner.groups(accounting) {
            self.groups.entry(group).or_default().add(job);
        }
    }

    /// Counts it no longer. `accounting` and `job` are those with which it was counted.
    pub fn remove(&mut self, accounting: &Accounting, owner: &Owner, job: &JobLoad) {
        if let Some(load) = self.owners.get_mut(owner) {
            load.remove(job);
            if *load == Load::default() {
                self.owners.remove(owner);
            }
        }
        for group in owner.groups(accounting) {
            let Some(load) = self.groups.get_mut(&group) else { continue };
            load.remove(job);
            if *load == Load::default() {
                self.groups.remove(&group);
            }
        }
    }

    /// Whether jobs count for other groups since accounts, users or QOS changed.
    pub fn are_grouped_anew(&self, before: &Accounting, after: &Accounting) -> bool {
        let place = |it: &Association| (it.row.account.clone(), it.row.user.clone(), it.row.parent.clone());
        let moved = |one: &Accounting, other: &Accounting| {
            let (associations, known) = (&one.associations, &other.associations);
            let is_other = |(id, it): &(&u32, &Arc<Association>)| {
                known.get(id).is_none_or(|known| !Arc::ptr_eq(known, it) && place(known) != place(it))
            };
            associations
                .iter()
                .filter(is_other)
                .any(|(_, it)| it.row.user.is_empty() || self.has(&it.row.account, &it.row.user))
        };
        let qos = |it: &Accounting| {
            it.qos.values().map(|qos| (qos.row.qos, qos.has(QosFlag::OverPartQOS))).collect::<Vec<_>>()
        };
        moved(before, after) || moved(after, before) || qos(before) != qos(after)
    }

    fn has(&self, account: &str, user: &str) -> bool {
        self.owners.keys().any(|owner| owner.account == account && owner.user == user)
    }

    /// Computes all sums again, because associations or QOS changed.
    pub fn regroup(&mut self, accounting: &Accounting) {
        self.groups.clear();
        for (owner, load) in &self.owners {
            for group in owner.groups(accounting) {
                self.groups.entry(group).or_default().merge(load);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job(cpus: u64, nodes: &[u32], end_s: u64) -> JobLoad {
        let tres = Tres { cpus, nodes: nodes.len() as u64, ..Tres::default() };
        JobLoad { submitted: 1, runs: true, tres, nodes: nodes.to_vec(), end_s }
    }

    #[test]
    fn jobs_on_one_node_use_one_node() {
        let mut load = Load::default();
        load.add(&job(2, &[1, 2], 100));
        load.add(&job(1, &[2], 160));
        assert_eq!((load.nodes(), load.nodes_with(&[2, 3]), load.tres.nodes), (2, 3, 3));
        assert_eq!(load.remaining(40).cpus, 2 * 60 + 120);
        load.remove(&job(1, &[2], 160));
        load.remove(&job(2, &[1, 2], 100));
        assert_eq!(load, Load::default());
    }
}
