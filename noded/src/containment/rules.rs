//! How this node confines steps: decided when the configuration is read, and written into each launch file.

use std::collections::BTreeSet;
use std::ffi::OsString;

use muster_dialect::conf::parameters::{DISABLE_HYDRA, SUSPEND_GRACE};
use muster_dialect::conf::{Config, MpiConf, NodeConf, OciConf, Value};
use muster_dialect::step::StepId;
use muster_proto::durable::{NodeAllocation, StepNode};
use tracing::{error, warn};

use super::cgroup::scopes::Scopes;
use super::cgroup::service;
use super::cgroup_rules::{CgroupRules, counts_in_cgroups};
use super::security_label::SecurityLabel;
use super::{daemon_cores, processors};
use crate::host::topology;
use crate::step_protocol::confinement::{
    Affinity, Confinement, MemoryMeasure, NiceRule, PmixSettings, Processor, Runtime,
};
use crate::step_protocol::messages::{Launch, LowerMemory};

/// Seconds between two samples if `OverMemoryKill` is set and the site takes none otherwise. Slurm's default.
const SAMPLE_DEFAULT_S: u32 = 30;

/// The default confines nothing.
#[derive(Clone, Debug, Default)]
pub struct ConfinementRules {
    cgroups: Option<CgroupRules>,
    affinity: Option<Affinity>,
    runtime: Option<Runtime>,
    xauthority_directory: Option<String>,
    tmp_fs: String,
    over_memory_kill: bool,
    cpu_governors: Vec<String>,
    default_frequency: String,
    batch_sets_frequency: bool,
    interactive_sets_frequency: bool,
    apparmor_profile: Option<String>,
    uses_pam: bool,
    memory_measure: MemoryMeasure,
    virtual_percent: u64,
    nice_rule: NiceRule,
    suspend_grace_s: u32,
    signals_children: bool,
    disables_hydra: bool,
    pmix: PmixSettings,
    contains_plugins: bool,
    oom_kill_step: bool,
    supervisor_variable: Option<(OsString, OsString)>,
    scopes: Scopes,
    /// The kernel's numbers of the threads to which tasks can be bound.
    bound_cpus: BTreeSet<u32>,
    /// What the site asks for and this host cannot do.
    problem: Option<String>,
}

impl ConfinementRules {
    /// Looks at the host, and tries whether it can do what the configuration asks for. Binds the daemon itself.
    #[must_use]
    pub fn of(config: &Config, node: &NodeConf) -> Self {
        let processors = processors_of(config, node);
        daemon_cores::follow(config, node, &processors);
        let cgroups = CgroupRules::of(config, node, &processors).map_err(|e| format!("cannot confine jobs: {e}"));
        let binds = config.task_plugins.iter().any(|plugin| plugin == "task/affinity");
        let supervisor_variable = service::prepare(config, &node.name).unwrap_or_else(|e| {
            warn!("supervisors stay in the service of this daemon, which needs KillMode=process: {e}");
            None
        });
        let leaves: Vec<_> = supervisor_variable.iter().flat_map(|(_, paths)| std::env::split_paths(paths)).collect();
        let hierarchies = cgroups.iter().flatten().next().map_or(&[][..], |rules| &rules.hierarchies);
        let mut bound_cpus = BTreeSet::new();
        if binds || (config.uses_cgroups() && config.cgroup.constrain_cores) {
            bound_cpus.extend(processors.iter().map(|it| it.host_number));
        }
        Self {
            bound_cpus,
            scopes: Scopes::of(config, hierarchies, &leaves),
            problem: cgroups.as_ref().err().cloned().inspect(|problem| error!("{problem}")),
            cgroups: cgroups.unwrap_or_default(),
            affinity: binds.then(|| affinity(config, node, processors)),
            runtime: config.oci.clone().map(|oci| runtime(oci, &config.tmp_fs)),
            xauthority_directory: config.scripts.prolog_flags.x11.then(|| xauthority_directory(config)),
            tmp_fs: config.tmp_fs.clone(),
            over_memory_kill: config.over_memory_kill,
            cpu_governors: config.cpu_governors.clone(),
            default_frequency: config.setting("CpuFreqDef").map(ToString::to_string).unwrap_or_default(),
            batch_sets_frequency: config.launch_parameters.contains_key("batch_step_set_cpu_freq"),
            interactive_sets_frequency: config.launch_parameters.contains_key("interactive_step_set_cpu_freq"),
            apparmor_profile: config.apparmor_profile().cloned(),
            uses_pam: config.setting("UsePAM") == Some(&Value::Bool(true)),
            memory_measure: memory_measure(config),
            virtual_percent: number(config, "VSizeFactor"),
            nice_rule: NiceRule::try_from(number(config, "PropagatePrioProcess") as i32).unwrap_or_default(),
            suspend_grace_s: config
                .preempt_parameters
                .get(SUSPEND_GRACE.name)
                .and_then(|it| it.parse().ok())
                .unwrap_or(0),
            signals_children: config.cgroup.settings.get("SignalChildrenProcesses") == Some(&Value::Bool(true)),
            disables_hydra: config.has_word(&DISABLE_HYDRA),
            pmix: pmix(config.mpi()),
            contains_plugins: config.slurmd_parameters.contains_key("contain_spank"),
            oom_kill_step: config.task_parameters.contains_key("oomkillstep"),
            supervisor_variable,
        }
    }

