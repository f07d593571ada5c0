//! The one row of each word that acts. The parser, `muster upgrade check` and docs/reference/configuration.md follow from it.
//! Words without effect stand in `keys/without_effect.rs`.

use super::WordType::{
    self, AbsolutePath, Choice, Flag, FlagOrNumber, FlagOrNumbers, Hosts, Number, Port, PortOrNone, PortRange, Sensor,
    Text, Time, Url,
};
use super::{Late, Word};

/// The usual result of a wrong value.
pub(super) const DEFAULT_IS_USED: &str = "the default is used";

const COUNT: WordType = WordType::COUNT;

/// The errors that NVIDIA's catalog of Xids ascribes to the GPU, its memory or its links, and that need a reset.
pub(super) const FATAL_XIDS: &str = "48+62+64+74+79+95+119+120+140";

/// Defines `ALL`, and a constant for each row that has a name in place of `_`.
macro_rules! rows {
    ($($constant:tt: $row:expr,)*) => {
        $(pub const $constant: Word = $row;)*
        /// The words of a key stand together.
        pub const ALL: &[Word] = &[$($row),*];
    };
}

rows! {
    _: word("AuthAltParameters", "disable_token_creation", Flag, "", "Only administrators get tokens from `scontrol token` and `muster web`."),
    _: word("AuthAltParameters", "jwks", Text, "", "The file with the public keys of an identity provider, for RS256. A token chooses one by its `kid`."),
    _: word("AuthAltParameters", "jwt_key", Text, "", "The file with the key that signs tokens, for HS256: at least 32 bytes, and not accessible by others. Without this option and `jwks`, it is `jwt_hs256.key` in `StateSaveLocation`, or the key of `muster init`."),
    _: word("AuthAltParameters", "max_token_lifespan", COUNT, "", "The longest life of a token that a user asks for, in seconds.").if_wrong(Some("users get no token")),
    _: word("AuthAltParameters", "muster_audience", Text, "", "The audience (`aud`) that the tokens of an identity provider must name."),
    _: word("AuthAltParameters", "muster_issuer", Text, "", "The issuer (`iss`) that these tokens must name."),
    USER_DOMAIN: word("AuthAltParameters", "muster_user_domain", Text, "", "In these tokens, `NAME@DOMAIN` with this domain means the user `NAME`."),
    _: word("AuthAltParameters", "use_jwt_client_ids", Flag, "", "A token with the claims `uid`, `gid` and `id` describes its user, who is then not looked up.").since_release(12),
    _: word("AuthAltParameters", "use_jwt_client_ids_only", Flag, "", "As `use_jwt_client_ids`, and tokens without these claims are refused.").since_release(12),
    _: word("AuthAltParameters", "userclaimfield", Text, "", "The claim with the name of the user, if a token has neither `sun` nor `username`."),
    _: word("AuthInfo", "socket", Text, "", "The socket of munge."),
    _: word("AuthInfo", "use_client_ids", Flag, "", "With `auth/slurm`, the names and groups of a user come from the host of the command."),
    _: word("BcastParameters", "Compression", Text, "", "With `lz4`, files are sent compressed."),
    _: word("BcastParameters", "DestDir", Text, "", "The directory for `srun --bcast` without a path."),
    _: word("BcastParameters", "send_libs", Flag, "", "The libraries of a program are sent with it."),
    _: word("CommunicationParameters", "disable_http", Flag, "", "Controllers refuse to show metrics. `/healthz`, `/readyz` and the REST API stay.").since_release(12),
    _: word("CommunicationParameters", "EnableIPv6", Flag, "", "The same as `NoInAddrAny`. Addresses of IPv6 also work without it."),
    _: word("CommunicationParameters", "NoInAddrAny", Flag, "", "A node whose address is its host name does not listen on all IPv4 addresses."),
    _: word("DependencyParameters", "kill_invalid_depend", Flag, "", "A job whose dependency can never be satisfied is cancelled."),
    DISABLE_GPU_ACCT: word("JobAcctGatherParams", "DisableGPUAcct", Flag, "", "The utilization and memory of GPUs are not measured."),
    _: word("JobAcctGatherParams", "NoShared", Flag, "", "Without cgroups, the memory of a process leaves out its shared pages.").since_release(12),
    _: word("JobAcctGatherParams", "OverMemoryKill", Flag, "", "A step is killed on a node where a sample finds its processes above its memory limit. That needs no cgroups. The steps of a job are not added up."),
    _: word("JobAcctGatherParams", "UsePss", Flag, "", "Without cgroups, each shared page is divided among the processes that have it.").since_release(12),
    _: word("JobAcctGatherParams", "no_file_cache", Flag, "", "With `jobacct_gather/cgroup`, `MaxRSS` leaves out mapped files. It then comes from samples alone, which can miss a short peak.").since_release(12),
    _: word("LaunchParameters", "batch_step_set_cpu_freq", Flag, "", "`--cpu-freq` and `CpuFreqDef` also hold for the batch script.").since_release(12),
    _: word("LaunchParameters", "enable_nss_slurm", Flag, "", "Steps can look up their own user and groups through `libnss_slurm`.").since_release(12),
    _: word("LaunchParameters", "interactive_step_set_cpu_freq", Flag, "", "`--cpu-freq` and `CpuFreqDef` also hold for the interactive step.").since_release(12),
    _: word("LaunchParameters", "muster_apparmor_profile", Text, "", "The AppArmor profile of all tasks."),
    _: word("LaunchParameters", "srun_exclusive_allocation", Flag, "", "`srun --exclusive` concerns only a new job, and does not imply `--exact`.").since_release(12),
    _: word("LaunchParameters", "test_exec", Flag, "", "`srun` checks on its own host that the program can be run."),
    _: word("LaunchParameters", "ulimit_pam_adopt", Flag, "", "An adopted login gets the job's memory as its limit of resident memory.").since_release(12),
    _: word("LaunchParameters", "use_interactive_step", Flag, "", "`salloc` starts its shell on a node of the job."),
    _: word("MetricsParameters", "ignore_private_data", Flag, "", "The pages below `/metrics/` are served although `PrivateData` is set.").if_wrong(Some("the word does not count")),
    DISABLE_HYDRA: word("MpiParams", "disable_slurm_hydra_bootstrap", Flag, "", "Jobs do not get the variables that let `mpirun` of MPICH and Intel MPI start through `srun`, unless they choose the launcher `slurm`.").since_release(12),
    _: word("MpiParams", "ports", PortRange, "", "The ports that steps can reserve.").if_wrong(Some("it is used as it is")),
    _: word("PreemptParameters", "min_exempt_priority", COUNT, "", "Only jobs with a lower priority are preempted."),
    _: word("PreemptParameters", "reclaim_licenses", Flag, "", "Jobs may be preempted for their licenses."),
    _: word("PreemptParameters", "reorder_count", COUNT, "1", "How often the candidates are reordered to preempt fewer jobs. At most 10 count."),
    _: word("PreemptParameters", "send_user_signal", Flag, "", "A preempted job gets the signal of its `--signal` instead of the first SIGTERM, and at least a second of grace time."),
    _: word("PreemptParameters", "strict_order", Flag, "", "The repeated search for victims does not prefer those on the nodes that the first search found."),
    SUSPEND_GRACE: word("PreemptParameters", "suspend_grace_time", COUNT, "2", "Seconds between SIGTSTP and the stop of a suspended job. 0: no SIGTSTP, which is the default of [older clusters](feature-levels.md).").since_release(12),
    _: word("PreemptParameters", "youngest_first", Flag, "", "The jobs that started last are preempted first, whatever their rank."),
    ALLOW_ZERO_LICENSES: word("SchedulerParameters", "allow_zero_lic", Flag, "", "A job that asks for more of a license than the cluster has waits, and is not refused.").since_level(12),
    ASSOC_LIMIT_STOP: word("SchedulerParameters", "assoc_limit_stop", Flag, "", "Nodes are kept free for a job that waits for a limit of its association or QOS.").since_release(12),
    _: word("SchedulerParameters", "bf_continue", Flag, "", "Muster always does this."),
    BF_HET_IMMEDIATE: word("SchedulerParameters", "bf_hetjob_immediate", Flag, "", "Sets `bf_hetjob_prio=min`. A heterogeneous job always starts as soon as it has its turn and fits."),
    BF_HET_PRIORITY: word("SchedulerParameters", "bf_hetjob_prio", Choice(&["min", "avg", "max"]), "min", "A heterogeneous job waits with the lowest, the mean or the highest tier and priority of its components.").since_release(12),
    BF_INTERVAL: word("SchedulerParameters", "bf_interval", COUNT, "30", "Seconds between two cycles that estimate starts."),
    BF_RESERVE_COUNT: word("SchedulerParameters", "bf_job_part_count_reserve", COUNT, "1", "Jobs of each partition that get a planned start. 0: all of `bf_max_job_test` (conservative backfill). With more, fewer jobs are passed, but planning is slower and most sites wait longer."),
    _: word("SchedulerParameters", "bf_licenses", Flag, "", "Muster always does this."),
    BF_JOBS_OF_ASSOCIATION: word("SchedulerParameters", "bf_max_job_assoc", COUNT, "0", "Waiting jobs of each association that get a planned or estimated start. 0: no limit.").since_release(12),
    BF_JOBS_OF_PARTITION: word("SchedulerParameters", "bf_max_job_part", COUNT, "0", "Waiting jobs of each partition that get a planned or estimated start. 0: no limit.").since_release(12),
    BF_JOBS_TESTED: word("SchedulerParameters", "bf_max_job_test", COUNT, "100", "Waiting jobs whose start is estimated for `squeue --start`."),
    BF_JOBS_OF_USER: word("SchedulerParameters", "bf_max_job_user", COUNT, "0", "Waiting jobs of each user that get a planned or estimated start. 0: no limit.").since_release(12),
    BF_JOBS_OF_USER_IN_PARTITION: word("SchedulerParameters", "bf_max_job_user_part", COUNT, "0", "Waiting jobs of each user in each partition that get a planned or estimated start. 0: no limit.").since_release(12),
    BF_RESERVE_PRIORITY: word("SchedulerParameters", "bf_min_prio_reserve", COUNT, "0", "The least priority for a planned start."),
    BF_RESOLUTION: word("SchedulerParameters", "bf_resolution", COUNT, "60", "The resolution of the plan, in seconds. Smaller changes of an expected start are not shown."),
    BF_SHORTEST_FIRST: word("SchedulerParameters", "bf_shortest_first", FlagOrNumber, "", "Free nodes take the job with the shortest time limit first, whatever its priority. That never delays a planned start. The value is the minutes for which a job may be passed, a week without it. The mean wait may fall, and the longest may rise: try it with `muster simulate`."),
    BF_WINDOW: word("SchedulerParameters", "bf_window", COUNT, "1440", "How far the plan looks ahead, in minutes. A later start is only an estimate and keeps no nodes free, except for the first job of each partition."),
    QUEUE_DEPTH: word("SchedulerParameters", "default_queue_depth", COUNT, "1000", "With `sched/builtin`, the jobs that a cycle considers. Backfill considers all."),
    DELAY_BOOT: word("SchedulerParameters", "delay_boot", Number(0, 525_600), "0", "The default of `--delay-boot`, in minutes.").since_level(12),
    _: word("SchedulerParameters", "disable_hetjob_steps", Flag, "", "No step may span several components of a heterogeneous job."),
    _: word("SchedulerParameters", "disable_job_shrink", Flag, "", "`scontrol update` refuses to reduce the nodes of a running job, also for root.").since_release(12),
    _: word("SchedulerParameters", "enable_hetjob_steps", Flag, "", "Steps may span them, which is the default."),
    _: word("SchedulerParameters", "enable_user_top", Flag, "", "Users may run `scontrol top`."),
    EXTRA_CONSTRAINTS: word("SchedulerParameters", "extra_constraints", Flag, "", "`--extra` chooses nodes by their `Extra`.").since_level(11),
    IGNORE_CONSTRAINT_VALIDATION: word("SchedulerParameters", "ignore_constraint_validation", Flag, "", "A job whose `--constraint` names a feature that no node has waits, and is not refused.").since_level(12),
    IGNORE_PREFER_VALIDATION: word("SchedulerParameters", "ignore_prefer_validation", Flag, "", "`--prefer` may name a feature that no node has.").since_level(12),
    JOBS_PER_HOUR: word("SchedulerParameters", "jobs_per_user_per_hour", Number(0, u64::MAX), "0", "The limit of `job_submit/throttle`. 0: none."),
    _: word("SchedulerParameters", "kill_invalid_depend", Flag, "", "The older form of this word of `DependencyParameters`."),
    _: word("SchedulerParameters", "max_array_tasks", COUNT, "", "The most tasks of an array. `MaxArraySize` limits their indexes.").since_release(12),
    _: word("SchedulerParameters", "max_script_size", Number(0, u64::MAX), "4194304", "The largest batch script, in bytes."),
    _: word("SchedulerParameters", "max_switch_wait", Number(0, u64::MAX), "300", "The longest wait for `--switches`, in seconds."),
    _: word("SchedulerParameters", "nohold_on_prolog_fail", Flag, "", "A job is requeued without a hold if its prolog fails."),
    PACK_SERIAL_AT_END: word("SchedulerParameters", "pack_serial_at_end", Flag, "", "A job of one CPU gets the last of the nodes with the lowest weight, so that the first ones stay free for larger jobs.").since_release(12),
    _: word("SchedulerParameters", "preempt_reorder_count", COUNT, "", "The older form of `reorder_count`."),
    _: word("SchedulerParameters", "preempt_strict_order", Flag, "", "The older form of `strict_order`."),
    _: word("SchedulerParameters", "preempt_youngest_first", Flag, "", "The older form of `youngest_first`."),
    _: word("SchedulerParameters", "requeue_delay", COUNT, "120", "Seconds that a requeued job waits before it may start again.").since_level(5),
    REQUEUE_ON_RESUME_FAILURE: word("SchedulerParameters", "requeue_on_resume_failure", Flag, "", "A batch job whose node does not resume in time is requeued, also with `--no-requeue`.").since_level(12),
    SPEC_CORES_FIRST: word("SchedulerParameters", "spec_cores_first", Flag, "", "`CoreSpecCount` keeps the first cores of the sockets for the system, and not the last ones of the node.").since_level(12),
    SOFT_TIME_MIN: word("SchedulerParameters", "time_min_as_soft_limit", Flag, "", "A job is planned with its `--time-min`, and may run for its whole `--time`.").since_release(12),
    _: word("SchedulerParameters", "whole_hetjob", Flag, "", "The id of any component stands for the whole heterogeneous job."),
    SCRON_ENABLE: word("ScronParameters", "enable", Flag, "", "Users may install crontabs. [Older clusters](feature-levels.md) do not need this option."),
    _: word("ScronParameters", "explicit_scancel", Flag, "", "`scancel` ends the job of a crontab only with `--cron`.").since_release(12),
    USER_TRIGGERS: word("SlurmctldParameters", "allow_user_triggers", Flag, "", "All users may set triggers, if the controllers run as root. The program runs as the user who has set it.").since_level(12),
    _: word("SlurmctldParameters", "cloud_dns", Flag, "", "Cloud nodes are reached by their names, and never at the address from which they register."),
    _: word("SlurmctldParameters", "cloud_reg_addrs", Flag, "", "A cloud node is reached at the address from which it registers."),
    _: word("SlurmctldParameters", "disable_triggers", Flag, "", "`strigger --set` is refused for all users. Existing triggers still fire.").since_release(12),
    _: word("SlurmctldParameters", "enable_configless", Flag, "", "Hosts may fetch the configuration from a controller."),
    EXPEDITED_REQUEUE: word("SlurmctldParameters", "enable_expedited_requeue", Flag, "", "Jobs may ask for `--requeue=expedite` and `--auto-resume`."),
    _: word("SlurmctldParameters", "idle_on_node_suspend", Flag, "", "A node loses the states DOWN, DRAIN and FAIL when it is powered down."),
    MAX_POWERED_NODES: word("SlurmctldParameters", "max_powered_nodes", COUNT, "", "Power saving resumes no node while so many are powered up.").since_release(12),
    _: word("SlurmctldParameters", "muster_admin_hosts", Hosts, "", "The hosts from which root may change the cluster itself.").if_wrong(Some("a wrong list names no admin host")),
    _: word("SlurmctldParameters", "muster_diskless_nodes", Flag, "", "munge alone proves the name of a node."),
    ELECTION_MS: word("SlurmctldParameters", "muster_election_ms", Number(400, 60_000), "400", "The shortest timeout of an election, in milliseconds. A controller reads it when it starts."),
    GPU_FAULTS: word("SlurmctldParameters", "muster_gpu_faults", FlagOrNumbers, FATAL_XIDS, "A node is set to FAIL if it loses a GPU, or has one of these Xid errors. The default holds if the option has no value.").since_level(11),
    IDLE_GPU_END: word("SlurmctldParameters", "muster_idle_gpu_end", Number(1, 31_536_000), "", "The job is cancelled if its GPUs stay idle for so many seconds after the warning of `muster_idle_gpu_warn`."),
    IDLE_GPU_WARN: word("SlurmctldParameters", "muster_idle_gpu_warn", Number(1, 31_536_000), "", "The owner of a job is warned when none of its GPUs has had any utilization for so many seconds.").since_level(11),
    LUA_SECONDS: word("SlurmctldParameters", "muster_lua_seconds", Number(1, 65_535), "8", "Seconds for one call of a submit filter, and for loading a script."),
    LUA_VERSION: word("SlurmctldParameters", "muster_lua_version", Choice(&["5.1", "5.3", "5.4"]), "", "The version of Lua for which the site's scripts were written. Without it, Muster guesses."),
    REPLICA_PORT: word("SlurmctldParameters", "muster_replica_port", Port, "", "The port between controllers. The default is `SlurmctldPort` + 3."),
    _: word("SlurmctldParameters", "muster_rest_cert", Text, "", "The file with the certificate of the REST API."),
    _: word("SlurmctldParameters", "muster_rest_key", Text, "", "The file with its key."),
    REST_PORT: word("SlurmctldParameters", "muster_rest_port", PortOrNone, "", "The port of the REST API. The default is 6830 if `muster init` has made a key for tokens.").if_wrong(Some("the REST API has no port")),
    _: word("SlurmctldParameters", "muster_rest_socket", Text, "", "The unix socket of the REST API."),
    _: word("SlurmctldParameters", "muster_rest_url", Url, "", "The address at which browsers reach a controller. `%n` is its name.").if_wrong(Some("it is used as it is")),
    _: word("SlurmctldParameters", "muster_snapshot_count", Number(1, 10_000), "24", "Scheduled snapshots that each controller keeps.").if_wrong(None),
    _: word("SlurmctldParameters", "muster_snapshot_dir", AbsolutePath, "", "The directory of scheduled snapshots. Without it, none are saved.").if_wrong(None),
    _: word("SlurmctldParameters", "muster_snapshot_interval", Time, "60", "The time between two scheduled snapshots.").if_wrong(None),
    SUSPECT_NODES: word("SlurmctldParameters", "muster_suspect_nodes", Flag, "", "A node is drained if jobs of several users fail there at once, and succeed elsewhere.").since_level(11),
    NODE_MEMORY_PERCENT: word("SlurmctldParameters", "node_reg_mem_percent", Number(1, 100), "", "The part of `RealMemory` that a node must have. The default is 100, and 90 for cloud nodes.").since_level(11),
    _: word("SlurmctldParameters", "power_save_interval", COUNT, "", "Muster needs no value: it acts as soon as a node is due."),
    POWER_SAVE_MIN_INTERVAL: word("SlurmctldParameters", "power_save_min_interval", Number(0, u64::MAX), "0", "The least seconds between two rounds of power saving. The nodes of this time are collected for one call."),
    _: word("SlurmctldParameters", "preempt_send_user_signal", Flag, "", "The older form of `send_user_signal`."),
    _: word("SlurmctldParameters", "reboot_from_controller", Flag, "", "The leader runs `RebootProgram`, and not the node."),
    RL_BUCKET_SIZE: word("SlurmctldParameters", "rl_bucket_size", Number(1, u64::MAX), "30", "Requests that a user may send in a burst."),
    RL_ENABLE: word("SlurmctldParameters", "rl_enable", Flag, "", "The `rl_` options limit the requests of each user."),
    RL_REFILL_PERIOD: word("SlurmctldParameters", "rl_refill_period", Number(1, u64::MAX), "1", "Seconds between two refills."),
    RL_REFILL_RATE: word("SlurmctldParameters", "rl_refill_rate", Number(1, u64::MAX), "2", "Requests that a refill adds."),
    RL_TABLE_SIZE: word("SlurmctldParameters", "rl_table_size", Number(1, u64::MAX), "8192", "Users whose requests are counted. At most 100000 count."),
    USER_RESERVATION_DELETE: word("SlurmctldParameters", "user_resv_delete", Flag, "", "Each user who may run in a reservation may delete it.").since_level(12),
    _: word("SlurmdParameters", "allow_ecores", Flag, "", "Efficiency cores always count, also without this option."),
    _: word("SlurmdParameters", "config_overrides", Flag, "", "Less hardware than configured does not drain a node."),
    _: word("SlurmdParameters", "contain_spank", Flag, "", "`user_init`, `task_post_fork` and `task_exit` of SPANK plugins see the job's private directories.").since_release(12),
    _: word("SlurmdParameters", "l3cache_as_socket", Flag, "", "Each L3 cache counts as a socket.").since_release(12),
    _: word("SlurmdParameters", "muster_inlet", Sensor, "", "Where a node reads its inlet temperature.").if_wrong(Some("no temperature is read")),
    _: word("SlurmdParameters", "numa_node_as_socket", Flag, "", "Each NUMA node counts as a socket.").since_release(12),
    _: word("SlurmdParameters", "shutdown_on_reboot", Flag, "", "The node daemon ends after it has run `RebootProgram`.").since_release(12),
    IMEX_CHANNELS: word("SwitchParameters", "imex_channel_count", Number(1, 1 << 20), "2048", "The IMEX channels of `switch/nvidia_imex`."),
    _: word("TaskPluginParam", "Autobind", Text, "", "The binding of tasks if no other one fits: `cores`, `sockets` or `threads`."),
    _: word("TaskPluginParam", "Cores", Flag, "", "Tasks are bound to cores by default."),
    _: word("TaskPluginParam", "None", Flag, "", "Tasks are not bound by default."),
    _: word("TaskPluginParam", "OOMKillStep", Flag, "", "The default of `--oom-kill-step` is 1.").since_release(12),
    _: word("TaskPluginParam", "SlurmdOffSpec", Flag, "", "The node daemon and its supervisors stay off the cores of `CoreSpecCount` and `CpuSpecList`.").since_release(12),
    _: word("TaskPluginParam", "Sockets", Flag, "", "Tasks are bound to sockets by default."),
    _: word("TaskPluginParam", "Threads", Flag, "", "Tasks are bound to threads by default."),
    _: word("TaskPluginParam", "Verbose", Flag, "", "Tasks report their binding."),
    _: word("TLSParameters", "ca_cert_file", Text, "ca_cert.pem", "The certificates of the trusted certificate authorities (CAs)."),
    _: word("TLSParameters", "ctld_cert_file", Text, "ctld_cert.pem", "The certificate of a controller."),
    _: word("TLSParameters", "ctld_cert_key_file", Text, "ctld_cert_key.pem", "Its key."),
    _: word("TLSParameters", "load_system_certificates", Flag, "", "It only causes a warning."),
    _: word("TLSParameters", "muster_client_cert_file", Text, "", "The certificate of a user. `%n` is the user.").if_wrong(Some(DEFAULT_IS_USED)),
    _: word("TLSParameters", "muster_client_cert_key_file", Text, "", "Its key.").if_wrong(Some(DEFAULT_IS_USED)),
    _: word("TLSParameters", "muster_clients", Choice(&["plain", "tls", "mutual"]), "tls", "`tls`: commands use TLS and check the controller, and munge proves the user. `mutual`: they also need a certificate for that user. `plain`: they use no TLS, which saves the handshake, but requests can be read on the network.").if_wrong(Some("the strictest value, mutual, is used")),
    _: word("TLSParameters", "muster_migrate", Choice(&["accept", "dial"]), "", "The step of introducing TLS."),
    _: word("TLSParameters", "slurmd_cert_file", Text, "slurmd_cert.pem", "The certificate of a node."),
    _: word("TLSParameters", "slurmd_cert_key_file", Text, "slurmd_cert_key.pem", "Its key."),
    BLOCK_AS_NODE_RANK: word("TopologyParam", "BlockAsNodeRank", Flag, "", "The nodes of a job are ordered by their blocks."),
    DRAGONFLY: word("TopologyParam", "Dragonfly", Flag, "", "A job that fits below no leaf switch is spread over many.").since_level(12),
    SWITCH_AS_NODE_RANK: word("TopologyParam", "SwitchAsNodeRank", Flag, "", "The nodes of a job are ordered by their leaf switches."),
    TOPO_OPTIONAL: word("TopologyParam", "TopoOptional", Flag, "", "Only jobs with `--switches` or `--exclusive=topo` follow a tree.").since_level(12),
    _: word("X11Parameters", "home_xauthority", Flag, "", "The cookie of X11 is written to `~/.Xauthority`."),
}

const fn word(
    key: &'static str,
    name: &'static str,
    takes: WordType,
    default: &'static str,
    help: &'static str,
) -> Word {
    let result = match takes {
        Flag => "the word counts as set",
        Text if default.is_empty() => "the empty value is used",
        _ => DEFAULT_IS_USED,
    };
    Word { key, name, takes, default, help, if_wrong: Some(result), late: None }
}

impl Word {
    const fn if_wrong(self, if_wrong: Option<&'static str>) -> Self {
        Self { if_wrong, ..self }
    }

    /// Older releases have ignored it, and it acts when this feature level is in force.
    const fn since_level(self, level: u32) -> Self {
        Self { late: Some(Late { level, acts_at_once: false }), ..self }
    }

    /// Older releases have ignored it, and it acts as soon as a host runs the release with this feature level.
    const fn since_release(self, level: u32) -> Self {
        Self { late: Some(Late { level, acts_at_once: true }), ..self }
    }
}
