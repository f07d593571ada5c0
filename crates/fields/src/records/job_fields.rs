//! The fields of a job. One row says where a field stands in squeue, `scontrol show job`, sacct, their JSON and Lua.

use muster_dialect::cpu_frequency::CpuFrequency;
use muster_dialect::mail;
use muster_dialect::sluid::sluid;
use muster_proto::durable::{GresBinding, JobKind};

use super::job::Job;
use super::job_files::Stream;
use super::job_values::{
    array_task, before_suspension_ms, exclusive, exit_status, gres, het_offset, job_gres, min_cpus, node_range,
    nodes_or_reason, oversubscribe, per_gpu, per_task, requested_licenses, requested_qos, shape, suspend_time_ms,
    tres_bind,
};
use crate::field::{Columns, Field, InHistory, InScripts};
use crate::key::Shape::{Bound, Exit, Flag, Number, Optional, Set, Text};
use crate::key::{Key, Shape};
use crate::value::{Value, asked, exit_code, limit, made, number, seconds, sorted_hosts, text, time};

pub(super) type Take = fn(&Job) -> Value<'_>;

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

impl Field<Job> {
    /// Its name and width in sacct.
    const fn history(mut self, name: &'static str, width: usize) -> Self {
        self.history = Some(InHistory { name, width, json: None });
        self
    }

    /// Its names in `job_rec` of Lua, where it is nil without a value.
    const fn lua_text(mut self, names: &'static [&'static str]) -> Self {
        self.scripts = InScripts { names, is_number: false };
        self
    }

    /// Its names in `job_rec` of Lua, where it is 0 without a value.
    const fn lua_number(mut self, names: &'static [&'static str]) -> Self {
        self.scripts = InScripts { names, is_number: true };
        self
    }

    /// Its place in the JSON of sacct, from version `since` on.
    const fn history_json(mut self, path: &'static str, shape: Shape, since: u8) -> Self {
        let mut key = Key::new(path, shape);
        key.since = since;
        self.history.as_mut().expect("`history` comes first").json = Some(key);
        self
    }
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
    all: "%a|%b|%c|%d|%e|%f|%g|%h|%i|%j|%k|%l|%m|%n|%o|%p|%q|%r|%s|%t|%u|%v|%w|%x|%y|%z|%A|%B|%C|%D|%E|%F|%G|%H|%I|%J|%K|%L|\
          %M|%N|%O|%P|%Q|%R|%S|%T|%U|%V|%W|%X|%Y|%Z",
};

