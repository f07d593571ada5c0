//! Builds the order for something that the state wants of a node, with everything that the node needs to know.
//!
//! Facts about all nodes of a job or step (such as `SLURM_JOB_NODELIST`) have the form of Slurm's variables. They are built once for
//! all orders of a round ([`SharedFacts`]).

use std::collections::BTreeMap;

use bytes::Bytes;
use muster_dialect::binding::DefaultBind;
use muster_dialect::conf::Proof;
use muster_dialect::step::StepId;
use muster_dialect::tres::{GPU, MPS, is_part_of_gpu};
use muster_dialect::{cpus_per_node, hostlist};
use muster_fields::early_end;
use muster_fields::interruption::{self, story};
use muster_model::cluster::dispatch::{NodeOrder, launched_when_prepared};
use muster_model::cluster::{BlobKey, Cluster, Job, began_ms};
use muster_model::resources::{BitSet, UNLIMITED, array, gres_kind};
use muster_proto::durable::{Attempt, BlobRef, FaultKind, JobKind, JobSpec, NodeAllocation, StepNode, StepSpec};
use muster_proto::wire::{
    AttemptFacts, ComponentFacts, EndAttempt, EndStep, LaunchStep, LimitStep, PrepareAttempt, RebootNode, RunHelpers,
    SignalTasks, UpdateAttempt, order,
};

/// An order whose blobs have not been read yet.
#[derive(Debug)]
pub(super) struct Draft {
    pub(super) sluid: u64,
    pub(super) attempt: u32,
    pub(super) body: order::Body,
    /// For `script` and `environment` of the launch.
    pub(super) script: Option<BlobKey>,
    pub(super) environment: Option<BlobKey>,
    /// They follow that environment.
    pub(super) variables: Bytes,
    /// For `spec` of the launch.
    pub(super) program: Option<BlobKey>,
}

/// Facts that the orders to different nodes share. Valid for one round.
#[derive(Default)]
pub(super) struct SharedFacts {
    /// By job, attempt, and the number of nodes that it has given back.
    attempts: BTreeMap<(u64, u32, usize), AttemptFacts>,
    /// By job, attempt and step: the folded list of nodes, and the tasks on each.
    steps: BTreeMap<(u64, u32, u32), (String, String)>,
}

/// The order for `wanted` on `node`. `None`: the state has changed, and the order is no longer needed.
pub(super) fn draft(cluster: &Cluster, shared: &mut SharedFacts, node: u32, wanted: &NodeOrder) -> Option<Draft> {
    let kill_wait_s = cluster.config().map_or(0, |config| config.settings.kill_wait_s);
    match *wanted {
        NodeOrder::Reboot { issued_ms, ref features } => {
            let features = features.clone().unwrap_or_default();
            Some(plain(0, 0, order::Body::RebootNode(RebootNode { issued_ms, features })))
        }
        NodeOrder::RunHelpers { call, ref activate } => {
            Some(plain(0, 0, order::Body::RunHelpers(RunHelpers { call, activate: activate.clone() })))
        }
        NodeOrder::PrepareAttempt { sluid, attempt } => {
            let (job, placed) = attempt_of(cluster, sluid, attempt)?;
            let prepared = prepare(cluster, shared, job, placed, node)?;
            let launches = prepared.launch.is_some();
            Some(Draft {
                script: stored(job, job.spec().script.as_ref().filter(|_| launches)),
                environment: stored(job, job.spec().exec.environment.as_ref().filter(|_| launches)),
                variables: buffer_variables(job, true),
                ..plain(sluid, attempt, order::Body::PrepareAttempt(prepared))
            })
        }
        NodeOrder::LaunchStep { sluid, attempt, step } => {
            let (job, placed) = attempt_of(cluster, sluid, attempt)?;
            launch(cluster, shared, job, placed, node, step)
        }
        NodeOrder::Signal { sluid, attempt, step, signal_id, signal, batch_only } => {
            let job = cluster.jobs.get(sluid)?;
            let pending = job.step(step)?.progress.signals.iter().find(|pending| pending.id == signal_id)?;
            let text = if pending.tells_restart { notice_of_restart(job)? } else { pending.text.clone() };
            let signal = SignalTasks { step_id: step, signal_id, signal, batch_only, all_steps: false, text };
            Some(plain(sluid, attempt, order::Body::SignalTasks(signal)))
        }
        NodeOrder::EndStep { sluid, attempt, step, cause, at_once } => {
            let end = EndStep { step_id: step, cause: cause.into(), kill_wait_s, at_once };
            Some(plain(sluid, attempt, order::Body::EndStep(end)))
        }
        NodeOrder::LimitStep { sluid, attempt, step, time_limit_s } => {
            Some(plain(sluid, attempt, order::Body::LimitStep(LimitStep { step_id: step, time_limit_s })))
        }
        NodeOrder::EndAttempt { sluid, attempt, cause } => {
            let row = &cluster.jobs.get(sluid)?.row;
            let (wait_status, derived_exit) = (row.exit_status, row.derived_exit);
            let notice = row.attempts.last().and_then(notice_of_end).unwrap_or_default();
            let reason = row.attempts.last().and_then(early_end::reason).unwrap_or_default();
            let end = EndAttempt { cause: cause.into(), kill_wait_s, wait_status, derived_exit, notice, reason };
            Some(plain(sluid, attempt, order::Body::EndAttempt(end)))
        }
        NodeOrder::UpdateAttempt { sluid, attempt, time_limit_s, grace_s, suspended, hang_timeout_s, mem_mib } => {
            let update = UpdateAttempt { time_limit_s, grace_s, suspended, hang_timeout_s, mem_mib };
            Some(plain(sluid, attempt, order::Body::UpdateAttempt(update)))
        }
    }
}

