//! The fields of a job: squeue's columns, and what `scontrol show job` prints.

use muster_dialect::cpu_frequency::CpuFrequency;
use muster_dialect::mail;
use muster_dialect::sluid::sluid;
use muster_dialect::state::JobState;
use muster_proto::durable::{Attempt, EndCause, GresBinding, JobKind, Request, Sharing};

use super::job::Job;
use crate::field::{Columns, Field};
use crate::value::{Value, asked, exit_code, limit, made, number, seconds, text, time};

type Take = fn(&Job) -> Value<'_>;

const fn letter(letter: char, name: &'static str, header: &'static str, take: Take) -> Field<Job> {
    Field::new(Some(letter), name, header, Some(take))
}

const fn name(name: &'static str, header: &'static str, take: Take) -> Field<Job> {
    Field::new(None, name, header, Some(take))
}

/// A field that never has a value in this version.
const fn none(name: &'static str, header: &'static str) -> Field<Job> {
    Field::new(None, name, header, None)
}

/// squeue's columns.
pub const JOBS: Columns<Job> = Columns {
    fields: JOB,
    aliases: &[
        ("gres", "tres-per-node"),
        ("shared", "OverSubscribe"),
        ("tres", "tres-alloc"),
        ("packjobid", "HetJobID"),
        ("packjobidset", "HetJobIDSet"),
        ("packjoboffset", "HetJobOffset"),
    ],
    all: "%a|%b|%c|%d|%e|%f|%g|%h|%i|%j|%k|%l|%m|%n|%o|%p|%q|%r|%t|%u|%v|%w|%x|%y|%z|%A|%B|%C|%D|%E|%F|%G|%H|%I|%J|%K|%L|%M|\
          %N|%O|%P|%Q|%R|%S|%T|%U|%V|%W|%X|%Y|%Z",
};

