//! The configuration as the rest of Muster uses it: every value typed, completed and checked.

use std::collections::BTreeMap;

use super::cgroup::CgroupConf;
use super::choices::{
    AccountingEnforce, AccountingStorage, ControlHost, EnforcePartLimits, HealthCheck, License, MemoryPer, NodeSet,
    Priority, SchedulerType, Scripts, SelectParameters, SelectType,
};
use super::fence::FenceConf;
use super::globals;
use super::gres::GresConf;
use super::nodes::NodeConf;
use super::oci::OciConf;
use super::partitions::{OverSubscribe, PartitionConf};
use super::power::PowerConf;
use super::snapshot_schedule::SnapshotSchedule;
use super::topology::TopologyConf;
use super::value::Value;
use crate::tres::TresName;

/// The content of slurm.conf and its sister files.
///
/// Times are in seconds if the name ends in `_s`, and in minutes for `_min`. Memory is in MiB. For `Option` numbers,
/// `None` means "unlimited" or "not set", as the field says.
#[derive(Clone, Debug, PartialEq)]
pub struct Config {
    pub cluster_name: String,
    /// The first is the primary; never empty.
    pub slurmctld_hosts: Vec<ControlHost>,
    pub slurm_user: String,
    pub slurmd_user: String,
    /// First and last port; equal unless a range was given.
    pub slurmctld_ports: (u16, u16),
    pub slurmd_port: u16,
    pub state_save_location: String,
    /// May hold `%n` and `%h`.
    pub slurmd_spool_dir: String,
    pub slurmctld_pid_file: String,
    pub slurmd_pid_file: String,
    pub slurmctld_log_file: Option<String>,
    pub slurmd_log_file: Option<String>,
    /// quiet, fatal, error, info, verbose, debug, debug2 … debug5.
    pub slurmctld_debug: String,
    pub slurmd_debug: String,

    /// `auth/munge`, `auth/none` …
    pub auth_type: String,
    /// The options of `AuthInfo`, by lower-case name.
    pub auth_info: BTreeMap<String, String>,
    /// `AuthAltParameters`, with the words in lower case.
    pub auth_alt_parameters: BTreeMap<String, String>,
    pub cred_type: String,
    /// `tls/s2n`, `tls/none`; empty: not set, which means none.
    pub tls_type: String,
    /// The options of `TLSParameters`, by lower-case name.
    pub tls_parameters: BTreeMap<String, String>,
    /// `PrivateData`, without "none".
    pub private_data: Vec<String>,
    pub disable_root_jobs: bool,

    pub select_type: SelectType,
    pub select_parameters: SelectParameters,
    pub scheduler_type: SchedulerType,
    /// The words of `SchedulerParameters` by lower-case name; words without a value map to an empty one.
    pub scheduler_parameters: BTreeMap<String, String>,
    pub dependency_parameters: BTreeMap<String, String>,
    pub enforce_part_limits: EnforcePartLimits,
    pub priority: Priority,
    /// `preempt/none`, `preempt/qos`, `preempt/partition_prio`.
    pub preempt_type: String,
    /// `PreemptMode`: OFF, or CANCEL, REQUEUE, SUSPEND with perhaps GANG.
    pub preempt_mode: Vec<String>,
    /// `PreemptExemptTime`, seconds.
    pub preempt_exempt_s: u32,
    pub preempt_parameters: BTreeMap<String, String>,
    /// `SchedulerTimeSlice`, seconds.
    pub time_slice_s: u32,
    /// `topology/none`, `topology/tree` …
    pub topology_plugin: String,
    pub gres_types: Vec<String>,
    pub licenses: Vec<License>,

    pub max_job_count: u32,
    pub max_array_size: u32,
    pub first_job_id: u32,
    pub max_job_id: u32,
    pub max_step_count: u32,
    pub max_tasks_per_node: u32,
    /// `MaxBatchRequeue`: so many short runs in a row are followed by another, if the job has `--auto-resume`.
    pub max_batch_requeue: u32,
    pub def_mem: Option<MemoryPer>,
    pub max_mem: Option<MemoryPer>,
    pub job_requeue: bool,
    pub job_file_append: bool,
    pub kill_on_bad_exit: bool,
    pub requeue_exit: Vec<String>,
    pub requeue_exit_hold: Vec<String>,
    pub track_wckey: bool,
    pub over_time_limit_min: Option<u32>,
    pub resv_over_run_min: Option<u32>,