/// What a job writes so soon after its start may come from its script alone, ms. The first measurement is no later.
const START_MS: u64 = 7_000;

/// The line that tells the job's output why it runs again, and whether it has less time.
fn notice_of_restart(job: &Job) -> Option<String> {
    let story = story(job.row.recovery.as_ref()?.last.as_ref()?);
    match early_end::shortening(job.newest_attempt()?, job.time_limit_s().unwrap_or(UNLIMITED)) {
        Some(shortening) => Some(format!("{story} {shortening}")),
        None => Some(story),
    }
}

/// The line that tells the job's output why the run is ended.
fn notice_of_end(attempt: &Attempt) -> Option<String> {
    let interruption = attempt.interruption.as_deref().filter(|it| it.ended_ms != 0)?;
    let mut notice = format!("This run is ended because {}.", interruption::cause(interruption));
    if interruption.kind() == FaultKind::Hang && interruption.began_ms < attempt.start_ms + START_MS {
        notice += " None was seen since its start. If the program buffers its output, let it flush, or touch $MUSTER_PROGRESS_FILE.";
    }
    Some(notice)
}

fn plain(sluid: u64, attempt: u32, body: order::Body) -> Draft {
    Draft { sluid, attempt, body, script: None, environment: None, variables: Bytes::new(), program: None }
}

/// Those of `slurm_bb_paths`. A batch script passes them on to its steps, and may change them.
fn buffer_variables(job: &Job, is_batch_step: bool) -> Bytes {
    let is_inherited = !is_batch_step && job.kind() == JobKind::Batch && job.row.het_offset == 0;
    job.row.buffer.as_ref().filter(|_| !is_inherited).map(|it| it.variables.clone()).unwrap_or_default()
}

/// A job refers only to blobs of its own user.
fn stored(job: &Job, reference: Option<&BlobRef>) -> Option<BlobKey> {
    reference.and_then(|reference| BlobKey::new(job.spec().identity.uid, &reference.hash))
}

fn attempt_of(cluster: &Cluster, sluid: u64, attempt: u32) -> Option<(&Job, &Attempt)> {
    let job = cluster.jobs.get(sluid)?;
    let placed = job.newest_attempt().filter(|placed| placed.number == attempt)?;
    Some((job, placed))
}

fn prepare(
    cluster: &Cluster,
    shared: &mut SharedFacts,
    job: &Job,
    attempt: &Attempt,
    node: u32,
) -> Option<PrepareAttempt> {
    let allocation = allocations(attempt).nth(attempt.position_of(node)?)?.clone();
    let mut spec = job.spec().clone();
    // Of several reservations, the one in which it runs.
    job.own_reservation().into_iter().for_each(|own| own.clone_into(&mut spec.policy.reservation));
    Some(PrepareAttempt {
        spec: Some(spec),
        allocation: Some(allocation),
        facts: Some(facts(cluster, shared, job, attempt, node)),
        time_limit_s: job.spec().timing.time_limit_s.unwrap_or(UNLIMITED),
        grace_s: cluster.grace_s(job),
        extern_step: cluster.config().is_some_and(|config| config.settings.contain),
        launch: launched_when_prepared(job).map(|(spec, place)| of_batch_step(cluster, spec, place)),
    })
}

/// Without the fields that the order to prepare has.
fn of_batch_step(cluster: &Cluster, spec: StepSpec, place: StepNode) -> LaunchStep {
    LaunchStep {
        step_nodes: name(cluster, place.node),
        step_tasks: cpus_per_node::print(&[place.tasks]),
        place: Some(place),
        spec: Some(spec),
        ..LaunchStep::default()
    }
}

