//! `muster why`: why a job waits or has failed, in sentences.

use std::sync::Arc;

use muster_dialect::state::Reason;
use muster_dialect::time::TimeLimit;
use muster_dialect::{errno, hostlist};
use muster_model::accounting::Accounting;
use muster_model::cluster::{Cluster, Job, is_ending};
use muster_model::policy::{Denial, topology};
use muster_model::sched::{Cause, Limits, Remedy, Standing};
use muster_proto::durable::{HoldKind, JobTarget, NodePhase};
use muster_proto::wire::JobWhy;
use tokio::runtime::Handle;
use tokio::task::JoinSet;

use super::dependency;
use super::why_ended::cause_of_end;
use super::why_interrupted::interruptions;
use super::why_limit::limit_text;
use super::why_reserved::reserved;
use crate::context::ReplicaContext;
use crate::request::Refusal;

/// Searches on `runtime`, in `standing`, which is kept from one question to the next: so only the first one reads the whole
/// state. One question is answered at a time.
pub(crate) async fn why(
    member: &Arc<ReplicaContext>,
    standing: &Arc<tokio::sync::Mutex<Standing>>,
    target: &JobTarget,
    runtime: &Handle,
) -> Result<JobWhy, Refusal> {
    let found = member.local.read(|cluster| {
        let job = cluster.jobs.components(cluster.jobs.named(&target)?).next().cloned()?;
        let limits = cluster.config().map(|config| Limits::of(config)).unwrap_or_default();
        Some((job.clone(), cluster.readiness_of_all(&job), limits, cluster.accounting.clone()))
    });
    let (job, readiness, limits, accounting) = found.ok_or_else(|| Refusal::slurm(errno::ESLURM_INVALID_JOB_ID))?;
    let answer = JobWhy { job_id: job.row.job_id, state: job.status().long().to_owned(), ..JobWhy::default() };
    let of_buffers = member.local.read(|cluster| super::buffers::causes(cluster, &job));
    let of_faults = member.local.read(|cluster| interruptions(cluster, &job));
    if !job.is_startable() {
        let of_end = Vec::from_iter(member.local.read(|cluster| cause_of_end(cluster, &job)));
        let of_nodes = member.local.read(|cluster| awaited_nodes(cluster, &job));
        return Ok(JobWhy { causes: [of_end, of_faults, of_nodes, of_buffers].concat(), ..answer });
    }
    let (searcher, job_asked) = (member.clone(), job.clone());
    let mut standing = standing.clone().lock_owned().await;
    // If the client disconnects, the set is dropped, and a search that has not begun does not begin.
    let mut search = JoinSet::new();
    search.spawn_on(
        async move {
            loop {
                let update = searcher.local.read(|cluster| standing.look(cluster, searcher.now_ms()));
                standing.follow(update);
                if standing.is_complete() {
                    return standing.why(&job_asked, &readiness, &limits);
                }
                tokio::task::yield_now().await;
            }
        },
        runtime,
    );
    let why = search.join_next().await.and_then(Result::ok).ok_or_else(Refusal::any_controller)?;
    let mut causes = [causes(member, &why.cause, &job, &accounting), of_buffers].concat();
    if why.cause == Cause::Resources {
        let named = why.watts.as_ref().map(super::power::shortfall_text).or_else(|| obstacle(&job));
        let is_general = named.is_none();
        causes = named.map_or(causes, |sentence| vec![sentence]);
        let now_ms = member.now_ms();
        let reserved = member.local.read(|cluster| reserved(cluster, &job, now_ms));
        causes.retain(|_| !is_general || reserved.sentences.is_empty() || reserved.are_nodes_in_use);
        causes.splice(..0, reserved.sentences);
        causes.extend(member.local.read(|cluster| of_topologies(cluster, &job)));
    }
    causes.extend(of_faults);
    Ok(JobWhy {
        causes,
        ahead: why.ahead,
        start_ms: why.start_ms.unwrap_or(0),
        planned: why.is_planned,
        remedies: why.remedies.iter().map(|remedy| remedy_text(remedy, &job)).collect(),
        ..answer
    })
}

/// What the last cycle has found in the way, if that is more than busy nodes.
fn obstacle(job: &Job) -> Option<String> {
    match (job.reason(), job.row.reason_detail.split_once("UnavailableNodes:")) {
        _ if job.row.claim.is_some() => Some(
            "Other jobs were preempted for it. It starts when their grace time is over and they have ended.".to_owned(),
        ),
        (Reason::Licenses, _) => Some(format!("The licenses that it needs are in use: {}.", job.request().licenses)),
        (_, Some((_, nodes))) if !nodes.is_empty() => {
            Some(format!("It needs nodes that are out of service: {nodes}. See \"sinfo -R\"."))
        }
        _ => None,
    }
}