    /// 0, 1 or 2: which DOWN nodes come back by registering.
    pub return_to_service: u8,
    pub kill_wait_s: u32,
    pub min_job_age_s: u32,
    /// 0 never declares a node DOWN for silence.
    pub slurmd_timeout_s: u32,
    pub slurmctld_timeout_s: u32,
    /// 0 never ends an inactive allocation.
    pub inactive_limit_s: u32,
    pub wait_time_s: u32,
    pub complete_wait_s: u32,
    pub unkillable_step_timeout_s: u32,
    pub unkillable_step_program: Option<String>,

    pub scripts: Scripts,
    pub health_check: HealthCheck,
    pub mail_prog: String,
    pub mail_domain: Option<String>,
    pub reboot_program: Option<String>,
    pub power: PowerConf,
    /// How long the history is kept.
    pub retention: super::Retention,
    /// `None`: no snapshots are scheduled.
    pub snapshots: Option<SnapshotSchedule>,
    pub tmp_fs: String,
    /// `proctrack/cgroup` …
    pub proctrack_type: String,
    /// `task/affinity`, `task/cgroup`; empty for none.
    pub task_plugins: Vec<String>,
    /// `CpuFreqGovernors`: those that steps may request.
    pub cpu_governors: Vec<String>,
    /// The words of `TaskPluginParam`, by lower-case name.
    pub task_parameters: BTreeMap<String, String>,
    /// none, pmi2, pmix …
    pub mpi_default: String,
    /// Nodes of a step that srun connects to itself.
    pub tree_width: u32,
    /// Directories whose libraries `--send-libs` does not copy, separated by commas.
    pub bcast_exclude: String,
    /// The words of `BcastParameters`, by lower-case name.
    pub bcast_parameters: BTreeMap<String, String>,
    /// The words of each, by lower-case name.
    pub slurmctld_parameters: BTreeMap<String, String>,
    pub slurmd_parameters: BTreeMap<String, String>,
    pub launch_parameters: BTreeMap<String, String>,
    pub x11_parameters: BTreeMap<String, String>,
    pub interactive_step_options: String,
    /// `PropagateResourceLimits`: ALL, NONE or names of limits. `PropagateResourceLimitsExcept` is already applied.
    pub propagate_rlimits: Vec<String>,

    pub accounting_storage: AccountingStorage,
    pub accounting_enforce: AccountingEnforce,
    /// `AccountingStorageTRES`: the resources that are tracked, the built-in ones first.
    pub accounting_tres: Vec<TresName>,
    /// Seconds between two samples of running tasks (`JobAcctGatherType`, `JobAcctGatherFrequency`); 0: no samples.
    pub task_sample_s: u32,
    /// `JobAcctGatherParams=OverMemoryKill`.
    pub over_memory_kill: bool,

    /// In the order of the file; partitions and node sets refer to them by index.
    pub nodes: Vec<NodeConf>,
    pub partitions: Vec<PartitionConf>,
    pub node_sets: Vec<NodeSet>,

    pub gres: Vec<GresConf>,
    pub cgroup: CgroupConf,
    /// `None`: jobs cannot have containers.
    pub oci: Option<OciConf>,
    pub extensions: Vec<super::extensions::ExtensionFile>,
    /// Path and text of the files that extensions include.
    pub extension_includes: Vec<(String, String)>,
    pub topology: TopologyConf,
    pub fence: FenceConf,

    /// Index into `nodes`, by name.
    pub(super) node_index: BTreeMap<String, u32>,
    /// The global keys that were set, understood, by their name in slurm.conf(5).
    pub(super) settings: BTreeMap<&'static str, Value>,
}

fn short_name(host: &str) -> &str {
    host.split('.').next().unwrap_or(host)
}

impl Config {
    /// `InactiveLimit`. `None`: it is 0 or `UNLIMITED`.
    pub fn inactive_limit(&self) -> Option<std::time::Duration> {
        let is_set = (1..u32::from(u16::MAX)).contains(&self.inactive_limit_s);
        is_set.then(|| std::time::Duration::from_secs(self.inactive_limit_s.into()))
    }

    /// Whether more than one partition lets its jobs share cores.
    pub fn has_several_sharing_partitions(&self) -> bool {
        let rules = self.partitions.iter().map(|partition| &partition.over_subscribe);
        rules.filter(|rule| matches!(rule, OverSubscribe::Yes(2..) | OverSubscribe::Force(2..))).count() > 1
    }