const JOB: &[Field<Job>] = &[
    letter('a', "Account", "ACCOUNT", |j| text(&j.spec.policy.account)).or("(null)").usual(),
    name("AccrueTime", "ACCRUE_TIME", |j| time(j.row.accrue_ms)),
    name("admin_comment", "ADMIN_COMMENT", |j| text(&j.spec.admin_comment)).or("(null)"),
    name("AllocNodes", "ALLOC_NODES", |j| text(&j.spec.alloc_host)).or(""),
    name("AllocSID", "ALLOC_SID", |j| number(j.spec.alloc_sid)),
    letter('F', "ArrayJobID", "ARRAY_JOB_ID", |j| number(j.array_id())).usual(),
    letter('K', "ArrayTaskID", "ARRAY_TASK_ID", array_task).usual(),
    none("AssocID", "ASSOC_ID"),
    name("BatchFlag", "BATCH_FLAG", |j| Value::Flag(j.spec.kind() == JobKind::Batch)),
    letter('B', "BatchHost", "EXEC_HOST", |j| text(&j.info.batch_host)),
    none("BoardsPerNode", "BOARDS_PER_NODE"),
    none("BurstBuffer", "BURST_BUFFER").or("(null)"),
    none("BurstBufferState", "BURST_BUFFER_STATE"),
    name("Cluster", "CLUSTER", |j| text(&j.cluster)),
    none("ClusterFeature", "CLUSTER_FEATURES").or("(null)"),
    letter('o', "Command", "COMMAND", |j| text(&j.spec.command)).or("(null)"),
    letter('k', "Comment", "COMMENT", |j| text(&j.spec.comment)).or("(null)"),
    name("Container", "CONTAINER", |j| {
        j.spec.exec.task_options.as_ref().map_or(Value::Absent, |it| text(&it.container))
    })
    .or("(null)"),
    none("ContainerID", "CONTAINERID"),
    none("ContainerType", "CONTAINERTYPE"),
    letter('O', "Contiguous", "CONTIGUOUS", |j| Value::Flag(j.spec.request.contiguous)),
    letter('I', "Cores", "CORES_PER_SOCKET", |j| asked(j.spec.request.cores_per_socket)).or("*"),
    letter('X', "CoreSpec", "CORE_SPEC", |j| asked(j.spec.request.core_spec)),
    name("CPUsPerTask", "CPUS_PER_TASK", |j| number(j.spec.request.cpus_per_task.max(1))),
    name("cpus-per-task", "CPUS_PER_TASK", |j| number(j.spec.request.cpus_per_task.max(1))),
    name("cpus-per-tres", "CPUS_PER_TRES", |j| per_gpu(j.spec.request.options().cpus_per_gpu.into())),
    name("CronJob", "CRON_JOB", |j| text(if j.spec.cron { "Yes" } else { "" })).or("No"),
    name("Deadline", "DEADLINE", |j| time(j.spec.timing.deadline_ms)),
    name("DelayBoot", "DELAY_BOOT", |j| seconds(j.spec.timing.delay_boot_s.into())),
    letter('E', "Dependency", "DEPENDENCY", |j| text(&j.info.dependency)).or("(null)"),
    name("DerivedEC", "DERIVED_EC", |j| exit_code(j.row.derived_exit)),
    name("EligibleTime", "ELIGIBLE_TIME", |j| time(j.row.eligible_ms)),
    letter('e', "EndTime", "END_TIME", |j| time(j.end_ms())).usual(),
    letter('x', "ExcNodes", "EXC_NODES", |j| text(&j.spec.request.excluded_nodes)).or(""),
    none("Exclusive", "EXCLUSIVE"),
    name("exit_code", "EXIT_CODE", |j| match shown_attempt(j).map(|it| it.cause()) {
        Some(EndCause::NodeFail) => exit_code(0),
        _ => exit_code(j.row.exit_status),
    }),
    letter('f', "Feature", "FEATURES", |j| text(&j.spec.request.features)).or("(null)"),
    letter('G', "GroupID", "GROUP", |j| number(j.spec.identity.gid)),
    letter('g', "GroupName", "GROUP", |j| text(&j.spec.identity.group_name)).or(""),
    name("HetJobID", "HET_JOB_ID", |j| asked(j.row.het_job_id)),
    name("HetJobIDSet", "HET_JOB_ID_SET", |j| match j.row.het_size {
        0 => Value::Absent,
        size => made(format!("{}-{}", j.row.het_job_id, j.row.het_job_id + size - 1)),
    }),
    name("HetJobOffset", "HET_JOB_OFFSET", |j| match j.row.het_job_id {
        0 => Value::Absent,
        _ => number(j.row.het_offset),
    }),
    letter('i', "JobArrayID", "JOBID", |j| Value::Ranked(j.order(), j.id().into())).usual(),
    letter('A', "JobID", "JOBID", |j| number(j.row.job_id)).usual(),
    name("LastSchedEval", "LAST_SCHED_EVAL", |j| time(j.row.last_sched_ms.max(j.row.submit_ms))),
    letter('W', "Licenses", "LICENSES", |j| text(&j.spec.request.licenses)).or("(null)"),
    none("LicensesAlloc", "LICENSES_ALLOC"),
    none("MaxCPUs", "MAX_CPUS"),
    name("MaxNodes", "MAX_NODES", |j| number(j.spec.request.max_nodes)),
    name("MCSLabel", "MCSLABEL", |j| text(&j.spec.mcs_label)),
    name("mem-per-tres", "MEM_PER_TRES", |j| per_gpu(j.spec.request.mem_per_gres_mib)),
    letter('c', "MinCpus", "MIN_CPUS", |j| number(min_cpus(&j.spec.request))),
    letter('m', "MinMemory", "MIN_MEMORY", |j| {
        Value::Mib(j.spec.request.mem_per_cpu_mib.or(j.spec.request.mem_per_node_mib).unwrap_or(0))
    }),
    name("MinTime", "TIME_MIN", |j| match j.spec.timing.time_min_s {
        0 => Value::Absent,
        least => seconds(least.into()),
    }),
    letter('d', "MinTmpDisk", "MIN_TMP_DISK", |j| Value::Mib(j.spec.request.tmp_disk_mib)),
    letter('j', "Name", "NAME", |j| text(&j.spec.name)).or("").usual(),
    name("Network", "NETWORK", |j| text(&j.spec.network)).or("(null)"),
    letter('y', "Nice", "NICE", |j| number(j.spec.policy.nice)),
    letter('N', "NodeList", "NODELIST", |j| text(&j.info.nodes)).or("").usual(),
    none("NTPerBoard", "NTASKS_PER_BOARD"),
    name("NTPerCore", "NTASKS_PER_CORE", |j| asked(j.spec.request.ntasks_per_core)),
    name("NTPerNode", "NTASKS_PER_NODE", |j| number(j.spec.request.ntasks_per_node)),
    name("NTPerSocket", "NTASKS_PER_SOCKET", |j| asked(j.spec.request.ntasks_per_socket)),
    letter('C', "NumCPUs", "CPUS", |j| number(j.info.num_cpus)).usual(),
    letter('D', "NumNodes", "NODES", |j| number(j.info.num_nodes)).usual(),
    name("NumTasks", "TASKS", |j| asked(j.info.num_tasks)).or("0").usual(),
    none("Origin", "ORIGIN"),
    none("OriginRaw", "ORIGIN_RAW"),
    letter('h', "OverSubscribe", "OVER_SUBSCRIBE", |j| text(sharing(&j.spec.request))),
    letter('P', "Partition", "PARTITION", |j| text(&j.info.effective_partition)).or("").usual(),
    name("PendingTime", "PENDING_TIME", |j| {
        let until = if j.is_pending() { j.now_ms } else { j.start_ms() };
        number(until.saturating_sub(j.row.submit_ms) / 1000)
    }),
    name("PreemptTime", "PREEMPT_TIME", |j| time(shown_attempt(j).map_or(0, |attempt| attempt.preempted_ms))),
    name("Prefer", "PREFER", |j| text(&j.spec.request.options().prefer)).or("(null)"),
    letter('p', "Priority", "PRIORITY", |j| Value::Share(j.row.priority)).usual(),
    letter('Q', "PriorityLong", "PRIORITY", |j| number(j.row.priority)).usual(),
    none("Profile", "PROFILE").or("(null)"),
    letter('q', "QOS", "QOS", |j| text(&j.spec.policy.qos)).or("(null)").usual(),
    letter('r', "Reason", "REASON", |j| text(j.reason())).usual(),
    letter('R', "ReasonList", "NODELIST(REASON)", nodes_or_reason).or("").usual(),
    name("Reboot", "REBOOT", |j| number(j.spec.reboot)),
    letter('n', "ReqNodes", "REQ_NODES", |j| text(&j.spec.request.required_nodes)).or(""),
    name("ReqSwitch", "REQ_SWITCH", |j| asked(j.spec.request.options().switches)).or("0"),
    name("Requeue", "REQUEUE", |j| Value::Flag(j.spec.requeue.unwrap_or(true))),
    letter('v', "Reservation", "RESERVATION", |j| text(j.reservations())).or("(null)"),
    name("ResizeTime", "RESIZE_TIME", |j| time(shown_attempt(j).map_or(0, |attempt| attempt.resized_ms))),
    name("RestartCnt", "RESTART_COUNT", |j| number(j.row.restarts)).usual(),
    none("ResvPort", ""),
    letter('Y', "SchedNodes", "SCHEDNODES", |j| match j.is_pending() {
        true => text(&j.row.estimated_nodes),
        false => Value::Absent,
    })
    .or("(null)"),
    letter('z', "SCT", "S:C:T", |j| {
        let star = |count: u32| if count == 0 { "*".to_owned() } else { count.to_string() };
        let request = &j.spec.request;
        made([request.sockets_per_node, request.cores_per_socket, request.threads_per_core].map(star).join(":"))
    }),
    none("SegmentSize", "SEGMENT_SIZE"),
    none("SelectJobInfo", ""),
    none("SiblingsActive", "ACTIVE_SIBLINGS"),
    none("SiblingsActiveRaw", "ACTIVE_SIBLINGS_RAW"),
    none("SiblingsViable", "VIABLE_SIBLINGS"),
    none("SiblingsViableRaw", "VIALBLE_SIBLINGS_RAW"),
    letter('s', "SLUID", "SLUID", |j| made(sluid(j.row.sluid))).usual(),
    letter('H', "Sockets", "SOCKETS_PER_NODE", |j| asked(j.spec.request.sockets_per_node)).or("*"),
    none("SPerBoard", "SOCKETS_PER_BOARD"),
    letter('S', "StartTime", "START_TIME", |j| time(j.start_ms())).usual(),
    letter('T', "State", "STATE", |j| Value::Ranked(j.status().code().into(), j.status().long().into())).usual(),
    letter('t', "StateCompact", "ST", |j| Value::Ranked(j.status().code().into(), j.status().compact().into())).usual(),
    name("StdErr", "STDERR", Job::std_err),
    name("StdIn", "STDIN", |j| j.std_path(&j.spec.exec.std_in, "/dev/null")),
    name("StdOut", "STDOUT", Job::std_out),
    letter('V', "SubmitTime", "SUBMIT_TIME", |j| time(j.row.submit_ms)).usual(),
    none("system_comment", "SYSTEM_COMMENT").or("(null)"),
    letter('J', "Threads", "THREADS_PER_CORE", |j| asked(j.spec.request.threads_per_core)).or("*"),
    letter('L', "TimeLeft", "TIME_LEFT", Job::time_left).usual(),
    letter('l', "TimeLimit", "TIME_LIMIT", |j| limit(j.info.effective_time_limit_s)).usual(),
    letter('M', "TimeUsed", "TIME", |j| seconds(j.info.run_ms / 1000)).usual(),
    name("tres-alloc", "TRES_ALLOC", |j| text(&j.info.tres)),
    none("tres-bind", "TRES_BIND"),
    none("tres-freq", "TRES_FREQ"),
    name("tres-per-job", "TRES_PER_JOB", |j| text(&j.spec.request.tres_per_job)),
    letter('b', "tres-per-node", "TRES_PER_NODE", |j| text(&j.spec.request.tres_per_node)),
    name("tres-per-socket", "TRES_PER_SOCKET", |j| text(&j.spec.request.tres_per_socket)),
    name("tres-per-task", "TRES_PER_TASK", |j| text(&j.spec.request.tres_per_task)),
    letter('U', "UserID", "UID", |j| number(j.spec.identity.uid)).usual(),
    letter('u', "UserName", "USER", |j| text(&j.spec.identity.user_name)).or("").usual(),
    name("Wait4Switch", "WAIT4SWITCH", |j| seconds(j.spec.request.options().switch_wait_s.into())),
    letter('w', "WCKey", "WCKEY", |j| text(&j.spec.policy.wckey)).or("(null)"),
    letter('Z', "WorkDir", "WORK_DIR", |j| text(&j.spec.exec.work_dir)).or(""),
];

