//! What the newest restore has found on the nodes, for `muster snapshot adopted`.

use muster_dialect::hostlist;
use muster_model::cluster::Job;
use muster_proto::durable::{AdoptionRow, TaskRange, adoption_row::Outcome};
use muster_proto::wire::AdoptionList;

use crate::context::ReplicaContext;
use crate::request::{Caller, Refusal};

/// Jobs in each list of the answer. They are copied while the state is locked.
const LISTED_MAX: usize = 100_000;

/// Only for administrators: it names the jobs of all users.
pub(crate) fn adoptions(member: &ReplicaContext, caller: &Caller) -> Result<AdoptionList, Refusal> {
    caller.require_admin()?;
    Ok(member.local.read(|cluster| {
        let unreported = cluster.nodes.iter().filter(|node| node.row.unreported);
        AdoptionList {
            adoption: cluster.meta().adoption,
            jobs: cluster.adoptions.iter().take(LISTED_MAX).cloned().collect(),
            held: cluster.held_after_restore().take(LISTED_MAX).map(|job| held_row(job)).collect(),
            unreported: hostlist::fold_sorted(&unreported.map(|node| node.name()).collect::<Vec<_>>()),
        }
    }))
}

fn held_row(job: &Job) -> AdoptionRow {
    AdoptionRow {
        sluid: job.sluid(),
        job: held_id(job),
        user: job.spec().identity.user_name.clone(),
        outcome: Outcome::Held.into(),
        ..AdoptionRow::default()
    }
}

/// Names only the waiting tasks of an array, because a cancel of the array's id would end the running ones too.
fn held_id(job: &Job) -> String {
    if job.row.pending_tasks.is_empty() {
        return job.row.job_text();
    }
    let ranges: Vec<String> = job.row.pending_tasks.iter().map(TaskRange::to_string).collect();
    format!("{}_[{}]", job.row.array_job_id, ranges.join(","))
}
