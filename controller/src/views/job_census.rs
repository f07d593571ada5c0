//! Counts the jobs in memory, for metrics: in all, and by partition, user and account.

use std::collections::BTreeMap;

use muster_dialect::state::{JobFlags, JobState, Reason};
use muster_model::cluster::Job;
use muster_model::resources::Tres;

use super::context::DisplayContext;
use super::node_census::gpus;
use crate::context::ReplicaContext;
use crate::state::PART_RECORDS;

/// Users, or accounts, with metrics of their own: those with the most CPUs, then jobs. The others are summed up.
const NAMES_MAX: usize = 500;
/// The name of that sum.
const OTHERS: &str = "(others)";
/// Name of an account in a metric, bytes. Without accounting, users choose it freely.
const NAME_BYTES_MAX: usize = 128;

/// Each task of an array counts as a job.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct JobCounts {
    /// By the number of the base state.
    states: [u64; JobState::ALL.len()],
    pub(crate) completing: u64,
    pub(crate) configuring: u64,
    pub(crate) held: u64,
    pub(crate) requeued: u64,
    pub(crate) waking: u64,
    pub(crate) started: u64,
    /// This and the next three: what is allocated.
    pub(crate) cpus: u64,
    pub(crate) mem_mib: u64,
    pub(crate) gpus: u64,
    pub(crate) nodes: u64,
}

/// The pending jobs of a partition.
#[derive(Clone, Debug, Default)]
pub(crate) struct Queue {
    /// The highest of the jobs' least and most nodes.
    pub(crate) nodes: (u64, u64),
    /// The same without held jobs.
    pub(crate) nodes_not_held: (u64, u64),
    pub(crate) over_node_limit: u64,
    /// Of the jobs that are eligible.
    pub(crate) longest_wait_s: u64,
}

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct JobCensus {
    pub(crate) all: JobCounts,
    /// A pending job counts in each of its partitions.
    pub(crate) partitions: BTreeMap<String, (JobCounts, Queue)>,
    pub(crate) users: BTreeMap<String, JobCounts>,
    pub(crate) accounts: BTreeMap<String, JobCounts>,
    /// Pending jobs, by Slurm's name of the reason.
    pub(crate) reasons: BTreeMap<&'static str, u64>,
}

/// Reads the state in parts, and yields between them.
pub(crate) async fn job_census(member: &ReplicaContext) -> JobCensus {
    let (context, mut census, mut last) = (DisplayContext::of(member), JobCensus::default(), 0);
    census.partitions.extend(context.inventory.partitions.keys().map(|name| (name.clone(), Default::default())));
    loop {
        let part = member.local.take(|cluster| cluster.jobs.after(last).take(PART_RECORDS).cloned().collect());
        part.iter().for_each(|job| census.add(&context, job));
        match part.last() {
            Some(job) if part.len() == PART_RECORDS => last = job.sluid(),
            _ => return JobCensus { users: largest(census.users), accounts: largest(census.accounts), ..census },
        }
        tokio::task::yield_now().await;
    }
}

impl JobCensus {
    fn add(&mut self, context: &DisplayContext, job: &Job) {
        let (counts, spec) = (JobCounts::of(context, job), job.spec());
        self.all.add(&counts);
        add_to(&mut self.users, &spec.identity.user_name, &counts);
        add_to(&mut self.accounts, &spec.policy.account, &counts);
        let reason = (job.state() == JobState::Pending).then(|| reason_of(context, job));
        if let Some(reason) = reason {
            *self.reasons.entry(reason.text()).or_default() += counts.all();
        }
        let has_run = reason.is_none() && !job.row.last_partition.is_empty();
        for name in if has_run { &job.row.last_partition } else { &spec.policy.partitions }.split(',') {
            let Some((jobs, queue)) = self.partitions.get_mut(name) else { continue };
            jobs.add(&counts);
            if let Some(reason) = reason {
                queue.add(job, reason, context.now_ms);
            }
        }
    }
}

fn reason_of(context: &DisplayContext, job: &Job) -> Reason {
    u16::try_from(context.reason(job).0).ok().and_then(Reason::from_code).unwrap_or(Reason::None)
}

