//! Steps as `squeue -s`, `scontrol show step` and `srun` need them.

use muster_dialect::tres::sorted_by_name;
use muster_model::cluster::{Cluster, Job, Step, step_id_of};
use muster_model::resources::{BitSet, Tres};
use muster_proto::durable::{StepNode, StepRecord, StepState};
use muster_proto::wire::{ListSteps, StepInfo, StepList, StepPlace};

use super::context::DisplayContext;
use super::derived_fields::narrow;
use super::job_list::remove_hidden;
use super::withheld::step_record;
use super::{allocation, run_values, walk};
use crate::context::ReplicaContext;
use crate::request::Visibility;

/// Steps that have not ended. Returns the rows, and the list without them.
pub(crate) async fn steps(
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ListSteps,
) -> (impl Iterator<Item = StepInfo>, StepList) {
    let mut records = walk::records(member, visibility, &request.targets, &request.users).await;
    let context = DisplayContext::of(member);
    if request.without_hidden {
        remove_hidden(&mut records, &context, &request.of_other_groups);
    }
    let list = StepList { now_ms: context.now_ms, ..StepList::default() };
    let only = request.step_id;
    (records.into_iter().flat_map(move |job| of_job(&context, &job, only)), list)
}

fn of_job(context: &DisplayContext, job: &Job, only: Option<u32>) -> Vec<StepInfo> {
    let living = job.step_records().into_iter().filter(|step| !has_ended(step));
    let wanted = living.filter(|step| only.is_none_or(|only| only == step_id_of(step)));
    wanted.map(|step| info(context, job, step)).collect()
}

pub(super) fn info(context: &DisplayContext, job: &Job, step: StepRecord) -> StepInfo {
    let (start_ms, end_ms) = step.progress.as_ref().map_or((0, 0), |progress| (progress.start_ms, progress.end_ms));
    let end_ms = if end_ms == 0 { context.now_ms } else { end_ms };
    let suspended_ms = step.progress.as_ref().map_or(0, |it| it.suspended_until(job.newest_attempt(), end_ms));
    StepInfo {
        sluid: job.sluid(),
        job_id: job.row.job_id,
        array_job_id: job.row.array_job_id,
        array_task: job.row.array_task,
        user: job.spec().identity.uid,
        user_name: job.spec().identity.user_name.clone(),
        job_name: job.spec().name.clone(),
        restarts: job.row.restarts,
        partition: partition(job),
        run_ms: if start_ms == 0 { 0 } else { end_ms.saturating_sub(start_ms + suspended_ms) },
        ..with_resources(context, job, step_record(step))
    }
}

/// A record that [`step_record`] returned, with the resources of the step.
pub(super) fn with_resources(context: &DisplayContext, job: &Job, step: StepRecord) -> StepInfo {
    let part = |place: &StepNode| Tres::on_node(cpus(context, job, &step, place), place.mem_mib, &place.gres);
    let tres: Tres = step.nodes.iter().map(part).sum();
    let text = tres.list(&run_values::tracked(context, job)).to_string();
    let nodes = allocation::fold(&context.nodes, job, step.nodes.iter().map(|place| place.node));
    StepInfo { nodes, cpus: narrow(tres.cpus), tres: sorted_by_name(&text), step: Some(step), ..StepInfo::default() }
}

fn partition(job: &Job) -> String {
    let placed = job.newest_attempt().and_then(|attempt| attempt.allocation.as_ref());
    placed.map_or_else(|| job.spec().policy.partitions.clone(), |allocation| allocation.partition.clone())
}

/// As in Slurm, a step that has asked for exact CPUs shows those, although it occupies whole cores.
fn cpus(context: &DisplayContext, job: &Job, step: &StepRecord, place: &StepNode) -> u32 {
    let per_core = run_values::shape(context, job, place.node, &[]).cpus_per_core;
    let of_cores = BitSet::from_bytes(&place.cores).len() * per_core;
    let Some(spec) = &step.spec else { return of_cores };
    let sizing = spec.sizing();
    let leaves_threads =
        [sizing.threads_per_core, job.request().threads_per_core].iter().any(|it| (1..per_core).contains(it));
    if !spec.has_exact_cpus()
        || spec.overcommit
        || leaves_threads
        || sizing.ntasks_per_core != 0
        || sizing.cpus_per_gpu != 0
    {
        return of_cores;
    }
    place.tasks.saturating_mul(spec.cpus_per_task).min(of_cores)
}

/// The nodes of a step with its tasks on each, in the step's order.
pub(crate) fn step_places(cluster: &Cluster, step: &Step) -> Vec<StepPlace> {
    let place = |place: &StepNode| {
        let node = cluster.nodes.get(place.node)?;
        Some(StepPlace {
            node: node.name().to_owned(),
            address: node.address(),
            tasks: place.tasks,
            first_task: place.first_task,
        })
    };
    step.nodes().iter().filter_map(place).collect()
}

/// Whether the step has ended everywhere.
pub(super) fn has_ended(step: &StepRecord) -> bool {
    step.progress.as_ref().is_some_and(|progress| progress.state() == StepState::Ended)
}
