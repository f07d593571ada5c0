//! `muster why`: why a job of the queue waits, in sentences. `muster_fields::own::explain` adds how it has ended.

use std::sync::Arc;

use muster_dialect::state::Reason;
use muster_dialect::time::TimeLimit;
use muster_dialect::{errno, hostlist};
use muster_fields::own::Mentions;
use muster_model::cluster::{Cluster, Job, is_ending};
use muster_model::policy::topology;
use muster_model::sched::{Cause, Limits, NODES_DOWN, Why};
use muster_proto::durable::{JobKind, JobTarget, NodePhase, UpdateJob};
use muster_proto::wire::fewer_gpus::Per;
use muster_proto::wire::{JobChange, JobWhy};
use tokio::task::JoinSet;

use super::derived_fields::pending_tasks;
use super::why_interrupted::{interruptions, paused_nodes};
use super::why_limit::limit_text;
use super::why_own::{own_cause, partition_text};
use super::why_privacy::Privacy;
use super::why_reserved::reserved;
use super::why_short;
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Caller, Refusal};

pub(crate) async fn why(
    controller: &ControllerContext,
    member: &Arc<ReplicaContext>,
    caller: &Caller,
    target: &JobTarget,
) -> Result<JobWhy, Refusal> {
    let found = member.local.read(|cluster| cluster.jobs.components(cluster.jobs.named(&target)?).next().cloned());
    let job = found.filter(|job| member.visibility(caller, "jobs").shows(job));
    let job = job.ok_or_else(|| Refusal::slurm(errno::ESLURM_INVALID_JOB_ID))?;
    let privacy = Privacy::of(controller, member, caller).await?;
    let mut mentions = Mentions::default();
    let answer = JobWhy { job_id: job.row.job_id, state: job.status().long().to_owned(), ..JobWhy::default() };
    let of_buffers = member.local.read(|cluster| super::buffers::causes(cluster, &job));
    let of_faults = member.local.read(|cluster| interruptions(cluster, &job));
    if !job.is_startable() {
        let of_nodes = member.local.read(|cluster| awaited_nodes(cluster, &job, &privacy, &mut mentions));
        return Ok(JobWhy { causes: [of_faults, of_nodes, of_buffers].concat(), mentions: mentions.0, ..answer });
    }
    let mut why = search(controller, member, &job).await?;
    let holder = holder_of(controller, &job).await;
    let id = id_in_commands(&job, target);
    let mut of_cause = match &why.cause {
        Cause::Nothing => vec!["It starts in a moment.".to_owned()],
        Cause::Itself(denial) => vec![own_cause(member, *denial, &job, &id, holder.as_deref(), &mut mentions)],
        Cause::Partitions(denials) => member.local.read(|cluster| {
            let rules = |name| cluster.partitions.get(name).filter(|_| privacy.shows_partitions).map(|it| &**it);
            denials.iter().map(|(name, denial)| partition_text(name, *denial, rules(name))).collect()
        }),
        Cause::Limit(exceeded) => {
            vec![member.local.read(|cluster| limit_text(exceeded, &cluster.accounting, &privacy.usage))]
        }
        Cause::Resources => of_resources(member, &job, &why, &privacy, &mut mentions),
    };
    if why.reason == Reason::Licenses && member.local.read(|cluster| cluster.awaits_proof_for_licenses(&job)) {
        let next = way_to_proof(&privacy);
        of_cause.push(format!("A job that holds some of them may still run on a lost node{next}."));
        why.start_ms = None;
    }
    member.local.read(|cluster| why.remedies.retain(|change| may_advise(cluster, &job, change, &privacy)));
    Ok(JobWhy {
        causes: [of_cause, of_buffers, of_faults].concat(),
        mentions: mentions.0,
        ahead: why.ahead,
        start_ms: why.start_ms.unwrap_or(0),
        planned: why.is_planned,
        remedies: why.remedies.iter().map(|change| remedy_text(change, &id)).collect(),
        changes: why.remedies,
        ..answer
    })
}

/// Names only the waiting tasks that `target` means. With the id of their array, a command would change its running tasks too.
fn id_in_commands(job: &Job, target: &JobTarget) -> String {
    match (job.row.array_job_id, job.row.array_task.or(target.array_task)) {
        (0, _) => job.row.job_id.to_string(),
        (array, Some(task)) => format!("{array}_{task}"),
        (array, None) => format!("{array}_[{}]", pending_tasks(job)),
    }
}

