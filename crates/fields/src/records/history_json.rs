//! The keys in the JSON of sacct that no column has.

use muster_dialect::time::UNLIMITED_S;

use super::history::{Run, RunStep};
use super::history_fields::{OfJob, OfStep, field, start_flags};
use super::job::Job;
use super::job_files::Stream;
use super::job_values::{het_offset, is_held, pending_tasks};
use super::step_files::given;
use crate::field::Field;
use crate::key::Shape::{self, Flag, Hosts, Number, Optional, Text, Words};
use crate::value::{Value, limit, made, number, text, words};

const fn job(path: &'static str, shape: Shape, take: OfJob) -> Field<Run> {
    field("", 0, Some(take), None).json(path, shape)
}

const fn step(path: &'static str, shape: Shape, take: OfStep) -> Field<Run> {
    field("", 0, None, Some(take)).step_json(path, shape)
}

pub(crate) const FIELDS: &[Field<Run>] = &[
    job("array/job_id", Number, |j| number(j.row.array_job_id)),
    job("array/limits/max/running/tasks", Number, |j| {
        number(if j.row.array_task.is_some() { 0 } else { j.row.array_limit })
    }),
    job("array/task", Text, pending_tasks),
    job("array/task_id", Optional, |j| j.row.array_task.map_or(Value::Absent, number)),
    // As in Slurm, from v0.0.43 only the id and the cluster name the association.
    job("association/account", Text, |j| text(&j.spec.policy.account)).until(42),
    job("association/account", Text, |_| Value::Absent).since(43),
    job("association/cluster", Text, |j| text(&j.cluster)),
    job("association/partition", Text, |_| Value::Absent),
    job("association/user", Text, |j| text(&j.spec.identity.user_name)).until(42),
    job("association/user", Text, |_| Value::Absent).since(43),
    job("flags", Words, |j| start_flags(j, ["STARTED_ON_SCHEDULE", "STARTED_ON_BACKFILL", "START_RECEIVED"])),
    job("het/job_id", Number, |j| number(j.row.het_job_id)),
    job("het/job_offset", Optional, het_offset),
    job("hold", Flag, |j| Value::Flag(is_held(j))),
    job("kill_request_user", Text, canceller),
    job("required/memory_per_cpu", Optional, |j| j.spec.request.mem_per_cpu_mib.map_or(Value::Absent, Value::Mib)),
    job("required/memory_per_node", Optional, |j| j.spec.request.mem_per_node_mib.map_or(Value::Absent, Value::Mib)),
    job("script", Text, |j| text(&j.stored_script)),
    // Without the user of "CANCELLED by 1000".
    job("state/current", Words, |j| match j.run_state() {
        _ if j.is_resized() => words([(true, "PENDING"), (true, "RESIZING")]),
        Value::Text(state) => made(state.split(' ').take(1).collect()),
        other => other,
    }),
    job("stderr_expanded", Text, |j| j.expanded_file(Stream::Err)),
    job("stdin_expanded", Text, |j| j.expanded_file(Stream::In)),
    job("stdout_expanded", Text, |j| j.expanded_file(Stream::Out)),
    job("time/limit", Optional, |j| limit(j.info.effective_time_limit_s)),
    job("used_gres", Text, |_| Value::Absent),
    job("wckey/flags", Words, |j| text(if j.spec.policy.wckey.starts_with('*') { "ASSIGNED_DEFAULT" } else { "" })),
    step("CPU/requested_frequency/max", Optional, frequency),
    step("CPU/requested_frequency/min", Optional, frequency),
    step("kill_request_user", Text, |_, _| Value::Absent),
    step("nodes/list", Hosts, |_, s| s.node_list()),
    step("pid", Text, |_, _| Value::Absent).step_until(44),
    step("step/stderr", Text, |_, s| made(given(s.spec(), Stream::Err).to_owned())).step_since(43),
    step("step/stderr_expanded", Text, |run, s| s.expanded_file(run, Stream::Err)).step_since(43),
    step("step/stdin", Text, |_, s| made(given(s.spec(), Stream::In).to_owned())).step_since(43),
    step("step/stdin_expanded", Text, |run, s| s.expanded_file(run, Stream::In)).step_since(43),
    step("step/stdout", Text, |_, s| made(given(s.spec(), Stream::Out).to_owned())).step_since(43),
    step("step/stdout_expanded", Text, |run, s| s.expanded_file(run, Stream::Out)).step_since(43),
    step("time/limit", Optional, |_, s| limit(s.spec().time_limit_s.unwrap_or(UNLIMITED_S))).step_since(43),
];

/// The name, if it is the job's user or root; else the uid.
fn canceller(job: &Job) -> Value<'_> {
    match job.row.cancelled_by {
        _ if !job.row.cancelled_by_set => Value::Absent,
        uid if uid == job.spec.identity.uid => text(&job.spec.identity.user_name),
        0 => text("root"),
        uid => made(uid.to_string()),
    }
}

/// As in Slurm: 0 for a step that srun has not started.
fn frequency(_: &Run, step: &RunStep) -> Value<'static> {
    if step.id().is_normal() { Value::Absent } else { number(0) }
}
