//! Reads what a replica has recorded of past runs, and for accounting.

use muster_model::accounting::Group;
use muster_model::cluster::Table;
use muster_proto::durable::{Attempt, EndCause, JobKind, JobRow};
use muster_raft_store::Replica;
use prost::Message;

use super::clock::EPOCH_MS;
use super::seats::look;
use super::world::SKEW_MS_MAX;
use crate::guarantees::Books;
use crate::oracle::accounts::PastRun;
use crate::oracle::results::RecordedRun;

/// All runs that are over.
pub(super) fn history(replica: &Replica) -> Vec<RecordedRun> {
    history_rows(replica).iter().filter_map(recorded_run).collect()
}

/// `None`: accounting is off.
pub(super) fn books(replica: &Replica) -> Option<Books> {
    let cpu_seconds = look(replica, |cluster| {
        let associations = cluster.accounting.associations.iter().map(|(id, it)| {
            (if it.row.user.is_empty() { &it.row.account } else { &it.row.user }, Group::Association(*id))
        });
        let all = associations.chain(cluster.accounting.qos.iter().map(|(name, it)| (name, Group::Qos(it.row.qos))));
        let used = all.map(|(name, group)| (name.clone(), cluster.usages.get(group).tres.cpus));
        cluster.config()?.settings.accounting.then(|| used.filter(|(_, used)| *used != 0).collect())
    })?;
    let runs = history_rows(replica).iter().filter_map(past_run).collect();
    let energy = look(replica, |cluster| cluster.nodes.iter().map(|node| node.row.energy()).collect());
    let elapsed_ms = look(replica, |cluster| cluster.meta().cluster_ms.saturating_sub(EPOCH_MS - SKEW_MS_MAX));
    Some(Books { runs, cpu_seconds, energy, elapsed_ms })
}

fn history_rows(replica: &Replica) -> Vec<JobRow> {
    let rows = replica.rows(Table::History, &[], None, usize::MAX).expect("disks are healed");
    rows.iter().map(|(_, value)| JobRow::decode(&value[..]).expect("a row of the history")).collect()
}

/// `None`: the job was cancelled while it waited.
fn own_attempt(row: &JobRow) -> Option<&Attempt> {
    row.attempts.last().filter(|attempt| attempt.number > row.restarts)
}

fn recorded_run(row: &JobRow) -> Option<RecordedRun> {
    let (spec, attempt) = (row.spec.as_ref()?, own_attempt(row)?);
    Some(RecordedRun {
        id: (row.sluid, attempt.number),
        name: spec.name.clone(),
        cause: attempt.cause(),
        wait_status: attempt.wait_status,
        end_ms: attempt.end_ms.saturating_sub(EPOCH_MS),
        may_requeue: spec.kind() == JobKind::Batch && spec.requeue == Some(true) && row.het_size == 0 && !spec.cron,
        is_requeued: row.requeue_pending,
    })
}

fn past_run(row: &JobRow) -> Option<PastRun> {
    let (spec, attempt) = (row.spec.as_ref()?, own_attempt(row)?);
    Some(PastRun {
        id: (row.sluid, attempt.number),
        user: spec.identity.user_name.clone(),
        account: spec.policy.account.clone(),
        qos: spec.policy.qos.clone(),
        cpus: attempt.allocation.as_ref()?.nodes.iter().map(|node| u64::from(node.cpus)).sum(),
        placed_ms: attempt.placed_ms,
        start_ms: attempt.start_ms,
        end_ms: attempt.end_ms,
        preempted: attempt.cause() == EndCause::Preempted,
        joules: attempt.energy().unwrap_or_default().joules,
    })
}