    /// The node of this name.
    pub fn node(&self, name: &str) -> Option<&NodeConf> {
        self.nodes.get(self.node_index(name)? as usize)
    }

    /// Index of this node in `nodes`.
    pub fn node_index(&self, name: &str) -> Option<u32> {
        self.node_index.get(name).copied()
    }

    /// A number of SchedulerParameters: `bf_interval`.
    pub fn scheduler_number(&self, name: &str) -> Option<u64> {
        self.scheduler_parameters.get(name)?.parse().ok()
    }

    /// The partition of this name; names are case-sensitive.
    pub fn partition(&self, name: &str) -> Option<&PartitionConf> {
        self.partitions.iter().find(|partition| partition.name == name)
    }

    /// The nodes of a partition, in the order of the file.
    pub fn nodes_of<'a>(&'a self, partition: &'a PartitionConf) -> impl Iterator<Item = &'a NodeConf> {
        partition.nodes.iter().filter_map(|index| self.nodes.get(*index as usize))
    }

    /// The node that runs on a host with this name, long or short.
    pub fn node_of_host(&self, host: &str) -> Option<&NodeConf> {
        let short = short_name(host);
        let by_name = self.node(host).or_else(|| self.node(short));
        by_name.or_else(|| self.nodes.iter().find(|node| node.hostname == short || node.hostname == host))
    }

    /// The controller that runs on a host with this name, long or short.
    pub fn controller_of_host(&self, host: &str) -> Option<&ControlHost> {
        let lines = || self.slurmctld_hosts.iter();
        lines()
            .find(|line| line.name == host)
            .or_else(|| lines().find(|line| short_name(&line.name) == short_name(host)))
    }

    /// `SlurmdParameters=config_overrides`: less hardware than configured does not drain a node.
    pub fn config_overrides(&self) -> bool {
        self.slurmd_parameters.contains_key("config_overrides")
    }

    /// The profile under which all tasks run.
    pub fn apparmor_profile(&self) -> Option<&String> {
        self.launch_parameters.get("muster_apparmor_profile")
    }

    /// `AllowSpecResourcesUsage`: jobs may have `--core-spec`.
    pub fn allows_core_spec(&self) -> bool {
        self.setting("AllowSpecResourcesUsage") == Some(&Value::Bool(true))
    }

    /// The address of each `SlurmctldHost` line, by its name.
    pub fn controller_addresses(&self) -> BTreeMap<String, String> {
        self.slurmctld_hosts.iter().map(|host| (host.name.clone(), host.addr.clone())).collect()
    }

    /// `MpiParams=ports=12000-12999`. `None`: there is no valid range.
    pub fn mpi_ports(&self) -> Option<std::ops::Range<u32>> {
        let text = self.setting("MpiParams")?.to_string();
        let (first, last) = text.split(',').find_map(|word| word.strip_prefix("ports="))?.split_once('-')?;
        let (first, last) = (first.parse::<u16>().ok()?, last.parse::<u16>().ok()?);
        (0 < first && first <= last).then(|| first.into()..u32::from(last) + 1)
    }

    /// Whether `DebugFlags` names it.
    pub fn has_debug_flag(&self, name: &str) -> bool {
        match self.effective("DebugFlags") {
            Some(Value::List(flags)) => flags.iter().any(|flag| flag.eq_ignore_ascii_case(name)),
            Some(Value::Text(flags)) => flags.split(',').any(|flag| flag.eq_ignore_ascii_case(name)),
            _ => false,
        }
    }

    /// The value of a global key, or its default; `None`: it has neither.
    pub fn effective(&self, key: &str) -> Option<Value> {
        self.setting(key).cloned().or_else(|| globals::default_of(key))
    }

    /// The value of a global key, by its name in slurm.conf(5); `None`: not set.
    pub fn setting(&self, key: &str) -> Option<&Value> {
        self.settings.iter().find(|(name, _)| name.eq_ignore_ascii_case(key)).map(|(_, value)| value)
    }

    /// The same as with the line `ProctrackType=proctrack/cgroup`.
    #[must_use]
    pub fn tracking_in_cgroups(mut self) -> Self {
        self.settings.insert("ProctrackType", Value::Text("proctrack/cgroup".to_owned()));
        self
    }
}
