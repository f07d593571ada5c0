//! One view of a job, whichever store has it: its facts, and all its tasks, components and attempts.

use std::collections::BTreeMap;

use muster_dialect::exit_code::ExitCode;

use muster_dialect::time::UNLIMITED_S;
use muster_proto::durable::{HoldKind, JobKind, TaskRange};
use schemars::JsonSchema;
use serde::Serialize;

use super::job_records::JobRecords;
use super::job_rows::all_gpus;
use crate::records::Job;
use crate::request::ranges;

/// A job, a whole array, or a heterogeneous job. For the last two, the facts are those of the first member.
#[derive(Serialize, JsonSchema)]
pub struct JobView {
    /// job, array or heterogeneous.
    kind: &'static str,
    /// An array or a heterogeneous job is COMPLETED only if all of its members are.
    state: &'static str,
    /// The number of members in each state.
    counts: BTreeMap<&'static str, u64>,
    /// The array or heterogeneous job that this job is a member of.
    member_of: Option<u32>,
    facts: Facts,
    /// What to submit in order to repeat it, by the names of a job description. Defaults of the site are left out.
    request: BTreeMap<&'static str, String>,
    /// The job itself, or its tasks or components.
    jobs: Vec<Member>,
    /// The attempts of a single job before its newest one.
    earlier_attempts: Vec<Member>,
}

/// Empty texts and null do not apply, or are not known.
#[derive(Serialize, JsonSchema)]
struct Facts {
    name: String,
    user: String,
    account: String,
    partition: String,
    qos: String,
    is_batch: bool,
    is_held: bool,
    priority: Option<u32>,
    /// A host list.
    nodes: String,
    planned_nodes: String,
    requested: String,
    allocated: String,
    /// What it has or had, or else what it requests. `AccountingStorageTRES` need not name them.
    gpus: u64,
    /// As `squeue` prints it for `%b`.
    gres_per_node: String,
    constraints: String,
    dependency: String,
    licenses: String,
    reservation: String,
    comment: String,
    admin_comment: String,
    failed_node: String,
    command: String,
    directory: String,
    output: Option<String>,
    error_output: Option<String>,
    submit_line: String,
    /// Null: unlimited.
    time_limit_s: Option<u32>,
    submit_ms: u64,
    restarts: u32,
}

/// One attempt of a job, task or component.
#[derive(Serialize, JsonSchema)]
struct Member {
    /// Its place in the order of the members.
    position: usize,
    /// As squeue prints it.
    id: String,
    state: &'static str,
    reason: String,
    nodes: String,
    start_ms: Option<u64>,
    end_ms: Option<u64>,
    elapsed_s: u64,
    /// CODE:SIGNAL
    exit_code: Option<String>,
}

impl From<&JobRecords> for JobView {
    fn from(records: &JobRecords) -> Self {
        let first = records.first();
        let kind = match (records.is_group(), records.is_array()) {
            (false, _) => "job",
            (true, true) => "array",
            (true, false) => "heterogeneous",
        };
        let parent = first.row.array_job_id.max(first.row.het_job_id);
        let earlier = if records.is_group() { &[][..] } else { &records.earlier };
        Self {
            kind,
            state: records.state(),
            counts: records.counts(),
            member_of: (parent != 0 && !records.is_group()).then_some(parent),
            facts: Facts { is_held: records.members().iter().any(is_held), ..facts(first, kind == "array") },
            request: request(first, tasks(records, |_| true)),
            jobs: records.members().iter().enumerate().map(member).collect(),
            earlier_attempts: earlier.iter().enumerate().map(member).collect(),
        }
    }
}

fn facts(job: &Job, is_array: bool) -> Facts {
    let (spec, info) = (&job.spec, &job.info);
    let unless_array = |text: &str| if is_array { String::new() } else { text.to_owned() };
    Facts {
        name: spec.name.clone(),
        user: spec.identity.user_name.clone(),
        account: spec.policy.account.clone(),
        partition: info.effective_partition.clone(),
        qos: spec.policy.qos.clone(),
        is_batch: spec.kind() == JobKind::Batch,
        is_held: is_held(job),
        priority: job.is_pending().then_some(job.row.priority),
        nodes: unless_array(&info.nodes),
        planned_nodes: if job.is_pending() { job.row.estimated_nodes.clone() } else { String::new() },
        requested: info.requested.as_ref().map(|it| it.tres.clone()).unwrap_or_default(),
        allocated: unless_array(if job.is_placed() { &info.tres } else { "" }),
        gpus: all_gpus(job),
        gres_per_node: job.spec.request.tres_per_node.replace("gres:", "gres/"),
        constraints: spec.request.features.clone(),
        dependency: if info.dependency.is_empty() { spec.dependency_text.clone() } else { info.dependency.clone() },
        licenses: spec.request.licenses.clone(),
        reservation: job.reservations().to_owned(),
        comment: spec.comment.clone(),
        admin_comment: spec.admin_comment.clone(),
        failed_node: unless_array(job.attempt().map_or("", |attempt| &attempt.failed_node)),
        command: spec.command.clone(),
        directory: spec.exec.work_dir.clone(),
        output: if is_array { job.output_pattern() } else { job.output_path() },
        error_output: if is_array { None } else { job.error_path() },
        submit_line: spec.submit_line.clone(),
        time_limit_s: (info.effective_time_limit_s != UNLIMITED_S).then_some(info.effective_time_limit_s),
        submit_ms: job.row.submit_ms,
        restarts: if is_array { 0 } else { job.row.restarts },
    }
}

