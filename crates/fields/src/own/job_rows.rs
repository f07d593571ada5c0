//! The columns of the web page's lists of jobs. The queue and the history have the same ones.

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::HoldKind;

use super::efficiency::{gpus, gpus_in};
use super::failures::fault_of;
use super::maintenance::Maintenances;
use crate::key::Shape::{self, Number, Optional, Text, Words};
use crate::records::Job;
use crate::request::gpu_count;
use crate::value::{Value, made, number, sorted_hosts, text, time};

/// What the values of a row depend on, beside its job.
#[derive(Default)]
pub struct RowContext {
    /// The rows are runs, with the states and times of `sacct`. Otherwise they have those of `squeue`.
    pub is_history: bool,
    pub maintenances: Maintenances,
}

type Take = for<'a> fn(&'a Job, &'a RowContext) -> Value<'a>;

/// One member of a row.
pub(crate) struct JobColumn {
    pub(crate) key: &'static str,
    pub(crate) about: &'static str,
    pub(crate) shape: Shape,
    pub(crate) take: Take,
}

const fn column(key: &'static str, shape: Shape, about: &'static str, take: Take) -> JobColumn {
    JobColumn { key, about, shape, take }
}

pub(crate) const JOB_COLUMNS: &[JobColumn] = &[
    column("job_id", Number, "The id of the record.", |job, _| number(job.row.job_id)),
    column("id", Text, "As squeue prints it: 12, 12_3, 12_[4-9%2] or 12+1.", |job, _| made(job.id())),
    column("jobs", Number, "1, or the number of an array's tasks that the row stands for.", |job, _| {
        number(job.count())
    }),
    column("name", Text, "Its name.", |job, _| text(&job.spec.name)),
    column("user", Text, "Its owner.", |job, _| text(&job.spec.identity.user_name)),
    column("account", Text, "Its account.", |job, _| text(&job.spec.policy.account)),
    column("partitions", Words, "Several only while it waits.", |job, _| text(&job.info.effective_partition)),
    column("state", Text, "As squeue or sacct prints it.", state),
    column("is_active", Shape::Flag, "Whether it waits, runs or is suspended.", |job, _| {
        Value::Flag(!job.status().base.is_finished())
    }),
    column("reason", Text, "Why it waits. Empty for any other job.", |job, context| {
        if is_waiting(job, context) { Value::Text(job.reason()) } else { Value::Absent }
    }),
    column("reason_code", Text, "The same without details, such as ReqNodeNotAvail.", |job, context| {
        if is_waiting(job, context) { text(job.reason_word()) } else { Value::Absent }
    }),
    column("nodes", Text, "A host list.", |job, _| sorted_hosts(&job.info.nodes)),
    column("cpus", Number, "What it has or had, or else what it requests.", |job, _| number(job.info.num_cpus)),
    column("gpus", Number, "The same for GPUs.", |job, _| number(all_gpus(job))),
    column("mem_mib", Number, "The same for memory.", |job, _| number(job.info.mem_mib)),
    column("priority", Number, "Its priority.", |job, _| number(job.row.priority)),
    column("elapsed_s", Optional, "Its run time, without suspensions.", |job, _| {
        if job.is_placed() { number(job.info.run_ms / 1_000) } else { Value::Absent }
    }),
    column("time_limit", Optional, "In minutes.", |job, _| crate::value::limit(job.info.effective_time_limit_s)),
    column("submit_time", Number, "Seconds since the epoch.", |job, _| time(job.row.submit_ms)),
    column("start_time", Optional, "In the queue, also a planned start.", |job, context| {
        time(if context.is_history { job.run_start_ms() } else { if_planned(job, job.start_ms()) })
    }),
    column("end_time", Optional, "In the queue, also the end that its time limit sets.", |job, context| {
        time(if context.is_history { job.row.end_ms } else { if_planned(job, job.end_ms()) })
    }),
    column("maintenances", Words, "The maintenances into which it reaches on its nodes.", |job, context| {
        made(context.maintenances.met_by(job).join(","))
    }),
    column("fault", Text, "What has interrupted the run, as in /waste/failures.", |job, _| {
        fault_of(job).map_or(Value::Absent, |(cause, _)| text(cause))
    }),
    column("fault_node", Text, "The node that was at fault.", |job, _| {
        fault_of(job).map_or(Value::Absent, |(_, node)| text(node))
    }),
];

impl Job {
    /// Whether the job cannot start until it or the configuration is changed. A hold by a user or an administrator does not count.
    pub(super) fn is_stuck(&self) -> bool {
        let word = self.reason_word();
        // Only the cluster gives a hold a text, as after a failed launch.
        let is_held_by_cluster = self.row.hold() != HoldKind::None && !self.row.reason_detail.is_empty();
        let needs_a_change = [
            Reason::DependencyNeverSatisfied,
            Reason::BadConstraints,
            Reason::InvalidAccount,
            Reason::InvalidQos,
            Reason::PartitionConfig,
            Reason::PartitionNodeLimit,
            Reason::PartitionTimeLimit,
            Reason::JobHoldMaxRequeue,
        ];
        needs_a_change.iter().any(|reason| reason.text() == word) || is_held_by_cluster
    }

    /// Each task of an array counts, as in `squeue --array`.
    pub(super) fn count(&self) -> u64 {
        self.row.pending_tasks.iter().map(|range| range.count()).sum::<u64>().max(1)
    }
}

fn state<'a>(job: &'a Job, context: &'a RowContext) -> Value<'a> {
    match job.status().base {
        _ if !context.is_history => text(job.status().long()),
        // Without the user of "CANCELLED by 1000".
        JobState::Cancelled if !job.is_resized() => text(JobState::Cancelled.long()),
        _ => job.run_state(),
    }
}

fn is_waiting(job: &Job, context: &RowContext) -> bool {
    job.is_pending() && !(context.is_history && (job.is_requeued_run() || job.is_resized()))
}

/// A begin time is no planned start of a job that is held, or waits for another one.
fn if_planned(job: &Job, time_ms: u64) -> u64 {
    let has_plan = job.row.estimated_start_ms != 0 || job.reason_word() == Reason::BeginTime.text();
    if job.is_pending() && !job.row.requeue_pending && !has_plan { 0 } else { time_ms }
}

/// The list of a request has GPUs only if `AccountingStorageTRES` names them. Otherwise the job's options tell.
pub(super) fn all_gpus(job: &Job) -> u64 {
    if job.is_placed() {
        return gpus(job);
    }
    let tracked = job.info.requested.as_ref().map_or(0, |it| gpus_in(&it.tres));
    if tracked != 0 {
        return tracked;
    }
    let (request, nodes) = (&job.spec.request, u64::from(job.info.num_nodes));
    let lists = [
        (&request.tres_per_job, 1),
        (&request.tres_per_node, nodes),
        (&request.tres_per_socket, nodes * u64::from(request.sockets_per_node.max(1))),
        (&request.tres_per_task, job.info.num_tasks.into()),
    ];
    let given = lists.into_iter().filter(|(list, _)| !list.is_empty());
    given.map(|(list, times)| gpu_count(list).saturating_mul(times)).max().unwrap_or(0)
}
