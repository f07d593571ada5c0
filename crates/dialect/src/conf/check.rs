//! Checks that need the whole configuration.

use super::Consumable;
use super::choices::{AccountingStorage, PriorityType, SelectType};
use super::config::Config;
use super::diagnostics::{Findings, Outcome, Place, Severity};
use super::extensions::TOPOLOGY_YAML;
use super::globals::Globals;
use super::parameters;
use super::topologies::DEFAULT_NAME;
use crate::cpu_frequency::CpuFrequency;
use crate::time::TimeLimit;

/// Places that are needed after the parts were put together.
pub(super) struct Places {
    /// Position for errors about missing lines.
    pub(super) top: Place,
    /// Positions of the partitions, in their order.
    pub(super) partitions: Vec<Place>,
    pub(super) settings: Vec<(&'static str, Place)>,
}

impl Places {
    pub(super) fn of(globals: &Globals, partitions: Vec<Place>, top: Place) -> Places {
        const CHECKED: [&str; 12] = [
            "CpuFreqDef",
            "SuspendTime",
            "SuspendExcNodes",
            "SuspendExcParts",
            "AccountingStorageEnforce",
            "FirstJobId",
            "PreemptMode",
            "PriorityDecayHalfLife",
            "TopologyPlugin",
            "SchedulerParameters",
            "SlurmctldParameters",
            "MaxArraySize",
        ];
        let settings = CHECKED.into_iter().map(|name| (name, globals.fields.place(name))).collect();
        Places { top, partitions, settings }
    }