/// Searches with the priority of listings, in a state that is kept from one question to the next: so only the first one
/// reads the whole cluster. One question is answered at a time.
async fn search(controller: &ControllerContext, member: &Arc<ReplicaContext>, job: &Arc<Job>) -> Result<Why, Refusal> {
    let (member, job) = (member.clone(), job.clone());
    let readiness = member.local.read(|cluster| cluster.readiness_of_all(&job));
    let limits = member.config().map(|config| Limits::of(&config)).unwrap_or_default();
    let mut standing = controller.why.clone().lock_owned().await;
    // If the client disconnects, the set is dropped, and a search that has not begun does not begin.
    let mut search = JoinSet::new();
    search.spawn_on(
        async move {
            loop {
                let update = member.local.read(|cluster| standing.look(cluster, member.now_ms()));
                standing.follow(update);
                if standing.is_complete() {
                    let class_after = |update: &UpdateJob| member.local.read(|it| it.class_after_update(&job, update));
                    return standing.why(&job, &readiness, &limits, &class_after);
                }
                tokio::task::yield_now().await;
            }
        },
        &controller.settings.listing_handle(),
    );
    search.join_next().await.and_then(Result::ok).ok_or_else(Refusal::any_controller)
}

/// The name of the user who has held the job with a command.
async fn holder_of(controller: &ControllerContext, job: &Job) -> Option<String> {
    let uid = job.holder()?;
    if uid == job.spec().identity.uid {
        return Some(job.spec().identity.user_name.clone());
    }
    Some(controller.users.login_name(uid).await.unwrap_or_else(|| format!("the user with uid {uid}")))
}

fn of_resources(
    member: &ReplicaContext,
    job: &Job,
    why: &Why,
    privacy: &Privacy,
    mentions: &mut Mentions,
) -> Vec<String> {
    let now_ms = member.now_ms();
    let paused = member.local.read(|cluster| paused_nodes(cluster, job, now_ms));
    if paused.is_some() && why.reason == Reason::ReqNodeNotAvail {
        return Vec::from_iter(paused);
    }
    let named = why.watts.as_ref().map(super::power::shortfall_text).or_else(|| obstacle(job, why, mentions));
    let reserved = member.local.read(|cluster| reserved(cluster, job, now_ms, privacy, mentions));
    // If less time would help, enough is free now.
    let needs_less_time = why.remedies.iter().any(|change| change.time_limit_minutes != 0);
    let is_busy = reserved.sentences.is_empty() || (reserved.are_nodes_in_use && !needs_less_time);
    let mut sentences = reserved.sentences;
    let short = why_short::sentences(&why.shortages, job.interned().class.partitions.len(), privacy);
    match named {
        Some(named) if why.reason == Reason::Licenses => sentences.extend([named].into_iter().chain(short)),
        Some(named) => sentences.push(named),
        None if !is_busy => {}
        None if short.is_empty() => {
            sentences.push("The resources that it needs are in use, or kept for jobs before it.".to_owned());
        }
        None => sentences.extend(short),
    }
    sentences.extend(paused);
    sentences.extend(member.local.read(|cluster| of_topologies(cluster, job, privacy, mentions)));
    sentences
}

/// What the plan has found in the way, if that is more than busy nodes.
fn obstacle(job: &Job, why: &Why, mentions: &mut Mentions) -> Option<String> {
    match (why.reason, why.reason_detail.split_once("UnavailableNodes:")) {
        (Reason::BadConstraints, _) => Some(
            "It can never start as it is: the nodes of its partition do not fit its request, even when they are idle."
                .to_owned(),
        ),
        (_, Some((_, nodes))) if !nodes.is_empty() => {
            Some(format!("It needs nodes that are out of service: {}. See \"sinfo -R\".", mentions.nodes(nodes)))
        }
        _ if why.reason_detail == NODES_DOWN => {
            Some("It needs nodes that are out of service. See \"sinfo -R\".".to_owned())
        }
        _ if job.row.claim.is_some() && why.reason != Reason::Constraints => Some(
            "Other jobs were preempted for it. It starts when their grace time is over and they have ended.".to_owned(),
        ),
        (Reason::Licenses, _) => Some(format!("The licenses that it needs are in use: {}.", job.request().licenses)),
        _ => None,
    }
}

