//! The settings and files that an older release has accepted and ignored, and that begin to act with an upgrade.
//!
//! The table is here because the commands need it also while the controllers are old.

use super::extensions::{self, Extension};
use super::parameters::{
    ALLOW_ZERO_LICENSES, BLOCK_AS_NODE_RANK, DISABLE_HYDRA, DRAGONFLY, EXTRA_CONSTRAINTS, GPU_FAULTS,
    IGNORE_CONSTRAINT_VALIDATION, IGNORE_PREFER_VALIDATION, NODE_MEMORY_PERCENT, PACK_SERIAL_AT_END,
    REQUEUE_ON_RESUME_FAILURE, SPEC_CORES_FIRST, SUSPECT_NODES, SWITCH_AS_NODE_RANK, TOPO_OPTIONAL,
    USER_RESERVATION_DELETE,
};
use super::{Config, OciConf, Value};

/// One row.
pub struct LateSetting {
    pub name: &'static str,
    /// The feature level of the release that first acts on it.
    pub level: u32,
    /// It acts as soon as a host has the new programs, and does not wait for the level.
    pub acts_at_once: bool,
    pub file: Option<&'static Extension>,
    is_set: fn(&Config) -> bool,
}

impl LateSetting {
    pub fn is_set(&self, config: &Config) -> bool {
        let is_used =
            |file: &Extension| config.extension(file).is_some() || (!file.keys.is_empty() && config.uses(file));
        (self.is_set)(config) || self.file.is_some_and(is_used)
    }

    const fn at_once(self) -> Self {
        Self { acts_at_once: true, ..self }
    }
}

/// The rows that do not act yet in a cluster of this feature level.
pub fn after(level: u32) -> impl Iterator<Item = &'static LateSetting> {
    ALL.iter().filter(move |it| it.level > level)
}

