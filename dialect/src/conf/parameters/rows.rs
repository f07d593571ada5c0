//! The row of each word that acts. docs/reference/configuration.md is written from them.

use super::Word;
use super::WordType::{
    self, AbsolutePath, Choice, Flag, FlagOrNumber, FlagOrNumbers, Hosts, Number, Port, PortOrNone, PortRange, Sensor,
    Text, Time, Url,
};

const COUNT: WordType = WordType::COUNT;

/// The errors that NVIDIA's catalog of Xids ascribes to the GPU, its memory or its links, and that need a reset.
pub(super) const FATAL_XIDS: &str = "48+62+64+74+79+95+119+120+140";

#[rustfmt::skip]
pub const BF_INTERVAL: Word = word("SchedulerParameters", "bf_interval", COUNT, "30", "Seconds between two cycles that estimate starts.");
#[rustfmt::skip]
pub const BF_RESERVE_COUNT: Word = word("SchedulerParameters", "bf_job_part_count_reserve", COUNT, "1", "Jobs of each partition that get a planned start. 0: all of `bf_max_job_test` (conservative backfill). With more, fewer jobs are passed, but planning is slower and most sites wait longer.");
#[rustfmt::skip]
pub const BF_JOBS_TESTED: Word = word("SchedulerParameters", "bf_max_job_test", COUNT, "100", "Waiting jobs whose start is estimated for `squeue --start`.");
#[rustfmt::skip]
pub const BF_RESERVE_PRIORITY: Word = word("SchedulerParameters", "bf_min_prio_reserve", COUNT, "0", "The least priority for a planned start.");
#[rustfmt::skip]
pub const BF_RESOLUTION: Word = word("SchedulerParameters", "bf_resolution", COUNT, "60", "The resolution of the plan, in seconds. Smaller changes of an expected start are not shown.");
#[rustfmt::skip]
pub const BF_SHORTEST_FIRST: Word = word("SchedulerParameters", "bf_shortest_first", FlagOrNumber, "", "Free nodes take the job with the shortest time limit first, whatever its priority. That never delays a planned start. The value is the minutes for which a job may be passed, a week without it. The mean wait may fall, and the longest may rise: try it with `muster simulate`.");
#[rustfmt::skip]
pub const BF_WINDOW: Word = word("SchedulerParameters", "bf_window", COUNT, "1440", "How far the plan looks ahead, in minutes. A later start is only an estimate and keeps no nodes free, except for the first job of each partition.");
#[rustfmt::skip]
pub const QUEUE_DEPTH: Word = word("SchedulerParameters", "default_queue_depth", COUNT, "1000", "With `sched/builtin`, the jobs that a cycle considers. Backfill considers all.");
#[rustfmt::skip]
pub const JOBS_PER_HOUR: Word = word("SchedulerParameters", "jobs_per_user_per_hour", Number(0, u64::MAX), "0", "The limit of `job_submit/throttle`. 0: none.");
#[rustfmt::skip]
pub const ELECTION_MS: Word = word("SlurmctldParameters", "muster_election_ms", Number(400, 60_000), "400", "The shortest timeout of an election, in milliseconds. A controller reads it when it starts.");
#[rustfmt::skip]
pub const EXPEDITED_REQUEUE: Word = word("SlurmctldParameters", "enable_expedited_requeue", Flag, "", "Jobs may ask for `--requeue=expedite` and `--auto-resume`.");
#[rustfmt::skip]
pub const GPU_FAULTS: Word = word("SlurmctldParameters", "muster_gpu_faults", FlagOrNumbers, FATAL_XIDS, "A node is set to FAIL if it loses a GPU, or has one of these Xid errors. The default holds if the option has no value.");
#[rustfmt::skip]
pub const IDLE_GPU_WARN: Word = word("SlurmctldParameters", "muster_idle_gpu_warn", Number(1, 31_536_000), "", "The owner of a job is warned when none of its GPUs has had any utilization for so many seconds.");
#[rustfmt::skip]
pub const IDLE_GPU_END: Word = word("SlurmctldParameters", "muster_idle_gpu_end", Number(1, 31_536_000), "", "The job is cancelled if its GPUs stay idle for so many seconds after the warning of `muster_idle_gpu_warn`.");
#[rustfmt::skip]
pub const DISABLE_HYDRA: Word = word("MpiParams", "disable_slurm_hydra_bootstrap", Flag, "", "Jobs do not get the variables that let `mpirun` of MPICH and Intel MPI start through `srun`, unless they choose the launcher `slurm`.");
#[rustfmt::skip]
pub const DISABLE_GPU_ACCT: Word = word("JobAcctGatherParams", "DisableGPUAcct", Flag, "", "The utilization and memory of GPUs are not measured.");
#[rustfmt::skip]
pub const SUSPECT_NODES: Word = word("SlurmctldParameters", "muster_suspect_nodes", Flag, "", "A node is drained if jobs of several users fail there at once, and succeed elsewhere.");
#[rustfmt::skip]
pub const LUA_SECONDS: Word = word("SlurmctldParameters", "muster_lua_seconds", Number(1, 65_535), "8", "Seconds for one call of a submit filter, and for loading a script.");
#[rustfmt::skip]
pub const LUA_VERSION: Word = word("SlurmctldParameters", "muster_lua_version", Choice(&["5.1", "5.3", "5.4"]), "", "The version of Lua for which the site's scripts were written. Without it, Muster guesses.");
#[rustfmt::skip]
pub const NODE_MEMORY_PERCENT: Word = word("SlurmctldParameters", "node_reg_mem_percent", Number(1, 100), "", "The part of `RealMemory` that a node must have. The default is 100, and 90 for cloud nodes.");
#[rustfmt::skip]
pub const EXTRA_CONSTRAINTS: Word = word("SchedulerParameters", "extra_constraints", Flag, "", "`--extra` chooses nodes by their `Extra`.");
#[rustfmt::skip]
pub const IMEX_CHANNELS: Word = word("SwitchParameters", "imex_channel_count", Number(1, 1 << 20), "2048", "The IMEX channels of `switch/nvidia_imex`.");
#[rustfmt::skip]
pub const BLOCK_AS_NODE_RANK: Word = word("TopologyParam", "BlockAsNodeRank", Flag, "", "The nodes of a job are ordered by their blocks.");
#[rustfmt::skip]
pub const DRAGONFLY: Word = word("TopologyParam", "Dragonfly", Flag, "", "A job that fits below no leaf switch is spread over many.");
pub const TOPO_OPTIONAL: Word =
    word("TopologyParam", "TopoOptional", Flag, "", "Only jobs with `--switches` or `--exclusive=topo` follow a tree.");
