//! Selects jobs by the filters of `scancel`.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use muster_dialect::hostlist;
use muster_dialect::job_conditions::{ConditionError, ConditionKey, JobConditions, JobProperties};
use muster_dialect::state::JobState;
use muster_proto::durable::{CancelJobs, Origin};

use crate::cluster::budget::Budget;
use crate::cluster::command_result::is_admin;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// Reads the conditions of a command. In the message, an empty text stands for a condition that is not given.
pub fn conditions_of(command: &CancelJobs) -> Result<JobConditions, ConditionError> {
    let mut conditions = JobConditions::default();
    conditions.user = command.user;
    for state in &command.states {
        conditions.add_state(state)?;
    }
    let texts = [
        (ConditionKey::Account, &command.account),
        (ConditionKey::Name, &command.name),
        (ConditionKey::Nodes, &command.nodes),
        (ConditionKey::Partition, &command.partition),
        (ConditionKey::Qos, &command.qos),
        (ConditionKey::Reservation, &command.reservation),
        (ConditionKey::Wckey, &command.wckey),
    ];
    for (key, text) in texts {
        if !text.is_empty() {
            conditions.set(key, text)?;
        }
    }
    Ok(conditions)
}

/// The filters, with their names resolved.
pub(crate) struct Selection<'a> {
    pub(crate) command: &'a CancelJobs,
    conditions: Result<JobConditions, ConditionError>,
    /// Node indices; `None`: any node.
    nodes: Option<BTreeSet<u32>>,
}

impl<'a> Selection<'a> {
    pub(crate) fn of(cluster: &Cluster, command: &'a CancelJobs) -> Self {
        Self {
            command,
            conditions: conditions_of(command),
            nodes: (!command.nodes.is_empty()).then(|| indexes_of(cluster, &command.nodes)),
        }
    }

    /// The leader refuses a command that has a wrong condition or names nothing. Here it selects no job.
    pub(crate) fn has(&self, job: &Job) -> bool {
        let Ok(conditions) = &self.conditions else { return false };
        if conditions.are_absent() {
            return !self.command.targets.is_empty();
        }
        let allocation = job.shown_attempt().and_then(|attempt| attempt.allocation.as_ref());
        let is_wanted = |node: u32| self.nodes.as_ref().is_some_and(|nodes| nodes.contains(&node));
        conditions.select(&properties(job), |_| {
            allocation.is_some_and(|it| it.nodes.iter().any(|share| is_wanted(share.node)))
        })
    }
}

fn properties(job: &Job) -> JobProperties<'_> {
    let spec = job.spec();
    let is_pending = job.state() == JobState::Pending;
    JobProperties {
        user: spec.identity.uid,
        state: if job.may_come_back() { JobState::Running } else { job.state() },
        account: &spec.policy.account,
        name: &spec.name,
        partitions: job.shown_partitions(),
        qos: match &spec.alternatives {
            Some(lists) if is_pending && !lists.qos.is_empty() => &lists.qos,
            _ => &spec.policy.qos,
        },
        reservations: match job.own_reservation() {
            Some(name) if !is_pending => name,
            _ => &spec.policy.reservation,
        },
        wckey: &spec.policy.wckey,
    }
}

/// Unknown names are ignored.
fn indexes_of(cluster: &Cluster, hosts: &str) -> BTreeSet<u32> {
    let mut indexes = BTreeSet::new();
    let read = hostlist::each(hosts, |name| {
        indexes.extend(cluster.nodes.by_name(name).map(|node| node.index()));
        ControlFlow::<()>::Continue(())
    });
    if read.is_ok() { indexes } else { BTreeSet::new() }
}

impl Cluster {
    /// Up to a limit, the unfinished jobs after the record `after` that match and that the caller may end. If there may
    /// be more, also returns the last record that was examined.
    pub(crate) fn select(&self, origin: &Origin, command: &CancelJobs, after: u64) -> (Vec<u64>, Option<u64>) {
        let selection = Selection::of(self, command);
        let sees_others = is_admin(origin) || self.accounting.is_any_coordinator(&origin.user_name);
        let user = if sees_others { command.user } else { Some(origin.uid) };
        let of_user = user.map(|user| self.jobs.of_user_after(user, after));
        let all = user.is_none().then(|| self.jobs.after(after));
        let (mut found, mut last, mut budget) = (Vec::new(), after, Budget::default());
        for job in of_user.into_iter().flatten().chain(all.into_iter().flatten()) {
            let is_open = !job.is_over() || (command.hurry && job.row.has_buffer());
            let wanted = is_open && selection.has(job) && self.may_control(origin, job);
            if !budget.look() || (wanted && !budget.take(job)) {
                return (found, Some(last));
            }
            last = job.sluid();
            if wanted {
                found.push(job.sluid());
            }
        }
        (found, None)
    }
}