/// Why idle nodes of its partitions may not serve it.
fn of_topologies(cluster: &Cluster, job: &Job, privacy: &Privacy, mentions: &mut Mentions) -> Vec<String> {
    let inventory = cluster.inventory();
    let partitions = job.interned().class.partitions.iter().filter_map(|name| inventory.partitions.get(name));
    let mut sentences: Vec<String> = partitions.clone().flat_map(|it| topology::demands(job.request(), it)).collect();
    sentences.dedup();
    let blocked = cluster.nodes.blocked(&inventory, partitions.flat_map(|it| it.positions.iter().copied()));
    if !blocked.is_empty() {
        let nodes =
            if privacy.shows_nodes { mentions.nodes(inventory.fold(blocked.iter())) } else { "nodes".to_owned() };
        sentences.push(format!("Jobs with --exclusive=topo block {nodes}."));
    }
    sentences
}

/// What a COMPLETING job waits for.
fn awaited_nodes(cluster: &Cluster, job: &Job, privacy: &Privacy, mentions: &mut Mentions) -> Vec<String> {
    if job.awaits_epilog_until_ms().is_some() {
        return vec!["EpilogSlurmctld has not ended. The nodes are free already.".to_owned()];
    }
    let Some(attempt) = job.live_attempt().filter(|attempt| is_ending(attempt)) else { return Vec::new() };
    let mut nodes_in = |phase: NodePhase| {
        let parts = attempt.nodes.iter().filter(|part| part.phase() == phase);
        let names: Vec<&str> = parts.filter_map(|part| Some(cluster.nodes.get(part.node)?.name())).collect();
        (!names.is_empty()).then(|| mentions.nodes(hostlist::fold(&names)))
    };
    let completing = nodes_in(NodePhase::Completing);
    if job.is_external() {
        return Vec::from_iter(completing.map(|nodes| format!("The system that runs it has not released {nodes}.")));
    }
    let next = way_to_proof(privacy);
    let ending = completing.map(|nodes| format!("Its processes or the epilog have not ended on {nodes}."));
    let lost = nodes_in(NodePhase::Lost).map(|nodes| format!("It may still run on {nodes}, which is lost{next}."));
    ending.into_iter().chain(lost).collect()
}

/// Ends a sentence about a lost node.
fn way_to_proof(privacy: &Privacy) -> &'static str {
    match privacy.is_admin {
        true => ": see \"muster fence list\"",
        false => ". It waits until the node returns or is proven to be off. An administrator can speed that up",
    }
}

/// Another partition is named only if `sinfo` lists it. A waiting `srun` or `salloc` would still ask for its old GPUs in steps.
fn may_advise(cluster: &Cluster, job: &Job, change: &JobChange, privacy: &Privacy) -> bool {
    let is_listed =
        || privacy.shows_partitions && cluster.partitions.get(&change.partition).is_some_and(|it| !it.hidden);
    (change.partition.is_empty() || is_listed()) && (change.gpus.is_none() || job.spec().kind() == JobKind::Batch)
}

/// The command sends what `muster_model::sched::update_of` has tried.
fn remedy_text(change: &JobChange, id: &str) -> String {
    let JobChange { time_limit_minutes: minutes, nodes, tasks, partition, gpus } = change;
    let gpus = gpus.clone().unwrap_or_default();
    let (each, key) = match gpus.per() {
        Per::Job => ("", "TresPerJob"),
        Per::Node => (" per node", "TresPerNode"),
        Per::Task => (" per task", "TresPerTask"),
    };
    let limit = TimeLimit::from_field(minutes.saturating_mul(60)).short();
    let all = [
        (*minutes != 0, format!("a time limit of {limit} or less"), format!("TimeLimit={minutes}")),
        (*nodes != 0, counted(*nodes, "node"), format!("NumNodes={nodes}")),
        (*tasks != 0, counted(*tasks, "task"), format!("NumTasks={tasks}")),
        (gpus.count != 0, counted(gpus.count, "GPU") + each, format!("{key}={}", gpus.list)),
        (!partition.is_empty(), format!("partition {partition}"), format!("Partition={partition}")),
    ];
    let given = all.into_iter().filter(|(is_given, _, _)| *is_given);
    let (words, settings): (Vec<String>, Vec<String>) = given.map(|(_, words, setting)| (words, setting)).unzip();
    format!("{}: scontrol update JobId={id} {}", words.join(" and "), settings.join(" "))
}

/// `1 node` or `2 nodes`.
pub(super) fn counted(count: impl Into<u64>, noun: &str) -> String {
    match count.into() {
        1 => format!("1 {noun}"),
        count => format!("{count} {noun}s"),
    }
}