const JOB: &[Field<Job>] = &[
    letter('a', "Account", "ACCOUNT", |j| text(&j.spec.policy.account))
        .lua_text(&["account"])
        .or("(null)")
        .usual()
        .json("account", Text),
    name("AccrueTime", "ACCRUE_TIME", |j| time(j.row.accrue_ms)).json("accrue_time", Set),
    name("admin_comment", "ADMIN_COMMENT", |j| text(&j.spec.admin_comment))
        .lua_text(&["admin_comment"])
        .or("(null)")
        .json("admin_comment", Text)
        .history("AdminComment", 15)
        .history_json("comment/administrator", Text, 0),
    name("AllocNodes", "ALLOC_NODES", |j| text(&j.spec.alloc_host))
        .lua_text(&["alloc_node"])
        .or("")
        .json("allocating_node", Text),
    name("AllocSID", "ALLOC_SID", |j| number(j.spec.alloc_sid)),
    letter('F', "ArrayJobID", "ARRAY_JOB_ID", |j| number(j.array_id())).usual(),
    letter('K', "ArrayTaskID", "ARRAY_TASK_ID", array_task).usual(),
    name("AssocID", "ASSOC_ID", |j| number(j.row.association)).json("association_id", Number),
    name("BatchFlag", "BATCH_FLAG", |j| Value::Flag(j.spec.kind() == JobKind::Batch)).json("batch_flag", Flag),
    letter('B', "BatchHost", "EXEC_HOST", |j| text(&j.info.batch_host))
        .lua_text(&["batch_host"])
        .or("n/a")
        .json("batch_host", Text),
    none("BoardsPerNode", "BOARDS_PER_NODE").or("0"),
    name("BurstBuffer", "BURST_BUFFER", |j| text(j.spec.buffer_directives()))
        .lua_text(&["burst_buffer"])
        .or("(null)")
        .json("burst_buffer", Text),
    name("BurstBufferState", "BURST_BUFFER_STATE", |j| text(j.buffer_state())).json("burst_buffer_state", Text),
    name("Cluster", "CLUSTER", |j| text(&j.cluster)).json("cluster", Text),
    none("ClusterFeature", "CLUSTER_FEATURES").or("(null)").json("cluster_features", Text),
    letter('o', "Command", "COMMAND", |j| text(&j.spec.command)).or("(null)").json("command", Text),
    letter('k', "Comment", "COMMENT", |j| text(&j.spec.comment))
        .lua_text(&["comment"])
        .or("(null)")
        .json("comment", Text)
        .history("Comment", 14)
        .history_json("comment/job", Text, 0),
    name("Container", "CONTAINER", |j| text(j.spec.exec.task_options.as_ref().map_or("", |it| &it.container)))
        .lua_text(&["container"])
        .or("(null)")
        .json("container", Text)
        .history("Container", 19)
        .history_json("container", Text, 0),
    none("ContainerID", "CONTAINERID").json("container_id", Text),
    none("ContainerType", "CONTAINERTYPE").json("container_type", Text).since(45),
    letter('O', "Contiguous", "CONTIGUOUS", |j| Value::Flag(j.spec.request.contiguous)).json("contiguous", Flag),
    letter('I', "Cores", "CORES_PER_SOCKET", |j| asked(j.spec.request.cores_per_socket))
        .or("*")
        .json("cores_per_socket", Optional),
    letter('X', "CoreSpec", "CORE_SPEC", |j| match j.spec.request.options().thread_spec {
        0 => j.spec.request.spec_cores().map_or(Value::Absent, number),
        threads => made(format!("{threads} Threads")),
    }),
    name("CPUsPerTask", "CPUS_PER_TASK", |j| number(j.spec.request.cpus_per_task.max(1)))
        .json("cpus_per_task", Optional),
    name("cpus-per-task", "CPUS_PER_TASK", |j| number(j.spec.request.cpus_per_task.max(1))),
    name("cpus-per-tres", "CPUS_PER_TRES", |j| per_gpu(j.spec.request.options().cpus_per_gpu.into()))
        .lua_text(&["cpus_per_tres"])
        .json("cpus_per_tres", Text)
        .shown("CpusPerTres"),
    name("CronJob", "CRON_JOB", |j| text(if j.spec.cron { "Yes" } else { "" })).or("No"),
    name("Deadline", "DEADLINE", |j| time(j.spec.timing.deadline_ms)).json("deadline", Set),
    name("DelayBoot", "DELAY_BOOT", |j| seconds(j.spec.timing.delay_boot_s.into()))
        .lua_number(&["delay_boot"])
        .json("delay_boot", Set),
    letter('E', "Dependency", "DEPENDENCY", |j| text(&j.info.dependency))
        .lua_text(&["curr_dependency", "orig_dependency"])
        .or("(null)")
        .json("dependency", Text),
    name("DerivedEC", "DERIVED_EC", |j| exit_code(j.row.derived_exit))
        .json("derived_exit_code", Exit)
        .history("DerivedExitCode", 15)
        .history_json("derived_exit_code", Exit, 0),
    name("EligibleTime", "ELIGIBLE_TIME", |j| time(if j.waits_for_tasks() { 0 } else { j.eligible_ms() }))
        .json("eligible_time", Set),
    letter('e', "EndTime", "END_TIME", |j| time(j.end_ms())).lua_number(&["end_time"]).usual().json("end_time", Set),
    letter('x', "ExcNodes", "EXC_NODES", |j| sorted_hosts(&j.spec.request.excluded_nodes))
        .or("")
        .json("excluded_nodes", Text),
    name("Exclusive", "EXCLUSIVE", exclusive).history("Exclusive", 14).history_json("exclusive", Text, 45),
    name("exit_code", "EXIT_CODE", exit_status).json("exit_code", Exit),
    letter('f', "Feature", "FEATURES", |j| text(&j.spec.request.features))
        .lua_text(&["features"])
        .or("(null)")
        .json("features", Text)
        .history("Constraints", 19)
        .history_json("constraints", Text, 0),
    letter('G', "GroupID", "GROUP", |j| number(j.spec.identity.gid))
        .lua_number(&["group_id"])
        .json("group_id", Number)
        .history("GID", 6),
    letter('g', "GroupName", "GROUP", |j| text(&j.spec.identity.group_name))
        .or("")
        .json("group_name", Text)
        .history("Group", 9)
        .history_json("group", Text, 0),
    name("HetJobID", "HET_JOB_ID", |j| asked(j.row.het_job_id))
        .lua_number(&["het_job_id", "pack_job_id"])
        .json("het_job_id", Set),
    name("HetJobIDSet", "HET_JOB_ID_SET", |j| match j.row.het_size {
        0 => Value::Absent,
        size => made(format!("{}-{}", j.row.het_job_id, j.row.het_job_id + size - 1)),
    })
    .json("het_job_id_set", Text),
    name("HetJobOffset", "HET_JOB_OFFSET", het_offset)
        .lua_number(&["het_job_offset", "pack_job_offset"])
        .json("het_job_offset", Set),
    letter('i', "JobArrayID", "JOBID", |j| Value::Ranked(j.order(), j.id().into())).usual(),
    letter('A', "JobID", "JOBID", |j| number(j.row.job_id)).lua_number(&["job_id"]).usual().json("job_id", Number),
    name("LastSchedEval", "LAST_SCHED_EVAL", |j| time(j.row.last_sched_ms.max(j.row.submit_ms)))
        .json("last_sched_evaluation", Set),
    letter('W', "Licenses", "LICENSES", |j| text(requested_licenses(j)))
        .lua_text(&["licenses"])
        .or("(null)")
        .json("licenses", Text)
        .history("Licenses", 10)
        .history_json("licenses", Text, 0),
    name("LicensesAlloc", "LICENSES_ALLOC", |j| text(if j.is_placed() { &j.spec.request.licenses } else { "" }))
        .or("(null)")
        .json("licenses_allocated", Text)
        .since(43),
    name("MaxCPUs", "MAX_CPUS", |j| number(j.info.num_cpus)),
    name("MaxNodes", "MAX_NODES", |j| number(j.spec.request.max_nodes.max(j.info.num_nodes))),
    name("MCSLabel", "MCSLABEL", |j| text(&j.spec.mcs_label))
        .lua_text(&["mcs_label"])
        .json("mcs_label", Text)
        .history("McsLabel", 12)
        .history_json("mcs/label", Text, 0),
    name("mem-per-tres", "MEM_PER_TRES", |j| per_gpu(j.spec.request.mem_per_gres_mib))
        .lua_text(&["mem_per_tres"])
        .json("memory_per_tres", Text)
        .shown("MemPerTres"),
    letter('c', "MinCpus", "MIN_CPUS", |j| number(min_cpus(&j.spec.request)))
        .lua_number(&["pn_min_cpus"])
        .json("minimum_cpus_per_node", Optional),
    letter('m', "MinMemory", "MIN_MEMORY", |j| {
        Value::Mib(j.spec.request.mem_per_cpu_mib.or(j.spec.request.mem_per_node_mib).unwrap_or(0))
    }),
    name("MinTime", "TIME_MIN", |j| match j.spec.timing.time_min_s {
        0 => Value::Absent,
        least => seconds(least.into()),
    }),
    letter('d', "MinTmpDisk", "MIN_TMP_DISK", |j| Value::Mib(j.spec.request.tmp_disk_mib))
        .json("minimum_tmp_disk_per_node", Set),
    letter('j', "Name", "NAME", |j| text(&j.spec.name)).lua_text(&["name"]).or("").usual().json("name", Text),
    name("Network", "NETWORK", |j| text(&j.spec.network)).or("(null)").json("network", Text),
    letter('y', "Nice", "NICE", |j| number(j.spec.policy.nice)).json("nice", Number),
    letter('N', "NodeList", "NODELIST", |j| sorted_hosts(&j.info.nodes)).lua_text(&["nodes"]).or("").usual(),
    none("NTPerBoard", "NTASKS_PER_BOARD").or("0").json("tasks_per_board", Set),
    name("NTPerCore", "NTASKS_PER_CORE", |j| asked(j.spec.request.ntasks_per_core)).json("tasks_per_core", Bound),
    name("NTPerNode", "NTASKS_PER_NODE", |j| number(j.spec.request.ntasks_per_node)).json("tasks_per_node", Set),
    name("NTPerSocket", "NTASKS_PER_SOCKET", |j| asked(j.spec.request.ntasks_per_socket))
        .json("tasks_per_socket", Bound),
    letter('C', "NumCPUs", "CPUS", |j| number(j.info.num_cpus))
        .lua_number(&["min_cpus"])
        .usual()
        .json("cpus", Optional),
    letter('D', "NumNodes", "NODES", |j| number(j.info.num_nodes)).usual().json("node_count", Optional),
    name("NumTasks", "TASKS", |j| asked(j.info.num_tasks)).or("0").usual().json("tasks", Optional),
    none("Origin", "ORIGIN").json("federation_origin", Text),
    none("OriginRaw", "ORIGIN_RAW"),
    letter('h', "OverSubscribe", "OVER_SUBSCRIBE", oversubscribe).history("OverSubscribe", 14).history_json(
        "oversubscribe",
        Text,
        45,
    ),
    letter('P', "Partition", "PARTITION", |j| text(&j.info.effective_partition))
        .lua_text(&["partition"])
        .or("")
        .usual()
        .json("partition", Text)
        .history("Partition", 10)
        .history_json("partition", Text, 0),
    name("PendingTime", "PENDING_TIME", |j| {
        let until = if j.is_pending() { j.now_ms } else { j.start_ms() };
        number(until.saturating_sub(j.row.submit_ms) / 1000)
    }),
    name("PreemptTime", "PREEMPT_TIME", |j| time(j.shown_attempt().map_or(0, |it| it.preempted_ms)))
        .json("preempt_time", Set),
    name("Prefer", "PREFER", |j| text(&j.spec.request.options().prefer)).or("(null)").json("prefer", Text),
    letter('p', "Priority", "PRIORITY", |j| Value::Share(j.row.priority)).usual(),
    letter('Q', "PriorityLong", "PRIORITY", |j| number(j.row.priority))
        .lua_number(&["priority"])
        .usual()
        .json("priority", Set)
        .history("Priority", 10)
        .history_json("priority", Set, 0),
    none("Profile", "PROFILE").or("NotSet"),
    letter('q', "QOS", "QOS", |j| text(if j.is_pending() { requested_qos(j) } else { &j.spec.policy.qos }))
        .lua_text(&["qos"])
        .or("(null)")
        .usual()
        .json("qos", Text)
        .history("QOS", 10)
        .history_json("qos", Text, 0),
    letter('r', "Reason", "REASON", |j| Value::Text(j.reason())).usual(),
    letter('R', "ReasonList", "NODELIST(REASON)", nodes_or_reason).or("").usual(),
    name("Reboot", "REBOOT", |j| number(j.spec.reboot)).lua_number(&["reboot"]).json("reboot", Flag),
    letter('n', "ReqNodes", "REQ_NODES", |j| sorted_hosts(&j.spec.request.required_nodes))
        .or("")
        .json("required_nodes", Text),
    name("ReqSwitch", "REQ_SWITCH", |j| asked(j.spec.request.options().switches))
        .lua_number(&["req_switch"])
        .or("0")
        .json("required_switches", Number),
    name("Requeue", "REQUEUE", |j| Value::Flag(j.spec.requeue.unwrap_or(true))).json("requeue", Flag),
    letter('v', "Reservation", "RESERVATION", |j| text(j.reservations()))
        .lua_text(&["resv_name"])
        .or("(null)")
        .json("resv_name", Text),
    name("ResizeTime", "RESIZE_TIME", |j| time(j.shown_attempt().map_or(0, |it| it.resized_ms)))
        .json("resize_time", Set),
    name("RestartCnt", "RESTART_COUNT", |j| number(j.row.restarts))
        .lua_number(&["restart_cnt"])
        .usual()
        .json("restart_cnt", Number)
        .history("Restarts", 8)
        .history_json("restart_cnt", Number, 0),
    none("ResvPort", ""),
    letter('Y', "SchedNodes", "SCHEDNODES", |j| sorted_hosts(if j.is_pending() { &j.row.estimated_nodes } else { "" }))
        .or("(null)")
        .json("scheduled_nodes", Text),
    letter('z', "SCT", "S:C:T", shape),
    name("SegmentSize", "SEGMENT_SIZE", |j| asked(j.spec.segment_size()))
        .lua_number(&["segment_size"])
        .json("segment_size", Number)
        .since(43)
        .history("SegmentSize", 11)
        .history_json("segment_size", Number, 43),
    none("SelectJobInfo", ""),
    none("SiblingsActive", "ACTIVE_SIBLINGS").json("federation_siblings_active", Text),
    none("SiblingsActiveRaw", "ACTIVE_SIBLINGS_RAW"),
    none("SiblingsViable", "VIABLE_SIBLINGS").json("federation_siblings_viable", Text),
    none("SiblingsViableRaw", "VIALBLE_SIBLINGS_RAW"),
    letter('s', "SLUID", "SLUID", |j| made(sluid(j.row.sluid)))
        .lua_text(&["original_sluid", "sluid"])
        .usual()
        .json("step_id/sluid", Text)
        .since(44),
    letter('H', "Sockets", "SOCKETS_PER_NODE", |j| asked(j.spec.request.sockets_per_node))
        .or("*")
        .json("sockets_per_node", Optional),
    none("SPerBoard", "SOCKETS_PER_BOARD").or("0").json("sockets_per_board", Number),
    letter('S', "StartTime", "START_TIME", |j| time(j.start_ms()))
        .lua_number(&["start_time"])
        .usual()
        .json("start_time", Set),
    letter('T', "State", "STATE", |j| Value::Text(j.status().long().into())).usual(),
    letter('t', "StateCompact", "ST", |j| Value::Text(j.status().compact().into())).usual(),
    name("StdErr", "STDERR", |j| j.file(Stream::Err)).or("(null)"),
    name("StdIn", "STDIN", |j| j.file(Stream::In)).lua_text(&["std_in"]),
    name("StdOut", "STDOUT", |j| j.file(Stream::Out)).lua_text(&["std_out"]),
    letter('V', "SubmitTime", "SUBMIT_TIME", |j| time(j.row.submit_ms))
        .lua_number(&["submit_time"])
        .usual()
        .json("submit_time", Set),
    name("system_comment", "SYSTEM_COMMENT", super::job_values::system_comment)
        .or("(null)")
        .json("system_comment", Text)
        .history("SystemComment", 15)
        .history_json("comment/system", Text, 0),
    letter('J', "Threads", "THREADS_PER_CORE", |j| asked(j.spec.request.threads_per_core))
        .or("*")
        .json("threads_per_core", Optional),
    letter('L', "TimeLeft", "TIME_LEFT", Job::time_left).usual(),
    letter('l', "TimeLimit", "TIME_LIMIT", |j| limit(j.info.effective_time_limit_s))
        .usual()
        .json("time_limit", Optional),
    letter('M', "TimeUsed", "TIME", |j| seconds(j.info.run_ms / 1000)).usual(),
    name("tres-alloc", "TRES_ALLOC", |j| text(&j.info.tres)),
    name("tres-bind", "TRES_BIND", tres_bind).lua_text(&["tres_bind"]).json("tres_bind", Text).shown("TresBind"),
    name("tres-freq", "TRES_FREQ", |j| match j.spec.tuning.as_ref().map_or("", |it| &it.gpu_frequency) {
        "" => Value::Absent,
        given => made(format!("gpu:{given}")),
    })
    .lua_text(&["tres_freq"])
    .json("tres_freq", Text)
    .shown("TresFreq"),
    name("tres-per-job", "TRES_PER_JOB", |j| gres(&j.spec.request.tres_per_job))
        .lua_text(&["tres_per_job"])
        .json("tres_per_job", Text)
        .shown("TresPerJob"),
    letter('b', "tres-per-node", "TRES_PER_NODE", |j| gres(&j.spec.request.tres_per_node))
        .lua_text(&["gres", "tres_per_node"])
        .json("tres_per_node", Text)
        .shown("TresPerNode"),
    name("tres-per-socket", "TRES_PER_SOCKET", |j| gres(&j.spec.request.tres_per_socket))
        .lua_text(&["tres_per_socket"])
        .json("tres_per_socket", Text)
        .shown("TresPerSocket"),
    name("tres-per-task", "TRES_PER_TASK", per_task)
        .lua_text(&["tres_per_task"])
        .json("tres_per_task", Text)
        .shown("TresPerTask"),
    letter('U', "UserID", "UID", |j| number(j.spec.identity.uid))
        .lua_number(&["user_id"])
        .usual()
        .json("user_id", Number)
        .history("UID", 6),
    letter('u', "UserName", "USER", |j| text(&j.spec.identity.user_name))
        .lua_text(&["user_name"])
        .or("")
        .usual()
        .json("user_name", Text)
        .history("User", 9)
        .history_json("user", Text, 0),
    name("Wait4Switch", "WAIT4SWITCH", |j| seconds(j.spec.request.options().switch_wait_s.into()))
        .json("maximum_switch_wait_time", Number),
    letter('w', "WCKey", "WCKEY", |j| text(&j.spec.policy.wckey))
        .lua_text(&["wckey"])
        .or("(null)")
        .json("wckey", Text)
        .history("WCKey", 10)
        .history_json("wckey/wckey", Text, 0),
    letter('Z', "WorkDir", "WORK_DIR", |j| text(&j.spec.exec.work_dir))
        .lua_text(&["work_dir"])
        .or("")
        .json("current_working_directory", Text)
        .history("WorkDir", 20)
        .history_json("working_directory", Text, 0),
];

