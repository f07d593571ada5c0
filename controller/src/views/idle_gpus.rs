//! The GPUs that are allocated and idle now. The state says which are allocated, and the heartbeats say what they do.
//! So a GPU about which no node has spoken counts as unknown.

use muster_dialect::errno;
use muster_dialect::tres::GPU;
use muster_model::accounting::Accounting;
use muster_model::cluster::Job;
use muster_proto::durable::{Attempt, NodeAllocation};
use muster_proto::wire::{IdleGpu, IdleGpuList, ListIdleGpus};
use tokio::task::yield_now;
use tokio::time::Instant;

use super::allocation::{allocations, name};
use super::{context, walk};
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Caller, Refusal, Visibility};
use crate::state::PART_RECORDS;

/// Covers the jobs that the caller may cancel. `PrivateData` hides none of those.
pub(crate) async fn idle_gpus(
    controller: &ControllerContext,
    member: &ReplicaContext,
    caller: &Caller,
    request: &ListIdleGpus,
) -> Result<IdleGpuList, Refusal> {
    let only_node = named_node(member, &request.node)?;
    let accounting = member.local.read(|cluster| cluster.accounting.clone());
    let visibility = Visibility::of_private(caller, &accounting);
    let jobs = walk::active(member).await;
    let nodes = context::nodes(member);
    let mut list = IdleGpuList { covers_all_users: visibility == Visibility::All, ..IdleGpuList::default() };
    for part in jobs.chunks(PART_RECORDS) {
        for job in part {
            let Some(attempt) = job.live_attempt() else { continue };
            if attempt.end_ms != 0 || !visibility.shows(job) || !is_in_accounts(job, &request.accounts, &accounting) {
                continue;
            }
            for share in allocations(attempt).filter(|share| only_node.is_none_or(|node| node == share.node)) {
                add_share(&mut list, member, job, attempt, share, name(&nodes, job, share.node));
            }
        }
        yield_now().await;
    }
    if !caller.admin {
        controller.limits.charge_rows(caller.uid, jobs.len().max(list.idle.len()), Instant::now());
    }
    Ok(list)
}

fn named_node(member: &ReplicaContext, node: &str) -> Result<Option<u32>, Refusal> {
    if node.is_empty() {
        return Ok(None);
    }
    let index = member.local.read(|cluster| cluster.nodes.by_name(node).map(|it| it.index()));
    index.map(Some).ok_or_else(|| Refusal::slurm(errno::ESLURM_INVALID_NODE_NAME))
}

/// `accounts` is sorted. Without accounting, a job's account is only a name.
fn is_in_accounts(job: &Job, accounts: &[String], accounting: &Accounting) -> bool {
    let own = &job.spec().policy.account;
    if accounts.is_empty() || accounts.binary_search(own).is_ok() {
        return true;
    }
    let Some(association) = accounting.association(own, "", "") else { return false };
    accounting.lineage(association).any(|above| accounts.binary_search(&above.row.account).is_ok())
}

fn add_share(
    list: &mut IdleGpuList,
    member: &ReplicaContext,
    job: &Job,
    attempt: &Attempt,
    share: &NodeAllocation,
    node: &str,
) {
    let allocated: u64 = share.gres.iter().filter(|gres| gres.name == GPU).map(|gres| gres.count).sum();
    if allocated == 0 {
        return;
    }
    let Some(measured) = member.heartbeats.gpu_activity(share.node, job.sluid(), attempt.number) else {
        *list.unheard.entry(node.to_owned()).or_default() += allocated;
        return;
    };
    let unmeasured = allocated.saturating_sub(measured.len() as u64);
    if unmeasured != 0 {
        *list.unmeasured.entry(node.to_owned()).or_default() += unmeasured;
    }
    for gpu in measured {
        match gpu.idle_ms {
            None => list.busy += 1,
            Some(idle_ms) => list.idle.push(IdleGpu {
                node: node.to_owned(),
                index: gpu.index,
                job: job.row.job_text(),
                user: job.spec().identity.user_name.clone(),
                account: job.spec().policy.account.clone(),
                idle_ms,
            }),
        }
    }
}
