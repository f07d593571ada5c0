//! The current state of one job or step, for long polls.

use muster_dialect::errno;
use muster_dialect::hostlist;
use muster_dialect::state::JobState;
use muster_model::cluster::{Cluster, Job};
use muster_proto::durable::NodePhase;
use muster_proto::wire::{JobNodes, JobNow, NodeAddresses, StepNow, StepPlace, WaitStep};

use super::context::DisplayContext;
use super::job::info;
use super::{allocation, step};
use crate::context::ReplicaContext;
use crate::request::{Caller, Refusal};

/// `reached` means: the job has ended everywhere if `until_ended`, or else it has started or never will.
pub(crate) fn job_now(member: &ReplicaContext, sluid: u64, job_id: u32, until_ended: bool) -> JobNow {
    let found = member.local.read(|cluster| {
        let job = cluster.jobs.find(sluid, job_id, None)?.clone();
        let places = places(cluster, &job);
        Some((job, places))
    });
    let Some((job, nodes)) = found else {
        return JobNow { sluid, job_id, known: false, ..JobNow::default() };
    };
    let context = DisplayContext::of(member);
    let reached = if until_ended { job.state().is_finished() && !job.has_provisional_end() } else { has_started(&job) };
    JobNow { sluid: job.sluid(), job_id: job.row.job_id, job: Some(info(&context, &job)), reached, nodes, known: true }
}

fn has_started(job: &Job) -> bool {
    let runs = job.live_attempt().is_some_and(|attempt| attempt.start_ms != 0);
    job.state().is_finished() || (runs && job.state() != JobState::Pending)
}

fn places(cluster: &Cluster, job: &Job) -> Vec<StepPlace> {
    let allocations = job.live_attempt().into_iter().flat_map(allocation::allocations);
    let place = |share: &muster_proto::durable::NodeAllocation| {
        let node = cluster.nodes.get(share.node)?;
        Some(StepPlace { node: node.name().to_owned(), address: node.address(), tasks: share.tasks, first_task: None })
    };
    allocations.filter_map(place).collect()
}

pub(crate) fn step_now(member: &ReplicaContext, request: &WaitStep) -> StepNow {
    let WaitStep { sluid, step_id, attempt, .. } = *request;
    let Some(job) = member.local.read(|cluster| cluster.jobs.get(sluid).cloned()) else { return StepNow::default() };
    // Each run numbers its steps from 0. In older stored data, the number of an attempt can be less than that of its run.
    let is_live = job.live_attempt().is_some_and(|live| live.number == attempt);
    if attempt != 0 && attempt != job.run() && !is_live {
        return StepNow::default();
    }
    let context = DisplayContext::of(member);
    let Some(record) = job.step(step_id).map(|step| job.step_record(step)) else { return StepNow::default() };
    let failed_nodes = member.local.read(|cluster| failed_nodes(cluster, &job));
    StepNow {
        known: true,
        reached: step::has_ended(&record),
        step: Some(step::info(&context, &job, record)),
        failed_nodes,
    }
}

/// The nodes that the job has lost. If proof of a node's death will come, srun learns of it only then. Otherwise the script
/// would start its next step beside tasks that may still run.
fn failed_nodes(cluster: &Cluster, job: &Job) -> Vec<String> {
    let mut names = Vec::new();
    for part in job.live_attempt().into_iter().flat_map(|attempt| &attempt.nodes) {
        if !matches!(part.phase(), NodePhase::Lost | NodePhase::ProvenDead) {
            continue;
        }
        let Some(node) = cluster.nodes.get(part.node) else { continue };
        if part.phase() == NodePhase::ProvenDead || !cluster.expects_proof(node) {
            names.push(node.name().to_owned());
        }
    }
    names
}

/// Whether `PrivateData` hides the job from the caller. The caller then gets the same answer as for an unknown job.
pub(crate) fn is_hidden_job(member: &ReplicaContext, caller: &Caller, sluid: u64, job_id: u32) -> bool {
    let job = member.local.read(|cluster| cluster.jobs.find(sluid, job_id, None).cloned());
    job.is_some_and(|job| !member.visibility(caller, "jobs").shows(&job))
}

/// The addresses of a job's nodes, for `sbcast` and `srun`.
pub(crate) fn job_nodes(
    member: &ReplicaContext,
    caller: &Caller,
    request: &JobNodes,
) -> Result<NodeAddresses, Refusal> {
    if is_hidden_job(member, caller, request.sluid, request.job_id) {
        return Err(Refusal::slurm(errno::ESLURM_INVALID_JOB_ID));
    }
    let found = member.local.read(|cluster| {
        let job = cluster.jobs.find(request.sluid, request.job_id, None)?;
        let attempt = job.live_attempt().map_or(0, |attempt| attempt.number);
        let nodes = match request.of_step {
            None => places(cluster, job),
            Some(step_id) => super::step::step_places(cluster, job.step(step_id)?),
        };
        Some(NodeAddresses { nodes, sluid: job.sluid(), attempt })
    });
    let mut found = found.ok_or_else(|| Refusal::slurm(errno::ESLURM_INVALID_JOB_ID))?;
    if !request.names.is_empty() {
        let names = hostlist::parse(&request.names).map_err(|_| Refusal::slurm(errno::ESLURM_INVALID_NODE_NAME))?;
        found.nodes.retain(|place| names.contains(&place.node));
    }
    Ok(found)
}
