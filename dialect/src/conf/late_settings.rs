//! The settings and files that an older release has accepted and ignored, and that begin to act with an upgrade.
//!
//! The table is here because the commands need it also while the controllers are old.

use std::sync::LazyLock;

use super::extensions::{self, Extension};
use super::parameters::{self, BLOCK_AS_NODE_RANK, SWITCH_AS_NODE_RANK, Word};
use super::{Config, OciConf, Value};

/// One row.
#[derive(Clone, Copy)]
pub struct LateSetting {
    pub name: &'static str,
    /// The feature level of the release that first acts on it.
    pub level: u32,
    /// It acts as soon as a host has the new programs, and does not wait for the level.
    pub acts_at_once: bool,
    pub file: Option<&'static Extension>,
    word: Option<&'static Word>,
    is_set: fn(&Config) -> bool,
}

impl LateSetting {
    pub fn is_set(&self, config: &Config) -> bool {
        let is_used =
            |file: &Extension| config.extension(file).is_some() || (!file.keys.is_empty() && config.uses(file));
        (self.is_set)(config) || self.file.is_some_and(is_used) || self.word.is_some_and(|word| config.has_word(word))
    }

    const fn at_once(self) -> Self {
        Self { acts_at_once: true, ..self }
    }
}

/// The rows that do not act yet in a cluster of this feature level.
pub fn after(level: u32) -> impl Iterator<Item = &'static LateSetting> {
    ALL.iter().filter(move |it| it.level > level)
}

/// By level.
static ALL: LazyLock<Vec<LateSetting>> = LazyLock::new(|| {
    let mut all = Vec::from_iter(KEYS_AND_FILES.iter().copied().chain(parameters::ALL.iter().filter_map(of_word)));
    all.sort_by_key(|it| it.level);
    all
});

/// A word of a list of options says this in its own row.
const KEYS_AND_FILES: &[LateSetting] = &[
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
    key("PowerDownOnIdle", 11, |config| config.partitions.iter().any(|it| it.power_down_on_idle)),
    key("TopologyParam", 11, |config| config.has_word(&BLOCK_AS_NODE_RANK) || config.has_word(&SWITCH_AS_NODE_RANK)),
    key("switch/nvidia_imex", 11, |config| config.imex_channels().is_some()),
    key("the filters of oci.conf", 11, |config| config.oci.as_ref().is_some_and(OciConf::has_filters)).at_once(),
    file(&extensions::CLUSTERS, 11).at_once(),
    key("CpuSpecList", 12, |config| config.nodes.iter().any(|it| it.cpu_spec_list.is_some())),
    key("PrologFlags=ForceRequeueOnFail", 12, |config| config.scripts.prolog_flags.force_requeue_on_fail),
    key("SelectTypeParameters of partitions", 12, |config| config.partitions.iter().any(|it| it.consumes().is_some())),
    key("MaxCPUsPerSocket", 12, |config| config.partitions.iter().any(|it| it.max_cpus_per_socket.is_some())),
    key("RestrictedCoresPerGPU", 12, |config| config.nodes.iter().any(|it| it.restricted_cores_per_gpu != 0)),
    key("OverSubscribe of several partitions", 12, Config::has_several_sharing_partitions),
    key("ENFORCE_BINDING_GRES", 12, Config::enforces_gres_binding),
    file(&extensions::MPI, 12).at_once(),
    key("DisableHooks", 12, |config| config.oci.iter().any(|it| !it.disabled_hooks.is_empty())).at_once(),
    key("MountSpoolDir", 12, |config| config.oci.iter().any(|it| !it.mount_spool_dir.is_empty())).at_once(),
    file(&extensions::NAMESPACE_YAML, 12),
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
    key("ConstrainDevices for each task", 12, |config| config.cgroup.constrain_devices),
    key("CpuBind", 12, |config| {
        config.nodes.iter().any(|it| it.cpu_bind.is_set()) || config.partitions.iter().any(|it| it.cpu_bind.is_set())
    }),
    key("PrologFlags=RunInJob", 12, |config| config.scripts.prolog_flags.run_in_job).at_once(),
    key("EnableExtraControllers", 12, |config| !config.cgroup.extra_controllers.is_empty()).at_once(),
    key("CpuFreqDef", 12, |config| is_on(config, "CpuFreqDef")).at_once(),
    key("PowerAction", 12, |config| !config.power.actions.is_empty()),
    key("InactiveLimit", 12, |config| config.inactive_limit().is_some()),
    key("SignalChildrenProcesses", 12, |config| {
        config.cgroup.settings.get("SignalChildrenProcesses") == Some(&Value::Bool(true))
    })
    .at_once(),
    key("SrunPortRange", 12, |config| matches!(config.setting("SrunPortRange"), Some(Value::Ports(1.., _)))).at_once(),
    key("DataParserParameters", 12, |config| is_on(config, "DataParserParameters")).at_once(),
    key("SlurmctldHttpAuthParameters", 12, |config| is_on(config, "SlurmctldHttpAuthParameters")).at_once(),
    key("send_script", 12, |config| is_listed(config, "JobCompParams", "send_script")).at_once(),
    key("DestDir for sbcast", 12, |config| config.bcast_parameters.contains_key("destdir")).at_once(),
];

fn of_word(word: &'static Word) -> Option<LateSetting> {
    let late = word.late?;
    Some(LateSetting { acts_at_once: late.acts_at_once, word: Some(word), ..key(word.name, late.level, |_| false) })
}

fn is_on(config: &Config, key: &str) -> bool {
    let text = config.setting(key).map(ToString::to_string).unwrap_or_default();
    !["", "0", "no"].iter().any(|off| text.eq_ignore_ascii_case(off))
}

fn is_listed(config: &Config, key: &str, word: &str) -> bool {
    config.plugins(key).iter().any(|listed| listed == word)
}

const fn key(name: &'static str, level: u32, is_set: fn(&Config) -> bool) -> LateSetting {
    LateSetting { name, level, acts_at_once: false, file: None, word: None, is_set }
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
        assert_eq!(names, ["UsePss", "bf_max_job_user"]);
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
