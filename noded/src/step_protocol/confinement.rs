//! The part of a launch file that says how tasks are confined. The node daemon derives it from the configuration and the
//! host, so a supervisor reads neither. Durable, like the other messages here.

/// For one step.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Confinement {
    /// Absent: processes alone.
    #[prost(message, optional, tag = "1")]
    pub cgroups: Option<Cgroups>,
    /// Absent: tasks are not bound.
    #[prost(message, optional, tag = "2")]
    pub affinity: Option<Affinity>,
    /// Absent: the site has no containers.
    #[prost(message, optional, tag = "3")]
    pub runtime: Option<Runtime>,
    /// Where the extern step writes its X11 authority file. Empty: it uses `~/.Xauthority`. Absent: X11 is off.
    #[prost(string, optional, tag = "920")]
    pub xauthority_directory: Option<String>,
    /// The step is killed if a sample finds more resident memory (`OverMemoryKill`); 0: never.
    #[prost(uint64, tag = "4")]
    pub sampled_limit_bytes: u64,
    /// `CpuFreqGovernors`.
    #[prost(string, repeated, tag = "5")]
    pub cpu_governors: Vec<String>,
    /// `muster_apparmor_profile`.
    #[prost(string, optional, tag = "910")]
    pub apparmor_profile: Option<String>,
    /// `TmpFS`.
    #[prost(string, tag = "930")]
    pub tmp_fs: String,
    /// `UsePAM`.
    #[prost(bool, tag = "14000")]
    pub uses_pam: bool,
    /// What samples without cgroups count as memory.
    #[prost(enumeration = "MemoryMeasure", tag = "14001")]
    pub memory_measure: i32,
    /// The step's memory times `VSizeFactor`; 0: virtual memory has no limit.
    #[prost(uint64, tag = "14002")]
    pub virtual_limit_bytes: u64,
    /// `PropagatePrioProcess`.
    #[prost(enumeration = "NiceRule", tag = "14003")]
    pub nice_rule: i32,
    /// The time between SIGTSTP and the stop of a suspended step; 0: it is stopped at once.
    #[prost(uint32, tag = "14004")]
    pub suspend_grace_s: u32,
    /// `SignalChildrenProcesses`.
    #[prost(bool, tag = "14005")]
    pub signals_children: bool,
    /// The step's memory, which tasks see as `RLIMIT_RSS`; 0: the site does not allocate memory.
    #[prost(uint64, tag = "14006")]
    pub resident_limit_bytes: u64,
    /// `disable_slurm_hydra_bootstrap`.
    #[prost(bool, tag = "14007")]
    pub disables_hydra: bool,
    /// `OOMKillStep`.
    #[prost(bool, tag = "14050")]
    pub oom_kill_step: bool,
    /// `CpuFreqDef`.
    #[prost(string, tag = "14051")]
    pub default_frequency: String,
    /// This is a batch or an interactive step, and `LaunchParameters` lets it set the frequency.
    #[prost(bool, tag = "14052")]
    pub script_sets_frequency: bool,
    /// From mpi.conf.
    #[prost(message, optional, tag = "14500")]
    pub pmix: Option<PmixSettings>,
    /// `contain_spank`.
    #[prost(bool, tag = "14501")]
    pub contains_plugins: bool,
}

/// The settings of mpi.conf.
#[derive(Clone, PartialEq, prost::Message)]
pub struct PmixSettings {
    /// `PMIxEnv`: each is `NAME=value`.
    #[prost(string, repeated, tag = "1")]
    pub variables: Vec<String>,
    /// `PMIxCliTmpDirBase`; empty: not set.
    #[prost(string, tag = "2")]
    pub directory: String,
    /// `PMIxTimeout`; 0: no limit.
    #[prost(uint32, tag = "3")]
    pub timeout_s: u32,
}

/// What counts as the memory of a process (`JobAcctGatherParams`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, prost::Enumeration)]
#[repr(i32)]
pub enum MemoryMeasure {
    /// Its resident set.
    Resident = 0,
    /// `UsePss`: each page is divided among the processes that share it.
    Proportional = 1,
    /// `NoShared`: the resident set without files and shared memory.
    Unshared = 2,
}

/// Which nice value tasks get. The numbers are those of `PropagatePrioProcess`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, prost::Enumeration)]
#[repr(i32)]
pub enum NiceRule {
    /// That of the node daemon.
    Daemon = 0,
    /// That of the command. Only root gets a lower one than the daemon has.
    Command = 1,
    /// That of the command, and at least one more than the daemon has.
    AboveDaemon = 2,
}