/// Why idle nodes of its partitions may not serve it.
fn of_topologies(cluster: &Cluster, job: &Job) -> Vec<String> {
    let inventory = cluster.inventory();
    let partitions = job.interned().class.partitions.iter().filter_map(|name| inventory.partitions.get(name));
    let mut sentences: Vec<String> = partitions.clone().flat_map(|it| topology::demands(job.request(), it)).collect();
    sentences.dedup();
    let blocked = cluster.nodes.blocked(&inventory, partitions.flat_map(|it| it.positions.iter().copied()));
    if !blocked.is_empty() {
        sentences.push(format!("Jobs with --exclusive=topo block {}.", inventory.fold(blocked.iter())));
    }
    sentences
}

/// What a COMPLETING job waits for.
fn awaited_nodes(cluster: &Cluster, job: &Job) -> Vec<String> {
    let Some(attempt) = job.live_attempt().filter(|attempt| is_ending(attempt)) else { return Vec::new() };
    let sentence = |phase: NodePhase, words: &str| {
        let parts = attempt.nodes.iter().filter(|part| part.phase() == phase);
        let names: Vec<&str> = parts.filter_map(|part| Some(cluster.nodes.get(part.node)?.name())).collect();
        (!names.is_empty()).then(|| words.replace("NODES", &hostlist::fold(&names)))
    };
    if job.is_external() {
        return Vec::from_iter(sentence(NodePhase::Completing, "The system that runs it has not released NODES."));
    }
    let ending = sentence(NodePhase::Completing, "Its processes or the epilog have not ended on NODES.");
    let lost = sentence(NodePhase::Lost, "It may still run on NODES, which is lost: see \"muster fence list\".");
    ending.into_iter().chain(lost).collect()
}

fn causes(member: &ReplicaContext, cause: &Cause, job: &Job, accounting: &Accounting) -> Vec<String> {
    match cause {
        Cause::Nothing => vec!["It starts in a moment.".to_owned()],
        Cause::Itself(denial) => vec![own_cause(member, *denial, job)],
        Cause::Partitions(denials) => {
            denials.iter().map(|(name, denial)| format!("Partition {name} does not admit it: {denial}.")).collect()
        }
        Cause::Limit(exceeded) => vec![limit_text(exceeded, accounting)],
        Cause::Resources => vec!["The resources that it needs are in use, or kept for jobs before it.".to_owned()],
    }
}

/// Why the job waits although resources may be free.
fn own_cause(member: &ReplicaContext, denial: Denial, job: &Job) -> String {
    let id = job.row.job_id;
    let terms = || dependency::open_text(member, job).unwrap_or_else(|| dependency::text(job));
    match denial {
        Denial::Held => hold_text(job),
        Denial::Dependency if job.spec().dependency.is_some() => format!("It waits for other jobs: {}.", terms()),
        Denial::DependencyNever if job.spec().dependency.is_some() => format!(
            "Its dependency can never be satisfied: {}. Cancel it, or remove the dependency with \
             \"scontrol update JobId={id} Dependency=\".",
            terms()
        ),
        Denial::BeginTime => "Its begin time has not come.".to_owned(),
        _ => format!("It has to wait, because {denial}."),
    }
}

/// The record says who may release the job, and not who has held it.
fn hold_text(job: &Job) -> String {
    if !job.is_held() {
        return "Another component of its heterogeneous job is held, or has not ended its last run.".to_owned();
    }
    let who = if job.row.hold() == HoldKind::User { &job.spec().identity.user_name } else { "An administrator" };
    let detail = match job.row.reason_detail.as_str() {
        "" => String::new(),
        detail => format!(" ({detail})"),
    };
    format!("It is held{detail}. {who} can let it start with \"scontrol release {}\".", job.row.job_id)
}

fn remedy_text(remedy: &Remedy, job: &Job) -> String {
    let update = format!("scontrol update JobId={}", job.row.job_id);
    match remedy {
        Remedy::TimeLimit(seconds) => {
            let limit = TimeLimit::from_field(*seconds);
            format!("a time limit of {} or less: {update} TimeLimit={}", limit.short(), seconds / 60)
        }
        Remedy::Size(nodes, tasks) => {
            let size = format!("{} and {}", counted(*nodes, "node"), counted(*tasks, "task"));
            format!("{size}: {update} NumNodes={nodes} NumTasks={tasks}")
        }
        Remedy::Partition(name) => format!("partition {name}: {update} Partition={name}"),
    }
}

/// `1 node` or `2 nodes`.
pub(super) fn counted(count: impl Into<u64>, noun: &str) -> String {
    match count.into() {
        1 => format!("1 {noun}"),
        count => format!("{count} {noun}s"),
    }
}
