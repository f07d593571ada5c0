//! The global settings that apply depends on.

use std::collections::BTreeMap;

use muster_dialect::conf::{
    AccountingEnforce, AccountingStorage, Config, MemoryPer, PriorityType, SelectType, global_keys,
};

use crate::config::preempt::Preemption;

pub use muster_dialect::conf::EnforcePartLimits as EnforceLimits;

/// Slurm's defaults apply to keys that the file does not have.
#[derive(Clone, Debug)]
pub struct Settings {
    /// `ClusterName`
    pub cluster_name: String,
    /// All global keys in lower case, with their values as written.
    pub keys: BTreeMap<String, String>,
    /// `FirstJobId`
    pub first_job_id: u32,
    /// `MaxJobId`
    pub max_job_id: u32,
    /// `MaxJobCount`: job records in memory.
    pub max_job_count: u32,
    /// `MaxArraySize`: the largest index is one less.
    pub max_array_size: u32,
    /// `MaxStepCount`
    pub max_step_count: u32,
    /// `MinJobAge` in ms; `None`: never purge.
    pub min_job_age_ms: Option<u64>,
    /// `JobRequeue`
    pub job_requeue: bool,
    /// `ReturnToService`: 0, 1 or 2.
    pub return_to_service: u8,
    /// `OverTimeLimit` in ms; `None`: unlimited.
    pub over_time_limit_ms: Option<u64>,
    /// `ResvOverRun` in ms: how long jobs may go on after their reservation; `None`: until their own limits.
    pub resv_over_run_ms: Option<u64>,
    /// `KillWait`
    pub kill_wait_s: u32,
    /// `EnforcePartLimits`
    pub enforce_part_limits: EnforceLimits,
    /// `AccountingStorageType=slurmdbd`
    pub accounting: bool,
    /// `JobCompType` names a plug-in that acts.
    pub has_feed: bool,
    /// `AccountingStorageEnforce`, if accounting is on.
    pub enforce_accounting: AccountingEnforce,
    /// `PriorityType=priority/multifactor`
    pub multifactor: bool,
    /// `PrologFlags` has `Contain`: an extern step in each job.
    pub contain: bool,
    /// `SlurmdParameters` has `config_overrides`: a node may have less hardware than configured.
    pub config_overrides: bool,
    /// `SelectTypeParameters` counts memory.
    pub memory_consumable: bool,
    /// `SelectType=select/linear`: whole nodes only.
    pub whole_nodes: bool,
    /// `SchedulerParameters` has `max_script_size`, in bytes.
    pub max_script_size: u64,
    /// `SchedulerParameters` has `kill_invalid_depend`.
    pub kill_invalid_depend: bool,
    /// `DefMemPerNode` in MiB; 0: not set.
    pub def_mem_per_node_mib: u64,
    /// `DefMemPerCPU` in MiB; 0: not set.
    pub def_mem_per_cpu_mib: u64,
    /// `MaxMemPerNode` in MiB; 0: no limit.
    pub max_mem_per_node_mib: u64,
    /// `MaxMemPerCPU` in MiB; 0: no limit.
    pub max_mem_per_cpu_mib: u64,
    /// `Licenses`: name to count.
    pub licenses: BTreeMap<String, u64>,
    /// `DisableRootJobs`
    pub disable_root_jobs: bool,
    /// `PreemptType` and what belongs to it.
    pub preemption: Preemption,
}

impl Settings {
    /// From a parsed configuration.
    pub(crate) fn of(config: &Config) -> Self {
        let (def_mem_per_node_mib, def_mem_per_cpu_mib) = memory(config.def_mem);
        let (max_mem_per_node_mib, max_mem_per_cpu_mib) = memory(config.max_mem);
        let scheduler = &config.scheduler_parameters;
        let accounting = config.accounting_storage == AccountingStorage::Slurmdbd;
        Self {
            cluster_name: config.cluster_name.clone(),
            keys: keys(config),
            first_job_id: config.first_job_id.max(1),
            max_job_id: config.max_job_id.max(config.first_job_id.max(1)),
            max_job_count: config.max_job_count,
            max_array_size: config.max_array_size,
            max_step_count: config.max_step_count,
            min_job_age_ms: Some(u64::from(config.min_job_age_s) * 1_000).filter(|&age| age != 0),
            job_requeue: config.job_requeue,
            return_to_service: config.return_to_service,
            over_time_limit_ms: config.over_time_limit_min.map(|minutes| u64::from(minutes) * 60_000),
            resv_over_run_ms: config.resv_over_run_min.map(|minutes| u64::from(minutes) * 60_000),
            kill_wait_s: config.kill_wait_s,
            enforce_part_limits: config.enforce_part_limits,
            accounting,
            has_feed: config.feed().is_some(),
            enforce_accounting: if accounting { config.accounting_enforce } else { AccountingEnforce::default() },
            multifactor: config.priority.priority_type == PriorityType::Multifactor,
            contain: config.scripts.prolog_flags.contain,
            config_overrides: config.config_overrides(),
            memory_consumable: config.select_parameters.memory,
            whole_nodes: config.select_type == SelectType::Linear,
            max_script_size: scheduler.get("max_script_size").and_then(|size| size.parse().ok()).unwrap_or(4 << 20),
            kill_invalid_depend: scheduler.contains_key("kill_invalid_depend")
                || config.dependency_parameters.contains_key("kill_invalid_depend"),
            def_mem_per_node_mib,
            def_mem_per_cpu_mib,
            max_mem_per_node_mib,
            max_mem_per_cpu_mib,
            licenses: config.licenses.iter().map(|one| (one.name.clone(), u64::from(one.count))).collect(),
            disable_root_jobs: config.disable_root_jobs,
            preemption: Preemption::of(config),
        }
    }
}

/// (per node, per CPU); 0: not set.
pub(crate) fn memory(memory: Option<MemoryPer>) -> (u64, u64) {
    match memory {
        None => (0, 0),
        Some(MemoryPer::Node(mib)) => (mib, 0),
        Some(MemoryPer::Cpu(mib)) => (0, mib),
    }
}

fn keys(config: &Config) -> BTreeMap<String, String> {
    let set = global_keys().iter().filter_map(|key| Some((key.name, config.setting(key.name)?)));
    set.map(|(name, value)| (name.to_ascii_lowercase(), value.to_string())).collect()
}