    /// The variable with which a supervisor leaves the service of its daemon.
    pub(crate) fn supervisor_variable(&self) -> Option<(OsString, OsString)> {
        self.supervisor_variable.clone()
    }

    /// Fails if steps would be less confined than the site asks for. No step may start then. Makes the node's scope
    /// again if it is missing.
    pub(crate) fn check(&self) -> Result<(), String> {
        self.problem.clone().map_or(Ok(()), Err)?;
        self.apparmor_profile.iter().try_for_each(|profile| SecurityLabel::AppArmor(profile).check())?;
        self.scopes.restore().map_err(|e| format!("cannot confine jobs: {e}"))
    }

    /// Whether the host lacked something for the site's cgroups when these rules were made.
    pub(crate) fn has_problem(&self) -> bool {
        self.problem.is_some()
    }

    /// Fails if a task could be bound to a CPU that has gone offline, as when SMT is switched off.
    pub(crate) fn check_cpus(&self) -> Result<(), String> {
        let offline: Vec<String> = self.bound_cpus.intersection(&topology::offline()).map(u32::to_string).collect();
        if offline.is_empty() { Ok(()) } else { Err(format!("CPUs are offline: {}", offline.join(","))) }
    }

    /// Completes the launch file of a step with tasks.
    pub(crate) fn apply(&self, launch: Launch) -> Launch {
        let Some(order) = &launch.order else { return launch };
        let place = order.place.clone().unwrap_or_default();
        let limit_mib = match &order.place {
            Some(place) if place.mem_mib != 0 => place.mem_mib,
            // A step without memory of its own has the limit of its job.
            Some(_) => order.facts.as_ref().map_or(0, |facts| facts.node_mem_mib),
            None => 0,
        };
        let limit_bytes = limit_mib.saturating_mul(1 << 20);
        let confinement = Confinement {
            cgroups: self.cgroups.as_ref().map(|rules| rules.of_step(&launch, order.facts.as_ref(), &place)),
            affinity: self.affinity.clone(),
            runtime: self.runtime.clone(),
            xauthority_directory: None,
            tmp_fs: self.tmp_fs.clone(),
            sampled_limit_bytes: if self.over_memory_kill { limit_bytes } else { 0 },
            cpu_governors: self.cpu_governors.clone(),
            default_frequency: self.default_frequency.clone(),
            script_sets_frequency: match StepId(launch.step) {
                StepId::BATCH => self.batch_sets_frequency,
                StepId::INTERACTIVE => self.interactive_sets_frequency,
                _ => false,
            },
            apparmor_profile: self.apparmor_profile.clone(),
            uses_pam: self.uses_pam,
            memory_measure: self.memory_measure.into(),
            virtual_limit_bytes: limit_bytes.saturating_mul(self.virtual_percent) / 100,
            nice_rule: self.nice_rule.into(),
            suspend_grace_s: self.suspend_grace_s,
            signals_children: self.signals_children,
            resident_limit_bytes: limit_bytes,
            disables_hydra: self.disables_hydra,
            pmix: Some(self.pmix.clone()),
            contains_plugins: self.contains_plugins,
            oom_kill_step: self.oom_kill_step,
        };
        let sample_s = self.sample_s(launch.sample_s, launch.task_options().sample_s);
        Launch { confinement: Some(Box::new(confinement)), sample_s, ..launch }
    }

    /// The limits of a job that has so much memory on this node.
    pub(crate) fn job_memory(&self, mem_mib: u64) -> LowerMemory {
        let group = self.cgroups.as_ref().map(|rules| rules.with_memory(mem_mib)).unwrap_or_default();
        let sampled_limit_bytes = mem_mib.saturating_mul(1 << 20);
        LowerMemory { sampled_limit_bytes, memory_bytes: group.memory_bytes, swap_bytes: group.swap_bytes }
    }