const ALL: &[LateSetting] = &[
    key("requeue_delay", 5, |config| config.scheduler_parameters.contains_key("requeue_delay")),
    key("AllocNodes", 6, |config| config.partitions.iter().any(|it| it.alloc_nodes.is_some())),
    key("Alternate", 6, |config| config.partitions.iter().any(|it| it.alternate.is_some())),
    key("MaxTasksPerNode", 6, |config| config.settings.contains_key("MaxTasksPerNode")),
    key("MpiParams", 7, |config| config.settings.contains_key("MpiParams")),
    key("JobSubmitPlugins", 8, |config| !config.plugins("JobSubmitPlugins").is_empty()),
    file(&extensions::JOB_SUBMIT, 8),
    key("JobCompType", 8, |config| config.feed().is_some()),
    file(&extensions::JOB_COMPLETION, 8),
    key("CliFilterPlugins", 8, |config| config.plugins("CliFilterPlugins").iter().any(|it| it != "none")).at_once(),
    file(&extensions::CLI_FILTER, 8).at_once(),
    key("PlugStackConfig", 8, |config| !config.uses(&extensions::PLUGSTACK)).at_once(),
    file(&extensions::PLUGSTACK, 8).at_once(),
    file(&extensions::BURST_BUFFER, 9),
    file(&extensions::BUFFER_CONF, 9),
    file(&extensions::JOB_CONTAINER, 9),
    file(&extensions::FEATURE_HELPERS, 9),
    key("muster_apparmor_profile", 9, |config| config.apparmor_profile().is_some()),
    file(&extensions::TOPOLOGY_YAML, 10),
    key("Topology of nodes", 10, |config| config.nodes.iter().any(|it| it.topology.is_some())),
    key("Exclusive=TOPO", 10, |config| config.partitions.iter().any(|it| it.exclusive_topo)),
    key("AcctGatherEnergyType", 10, |config| config.plugins("AcctGatherEnergyType").iter().any(|it| it != "none")),
    key("witnesses beside fence agents", 11, |config| config.fence.is_implied_beside_agents),
    key("PrologFlags=Serial", 11, |config| config.scripts.prolog_flags.serial).at_once(),
    key("muster_gpu_faults", 11, |config| config.has_word(&GPU_FAULTS)),
    key("muster_idle_gpu_warn", 11, |config| config.has_word(&super::parameters::IDLE_GPU_WARN)),
    key("muster_suspect_nodes", 11, |config| config.has_word(&SUSPECT_NODES)),
    key("node_reg_mem_percent", 11, |config| config.has_word(&NODE_MEMORY_PERCENT)),
    key("PowerDownOnIdle", 11, |config| config.partitions.iter().any(|it| it.power_down_on_idle)),
    key("extra_constraints", 11, |config| config.has_word(&EXTRA_CONSTRAINTS)),
    key("TopologyParam", 11, |config| config.has_word(&BLOCK_AS_NODE_RANK) || config.has_word(&SWITCH_AS_NODE_RANK)),
    key("switch/nvidia_imex", 11, |config| config.imex_channels().is_some()),
    key("the filters of oci.conf", 11, |config| config.oci.as_ref().is_some_and(OciConf::has_filters)).at_once(),
    file(&extensions::CLUSTERS, 11).at_once(),
    key("CpuSpecList", 12, |config| config.nodes.iter().any(|it| it.cpu_spec_list.is_some())),
    key("spec_cores_first", 12, |config| config.has_word(&SPEC_CORES_FIRST)),
    key("pack_serial_at_end", 12, |config| config.has_word(&PACK_SERIAL_AT_END)).at_once(),
    key("allow_zero_lic", 12, |config| config.has_word(&ALLOW_ZERO_LICENSES)),
    key("ignore_constraint_validation", 12, |config| config.has_word(&IGNORE_CONSTRAINT_VALIDATION)),
    key("ignore_prefer_validation", 12, |config| config.has_word(&IGNORE_PREFER_VALIDATION)),
    key("requeue_on_resume_failure", 12, |config| config.has_word(&REQUEUE_ON_RESUME_FAILURE)),
    key("PrologFlags=ForceRequeueOnFail", 12, |config| config.scripts.prolog_flags.force_requeue_on_fail),
    key("user_resv_delete", 12, |config| config.has_word(&USER_RESERVATION_DELETE)),
    key("SelectTypeParameters of partitions", 12, |config| config.partitions.iter().any(|it| it.consumes().is_some())),
    key("MaxCPUsPerSocket", 12, |config| config.partitions.iter().any(|it| it.max_cpus_per_socket.is_some())),
    key("RestrictedCoresPerGPU", 12, |config| config.nodes.iter().any(|it| it.restricted_cores_per_gpu != 0)),
    key("TopoOptional", 12, |config| config.has_word(&TOPO_OPTIONAL)),
    key("Dragonfly", 12, |config| config.has_word(&DRAGONFLY)),
    key("OverSubscribe of several partitions", 12, Config::has_several_sharing_partitions),
    key("ENFORCE_BINDING_GRES", 12, Config::enforces_gres_binding),
    key("disable_slurm_hydra_bootstrap", 12, |config| config.has_word(&DISABLE_HYDRA)).at_once(),
    file(&extensions::MPI, 12).at_once(),
    key("DisableHooks", 12, |config| config.oci.iter().any(|it| !it.disabled_hooks.is_empty())).at_once(),
    key("MountSpoolDir", 12, |config| config.oci.iter().any(|it| !it.mount_spool_dir.is_empty())).at_once(),
    file(&extensions::NAMESPACE_YAML, 12),
    key("contain_spank", 12, |config| config.slurmd_parameters.contains_key("contain_spank")).at_once(),
    key("the scripts of enable_configless", 12, |config| !config.sent_scripts("").is_empty()).at_once(),
    key("the detection of GPUs by dynamic nodes", 12, |config| {
        config.room_for_nodes() != 0 && config.gres_types.iter().any(|name| name == crate::tres::GPU)
    })
    .at_once(),
    key("UsePAM", 12, |config| is_on(config, "UsePAM")).at_once(),
    key("VSizeFactor", 12, |config| is_on(config, "VSizeFactor")).at_once(),
    key("PropagatePrioProcess", 12, |config| is_on(config, "PropagatePrioProcess")).at_once(),
    key("UnkillableStepProgram", 12, |config| is_on(config, "UnkillableStepProgram")).at_once(),
    key("ResvProlog", 12, |config| is_on(config, "ResvProlog")).at_once(),
    key("ResvEpilog", 12, |config| is_on(config, "ResvEpilog")).at_once(),
    key("SlurmctldPrimaryOnProg", 12, |config| is_on(config, "SlurmctldPrimaryOnProg")).at_once(),
    key("SlurmctldPrimaryOffProg", 12, |config| is_on(config, "SlurmctldPrimaryOffProg")).at_once(),
    key("Parameters of nodes", 12, |config| config.nodes.iter().any(|it| !it.parameters.is_empty())).at_once(),
    key("l3cache_as_socket", 12, |config| config.slurmd_parameters.contains_key("l3cache_as_socket")).at_once(),
    key("numa_node_as_socket", 12, |config| config.slurmd_parameters.contains_key("numa_node_as_socket")).at_once(),
    key("shutdown_on_reboot", 12, |config| config.slurmd_parameters.contains_key("shutdown_on_reboot")).at_once(),
    key("max_array_tasks", 12, |config| config.scheduler_parameters.contains_key("max_array_tasks")).at_once(),
    key("disable_job_shrink", 12, |config| config.scheduler_parameters.contains_key("disable_job_shrink")).at_once(),
    key("disable_triggers", 12, |config| config.slurmctld_parameters.contains_key("disable_triggers")).at_once(),
    key("disable_http", 12, |config| is_listed(config, "CommunicationParameters", "disable_http")).at_once(),
    key("explicit_scancel", 12, |config| is_listed(config, "ScronParameters", "explicit_scancel")).at_once(),
    key("bf_max_job_assoc", 12, |config| config.scheduler_parameters.contains_key("bf_max_job_assoc")).at_once(),
    key("bf_max_job_part", 12, |config| config.scheduler_parameters.contains_key("bf_max_job_part")).at_once(),
    key("bf_max_job_user", 12, |config| config.scheduler_parameters.contains_key("bf_max_job_user")).at_once(),
    key("bf_max_job_user_part", 12, |config| config.scheduler_parameters.contains_key("bf_max_job_user_part"))
        .at_once(),
    key("ConstrainDevices for each task", 12, |config| config.cgroup.constrain_devices),
    key("CpuBind", 12, |config| {
        config.nodes.iter().any(|it| it.cpu_bind.is_set()) || config.partitions.iter().any(|it| it.cpu_bind.is_set())
    }),
    key("OOMKillStep", 12, |config| is_listed(config, "TaskPluginParam", "oomkillstep")).at_once(),
    key("no_file_cache", 12, |config| is_listed(config, "JobAcctGatherParams", "no_file_cache")).at_once(),
    key("PrologFlags=RunInJob", 12, |config| config.scripts.prolog_flags.run_in_job).at_once(),
    key("SlurmdOffSpec", 12, |config| is_listed(config, "TaskPluginParam", "slurmdoffspec")).at_once(),
    key("EnableExtraControllers", 12, |config| !config.cgroup.extra_controllers.is_empty()).at_once(),
    key("CpuFreqDef", 12, |config| is_on(config, "CpuFreqDef")).at_once(),
    key("batch_step_set_cpu_freq", 12, |config| is_listed(config, "LaunchParameters", "batch_step_set_cpu_freq"))
        .at_once(),
    key("interactive_step_set_cpu_freq", 12, |config| {
        is_listed(config, "LaunchParameters", "interactive_step_set_cpu_freq")
    })
    .at_once(),
    key("assoc_limit_stop", 12, |config| config.scheduler_parameters.contains_key("assoc_limit_stop")).at_once(),
    key("time_min_as_soft_limit", 12, |config| config.scheduler_parameters.contains_key("time_min_as_soft_limit"))
        .at_once(),
    key("bf_hetjob_prio", 12, |config| config.scheduler_parameters.contains_key("bf_hetjob_prio")).at_once(),
    key("delay_boot", 12, |config| config.scheduler_parameters.contains_key("delay_boot")),
    key("max_powered_nodes", 12, |config| config.slurmctld_parameters.contains_key("max_powered_nodes")).at_once(),
    key("PowerAction", 12, |config| !config.power.actions.is_empty()),
    key("allow_user_triggers", 12, |config| config.slurmctld_parameters.contains_key("allow_user_triggers")),
    key("InactiveLimit", 12, |config| config.inactive_limit().is_some()),
    key("UsePss", 12, |config| is_listed(config, "JobAcctGatherParams", "usepss")).at_once(),
    key("NoShared", 12, |config| is_listed(config, "JobAcctGatherParams", "noshared")).at_once(),
    key("SignalChildrenProcesses", 12, |config| {
        config.cgroup.settings.get("SignalChildrenProcesses") == Some(&Value::Bool(true))
    })
    .at_once(),
    key("suspend_grace_time", 12, |config| config.preempt_parameters.contains_key("suspend_grace_time")).at_once(),
    key("enable_nss_slurm", 12, |config| config.launch_parameters.contains_key("enable_nss_slurm")).at_once(),
    key("ulimit_pam_adopt", 12, |config| config.launch_parameters.contains_key("ulimit_pam_adopt")).at_once(),
    key("srun_exclusive_allocation", 12, |config| config.launch_parameters.contains_key("srun_exclusive_allocation"))
        .at_once(),
    key("SrunPortRange", 12, |config| matches!(config.setting("SrunPortRange"), Some(Value::Ports(1.., _)))).at_once(),
    key("DataParserParameters", 12, |config| is_on(config, "DataParserParameters")).at_once(),
    key("use_jwt_client_ids", 12, |config| config.auth_alt_parameters.contains_key("use_jwt_client_ids")).at_once(),
    key("use_jwt_client_ids_only", 12, |config| config.auth_alt_parameters.contains_key("use_jwt_client_ids_only"))
        .at_once(),
    key("SlurmctldHttpAuthParameters", 12, |config| is_on(config, "SlurmctldHttpAuthParameters")).at_once(),
    key("send_script", 12, |config| is_listed(config, "JobCompParams", "send_script")).at_once(),
    key("DestDir for sbcast", 12, |config| config.bcast_parameters.contains_key("destdir")).at_once(),
];