pub const SWITCH_AS_NODE_RANK: Word =
    word("TopologyParam", "SwitchAsNodeRank", Flag, "", "The nodes of a job are ordered by their leaf switches.");
#[rustfmt::skip]
pub const USER_DOMAIN: Word = word("AuthAltParameters", "muster_user_domain", Text, "", "In these tokens, `NAME@DOMAIN` with this domain means the user `NAME`.");
#[rustfmt::skip]
pub const REPLICA_PORT: Word = word("SlurmctldParameters", "muster_replica_port", Port, "", "The port between controllers. The default is `SlurmctldPort` + 3.");
#[rustfmt::skip]
pub const REST_PORT: Word = word("SlurmctldParameters", "muster_rest_port", PortOrNone, "", "The port of the REST API. The default is 6830 if `muster init` has made a key for tokens.").if_wrong(Some("the REST API has no port"));
#[rustfmt::skip]
pub const POWER_SAVE_MIN_INTERVAL: Word = word("SlurmctldParameters", "power_save_min_interval", Number(0, u64::MAX), "0", "The least seconds between two rounds of power saving. The nodes of this time are collected for one call.");
#[rustfmt::skip]
pub const RL_BUCKET_SIZE: Word = word("SlurmctldParameters", "rl_bucket_size", Number(1, u64::MAX), "30", "Requests that a user may send in a burst.");
#[rustfmt::skip]
pub const RL_ENABLE: Word = word("SlurmctldParameters", "rl_enable", Flag, "", "The `rl_` options limit the requests of each user.");
#[rustfmt::skip]
pub const RL_REFILL_PERIOD: Word = word("SlurmctldParameters", "rl_refill_period", Number(1, u64::MAX), "1", "Seconds between two refills.");
#[rustfmt::skip]
pub const RL_REFILL_RATE: Word = word("SlurmctldParameters", "rl_refill_rate", Number(1, u64::MAX), "2", "Requests that a refill adds.");
#[rustfmt::skip]
pub const RL_TABLE_SIZE: Word = word("SlurmctldParameters", "rl_table_size", Number(1, u64::MAX), "8192", "Users whose requests are counted. At most 100000 count.");
#[rustfmt::skip]
pub const SPEC_CORES_FIRST: Word = word("SchedulerParameters", "spec_cores_first", Flag, "", "`CoreSpecCount` keeps the first cores of the sockets for the system, and not the last ones of the node.");
#[rustfmt::skip]
pub const PACK_SERIAL_AT_END: Word = word("SchedulerParameters", "pack_serial_at_end", Flag, "", "A job of one CPU gets the last of the nodes with the lowest weight, so that the first ones stay free for larger jobs.");
#[rustfmt::skip]
pub const BF_JOBS_OF_ASSOCIATION: Word = word("SchedulerParameters", "bf_max_job_assoc", COUNT, "0", "Waiting jobs of each association that get a planned or estimated start. 0: no limit.");
#[rustfmt::skip]
pub const BF_JOBS_OF_PARTITION: Word = word("SchedulerParameters", "bf_max_job_part", COUNT, "0", "Waiting jobs of each partition that get a planned or estimated start. 0: no limit.");
#[rustfmt::skip]
pub const BF_JOBS_OF_USER: Word = word("SchedulerParameters", "bf_max_job_user", COUNT, "0", "Waiting jobs of each user that get a planned or estimated start. 0: no limit.");
#[rustfmt::skip]
pub const BF_JOBS_OF_USER_IN_PARTITION: Word = word("SchedulerParameters", "bf_max_job_user_part", COUNT, "0", "Waiting jobs of each user in each partition that get a planned or estimated start. 0: no limit.");
#[rustfmt::skip]
pub const ALLOW_ZERO_LICENSES: Word = word("SchedulerParameters", "allow_zero_lic", Flag, "", "A job that asks for more of a license than the cluster has waits, and is not refused.");
#[rustfmt::skip]
pub const IGNORE_CONSTRAINT_VALIDATION: Word = word("SchedulerParameters", "ignore_constraint_validation", Flag, "", "A job whose `--constraint` names a feature that no node has waits, and is not refused.");
#[rustfmt::skip]
pub const IGNORE_PREFER_VALIDATION: Word = word("SchedulerParameters", "ignore_prefer_validation", Flag, "", "`--prefer` may name a feature that no node has.");
#[rustfmt::skip]
pub const REQUEUE_ON_RESUME_FAILURE: Word = word("SchedulerParameters", "requeue_on_resume_failure", Flag, "", "A batch job whose node does not resume in time is requeued, also with `--no-requeue`.");
#[rustfmt::skip]
pub const USER_RESERVATION_DELETE: Word = word("SlurmctldParameters", "user_resv_delete", Flag, "", "Each user who may run in a reservation may delete it.");
#[rustfmt::skip]
pub const ASSOC_LIMIT_STOP: Word = word("SchedulerParameters", "assoc_limit_stop", Flag, "", "Nodes are kept free for a job that waits for a limit of its association or QOS.");
#[rustfmt::skip]
pub const SOFT_TIME_MIN: Word = word("SchedulerParameters", "time_min_as_soft_limit", Flag, "", "A job is planned with its `--time-min`, and may run for its whole `--time`.");
#[rustfmt::skip]
pub const BF_HET_PRIORITY: Word = word("SchedulerParameters", "bf_hetjob_prio", Choice(&["min", "avg", "max"]), "min", "A heterogeneous job waits with the lowest, the mean or the highest tier and priority of its components.");
#[rustfmt::skip]
pub const BF_HET_IMMEDIATE: Word = word("SchedulerParameters", "bf_hetjob_immediate", Flag, "", "Sets `bf_hetjob_prio=min`. A heterogeneous job always starts as soon as it has its turn and fits.");
#[rustfmt::skip]
pub const DELAY_BOOT: Word = word("SchedulerParameters", "delay_boot", Number(0, 525_600), "0", "The default of `--delay-boot`, in minutes.");
#[rustfmt::skip]
pub const MAX_POWERED_NODES: Word = word("SlurmctldParameters", "max_powered_nodes", COUNT, "", "Power saving resumes no node while so many are powered up.");
#[rustfmt::skip]
pub const USER_TRIGGERS: Word = word("SlurmctldParameters", "allow_user_triggers", Flag, "", "All users may set triggers, if the controllers run as root. The program runs as the user who has set it.");

