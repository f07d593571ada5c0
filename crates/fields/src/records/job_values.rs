//! Values of a job that take more than a line of its table.

use std::collections::BTreeMap;

use muster_dialect::state::JobState;
use muster_dialect::tres::SHARD;
use muster_proto::durable::{Attempt, EndCause, HoldKind, Request, Sharing};

use super::job::Job;
use crate::request::{gpu_count, tres_per_task};
use crate::value::{Value, exit_code, made, number, sorted_hosts, text};

/// `3`; for an array's own record its tasks: `3-20%2`.
pub(super) fn array_task(job: &Job) -> Value<'_> {
    match (job.row.array_job_id, job.row.array_task) {
        (0, _) => Value::Absent,
        (_, Some(task)) => number(task),
        (_, None) => pending_tasks(job),
    }
}

pub(super) fn pending_tasks(job: &Job) -> Value<'_> {
    text(job.info.array_pending.trim_matches(['[', ']']))
}

pub(super) fn het_offset(job: &Job) -> Value<'_> {
    if job.row.het_job_id == 0 { Value::Absent } else { number(job.row.het_offset) }
}

pub(super) fn exit_status(job: &Job) -> Value<'_> {
    match job.shown_attempt().map(Attempt::cause) {
        Some(EndCause::NodeFail) => exit_code(0),
        _ => exit_code(job.row.exit_status),
    }
}

/// Where it runs, or why it does not.
pub(super) fn nodes_or_reason(job: &Job) -> Value<'_> {
    let failed = [JobState::Failed, JobState::Timeout, JobState::Deadline, JobState::OutOfMemory];
    let base = job.status().base;
    if !job.info.completing && (base == JobState::Pending || failed.contains(&base)) {
        return made(["(", &job.reason(), ")"].concat());
    }
    sorted_hosts(&job.info.nodes)
}

pub(super) fn is_held(job: &Job) -> bool {
    job.is_pending() && job.row.hold() != HoldKind::None
}

/// Of a waiting job, as Slurm shows it; 0: no limit is shown.
pub(super) fn max_nodes(job: &Job) -> u32 {
    let request = &job.spec.request;
    match request.max_nodes {
        _ if !job.is_pending() => 0,
        0 if request.ntasks_per_node != 0 => job.info.num_nodes,
        0 if request.ntasks_set => request.ntasks,
        0 if request.cpus_per_task > 1 => 0,
        0 if is_held(job) => job.info.num_nodes,
        most => most,
    }
}

pub(super) fn node_range(job: &Job) -> Value<'_> {
    let least = job.info.num_nodes.max(job.spec.request.min_nodes);
    match max_nodes(job) {
        _ if job.is_pending() && !job.spec.request.options().node_counts.is_empty() => node_counts(job),
        0 => number(job.info.num_nodes),
        most => made(format!("{least}-{}", most.max(least))),
    }
}

/// `1-2,4`
pub(super) fn node_counts(job: &Job) -> Value<'_> {
    let runs = job.spec.request.options().node_counts.chunk_by(|one, next| one + 1 == *next);
    let print = |run: &[u32]| match run {
        [first, .., last] => format!("{first}-{last}"),
        one => one.iter().map(u32::to_string).collect(),
    };
    made(runs.map(print).collect::<Vec<_>>().join(","))
}

/// With its alternatives, if it has any.
pub(super) fn requested_qos(job: &Job) -> &str {
    job.spec.alternatives.as_ref().map(|it| &it.qos).filter(|list| !list.is_empty()).unwrap_or(&job.spec.policy.qos)
}

/// The same for licenses.
pub(super) fn requested_licenses(job: &Job) -> &str {
    let list = job.spec.alternatives.as_ref().map(|it| &it.licenses);
    list.filter(|list| !list.is_empty()).unwrap_or(&job.spec.request.licenses)
}

/// The CPUs that each node must have.
pub(super) fn min_cpus(request: &Request) -> u32 {
    let tasks = if request.overcommit || request.ntasks == 1 { 1 } else { request.ntasks_per_node.max(1) };
    request.min_cpus_per_node.max(tasks.saturating_mul(request.cpus_per_task.max(1)))
}