    /// Completes the launch file of an extern step. Logins get all that the job has on this node.
    pub(crate) fn apply_to_extern(&self, launch: Launch) -> Launch {
        let Some(prepare) = &launch.prepare else { return launch };
        let NodeAllocation { cores, gres, .. } = prepare.allocation.clone().unwrap_or_default();
        let mem_mib = prepare.facts.as_ref().map_or(0, |facts| facts.node_mem_mib);
        let place = StepNode { cores, mem_mib, gres, ..StepNode::default() };
        let cgroups = self.cgroups.as_ref().map(|rules| rules.of_step(&launch, prepare.facts.as_ref(), &place));
        let xauthority_directory = self.xauthority_directory.clone();
        let confinement = Confinement { cgroups, xauthority_directory, ..Confinement::default() };
        Launch { confinement: Some(Box::new(confinement)), ..launch }
    }

    /// Where samples enforce the memory limit, a user cannot make them rarer.
    fn sample_s(&self, of_site: u32, of_user: Option<u32>) -> u32 {
        if !self.over_memory_kill {
            return of_user.unwrap_or(of_site);
        }
        let longest = if of_site == 0 { SAMPLE_DEFAULT_S } else { of_site };
        of_user.filter(|seconds| (1..longest).contains(seconds)).unwrap_or(longest)
    }
}

/// Makes a cgroup on trial, as the configuration describes it.
///
/// # Errors
/// This host cannot give steps such groups, also if the cause is a shortage.
pub fn try_cgroups(config: &Config, node: &NodeConf) -> std::io::Result<()> {
    CgroupRules::of(config, node, &processors_of(config, node))?.map_or(Ok(()), |rules| rules.probe())
}

/// The hardware threads of the node, as slurm.conf describes it.
#[must_use]
pub fn processors_of(config: &Config, node: &NodeConf) -> Vec<Processor> {
    let shape = [node.sockets, node.cores_per_socket, node.threads_per_core];
    processors::of_node(shape, config.config_overrides(), &topology::threads())
}

/// Returns 0 for a key that is not set.
fn number(config: &Config, key: &str) -> u64 {
    if let Some(Value::Number(number)) = config.setting(key) { *number } else { 0 }
}

/// Whether a key with a list of words has this one.
fn has_word(config: &Config, key: &str, word: &str) -> bool {
    config.setting(key).is_some_and(|words| words.to_string().split(',').any(|it| it.eq_ignore_ascii_case(word)))
}

/// As in Slurm, only `no_file_cache` is for `jobacct_gather/cgroup`. The samples of a cgroup never have files, but the
/// kernel's peak of the resident set does.
fn memory_measure(config: &Config) -> MemoryMeasure {
    if counts_in_cgroups(config) && has_word(config, "JobAcctGatherParams", "no_file_cache") {
        MemoryMeasure::Unshared
    } else if counts_in_cgroups(config) {
        MemoryMeasure::Resident
    } else if has_word(config, "JobAcctGatherParams", "UsePss") {
        MemoryMeasure::Proportional
    } else if has_word(config, "JobAcctGatherParams", "NoShared") {
        MemoryMeasure::Unshared
    } else {
        MemoryMeasure::Resident
    }
}

fn affinity(config: &Config, node: &NodeConf, processors: Vec<Processor>) -> Affinity {
    let parameters = &config.task_parameters;
    let words = ["none", "sockets", "cores", "threads", "verbose"].into_iter();
    Affinity {
        counts_cores: (node.cpus as usize) < processors.len(),
        processors,
        default_bind: words.filter(|word| parameters.contains_key(*word)).collect::<Vec<_>>().join(","),
        fallback_bind: parameters.get("autobind").cloned().unwrap_or_default(),
        fills_sockets: config.select_parameters.core_default_dist_block,
    }
}

fn xauthority_directory(config: &Config) -> String {
    match config.x11_parameters.contains_key("home_xauthority") {
        true => String::new(),
        false => config.tmp_fs.clone(),
    }
}

fn pmix(MpiConf { variables, directory, timeout_s }: MpiConf) -> PmixSettings {
    PmixSettings { variables, directory, timeout_s }
}

fn runtime(oci: OciConf, tmp_fs: &str) -> Runtime {
    let OciConf {
        run,
        create,
        query,
        start,
        kill,
        delete,
        container_path,
        variable_end,
        ignores_config_json,
        env_exclude,
        runtime_env_exclude,
        mount_spool_dir,
        disabled_hooks,
    } = oci;
    let cleanup = [kill, delete].into_iter().filter(|command| !command.is_empty()).collect();
    let directory = if container_path.is_empty() { tmp_fs.to_owned() } else { container_path };
    let variable_end = variable_end.map(String::from).unwrap_or_default();
    Runtime {
        run,
        create,
        query,
        start,
        cleanup,
        directory,
        variable_end,
        ignores_config_json,
        env_exclude,
        runtime_env_exclude,
        mount_spool_dir,
        disabled_hooks,
    }
}