/// The words of a key stand together.
#[rustfmt::skip]
pub const ALL: &[Word] = &[
    word("AuthAltParameters", "disable_token_creation", Flag, "", "Only administrators get tokens from `scontrol token` and `muster web`."),
    word("AuthAltParameters", "jwks", Text, "", "The file with the public keys of an identity provider, for RS256. A token chooses one by its `kid`."),
    word("AuthAltParameters", "jwt_key", Text, "", "The file with the key that signs tokens, for HS256: at least 32 bytes, and not accessible by others. Without this option and `jwks`, it is `jwt_hs256.key` in `StateSaveLocation`, or the key of `muster init`."),
    word("AuthAltParameters", "max_token_lifespan", COUNT, "", "The longest life of a token that a user asks for, in seconds.").if_wrong(Some("users get no token")),
    word("AuthAltParameters", "muster_audience", Text, "", "The audience (`aud`) that the tokens of an identity provider must name."),
    word("AuthAltParameters", "muster_issuer", Text, "", "The issuer (`iss`) that these tokens must name."),
    USER_DOMAIN,
    word("AuthAltParameters", "use_jwt_client_ids", Flag, "", "A token with the claims `uid`, `gid` and `id` describes its user, who is then not looked up."),
    word("AuthAltParameters", "use_jwt_client_ids_only", Flag, "", "As `use_jwt_client_ids`, and tokens without these claims are refused."),
    word("AuthAltParameters", "userclaimfield", Text, "", "The claim with the name of the user, if a token has neither `sun` nor `username`."),
    word("AuthInfo", "socket", Text, "", "The socket of munge."),
    word("AuthInfo", "use_client_ids", Flag, "", "With `auth/slurm`, the names and groups of a user come from the host of the command."),
    word("BcastParameters", "Compression", Text, "", "With `lz4`, files are sent compressed."),
    word("BcastParameters", "DestDir", Text, "", "The directory for `srun --bcast` without a path."),
    word("BcastParameters", "send_libs", Flag, "", "The libraries of a program are sent with it."),
    word("CommunicationParameters", "disable_http", Flag, "", "Controllers refuse to show metrics. `/healthz`, `/readyz` and the REST API stay."),
    word("CommunicationParameters", "EnableIPv6", Flag, "", "The same as `NoInAddrAny`. Addresses of IPv6 also work without it."),
    word("CommunicationParameters", "NoInAddrAny", Flag, "", "A node whose address is its host name does not listen on all IPv4 addresses."),
    word("DependencyParameters", "kill_invalid_depend", Flag, "", "A job whose dependency can never be satisfied is cancelled."),
    DISABLE_GPU_ACCT,
    word("JobAcctGatherParams", "NoShared", Flag, "", "Without cgroups, the memory of a process leaves out its shared pages."),
    word("JobAcctGatherParams", "OverMemoryKill", Flag, "", "A step is killed on a node where a sample finds its processes above its memory limit. That needs no cgroups. The steps of a job are not added up."),
    word("JobAcctGatherParams", "UsePss", Flag, "", "Without cgroups, each shared page is divided among the processes that have it."),
    word("JobAcctGatherParams", "no_file_cache", Flag, "", "With `jobacct_gather/cgroup`, `MaxRSS` leaves out mapped files. It then comes from samples alone, which can miss a short peak."),
    word("LaunchParameters", "batch_step_set_cpu_freq", Flag, "", "`--cpu-freq` and `CpuFreqDef` also hold for the batch script."),
    word("LaunchParameters", "enable_nss_slurm", Flag, "", "Steps can look up their own user and groups through `libnss_slurm`."),
    word("LaunchParameters", "interactive_step_set_cpu_freq", Flag, "", "`--cpu-freq` and `CpuFreqDef` also hold for the interactive step."),
    word("LaunchParameters", "muster_apparmor_profile", Text, "", "The AppArmor profile of all tasks."),
    word("LaunchParameters", "srun_exclusive_allocation", Flag, "", "`srun --exclusive` concerns only a new job, and does not imply `--exact`."),
    word("LaunchParameters", "test_exec", Flag, "", "`srun` checks on its own host that the program can be run."),
    word("LaunchParameters", "ulimit_pam_adopt", Flag, "", "An adopted login gets the job's memory as its limit of resident memory."),
    word("LaunchParameters", "use_interactive_step", Flag, "", "`salloc` starts its shell on a node of the job."),
    DISABLE_HYDRA,
    word("MpiParams", "ports", PortRange, "", "The ports that steps can reserve.").if_wrong(Some("it is used as it is")),
    word("PreemptParameters", "min_exempt_priority", COUNT, "", "Only jobs with a lower priority are preempted."),
    word("PreemptParameters", "reclaim_licenses", Flag, "", "Jobs may be preempted for their licenses."),
    word("PreemptParameters", "reorder_count", COUNT, "1", "How often the candidates are reordered to preempt fewer jobs. At most 10 count."),
    word("PreemptParameters", "send_user_signal", Flag, "", "A preempted job gets the signal of its `--signal` instead of the first SIGTERM, and at least a second of grace time."),
    word("PreemptParameters", "strict_order", Flag, "", "The repeated search for victims does not prefer those on the nodes that the first search found."),
    word("PreemptParameters", "suspend_grace_time", COUNT, "", "Seconds between SIGTSTP and the stop of a suspended job. Without it, there is no SIGTSTP."),
    word("PreemptParameters", "youngest_first", Flag, "", "The jobs that started last are preempted first, whatever their rank."),
    ALLOW_ZERO_LICENSES,
    ASSOC_LIMIT_STOP,
    word("SchedulerParameters", "bf_continue", Flag, "", "Muster always does this."),
    BF_HET_IMMEDIATE,
    BF_HET_PRIORITY,
    BF_INTERVAL,
    BF_RESERVE_COUNT,
    word("SchedulerParameters", "bf_licenses", Flag, "", "Muster always does this."),
    BF_JOBS_OF_ASSOCIATION,
    BF_JOBS_OF_PARTITION,
    BF_JOBS_TESTED,
    BF_JOBS_OF_USER,
    BF_JOBS_OF_USER_IN_PARTITION,
    BF_RESERVE_PRIORITY,
    BF_RESOLUTION,
    BF_SHORTEST_FIRST,
    BF_WINDOW,
    QUEUE_DEPTH,
    DELAY_BOOT,
    word("SchedulerParameters", "disable_hetjob_steps", Flag, "", "No step may span several components of a heterogeneous job."),
    word("SchedulerParameters", "disable_job_shrink", Flag, "", "`scontrol update` refuses to reduce the nodes of a running job, also for root."),
    word("SchedulerParameters", "enable_hetjob_steps", Flag, "", "Steps may span them, which is the default."),
    word("SchedulerParameters", "enable_user_top", Flag, "", "Users may run `scontrol top`."),
    EXTRA_CONSTRAINTS,
    IGNORE_CONSTRAINT_VALIDATION,
    IGNORE_PREFER_VALIDATION,
    JOBS_PER_HOUR,
    word("SchedulerParameters", "kill_invalid_depend", Flag, "", "The older form of this word of `DependencyParameters`."),
    word("SchedulerParameters", "max_array_tasks", COUNT, "", "The most tasks of an array. `MaxArraySize` limits their indexes."),
    word("SchedulerParameters", "max_script_size", Number(0, u64::MAX), "4194304", "The largest batch script, in bytes."),
    word("SchedulerParameters", "max_switch_wait", Number(0, u64::MAX), "300", "The longest wait for `--switches`, in seconds."),
    word("SchedulerParameters", "nohold_on_prolog_fail", Flag, "", "A job is requeued without a hold if its prolog fails."),
    PACK_SERIAL_AT_END,
    word("SchedulerParameters", "preempt_reorder_count", COUNT, "", "The older form of `reorder_count`."),
    word("SchedulerParameters", "preempt_strict_order", Flag, "", "The older form of `strict_order`."),
    word("SchedulerParameters", "preempt_youngest_first", Flag, "", "The older form of `youngest_first`."),
    word("SchedulerParameters", "requeue_delay", COUNT, "120", "Seconds that a requeued job waits before it may start again."),
    REQUEUE_ON_RESUME_FAILURE,
    SPEC_CORES_FIRST,
    SOFT_TIME_MIN,
    word("SchedulerParameters", "whole_hetjob", Flag, "", "The id of any component stands for the whole heterogeneous job."),
    word("ScronParameters", "enable", Flag, "", "`scrontab` always works, also without this option."),
    word("ScronParameters", "explicit_scancel", Flag, "", "`scancel` ends the job of a crontab only with `--cron`."),
    USER_TRIGGERS,
    word("SlurmctldParameters", "cloud_dns", Flag, "", "Cloud nodes are reached by their names, and never at the address from which they register."),
    word("SlurmctldParameters", "cloud_reg_addrs", Flag, "", "A cloud node is reached at the address from which it registers."),
    word("SlurmctldParameters", "disable_triggers", Flag, "", "`strigger --set` is refused for all users. Existing triggers still fire."),
    word("SlurmctldParameters", "enable_configless", Flag, "", "Hosts may fetch the configuration from a controller."),
    EXPEDITED_REQUEUE,
    word("SlurmctldParameters", "idle_on_node_suspend", Flag, "", "A node loses the states DOWN, DRAIN and FAIL when it is powered down."),
    MAX_POWERED_NODES,
    word("SlurmctldParameters", "muster_admin_hosts", Hosts, "", "The hosts from which root may change the cluster itself.").if_wrong(Some("a wrong list names no admin host")),
    word("SlurmctldParameters", "muster_diskless_nodes", Flag, "", "munge alone proves the name of a node."),
    ELECTION_MS,
    GPU_FAULTS,
    IDLE_GPU_END,
    IDLE_GPU_WARN,
    LUA_SECONDS,
    LUA_VERSION,
    REPLICA_PORT,
    word("SlurmctldParameters", "muster_rest_cert", Text, "", "The file with the certificate of the REST API."),
    word("SlurmctldParameters", "muster_rest_key", Text, "", "The file with its key."),
    REST_PORT,
    word("SlurmctldParameters", "muster_rest_socket", Text, "", "The unix socket of the REST API."),
    word("SlurmctldParameters", "muster_rest_url", Url, "", "The address at which browsers reach a controller. `%n` is its name.").if_wrong(Some("it is used as it is")),
    word("SlurmctldParameters", "muster_snapshot_count", Number(1, 10_000), "24", "Scheduled snapshots that each controller keeps.").if_wrong(None),
    word("SlurmctldParameters", "muster_snapshot_dir", AbsolutePath, "", "The directory of scheduled snapshots. Without it, none are saved.").if_wrong(None),
    word("SlurmctldParameters", "muster_snapshot_interval", Time, "60", "The time between two scheduled snapshots.").if_wrong(None),
    SUSPECT_NODES,
    NODE_MEMORY_PERCENT,
    word("SlurmctldParameters", "power_save_interval", COUNT, "", "Muster needs no value: it acts as soon as a node is due."),
    POWER_SAVE_MIN_INTERVAL,
    word("SlurmctldParameters", "preempt_send_user_signal", Flag, "", "The older form of `send_user_signal`."),
    word("SlurmctldParameters", "reboot_from_controller", Flag, "", "The leader runs `RebootProgram`, and not the node."),
    RL_BUCKET_SIZE,
    RL_ENABLE,
    RL_REFILL_PERIOD,
    RL_REFILL_RATE,
    RL_TABLE_SIZE,
    USER_RESERVATION_DELETE,
    word("SlurmdParameters", "allow_ecores", Flag, "", "Efficiency cores always count, also without this option."),
    word("SlurmdParameters", "config_overrides", Flag, "", "Less hardware than configured does not drain a node."),
    word("SlurmdParameters", "contain_spank", Flag, "", "`user_init`, `task_post_fork` and `task_exit` of SPANK plugins see the job's private directories."),
    word("SlurmdParameters", "l3cache_as_socket", Flag, "", "Each L3 cache counts as a socket."),
    word("SlurmdParameters", "muster_inlet", Sensor, "", "Where a node reads its inlet temperature.").if_wrong(Some("no temperature is read")),
    word("SlurmdParameters", "numa_node_as_socket", Flag, "", "Each NUMA node counts as a socket."),
    word("SlurmdParameters", "shutdown_on_reboot", Flag, "", "The node daemon ends after it has run `RebootProgram`."),
    IMEX_CHANNELS,
    word("TaskPluginParam", "Autobind", Text, "", "The binding of tasks if no other one fits: `cores`, `sockets` or `threads`."),
    word("TaskPluginParam", "Cores", Flag, "", "Tasks are bound to cores by default."),
    word("TaskPluginParam", "None", Flag, "", "Tasks are not bound by default."),
    word("TaskPluginParam", "OOMKillStep", Flag, "", "The default of `--oom-kill-step` is 1."),
    word("TaskPluginParam", "SlurmdOffSpec", Flag, "", "The node daemon and its supervisors stay off the cores of `CoreSpecCount` and `CpuSpecList`."),
    word("TaskPluginParam", "Sockets", Flag, "", "Tasks are bound to sockets by default."),
    word("TaskPluginParam", "Threads", Flag, "", "Tasks are bound to threads by default."),
    word("TaskPluginParam", "Verbose", Flag, "", "Tasks report their binding."),
    word("TLSParameters", "ca_cert_file", Text, "ca_cert.pem", "The certificates of the trusted certificate authorities (CAs)."),
    word("TLSParameters", "ctld_cert_file", Text, "ctld_cert.pem", "The certificate of a controller."),
    word("TLSParameters", "ctld_cert_key_file", Text, "ctld_cert_key.pem", "Its key."),
    word("TLSParameters", "load_system_certificates", Flag, "", "It only causes a warning."),
    word("TLSParameters", "muster_client_cert_file", Text, "", "The certificate of a user. `%n` is the user.").if_wrong(Some("the default is used")),
    word("TLSParameters", "muster_client_cert_key_file", Text, "", "Its key.").if_wrong(Some("the default is used")),
    word("TLSParameters", "muster_clients", Choice(&["plain", "tls", "mutual"]), "tls", "`tls`: commands use TLS and check the controller, and munge proves the user. `mutual`: they also need a certificate for that user. `plain`: they use no TLS, which saves the handshake, but requests can be read on the network.").if_wrong(Some("the strictest value, mutual, is used")),
    word("TLSParameters", "muster_migrate", Choice(&["accept", "dial"]), "", "The step of introducing TLS."),
    word("TLSParameters", "slurmd_cert_file", Text, "slurmd_cert.pem", "The certificate of a node."),
    word("TLSParameters", "slurmd_cert_key_file", Text, "slurmd_cert_key.pem", "Its key."),
    BLOCK_AS_NODE_RANK,
    DRAGONFLY,
    SWITCH_AS_NODE_RANK,
    TOPO_OPTIONAL,
    word("X11Parameters", "home_xauthority", Flag, "", "The cookie of X11 is written to `~/.Xauthority`."),
];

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
        _ => "the default is used",
    };
    Word { key, name, takes, default, help, if_wrong: Some(result) }
}

impl Word {
    const fn if_wrong(self, if_wrong: Option<&'static str>) -> Self {
        Self { if_wrong, ..self }
    }
}
