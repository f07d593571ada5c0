//! The keys in the JSON of a job that no text has.

use muster_dialect::mail;
use muster_dialect::state::JobState;
use muster_proto::durable::{GresBinding, Sharing};

use super::frequency_codes::FrequencyPart;
use super::job::Job;
use super::job_fields::{Take, mail_user};
use super::job_files::Stream;
use super::job_values::{failed_node, is_held, max_nodes, node_counts, pending_tasks};
use crate::field::Field;
use crate::key::Shape::{self, Flag, Number, Optional, Set, Text, Tree, Words};
use crate::value::{Allocation, Value, made, number, text, words};

/// Slurm's `thread_spec` of a job that has none.
const NO_THREAD_SPEC: i64 = 32_766;

const fn key(path: &'static str, shape: Shape, take: Take) -> Field<Job> {
    Field::new(None, "", "", Some(take)).json(path, shape)
}

/// About something that Muster does not have.
const fn empty(path: &'static str, shape: Shape) -> Field<Job> {
    Field::new(None, "", "", None).json(path, shape)
}

pub(crate) const FIELDS: &[Field<Job>] = &[
    key("array_job_id", Set, |j| number(j.row.array_job_id)),
    key("array_task_id", Optional, |j| j.row.array_task.map_or(Value::Absent, number)),
    key("array_task_string", Text, pending_tasks),
    key("batch_features", Text, |j| text(&j.spec.request.options().batch_features)),
    key("billable_tres", Optional, |j| if j.is_placed() { number(j.info.billing) } else { Value::Absent }),
    key("cpu_frequency_governor", Optional, |j| frequency(j, FrequencyPart::Governor)),
    key("cpu_frequency_maximum", Optional, |j| frequency(j, FrequencyPart::Max)),
    key("cpu_frequency_minimum", Optional, |j| frequency(j, FrequencyPart::Min)),
    key("failed_node", Text, failed_node),
    key("flags", Words, |j| flags(j, false)).until(44),
    key("flags", Words, |j| flags(j, true)).since(45),
    key("gres_detail", Tree, |j| {
        Value::Tree(j.info.details.iter().map(|it| it.gres.as_str()).filter(|gres| !gres.is_empty()).collect())
    }),
    key("hold", Flag, |j| Value::Flag(is_held(j))),
    key("job_resources", Tree, |j| resources(j, j.info.select_type.split('_').nth(1).unwrap_or_default())).until(44),
    key("job_resources", Tree, |j| resources(j, &j.info.select_type)).since(45),
    key("job_size_str", Words, node_counts),
    key("job_state", Words, |j| made(j.states().join(","))),
    key("mail_type", Words, |j| words(MAIL_TYPES.map(|(bit, word)| (j.spec.notify.mail_types & bit != 0, word)))),
    key("mail_user", Text, mail_user),
    empty("max_cpus", Set),
    key("max_nodes", Set, |j| number(max_nodes(j))),
    key("memory_per_node", Optional, |j| j.spec.request.mem_per_node_mib.map_or(Value::Absent, Value::Mib)),
    empty("memory_update_delay", Number).since(45),
    empty("memory_update_margin", Number).since(45),
    empty("power/flags", Words).until(44),
    empty("priority_by_partition", Words),
    key("profile", Words, |_| text("NOT_SET")),
    key("selinux_context", Text, |j| text(j.spec.selinux_context())),
    key("shared", Words, shared).until(44),
    empty("shared", Words).since(45),
    key("standard_error", Text, |j| j.expanded_file(Stream::Err)).until(42),
    key("standard_error", Text, |j| j.submitted_file(Stream::Err)).since(43),
    key("standard_input", Text, |j| j.expanded_file(Stream::In)).until(42),
    key("standard_input", Text, |j| j.submitted_file(Stream::In)).since(43),
    key("standard_output", Text, |j| j.expanded_file(Stream::Out)).until(42),
    key("standard_output", Text, |j| j.submitted_file(Stream::Out)).since(43),
    key("state_description", Text, |j| j.reason_detail().map_or(Value::Absent, Value::Text)),
    key("state_reason", Text, |j| text(j.reason_word())),
    key("step_id/job_id", Set, |j| number(j.row.job_id)).since(44),
    empty("step_id/step_het_component", Optional).since(44),
    key("step_id/step_id", Text, |_| text("entire")).since(44),
    key("core_spec", Number, |j| number(j.spec.request.core_spec)),
    key("thread_spec", Number, |j| match j.spec.request.options().thread_spec {
        0 => Value::Number(NO_THREAD_SPEC),
        threads => number(threads),
    }),
    key("time_minimum", Set, |j| number(j.spec.timing.time_min_s / 60)),
];