/// Fields that only `scontrol show job` has.
pub(crate) const SHOWN: &[Field<Job>] = &[
    name("ArrayTaskThrottle", "", |j| asked(j.row.array_limit)),
    name("CpuFrequency", "", |j| {
        let asked = j.spec.exec.task_options.as_ref().and_then(|it| CpuFrequency::parse(&it.cpu_frequency).ok());
        asked.map_or(Value::Absent, |asked| made(asked.describe()))
    }),
    name("MailType", "", |j| made(mail::print(j.spec.notify.mail_types))),
    name("MailUser", "", |j| match (j.spec.notify.mail_types, j.spec.notify.mail_user.as_str()) {
        (0, _) => Value::Absent,
        (_, "") => text(&j.spec.identity.user_name),
        (_, user) => text(user),
    }),
    name("GresEnforceBind", "", |j| match j.spec.request.options().gres_binding() {
        GresBinding::Preferred => Value::Absent,
        GresBinding::Enforced => text("Yes"),
        GresBinding::Disabled => text("No"),
    }),
    name("JobGres", "", job_gres),
    name("NtasksPerTRES", "", |j| asked(j.spec.request.options().ntasks_per_gpu)),
    name("SpreadJob", "", |j| text(if j.spec.request.options().spread_job { "Yes" } else { "" })),
    name("MinMemoryCPU", "", |j| j.spec.request.mem_per_cpu_mib.map_or(Value::Absent, Value::Mib)),
    name("NumNodes-range", "", |j| match (j.spec.request.min_nodes, j.spec.request.max_nodes) {
        (least, most) if j.is_pending() && least != 0 && most != 0 => {
            made(format!("{}-{most}", j.info.num_nodes.max(least)))
        }
        _ => number(j.info.num_nodes),
    }),
    // For programs that split at blanks.
    name("Reason-word", "", |j| made(j.reason().replace(' ', "_"))),
    name("PreemptEligibleTime", "", |j| time(j.info.preempt_eligible_ms)),
    name("Scheduler", "", |j| text(if j.row.backfilled { "Backfill" } else { "Main" })),
    name("SecsPreSuspend", "", |j| number(shown_attempt(j).map_or(0, |attempt| before_suspension_ms(attempt) / 1000))),
    name("SuspendTime", "", |j| time(shown_attempt(j).map_or(0, suspend_time_ms))).or("None"),
];