fn launch(
    cluster: &Cluster,
    shared: &mut SharedFacts,
    job: &Job,
    attempt: &Attempt,
    node: u32,
    step_id: u32,
) -> Option<Draft> {
    let step = job.step(step_id)?;
    let mut spec = step.spec()?.clone();
    let (position, place) = (0..).zip(step.nodes()).find(|(_, place)| place.node == node)?;
    let is_batch = StepId(step_id) == StepId::BATCH;
    let of_job = job.spec();
    let environment = stored(job, spec.exec.environment.take().as_ref().or(of_job.exec.environment.as_ref()));
    let program = stored(job, spec.program.take().as_ref());
    let of_all = || {
        let nodes: Vec<String> = step.nodes().iter().map(|place| name(cluster, place.node)).collect();
        let tasks: Vec<u32> = step.nodes().iter().map(|place| place.tasks).collect();
        (hostlist::fold(&nodes), cpus_per_node::print(&tasks))
    };
    let (step_nodes, step_tasks) =
        shared.steps.entry((job.sluid(), attempt.number, step_id)).or_insert_with(of_all).clone();
    let facts = facts(cluster, shared, job, attempt, node);
    let launch = LaunchStep {
        place: Some(place.clone()),
        job: Some(of_job.clone()),
        components: if is_batch && job.is_het() { components(cluster, job) } else { Vec::new() },
        facts: Some(if StepId(step_id).is_normal() { with_step_cpus(facts, cluster, attempt, place) } else { facts }),
        step_nodes,
        step_tasks,
        step_position: position,
        spec: Some(spec),
        ..LaunchStep::default()
    };
    Some(Draft {
        sluid: job.sluid(),
        attempt: attempt.number,
        body: order::Body::LaunchStep(launch),
        script: stored(job, of_job.script.as_ref().filter(|_| is_batch)),
        environment,
        variables: buffer_variables(job, is_batch),
        program,
    })
}

/// Facts about the allocation, for the environment of tasks and prologs on `node`.
fn facts(cluster: &Cluster, shared: &mut SharedFacts, job: &Job, attempt: &Attempt, node: u32) -> AttemptFacts {
    let of_all = shared.attempts.entry((job.sluid(), attempt.number, attempt.returned.len()));
    let of_all = of_all.or_insert_with(|| facts_of_all(cluster, job, attempt)).clone();
    let here = attempt.position_of(node).and_then(|at| Some((u32::try_from(at).ok()?, allocations(attempt).nth(at)?)));
    let Some((node_position, share)) = here else { return of_all };
    let inventory = cluster.inventory();
    let topology = inventory.default_topology().zip(inventory.position_of(node));
    let (switches, block) = match topology {
        Some((blocks, position)) if blocks.has_blocks() => ("", blocks.path_to(position)),
        Some((tree, position)) => (tree.path_to(position), ""),
        None => ("", ""),
    };
    AttemptFacts {
        start_ms: began_ms(attempt),
        gres: gres_text(share),
        mps_of_gpu: mps_of_gpu(cluster, share).unwrap_or(0),
        counts_no_gpus: cluster
            .nodes
            .get(node)
            .is_some_and(|it| it.is_dynamic() && it.line.written_gres.iter().all(|gres| gres.name != GPU)),
        switches: switches.to_owned(),
        block: block.to_owned(),
        imex_channel: attempt.nodes.get(node_position as usize).map_or(0, |part| part.imex_channel),
        node_cpus: share.task_cpus(),
        node_mem_mib: share.mem_mib,
        node_cores: share.cores.clone(),
        node_position,
        ..of_all
    }
}

fn mps_of_gpu(cluster: &Cluster, share: &NodeAllocation) -> Option<u64> {
    let own = share.gres.iter().find(|gres| gres.name == MPS)?;
    let all = cluster.nodes.get(share.node)?.total().gres.get(&gres_kind(own))?.shares.as_ref()?;
    all.free.get(&BitSet::from_bytes(&own.indices).iter().next()?).copied()
}

/// As in Slurm, `SLURM_CPUS_ON_NODE` of a step counts all threads of its own cores.
fn with_step_cpus(facts: AttemptFacts, cluster: &Cluster, attempt: &Attempt, place: &StepNode) -> AttemptFacts {
    let of_job = allocations(attempt).nth(facts.node_position as usize).map_or(0, |share| share.cpus);
    let per_core = cluster.nodes.get(place.node).map_or(1, |node| node.total().cpus_per_core());
    AttemptFacts { node_cpus: of_job.min(BitSet::from_bytes(&place.cores).len() * per_core), ..facts }
}