const MAIL_TYPES: [(u32, &str); 11] = [
    (mail::BEGIN, "BEGIN"),
    (mail::END, "END"),
    (mail::FAIL, "FAIL"),
    (mail::REQUEUE, "REQUEUE"),
    (mail::TIME_LIMIT, "TIME=100%"),
    (mail::TIME_LIMIT_90, "TIME=90%"),
    (mail::TIME_LIMIT_80, "TIME=80%"),
    (mail::TIME_LIMIT_50, "TIME=50%"),
    (mail::STAGE_OUT, "STAGE_OUT"),
    (mail::ARRAY_TASKS, "ARRAY_TASKS"),
    (mail::INVALID_DEPEND, "INVALID_DEPENDENCY"),
];

/// In Slurm's order.
fn flags(job: &Job, has_implicit_max: bool) -> Value<'_> {
    let (request, defaults) = (&job.spec.request, job.spec.defaults.unwrap_or_default());
    let options = request.options();
    let counts_tasks = request.ntasks_set || request.ntasks_per_node != 0;
    words([
        (job.spec.kill_on_invalid_dependency, "KILL_INVALID_DEPENDENCY"),
        (job.spec.outlasts_invalid_dependency, "NO_KILL_INVALID_DEPENDENCY"),
        (options.gres_binding() == GresBinding::Enforced, "GRES_BINDING_ENFORCED"),
        (options.spread_job, "SPREAD_JOB"),
        (options.use_min_nodes, "PREFER_MINIMUM_NODE_COUNT"),
        (request.ntasks_set, "EXACT_TASK_COUNT_REQUESTED"),
        (request.cpus_per_task_set, "EXACT_CPU_COUNT_REQUESTED"),
        (options.gres_binding() == GresBinding::Disabled, "GRES_BINDING_DISABLED"),
        (matches!(job.status().base, JobState::Running | JobState::Suspended), "JOB_WAS_RUNNING"),
        (job.spec.cron, "CRON_JOB"),
        (job.info.names_memory, "EXACT_MEMORY_REQUESTED"),
        (request.external, "EXTERNAL_JOB"),
        (defaults.account, "USING_DEFAULT_ACCOUNT"),
        (defaults.partition, "USING_DEFAULT_PARTITION"),
        (defaults.qos, "USING_DEFAULT_QOS"),
        (defaults.wckey, "USING_DEFAULT_WCKEY"),
        (is_held(job) || !job.info.dependency.is_empty(), "DEPENDENT"),
        (defaults.partition, "PARTITION_ASSIGNED"),
        (options.spread_segments, "SPREAD_SEGMENTS"),
        (options.consolidate_segments, "CONSOLIDATE_SEGMENTS"),
        (has_implicit_max && counts_tasks && request.max_nodes == 0, "JOB_IMPLICIT_MAX_NODES"),
    ])
}

fn shared(job: &Job) -> Value<'_> {
    text(match job.spec.request.sharing() {
        Sharing::Partition => "",
        Sharing::Topo => "topo",
        Sharing::Shared => "oversubscribe",
        Sharing::Exclusive => "none",
        Sharing::User => "user",
    })
}

fn frequency(job: &Job, part: FrequencyPart) -> Value<'_> {
    part.code_in(&job.spec).map_or(Value::Absent, number)
}

fn resources<'a>(job: &'a Job, select_type: &'a str) -> Value<'a> {
    let allocation = Allocation { info: &job.info, select_type, threads_per_core: job.spec.request.threads_per_core };
    if job.is_placed() { Value::Allocation(allocation) } else { Value::Absent }
}