/// The cgroups of a step, and their limits.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Cgroups {
    /// One with version 2, several with version 1.
    #[prost(message, repeated, tag = "1")]
    pub hierarchies: Vec<Hierarchy>,
    /// The groups from that of the node to that of the step, each inside the one before.
    #[prost(message, repeated, tag = "2")]
    pub groups: Vec<Group>,
    /// The processors of the step, by the kernel's numbers.
    #[prost(uint32, repeated, tag = "3")]
    pub cpus: Vec<u32>,
    /// Device files that the step may not open.
    #[prost(string, repeated, tag = "4")]
    pub denied_files: Vec<String>,
    /// `MemorySwappiness`.
    #[prost(uint32, optional, tag = "5")]
    pub swappiness: Option<u32>,
}

/// One mounted tree of cgroups.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Hierarchy {
    /// The directory in which the node's group is made.
    #[prost(string, tag = "1")]
    pub base: String,
    /// Version 2.
    #[prost(bool, tag = "2")]
    pub is_unified: bool,
    /// What it is used for, by the names of version 1.
    #[prost(string, repeated, tag = "3")]
    pub controllers: Vec<String>,
}

/// One cgroup in each hierarchy. An absent limit is not set.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Group {
    /// Of its directory.
    #[prost(string, tag = "1")]
    pub name: String,
    /// Without swap.
    #[prost(uint64, optional, tag = "2")]
    pub memory_bytes: Option<u64>,
    /// In addition to `memory_bytes`.
    #[prost(uint64, optional, tag = "3")]
    pub swap_bytes: Option<u64>,
    /// Processes and threads.
    #[prost(uint64, optional, tag = "4")]
    pub pids: Option<u64>,
    /// The processors of a job. They confine nothing, because each step has its own: tools read them.
    #[prost(uint32, repeated, tag = "11000")]
    pub cpus: Vec<u32>,
}

/// The node as slurm.conf describes it, and the site's defaults for binding.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Affinity {
    /// By socket, core and thread.
    #[prost(message, repeated, tag = "1")]
    pub processors: Vec<Processor>,
    /// `CPUs` of the node counts cores, so a task always gets whole cores.
    #[prost(bool, tag = "2")]
    pub counts_cores: bool,
    /// `TaskPluginParam`, in the form of `--cpu-bind`.
    #[prost(string, tag = "3")]
    pub default_bind: String,
    /// Its `Autobind`, in the same form.
    #[prost(string, tag = "4")]
    pub fallback_bind: String,
    /// `CR_CORE_DEFAULT_DIST_BLOCK`.
    #[prost(bool, tag = "5")]
    pub fills_sockets: bool,
}

/// One hardware thread.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub struct Processor {
    /// As users name and see it.
    #[prost(uint32, tag = "1")]
    pub number: u32,
    /// As the kernel names it. The two differ only on a node with made-up hardware.
    #[prost(uint32, tag = "2")]
    pub host_number: u32,
    /// Its core, as allocations number them.
    #[prost(uint32, tag = "3")]
    pub core: u32,
    /// Its socket.
    #[prost(uint32, tag = "4")]
    pub socket: u32,
    /// Its NUMA node.
    #[prost(uint32, tag = "5")]
    pub domain: u32,
}

/// The OCI runtime. Texts are patterns of oci.conf(5); empty: not set.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Runtime {
    /// `RunTimeRun`.
    #[prost(string, tag = "1")]
    pub run: String,
    /// `RunTimeCreate`.
    #[prost(string, tag = "2")]
    pub create: String,
    /// `RunTimeQuery`.
    #[prost(string, tag = "3")]
    pub query: String,
    /// `RunTimeStart`.
    #[prost(string, tag = "4")]
    pub start: String,
    /// `RunTimeKill` and `RunTimeDelete`.
    #[prost(string, repeated, tag = "5")]
    pub cleanup: Vec<String>,
    /// Where the bundles of tasks are made: `ContainerPath` or `TmpFS`.
    #[prost(string, tag = "6")]
    pub directory: String,
    /// What ends each variable in the file of `CreateEnvFile`.
    #[prost(string, tag = "7")]
    pub variable_end: String,
    /// `IgnoreFileConfigJson`.
    #[prost(bool, tag = "8")]
    pub ignores_config_json: bool,
    /// `EnvExclude`.
    #[prost(string, tag = "11000")]
    pub env_exclude: String,
    /// `RunTimeEnvExclude`.
    #[prost(string, tag = "11001")]
    pub runtime_env_exclude: String,
    /// `MountSpoolDir`.
    #[prost(string, tag = "12000")]
    pub mount_spool_dir: String,
    /// `DisableHooks`.
    #[prost(string, repeated, tag = "12001")]
    pub disabled_hooks: Vec<String>,
}