fn add_to(all: &mut BTreeMap<String, JobCounts>, name: &str, counts: &JobCounts) {
    let name = &name[..name.floor_char_boundary(NAME_BYTES_MAX)];
    match all.get_mut(name) {
        Some(known) => known.add(counts),
        None if name.is_empty() => {}
        None => drop(all.insert(name.to_owned(), counts.clone())),
    }
}

fn largest(all: BTreeMap<String, JobCounts>) -> BTreeMap<String, JobCounts> {
    let mut all = Vec::from_iter(all);
    all.sort_by_key(|(_, counts)| std::cmp::Reverse((counts.cpus, counts.all())));
    let others = all.split_off(all.len().min(NAMES_MAX));
    let mut shown = BTreeMap::from_iter(all);
    others.iter().for_each(|(_, counts)| add_to(&mut shown, OTHERS, counts));
    shown
}

impl JobCounts {
    fn of(context: &DisplayContext, job: &Job) -> Self {
        let jobs = job.pending_task_count().max(1);
        let count = |is: bool| if is { jobs } else { 0 };
        let tres = if job.state() == JobState::Running { job.tres(&context.inventory) } else { Tres::default() };
        let mut parts = job.live_attempt().into_iter().flat_map(|attempt| &attempt.nodes).map(|part| part.node);
        let sleeps = |index: u32| context.nodes.get(&index).is_some_and(|node| !node.is_awake());
        Self {
            states: JobState::ALL.map(|state| count(state == job.state())),
            completing: count(job.flags() == JobFlags::COMPLETING),
            configuring: count(job.flags() == JobFlags::CONFIGURING),
            held: count(job.state() == JobState::Pending && job.is_held()),
            requeued: count(job.state() == JobState::Pending && job.newest_attempt().is_some()),
            waking: count(job.flags() == JobFlags::CONFIGURING && parts.any(sleeps)),
            started: count(job.shown_attempt().is_some()),
            cpus: tres.cpus,
            mem_mib: tres.mem_mib,
            gpus: gpus(&tres),
            nodes: tres.nodes,
        }
    }

    fn add(&mut self, other: &Self) {
        self.states.iter_mut().zip(other.states).for_each(|(sum, count)| *sum += count);
        self.completing += other.completing;
        self.configuring += other.configuring;
        self.requeued += other.requeued;
        self.waking += other.waking;
        self.held += other.held;
        self.started += other.started;
        self.cpus += other.cpus;
        self.mem_mib += other.mem_mib;
        self.gpus += other.gpus;
        self.nodes += other.nodes;
    }

    pub(crate) fn all(&self) -> u64 {
        self.states.iter().sum()
    }

    pub(crate) fn in_state(&self, state: JobState) -> u64 {
        self.states[state as usize]
    }

    pub(crate) fn finished(&self) -> u64 {
        JobState::ALL.into_iter().filter(|state| state.is_finished()).map(|state| self.in_state(state)).sum()
    }
}

impl Queue {
    fn add(&mut self, job: &Job, reason: Reason, now_ms: u64) {
        let least = u64::from(job.request().min_nodes.max(1));
        let raised = |(min, max): (u64, u64)| (min.max(least), max.max(least).max(job.request().max_nodes.into()));
        self.nodes = raised(self.nodes);
        if reason == Reason::PartitionNodeLimit {
            self.over_node_limit += job.pending_task_count().max(1);
        }
        if job.is_held() {
            return;
        }
        self.nodes_not_held = raised(self.nodes_not_held);
        if job.row.eligible_ms != 0 {
            self.longest_wait_s = self.longest_wait_s.max(now_ms.saturating_sub(job.row.eligible_ms) / 1_000);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_smallest_users_are_summed_up() {
        let user = |cpus: u64| (format!("u{cpus}"), JobCounts { cpus, ..JobCounts::default() });
        let shown = largest((1..=NAMES_MAX as u64 + 3).map(user).collect());
        assert_eq!((shown.len(), shown[OTHERS].cpus, shown["u4"].cpus), (NAMES_MAX + 1, 1 + 2 + 3, 4));
    }
}
