//! Selects jobs by the filters of `scancel`.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use muster_dialect::hostlist;
use muster_proto::durable::{CancelJobs, Origin};

use crate::cluster::budget::Budget;
use crate::cluster::command_result::is_admin;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// The filters, with their names resolved.
pub(crate) struct Selection<'a> {
    pub(crate) command: &'a CancelJobs,
    /// Node indices; `None`: any node.
    nodes: Option<BTreeSet<u32>>,
}

impl<'a> Selection<'a> {
    pub(crate) fn of(cluster: &Cluster, command: &'a CancelJobs) -> Self {
        Self { command, nodes: (!command.nodes.is_empty()).then(|| indexes_of(cluster, &command.nodes)) }
    }

    pub(crate) fn has(&self, job: &Job) -> bool {
        let (command, spec) = (self.command, job.spec());
        let text = |wanted: &str, has: &str| wanted.is_empty() || wanted == has;
        let partition =
            |wanted: &str| wanted.is_empty() || spec.policy.partitions.split(',').any(|name| name == wanted);
        command.user.is_none_or(|user| user == spec.identity.uid)
            && text(&command.account, &spec.policy.account)
            && text(&command.name, &spec.name)
            && partition(&command.partition)
            && text(&command.qos, &spec.policy.qos)
            && (command.reservation.is_empty()
                || job.own_reservation() == Some(&command.reservation)
                || spec.policy.reservation.split(',').any(|name| name == command.reservation))
            && text(&command.wckey, &spec.policy.wckey)
            && (command.states.is_empty()
                || command.states.iter().any(|state| state.eq_ignore_ascii_case(job.state().long())))
            && self.nodes.as_ref().is_none_or(|nodes| is_on(job, nodes))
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

fn is_on(job: &Job, nodes: &BTreeSet<u32>) -> bool {
    job.live_attempt().is_some_and(|attempt| attempt.nodes.iter().any(|part| nodes.contains(&part.node)))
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