fn is_held(job: &Job) -> bool {
    job.is_pending() && job.row.hold() != HoldKind::None
}

fn member((position, job): (usize, &Job)) -> Member {
    let is_over = job.status().base.is_finished() || job.is_requeued_run();
    let has_run = job.is_placed() && (is_over || !job.is_pending());
    Member {
        position,
        id: job.id(),
        state: if job.is_requeued_run() { "REQUEUED" } else { job.status().long() },
        reason: if job.is_pending() && !is_over { job.reason().into_owned() } else { String::new() },
        nodes: job.info.nodes.clone(),
        start_ms: has_run.then(|| job.start_ms()),
        end_ms: is_over.then_some(job.row.end_ms),
        elapsed_s: job.info.run_ms / 1_000,
        exit_code: job
            .status()
            .base
            .is_finished()
            .then(|| ExitCode::from_wait_status(job.row.exit_status.cast_signed()).to_string()),
    }
}

/// The value of `--array`. The history does not keep it, so it is made from the records of the tasks.
pub(super) fn tasks(records: &JobRecords, is_wanted: fn(&Job) -> bool) -> String {
    let Some(array) = &records.first().spec.array else { return String::new() };
    let mut ids = Vec::new();
    for job in records.members().iter().filter(|job| is_wanted(job)) {
        let waiting = job.row.pending_tasks.iter().flat_map(|it| (it.first..=it.last).step_by(it.step.max(1) as usize));
        ids.extend(waiting.chain(job.row.array_task));
    }
    ids.sort_unstable();
    let text = |range: &TaskRange| match range.count() {
        2 if range.step > 1 => format!("{},{}", range.first, range.last),
        _ => range.to_string(),
    };
    let list = ranges(&ids).iter().map(text).collect::<Vec<_>>().join(",");
    if array.max_running == 0 || !records.is_group() { list } else { format!("{list}%{}", array.max_running) }
}

fn request(job: &Job, array: String) -> BTreeMap<&'static str, String> {
    let (spec, request) = (&job.spec, &job.spec.request);
    let defaults = spec.defaults.unwrap_or_default();
    let given = |is_given: bool, value: &dyn ToString| if is_given { value.to_string() } else { String::new() };
    let memory = |mib: Option<u64>| given(job.info.names_memory && mib.is_some(), &mib.unwrap_or(0));
    let gres = |list: &str| list.replace("gres:", "gres/");
    let limit_s = spec.timing.time_limit_s.filter(|seconds| *seconds != UNLIMITED_S && !defaults.time_limit);
    let nodes = match (request.min_nodes, request.max_nodes) {
        (least, most) if most > least => format!("{least}-{most}"),
        (least, most) => given(least > 1 || most != 0, &least),
    };
    let all = [
        ("name", spec.name.clone()),
        ("current_working_directory", spec.exec.work_dir.clone()),
        ("partition", given(!defaults.partition, &spec.policy.partitions)),
        ("account", given(!defaults.account, &spec.policy.account)),
        ("qos", given(!defaults.qos, &spec.policy.qos)),
        ("reservation", spec.policy.reservation.clone()),
        ("nodes", nodes),
        ("tasks", given(request.ntasks_set, &request.ntasks)),
        ("tasks_per_node", given(request.ntasks_per_node != 0, &request.ntasks_per_node)),
        ("cpus_per_task", given(request.cpus_per_task_set, &request.cpus_per_task)),
        ("memory_per_node", memory(request.mem_per_node_mib)),
        ("memory_per_cpu", memory(request.mem_per_cpu_mib)),
        ("time_limit", given(limit_s.is_some(), &limit_s.unwrap_or(0).div_ceil(60))),
        ("tres_per_node", gres(&request.tres_per_node)),
        ("tres_per_job", gres(&request.tres_per_job)),
        ("tres_per_task", gres(&request.tres_per_task)),
        ("constraints", request.features.clone()),
        ("licenses", request.licenses.clone()),
        ("standard_output", spec.exec.std_out.clone()),
        ("standard_error", spec.exec.std_err.clone()),
        ("array", array),
    ];
    all.into_iter().filter(|(_, value)| !value.is_empty()).collect()
}