    pub(super) fn of_setting(&self, name: &str) -> Place {
        let found = self.settings.iter().find(|(known, place)| *known == name && place.line > 0);
        found.map_or(self.top, |(_, place)| *place)
    }
}

/// Reports what does not fit together, and settles what can be settled.
pub(super) fn check(config: &mut Config, places: &Places, findings: &mut Findings) {
    if config.nodes.is_empty() && config.room_for_nodes() == 0 {
        findings.warn(places.top, "no NodeName line: the cluster has no nodes");
    }
    if config.partitions.is_empty() {
        findings.warn(places.top, "no PartitionName line: no job can be submitted");
    }
    check_globals(config, places, findings);
    check_cpu_frequency(config, places, findings);
    check_partitions(config, places, findings);
    check_billing(config, places, findings);
    check_scheduler_numbers(config, places, findings);
}

fn check_cpu_frequency(config: &Config, places: &Places, findings: &mut Findings) {
    let value = config.setting("CpuFreqDef").map(ToString::to_string).unwrap_or_default();
    if !value.is_empty() && CpuFrequency::parse(&value).is_err() {
        findings.ignored(places.of_setting("CpuFreqDef"), format!("CpuFreqDef={value} is ignored: it is no governor"));
    }
}

fn check_globals(config: &Config, places: &Places, findings: &mut Findings) {
    /// The largest `MaxArraySize`, as in slurm.conf(5).
    const ARRAY_SIZE_MAX: u32 = 4_000_001;
    if config.max_array_size > ARRAY_SIZE_MAX {
        findings.error(places.of_setting("MaxArraySize"), format!("MaxArraySize cannot exceed {ARRAY_SIZE_MAX}"));
    }
    if config.first_job_id == 0 || config.max_job_id <= config.first_job_id {
        let (first, max) = (config.first_job_id, config.max_job_id);
        let message = format!("FirstJobId ({first}) must be at least 1 and below MaxJobId ({max})");
        findings.error(places.of_setting("FirstJobId"), message);
    }
    let enforced = config.settings.contains_key("AccountingStorageEnforce");
    let any = config.accounting_enforce != Default::default();
    if enforced && any && config.accounting_storage == AccountingStorage::None {
        let message =
            "You can not have AccountingStorageEnforce set for AccountingStorageType='accounting_storage/none'";
        findings.warn(places.of_setting("AccountingStorageEnforce"), message);
    }
    let has_mode = |mode: &str| config.preempt_mode.iter().any(|own| own == mode);
    if has_mode("SUSPEND") && !has_mode("GANG") {
        findings.error(places.of_setting("PreemptMode"), "PreemptMode=SUSPEND requires GANG too");
    }
    let never_resets = !config.settings.contains_key("PriorityUsageResetPeriod");
    let no_decay = config.priority.decay_half_life == TimeLimit::Minutes(0);
    if config.priority.priority_type == PriorityType::Multifactor && no_decay && never_resets {
        let message = "PriorityDecayHalfLife is 0 and PriorityUsageResetPeriod is not set: usage never falls";
        findings.warn(places.of_setting("PriorityDecayHalfLife"), message);
    }
    let has_yaml = config.extension(&TOPOLOGY_YAML).is_some();
    if config.topology_plugin == "topology/tree" && config.topology.switches.is_empty() && !has_yaml {
        findings.warn(places.of_setting("TopologyPlugin"), "topology.conf describes no switches");
    }
}

fn check_partitions(config: &mut Config, places: &Places, findings: &mut Findings) {
    let names: Vec<String> = config.partitions.iter().map(|partition| partition.name.clone()).collect();
    let linear = config.select_type == SelectType::Linear;
    let has_yaml = config.extension(&TOPOLOGY_YAML).is_some();
    let mut default: Option<usize> = None;
    for (index, partition) in config.partitions.iter_mut().enumerate() {
        let at = places.partitions.get(index).copied().unwrap_or(places.top);
        if let (true, Some(before)) = (partition.default, default) {
            findings.warn(at, format!("the default partition changes from {} to {}", names[before], partition.name));
        }
        if partition.default {
            default = Some(index);
        }
        if let Some(name) = partition.topology.as_ref().filter(|name| !has_yaml && *name != DEFAULT_NAME) {
            findings.add(
                Severity::Note,
                Outcome::Ignored,
                at,
                format!("Topology={name} has no effect without topology.yaml"),
            );
        }
        if partition.nodes.is_empty() {
            findings.note(at, format!("partition {} has no nodes", partition.name));
        }
        if partition.max_nodes.is_some_and(|max| max < partition.min_nodes) {
            findings.error(at, format!("MaxNodes of partition {} is below its MinNodes", partition.name));
        }
        if partition.default_time.is_some_and(|time| time > partition.max_time) {
            let message = format!("DefaultTime of partition {} exceeds its MaxTime, which is used", partition.name);
            findings.warn(at, message);
            partition.default_time = Some(partition.max_time);
        }
        if let Some(alternate) = partition.alternate.as_ref().filter(|name| !names.contains(name)) {
            findings.error(at, format!("Alternate of partition {} names no partition: {alternate}", partition.name));
        }
        if linear && partition.select_type_parameters.take().is_some() {
            findings.ignored(at, "SelectTypeParameters of a partition is ignored under select/linear");
        }
        if let Some(words) = &partition.select_type_parameters {
            if config.select_parameters.consumable == Consumable::Cpu {
                findings.ignored(at, "SelectTypeParameters of a partition is ignored under CR_CPU");
            } else if words.len() > usize::from(partition.consumes().is_some()) {
                findings.ignored(
                    at,
                    "SelectTypeParameters of a partition: all but one CR_Core or CR_Socket word is ignored",
                );
            }
        }
    }
    for (index, partition) in config.partitions.iter_mut().enumerate() {
        partition.default = default == Some(index);
    }
}

fn check_billing(config: &Config, places: &Places, findings: &mut Findings) {
    for (partition, at) in config.partitions.iter().zip(&places.partitions) {
        let names = partition.tres_billing_weights.iter().flat_map(|weights| weights.by_resource.keys());
        for name in names.filter(|name| !config.accounting_tres.contains(name)) {
            let message =
                format!("TRESBillingWeights of partition {} needs {name} in AccountingStorageTRES", partition.name);
            findings.error(*at, message);
        }
    }
}

/// Options of SchedulerParameters whose value is a word.
const TAKE_WORDS: [&str; 2] = ["bf_hetjob_prio", "requeue_delay"];

fn check_scheduler_numbers(config: &mut Config, places: &Places, findings: &mut Findings) {
    let lists = [
        ("SchedulerParameters", &mut config.scheduler_parameters),
        ("PreemptParameters", &mut config.preempt_parameters),
    ];
    for (key, words) in lists {
        words.retain(|name, value| {
            let good = value.is_empty() || TAKE_WORDS.contains(&name.as_str()) || value.parse::<u64>().is_ok();
            // A word that acts has a check of its own.
            if !good && parameters::find(key, name).is_none() {
                findings.ignored(
                    places.of_setting(key),
                    format!("{key} {name}={value} is not a number: the default is used"),
                );
            }
            good
        });
    }
}