/// For the variables that the script of a heterogeneous job has about each component.
fn components(cluster: &Cluster, first: &Job) -> Vec<ComponentFacts> {
    let of = |job: &Job| {
        let JobSpec { name, request, policy, .. } = job.spec().clone();
        let facts = job.newest_attempt().map(|attempt| facts_of_all(cluster, job, attempt));
        ComponentFacts { job: Some(JobSpec { name, request, policy, ..JobSpec::default() }), facts }
    };
    cluster.jobs.components(first).map(|job| of(job)).collect()
}

fn facts_of_all(cluster: &Cluster, job: &Job, attempt: &Attempt) -> AttemptFacts {
    let row = &job.row;
    let tasks = job.spec().array.as_ref().map(|array| array.ranges.as_slice()).unwrap_or_default();
    let partition = attempt.allocation.as_ref().map(|it| it.partition.clone()).unwrap_or_default();
    let inventory = cluster.inventory();
    let memory = inventory.partitions.get(&partition).map_or(inventory.default_memory, |it| it.default_memory);
    let counts =
        |count: fn(&NodeAllocation) -> u32| cpus_per_node::print(&allocations(attempt).map(count).collect::<Vec<_>>());
    AttemptFacts {
        job_id: row.job_id,
        sluid: row.sluid,
        feature_level: cluster.meta().feature_level,
        // A cluster without leases gets witnesses when it grows, and these must not kill its older jobs.
        freezes: cluster.freezes_steps() || cluster.proof_of_death() == Proof::Certain,
        cpu_bind: cpu_bind(cluster, attempt, &partition).to_string(),
        whole_nodes: attempt.allocation.as_ref().is_some_and(|it| it.whole_nodes),
        whole_leaves: attempt.allocation.as_ref().is_some_and(|it| it.exclusive_topology.is_some()),
        user_nodes: attempt
            .allocation
            .as_ref()
            .is_some_and(|it| muster_model::policy::has_user_nodes(job.request(), it)),
        array_job_id: row.array_job_id,
        array_task: row.array_task,
        array_count: u32::try_from(array::count(tasks)).unwrap_or(u32::MAX),
        array_min: array::lowest(tasks).unwrap_or(0),
        array_max: array::highest(tasks).unwrap_or(0),
        array_step: tasks.first().map_or(0, |range| range.step.max(1)),
        restarts: row.restarts,
        het_job_id: row.het_job_id,
        cluster: cluster.meta().cluster_name.clone(),
        partition,
        nodes: hostlist::fold(
            &allocations(attempt).filter_map(|share| cluster.nodes.name_in(attempt, share.node)).collect::<Vec<_>>(),
        ),
        cpus: counts(NodeAllocation::task_cpus),
        tasks: counts(|share| share.tasks),
        node_count: u32::try_from(allocations(attempt).count()).unwrap_or(u32::MAX),
        def_mem_per_cpu_mib: memory.per_cpu_mib,
        def_mem_per_node_mib: memory.per_node_mib,
        ..AttemptFacts::default()
    }
}

/// The job's nodes decide if those that have a `CpuBind` agree. Otherwise its partition does.
fn cpu_bind(cluster: &Cluster, attempt: &Attempt, partition: &str) -> DefaultBind {
    let nodes = allocations(attempt).filter_map(|share| cluster.nodes.get(share.node));
    let mut of_nodes = nodes.map(|node| node.cpu_bind()).filter(|bind| bind.is_set());
    if let Some(first) = of_nodes.next()
        && of_nodes.all(|bind| bind == first)
    {
        return first;
    }
    cluster.partitions.get(partition).map(|it| it.cpu_bind).unwrap_or_default()
}

fn allocations(attempt: &Attempt) -> impl Iterator<Item = &NodeAllocation> {
    attempt.allocation.iter().flat_map(|allocation| &allocation.nodes)
}

fn name(cluster: &Cluster, node: u32) -> String {
    cluster.nodes.get(node).map(|node| node.name().to_owned()).unwrap_or_default()
}

/// "gpu:0,1", names separated by ";". A GPU counts also if the job has only a part of it.
fn gres_text(share: &NodeAllocation) -> String {
    let mut by_name: BTreeMap<&str, BitSet> = BTreeMap::new();
    for gres in share.gres.iter().filter(|gres| !gres.indices.is_empty()) {
        let name = if is_part_of_gpu(&gres.name) { GPU } else { &gres.name };
        by_name.entry(name).or_default().add(&BitSet::from_bytes(&gres.indices));
    }
    let numbers = |indices: &BitSet| indices.iter().map(|index| index.to_string()).collect::<Vec<_>>().join(",");
    by_name.iter().map(|(name, indices)| format!("{name}:{}", numbers(indices))).collect::<Vec<_>>().join(";")
}