pub(super) fn shape(job: &Job) -> Value<'_> {
    let star = |count: u32| if count == 0 { "*".to_owned() } else { count.to_string() };
    let request = &job.spec.request;
    made([request.sockets_per_node, request.cores_per_socket, request.threads_per_core].map(star).join(":"))
}

/// `gres/gpu:2` for a list that is stored as `gres:gpu:2`.
pub(super) fn gres(list: &str) -> Value<'static> {
    made(list.replace("gres:", "gres/"))
}

pub(super) fn per_gpu(amount: u64) -> Value<'static> {
    if amount == 0 { Value::Absent } else { made(format!("gres/gpu:{amount}")) }
}

pub(super) fn per_task(job: &Job) -> Value<'_> {
    let request = &job.spec.request;
    made(tres_per_task(request.cpus_per_task_set.then_some(request.cpus_per_task), &request.tres_per_task))
}

/// What was given, else what follows from the GPUs of each task.
pub(super) fn tres_bind(job: &Job) -> Value<'_> {
    match (job.spec.tuning.as_ref().map_or("", |it| &it.gpu_bind), gpu_count(&job.spec.request.tres_per_task)) {
        ("", 0) => Value::Absent,
        ("", gpus) => made(format!("gres/gpu:per_task:{gpus}")),
        (given, _) => made(format!("gres/gpu:{given}")),
    }
}

/// `gpu:a100:4`: what it has on all nodes together.
pub(super) fn job_gres(job: &Job) -> Value<'_> {
    let mut counts = BTreeMap::new();
    for gres in
        job.shown_attempt().iter().flat_map(|it| &it.allocation).flat_map(|it| &it.nodes).flat_map(|it| &it.gres)
    {
        // The lines of the nodes leave out a type that shards have only from their GPUs.
        let typed = format!("{}:{}:", gres.name, gres.r#type);
        let shows_type = gres.name != SHARD || job.info.details.iter().any(|line| line.gres.contains(&typed));
        let kind = if shows_type { typed.trim_end_matches(':') } else { SHARD };
        *counts.entry(kind.to_owned()).or_insert(0) += gres.count;
    }
    let items: Vec<_> = counts.iter().map(|(kind, count)| format!("{kind}:{count}")).collect();
    made(items.join(","))
}

pub(super) fn exclusive(job: &Job) -> Value<'_> {
    text(muster_dialect::variables::exclusive(job.info.whole_leaves, job.info.whole_nodes, job.info.user_nodes))
}

pub(super) fn oversubscribe(job: &Job) -> Value<'_> {
    text(if job.spec.request.sharing() == Sharing::Shared { "YES" } else { "NO" })
}

/// When it was last suspended or resumed; 0: never.
pub(super) fn suspend_time_ms(attempt: &Attempt) -> u64 {
    attempt.suspended_since_ms.max(attempt.resumed_ms)
}

/// Its run time until then.
pub(super) fn before_suspension_ms(attempt: &Attempt) -> u64 {
    match attempt.start_ms {
        0 => 0,
        start_ms => suspend_time_ms(attempt).saturating_sub(start_ms + attempt.suspended_ms),
    }
}

/// The node whose failure ended the newest run.
pub(super) fn failed_node(job: &Job) -> Value<'_> {
    job.row.attempts.last().map_or(Value::Absent, |attempt| text(&attempt.failed_node))
}

/// For a job that has asked to recover, it tells of the interruptions, unless an administrator has set it.
pub(super) fn system_comment(job: &Job) -> Value<'_> {
    let has_asked = job.spec.expedite || job.spec.auto_resume || job.spec.hang_timeout_s != 0;
    if !has_asked || !job.row.system_comment.is_empty() {
        return text(&job.row.system_comment);
    }
    match crate::interruption::stories(&job.row).join(" ") {
        stories if stories.is_empty() => Value::Absent,
        stories => Value::Text(stories.into()),
    }
}