/// Fields that squeue has no column for.
pub(crate) const OTHERS: &[Field<Job>] = &[
    // As in Slurm, JSON has the nodes in the order of the allocation.
    name("", "", |j| text(&j.info.nodes)).json("nodes", Text),
    name("AllocTRES", "", |j| text(if j.is_placed() { &j.info.tres } else { "" }))
        .or("(null)")
        .json("tres_alloc_str", Text),
    name("ArrayTaskThrottle", "", |j| asked(j.row.array_limit)).json("array_max_tasks", Set),
    name("CpuFrequency", "", |j| {
        let asked = j.spec.exec.task_options.as_ref().and_then(|it| CpuFrequency::parse(&it.cpu_frequency).ok());
        asked.map_or(Value::Absent, |asked| made(asked.describe()))
    }),
    name("Extra", "", |j| text(&j.spec.extra)).json("extra", Text).history("Extra", 14).history_json("extra", Text, 0),
    name("Flags", "", |j| {
        let options = j.spec.request.options();
        let flags = [
            (options.gres_binding() == GresBinding::Enforced, "GresEnforceBind=Yes"),
            (options.gres_binding() == GresBinding::Disabled, "GresEnforceBind=No"),
            (j.spec.kill_on_invalid_dependency, "KillOnInvalidDependent=Yes"),
            (j.spec.outlasts_invalid_dependency, "KillOnInvalidDependent=No"),
            (options.spread_job, "SpreadJob=Yes"),
        ];
        made(flags.into_iter().filter_map(|(holds, flag)| holds.then_some(flag)).collect::<Vec<_>>().join(" "))
    }),
    name("SegmentFlags", "", |j| {
        let options = j.spec.request.options();
        let flags = [
            (options.spread_segments, "SpreadSegments=Yes"),
            (options.consolidate_segments, "ConsolidateSegments=Yes"),
        ];
        let shown = flags.into_iter().filter(|(holds, _)| *holds && j.spec.segment_size() != 0);
        made(shown.map(|(_, flag)| flag).collect::<Vec<_>>().join(" "))
    }),
    name("JobGres", "", job_gres),
    name("MailType", "", |j| made(mail::print(j.spec.notify.mail_types))),
    name("MailUser", "", |j| if j.spec.notify.mail_types == 0 { Value::Absent } else { mail_user(j) }),
    name("MinMemoryCPU", "", |j| j.spec.request.mem_per_cpu_mib.map_or(Value::Absent, Value::Mib))
        .json("memory_per_cpu", Optional),
    name("MinMemoryTRES", "", |j| {
        Some(j.spec.request.mem_per_gres_mib).filter(|mib| *mib != 0).map_or(Value::Absent, Value::Mib)
    }),
    name("NtasksPerTRES", "", |j| asked(j.spec.request.options().ntasks_per_gpu))
        .json("tasks_per_tres", Set)
        .shown("NtasksPerTRES"),
    name("NumNodes-range", "", node_range),
    name("OOMKillStep", "", |j| asked(j.spec.exec.task_options.as_ref().is_some_and(|it| it.oom_kill_step).into())),
    name("SELinuxContext", "", |j| text(j.spec.selinux_context())),
    name("PreemptEligibleTime", "", |j| time(j.info.preempt_eligible_ms)).json("preemptable_time", Set),
    // For programs that split at blanks.
    name("Reason-word", "", |j| made(j.reason().replace(' ', "_"))),
    name("ReqTRES", "", |j| text(j.info.requested.as_ref().map_or("", |it| &it.tres))).json("tres_req_str", Text),
    name("Scheduler", "", |j| text(if j.row.backfilled { "Backfill" } else { "Main" })),
    name("SecsPreSuspend", "", |j| number(j.shown_attempt().map_or(0, |it| before_suspension_ms(it) / 1000)))
        .json("pre_sus_time", Set),
    name("StdErr-expanded", "", |j| j.expanded_file(Stream::Err)).json("stderr_expanded", Text).since(43),
    name("StdIn-expanded", "", |j| j.expanded_file(Stream::In)).json("stdin_expanded", Text).since(43),
    name("StdOut-expanded", "", |j| j.expanded_file(Stream::Out)).json("stdout_expanded", Text).since(43),
    name("SubmitLine", "", |j| text(&j.spec.submit_line)).json("submit_line", Text).since(44),
    name("CrontabSpec", "", |j| text(&j.info.cron_schedule)).json("cron", Text),
    name("Watts", "", |j| asked(j.spec.request.options().watts)),
    name("AutoResume", "", |j| asked(j.spec.auto_resume.into())),
    name("HangTimeout", "", |j| match j.spec.hang_timeout_s {
        0 => Value::Absent,
        timeout_s => seconds(timeout_s.into()),
    }),
    name("SuspendTime", "", |j| time(j.shown_attempt().map_or(0, suspend_time_ms)))
        .or("None")
        .json("suspend_time", Set),
    name("ThreadSpec", "", |j| asked(j.spec.request.options().thread_spec)),
    name("BatchFeatures", "", |j| text(&j.spec.request.options().batch_features)),
    name("HasNodes", "", |j| if j.shown_attempt().is_some() { Value::Text("".into()) } else { Value::Absent }),
    name("IsBatch", "", |j| if j.spec.kind() == JobKind::Batch { Value::Text("".into()) } else { Value::Absent }),
];

pub(super) fn mail_user(job: &Job) -> Value<'_> {
    let (given, domain) = (&job.spec.notify.mail_user, &job.info.mail_domain);
    let user = if given.is_empty() { &job.spec.identity.user_name } else { given };
    if domain.is_empty() || !given.is_empty() || user.contains('@') {
        text(user)
    } else {
        made(format!("{user}@{domain}"))
    }
}