fn is_on(config: &Config, key: &str) -> bool {
    let text = config.setting(key).map(ToString::to_string).unwrap_or_default();
    !["", "0", "no"].iter().any(|off| text.eq_ignore_ascii_case(off))
}

fn is_listed(config: &Config, key: &str, word: &str) -> bool {
    config.plugins(key).iter().any(|listed| listed == word)
}

const fn key(name: &'static str, level: u32, is_set: fn(&Config) -> bool) -> LateSetting {
    LateSetting { name, level, acts_at_once: false, file: None, is_set }
}

const fn file(file: &'static Extension, level: u32) -> LateSetting {
    LateSetting { file: Some(file), ..key(file.name, level, |_| false) }
}

#[cfg(test)]
mod tests {
    use super::super::{Stored, parse};
    use super::*;

    #[test]
    fn each_file_of_an_extension_has_a_row() {
        for extension in extensions::ALL {
            assert!(ALL.iter().any(|it| it.file == Some(extension)), "{}", extension.name);
        }
    }

    /// The page is written from the model's list of features, which the commands may not use.
    #[test]
    fn each_feature_that_lets_a_setting_act_has_a_row_of_its_level() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/feature-levels.md");
        let page = std::fs::read_to_string(page).unwrap();
        let refused_before = ["WatchdogDevice", "scontrol update SuspendExc…", "AuthType=auth/slurm"];
        let mut checked = 0;
        for line in page.lines().filter(|line| line.ends_with(" acts. |") || line.ends_with(" act. |")) {
            let level: u32 = line.split('|').nth(1).unwrap().trim().parse().unwrap();
            let Some(name) = line.split('`').nth(1).filter(|name| !refused_before.contains(name)) else { continue };
            assert!(ALL.iter().any(|it| it.name == name && it.level == level), "no row for: {line}");
            checked += 1;
        }
        assert_ne!(checked, 0);
    }

    #[test]
    fn words_that_change_the_schedule_or_steps_without_a_feature_are_named() {
        let root =
            "ClusterName=c\nSlurmctldHost=a\nSchedulerParameters=bf_max_job_user=5\nJobAcctGatherParams=UsePss\n";
        let files = [("/e/slurm.conf".to_owned(), root.to_owned())];
        let config = parse(&Stored(&files), "/e/slurm.conf").config.unwrap();
        let names: Vec<_> = after(11).filter(|it| it.is_set(&config)).map(|it| it.name).collect();
        assert_eq!(names, ["bf_max_job_user", "UsePss"]);
    }

    #[test]
    fn only_what_is_set_and_above_the_level_begins_to_act() {
        let root = "ClusterName=c\nSlurmctldHost=a\nNodeName=n\nPartitionName=p Nodes=n\nJobSubmitPlugins=lua\n";
        let files = [("/e/slurm.conf".to_owned(), root.to_owned()), ("/e/topology.yaml".to_owned(), String::new())];
        let config = parse(&Stored(&files), "/e/slurm.conf").config.unwrap();
        let names = |level| after(level).filter(|it| it.is_set(&config)).map(|it| it.name).collect::<Vec<_>>();
        assert_eq!(names(1), ["JobSubmitPlugins", "job_submit.lua", "topology.yaml"]);
        assert_eq!(names(8), ["topology.yaml"]);
        assert!(names(10).is_empty());
    }
}
