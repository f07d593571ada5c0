//! The words of the keys that take no other word, of 22.05 and 26.05 together. Lists of options have their words in `parameters/`.

/// AccountingStoreFlags
pub(super) const ACCOUNTING_STORE_FLAGS: &[&str] = &["job_comment", "job_env", "job_extra", "job_script", "no_stdio"];

/// CpuFreqGovernors
pub(super) const CPU_GOVERNORS: &[&str] =
    &["Conservative", "OnDemand", "Performance", "PowerSave", "SchedUtil", "UserSpace"];

/// DebugFlags
pub(in crate::conf) const DEBUG_FLAGS: &[&str] = &[
    "Accrue",
    "Agent",
    "AuditRPCs",
    "AuditTLS",
    "Backfill",
    "BackfillMap",
    "BurstBuffer",
    "CPU_Bind",
    "Cgroup",
    "ConMgr",
    "CpuFrequency",
    "DBD_Agent",
    "Data",
    "Dependency",
    "Elasticsearch",
    "Energy",
    "ExtSensors",
    "Federation",
    "FrontEnd",
    "GLOB_SILENCE",
    "Gang",
    "Gres",
    "Hetjob",
    "JobAccountGather",
    "JobComp",
    "JobContainer",
    "License",
    "Metrics",
    "NO_CONF_HASH",
    "Namespace",
    "Network",
    "NetworkRaw",
    "NodeFeatures",
    "Power",
    "Priority",
    "Profile",
    "Protocol",
    "Reservation",
    "Route",
    "Script",
    "SelectType",
    "Steps",
    "Switch",
    "TLS",
    "TimeCray",
    "TraceJobs",
    "Triggers",
    "WorkQueue",
    "thread",
];

/// ReconfigFlags
pub(super) const RECONFIG_FLAGS: &[&str] =
    &["KeepPartInfo", "KeepPartState", "KeepPowerSaveSettings", "KeepNodeStateFuture"];

/// PropagateResourceLimits
pub(super) const RLIMITS: &[&str] =
    &["ALL", "AS", "CORE", "CPU", "DATA", "FSIZE", "MEMLOCK", "NOFILE", "NONE", "NPROC", "RSS", "STACK"];

/// PriorityFlags
pub(super) const PRIORITY_FLAGS: &[&str] = &[
    "ACCRUE_ALWAYS",
    "CALCULATE_RUNNING",
    "DEPTH_OBLIVIOUS",
    "INCR_ONLY",
    "MAX_TRES",
    "MAX_TRES_GRES",
    "SMALL_RELATIVE_TO_TIME",
    "NO_FAIR_TREE",
    "NO_NORMAL_ALL",
    "NO_NORMAL_ASSOC",
    "NO_NORMAL_PART",
    "NO_NORMAL_QOS",
    "NO_NORMAL_TRES",
    "FAIR_TREE",
];

/// PrivateData
pub(super) const PRIVATE_DATA: &[&str] =
    &["all", "none", "accounts", "cloud", "events", "jobs", "nodes", "partitions", "reservations", "usage", "users"];

/// AccountingStorageEnforce
pub(super) const ENFORCE: &[&str] =
    &["all", "none", "associations", "limits", "nojobs", "nosteps", "qos", "safe", "wckeys"];

/// PrologFlags
pub(super) const PROLOG_FLAGS: &[&str] =
    &["Alloc", "Contain", "DeferBatch", "ForceRequeueOnFail", "NoHold", "RunInJob", "Serial", "X11"];

/// SelectTypeParameters, of the cluster and of a partition
pub(super) const SELECT_PARAMETERS: &[&str] = &[
    "CR_CPU",
    "CR_CPU_MEMORY",
    "CR_CORE",
    "CR_CORE_MEMORY",
    "CR_SOCKET",
    "CR_SOCKET_MEMORY",
    "CR_MEMORY",
    "OTHER_CONS_RES",
    "OTHER_CONS_TRES",
    "CR_ONE_TASK_PER_CORE",
    "CR_CORE_DEFAULT_DIST_BLOCK",
    "CR_LLN",
    "CR_PACK_NODES",
    "CR_NO_DIST_TOPO_BLOCK",
    "ENFORCE_BINDING_GRES",
    "LL_SHARED_GRES",
    "MULTIPLE_SHARING_GRES_PJ",
    "ONE_TASK_PER_SHARING_GRES",
];

/// Those of them that this version acts on.
pub(super) const SELECT_IN_USE: &[&str] = &[
    "CR_CORE",
    "CR_CORE_DEFAULT_DIST_BLOCK",
    "CR_CORE_MEMORY",
    "CR_CPU",
    "CR_CPU_MEMORY",
    "CR_LLN",
    "CR_MEMORY",
    "CR_NO_DIST_TOPO_BLOCK",
    "CR_ONE_TASK_PER_CORE",
    "CR_PACK_NODES",
    "CR_SOCKET",
    "CR_SOCKET_MEMORY",
    "ENFORCE_BINDING_GRES",
    "LL_SHARED_GRES",
];

/// PreemptMode, of the cluster and of a partition
pub(super) const PREEMPT_MODE: &[&str] = &["GANG", "OFF", "CANCEL", "PRIORITY", "REQUEUE", "SUSPEND", "WITHIN"];

/// HealthCheckNodeState
pub(super) const HEALTH_STATES: &[&str] =
    &["CYCLE", "ANY", "ALLOC", "IDLE", "MIXED", "NONDRAINED_IDLE", "REBOOT_ONLY", "START_ONLY"];

/// LogTimeFormat
pub(super) const LOG_TIME: &[&str] =
    &["iso8601_ms", "iso8601", "rfc5424_ms", "rfc5424", "rfc3339", "clock", "short", "thread_id", "format_stderr"];