/// The run that a job is in or was in.
fn shown_attempt(job: &Job) -> Option<&muster_proto::durable::Attempt> {
    job.attempt().filter(|_| !job.is_pending())
}

/// `3`; for an array's own record its tasks: `3-20%2`.
fn array_task(job: &Job) -> Value<'_> {
    match (job.row.array_job_id, job.row.array_task) {
        (0, _) => Value::Absent,
        (_, Some(task)) => number(task),
        (_, None) => text(job.info.array_pending.trim_matches(['[', ']'])),
    }
}

/// Where it runs, or why it does not.
fn nodes_or_reason(job: &Job) -> Value<'_> {
    let failed = [JobState::Failed, JobState::Timeout, JobState::Deadline, JobState::OutOfMemory];
    let base = job.status().base;
    if !job.info.completing && (base == JobState::Pending || failed.contains(&base)) {
        return made(format!("({})", job.reason()));
    }
    text(&job.info.nodes)
}

/// The CPUs that each node must have.
fn min_cpus(request: &Request) -> u32 {
    let tasks = if request.overcommit || request.ntasks == 1 { 1 } else { request.ntasks_per_node.max(1) };
    request.min_cpus_per_node.max(tasks.saturating_mul(request.cpus_per_task.max(1)))
}

fn per_gpu(amount: u64) -> Value<'static> {
    if amount == 0 { Value::Absent } else { made(format!("gres:gpu:{amount}")) }
}

/// `gpu:a100:4`: what it has on all nodes together.
fn job_gres(job: &Job) -> Value<'_> {
    let mut counts = std::collections::BTreeMap::new();
    for gres in shown_attempt(job).iter().flat_map(|it| &it.allocation).flat_map(|it| &it.nodes).flat_map(|it| &it.gres)
    {
        *counts.entry(format!("{}:{}", gres.name, gres.r#type)).or_insert(0) += gres.count;
    }
    let items: Vec<_> = counts.iter().map(|(kind, count)| format!("{}:{count}", kind.trim_end_matches(':'))).collect();
    if items.is_empty() { Value::Absent } else { made(items.join(",")) }
}

fn sharing(request: &Request) -> &'static str {
    match request.sharing() {
        Sharing::Exclusive => "NO",
        Sharing::User => "USER",
        Sharing::Shared => "YES",
        Sharing::Partition => "OK",
    }
}

/// When it was last suspended or resumed; 0: never.
fn suspend_time_ms(attempt: &Attempt) -> u64 {
    attempt.suspended_since_ms.max(attempt.resumed_ms)
}

/// Its run time until then.
fn before_suspension_ms(attempt: &Attempt) -> u64 {
    if attempt.start_ms == 0 {
        0
    } else {
        suspend_time_ms(attempt).saturating_sub(attempt.start_ms + attempt.suspended_ms)
    }
}
