//! From slurm.conf and cgroup.conf to the cgroups of each step. The rules are those of cgroup.conf(5).

use std::time::Duration;
use std::{fs, io};

use muster_dialect::conf::{CgroupConf, Config, NodeConf};
use muster_dialect::tres::GPU;
use muster_model::resources::BitSet;
use muster_proto::durable::StepNode;
use muster_proto::wire::AttemptFacts;
use tracing::{info, warn};

use super::cgroup::layout::Layout;
use super::cgroup::{CPUACCT, CPUSET, DEVICES, FREEZER, MEMORY, PIDS, mounts};
use super::device_files::files_of_others;
use crate::host::shortage;
use crate::step_protocol::confinement::{Cgroups, Group, Hierarchy, Processor};
use crate::step_protocol::messages::Launch;

const MILLION: u64 = 1_000_000;
/// How long the search for the cgroup hierarchies waits for a shortage to pass. It blocks its thread.
const FIND_WAIT_MAX: Duration = Duration::from_secs(2);

/// What the site asks for, and where this host can do it.
#[derive(Clone, Debug)]
pub(super) struct CgroupRules {
    conf: CgroupConf,
    /// `task/cgroup`. Without it, groups only track and count.
    constrains: bool,
    /// gres.conf names GPUs of this node, or asks for their detection.
    has_configured_gpus: bool,
    pub(super) hierarchies: Vec<Hierarchy>,
    layout: Layout,
    processors: Vec<Processor>,
    node_mib: u64,
    /// Processes and threads that the kernel allows.
    host_pids: Option<u64>,
}

impl CgroupRules {
    /// `None` if the site names no plugin with cgroups. Fails unless groups with all limits can be made.
    pub(super) fn of(config: &Config, node: &NodeConf, processors: &[Processor]) -> io::Result<Option<Self>> {
        let (conf, counts) = (config.cgroup.clone(), counts_in_cgroups(config));
        let constrains = config.task_plugins.iter().any(|plugin| plugin == "task/cgroup");
        if !config.uses_cgroups() {
            return Ok(None);
        }
        let needs = [
            (FREEZER, true),
            (CPUACCT, counts),
            (MEMORY, counts || (constrains && (conf.constrain_ram_space || conf.constrain_swap_space))),
            (CPUSET, constrains && conf.constrain_cores),
            (DEVICES, constrains && conf.constrain_devices),
            (PIDS, conf.job_pids.is_some()),
        ];
        let needed: Vec<&str> = needs.into_iter().filter_map(|(name, is_needed)| is_needed.then_some(name)).collect();
        let welcome = (constrains && conf.job_pids.is_none()).then_some(PIDS);
        let layout = Layout::of(config, node);
        let find = || mounts::find(config, &node.name, &layout.scope(), &needed, welcome.as_slice());
        let hierarchies = shortage::retry_blocking(FIND_WAIT_MAX, find)?;
        for Hierarchy { base, is_unified, controllers } in &hierarchies {
            info!("cgroup v{} in {base}: {}", 1 + u8::from(*is_unified), controllers.join(", "));
        }
        let (processors, node_mib) = (processors.to_vec(), node.real_memory_mib);
        let has_configured_gpus = has_configured_gpus(config, node);
        let rules = Self {
            conf,
            constrains,
            has_configured_gpus,
            hierarchies,
            layout,
            processors,
            node_mib,
            host_pids: host_pids(),
        };
        match rules.probe() {
            // No step runs unconfined: each fails if its own groups cannot be made.
            Err(e) if shortage::is_shortage(&e) => warn!("cannot make a cgroup on trial now: {e}"),
            tried => tried?,
        }
        Ok(Some(rules))
    }

    pub(super) fn of_step(&self, launch: &Launch, facts: Option<&AttemptFacts>, place: &StepNode) -> Cgroups {
        let job_mib = facts.map_or(0, |facts| facts.node_mem_mib);
        // Jobs leave a tenth of the host's processes to the system, and one job leaves half of them to others.
        let node_pids = self.host_pids.map(|pids| pids / 10 * 9);
        let job_pids = self.conf.job_pids.or(self.host_pids.map(|pids| pids / 2));
        let cores = BitSet::from_bytes(&place.cores);
        let job_cores = facts
            .map(|facts| BitSet::from_bytes(&facts.node_cores))
            .filter(|all| cores.iter().all(|core| all.contains(core)));
        let job_cpus = job_cores.map(|cores| self.cpus(|core| cores.contains(core))).unwrap_or_default();
        let names = self.layout.names(&self.conf, &self.hierarchies, launch);
        let groups = [
            nested(names.node, Group { pids: node_pids, ..Group::default() }),
            nested(names.job, Group { pids: job_pids, cpus: job_cpus, ..self.with_memory(job_mib) }),
            nested(names.step, self.with_memory(place.mem_mib)),
        ]
        .concat();
        // A dynamic node detects GPUs unasked. If it was created without them, no job can request one.
        let leaves_gpus_open = !self.has_configured_gpus && facts.is_some_and(|facts| facts.counts_no_gpus);
        let guarded = launch.gres.iter().filter(|found| found.name != GPU || !leaves_gpus_open);
        let denied_files = if self.denies_devices() { files_of_others(guarded, &place.gres) } else { Vec::new() };
        self.cgroups(groups, |core| cores.contains(core), denied_files)
    }

    fn denies_devices(&self) -> bool {
        self.constrains && self.conf.constrain_devices
    }

    pub(super) fn probe(&self) -> io::Result<()> {
        let group = Group { name: format!("muster_probe_{:08x}", rand::random::<u32>()), ..self.with_memory(0) };
        let cgroups = self.cgroups(vec![group], |_| true, vec!["/dev/null".to_owned()]);
        let made = cgroups.create(1);
        cgroups.remove();
        made
    }

    fn cgroups(&self, groups: Vec<Group>, has_core: impl Fn(u32) -> bool, denied_files: Vec<String>) -> Cgroups {
        let swappiness = self.conf.swappiness.filter(|_| self.conf.constrain_swap_space);
        Cgroups { hierarchies: self.hierarchies.clone(), groups, cpus: self.cpus(has_core), denied_files, swappiness }
    }

    fn cpus(&self, has_core: impl Fn(u32) -> bool) -> Vec<u32> {
        let cpus: BitSet = self.processors.iter().filter(|it| has_core(it.core)).map(|it| it.host_number).collect();
        cpus.iter().collect()
    }

    pub(super) fn with_memory(&self, allocated_mib: u64) -> Group {
        // `RealMemory` is 1 if it is not configured, which says nothing about the host.
        let node_mib = if self.node_mib > 1 { self.node_mib } else { crate::host::memory_mib() };
        let limits = self.constrains.then(|| memory_limits(&self.conf, allocated_mib, node_mib));
        let (memory_bytes, swap_bytes) = limits.unwrap_or_default();
        Group { memory_bytes, swap_bytes, ..Group::default() }
    }
}

/// Whether the site has `jobacct_gather/cgroup`.
pub(super) fn counts_in_cgroups(config: &Config) -> bool {
    config.setting("JobAcctGatherType").is_some_and(|value| value.to_string().ends_with("cgroup"))
}

fn has_configured_gpus(config: &Config, node: &NodeConf) -> bool {
    let mut lines = config.gres.iter().filter(|line| line.nodes.is_empty() || line.nodes.contains(&node.name));
    lines.any(|line| line.auto_detect.is_some() || line.name.as_deref() == Some(GPU))
}

/// Groups with these names, each inside the one before. The last one has the limits.
fn nested(mut names: Vec<String>, limits: Group) -> Vec<Group> {
    let last = names.pop().map(|name| Group { name, ..limits });
    names.into_iter().map(|name| Group { name, ..Group::default() }).chain(last).collect()
}

/// Memory, and swap in addition to it; bytes. A job without allocated memory may use that of the node.
fn memory_limits(conf: &CgroupConf, allocated_mib: u64, node_mib: u64) -> (Option<u64>, Option<u64>) {
    let part = |mib: u64, ppm: u64| {
        let bytes = (u128::from(mib) << 20).saturating_mul(ppm.into()) / u128::from(MILLION);
        u64::try_from(bytes).unwrap_or(u64::MAX)
    };
    let mib = if allocated_mib == 0 { node_mib } else { allocated_mib };
    let memory = |ppm| part(mib, ppm).min(part(node_mib, conf.max_ram_ppm)).max(part(conf.min_ram_mib, MILLION));
    let swap = part(mib, conf.allowed_swap_ppm).min(part(node_mib, conf.max_swap_ppm));
    match (conf.constrain_ram_space, conf.constrain_swap_space) {
        (true, limits_swap) => (Some(memory(conf.allowed_ram_ppm)), limits_swap.then_some(swap)),
        (false, true) => (Some(memory(MILLION).saturating_add(swap)), Some(0)),
        (false, false) => (None, None),
    }
}

fn host_pids() -> Option<u64> {
    let read = |name| fs::read_to_string(format!("/proc/sys/kernel/{name}")).ok()?.trim().parse::<u64>().ok();
    Some(read("pid_max")?.min(read("threads-max")?))
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};

    use super::*;

    /// MiB, on a node with 1,000.
    fn limits(cgroup_conf: &str, allocated_mib: u64) -> [Option<u64>; 2] {
        let basis = "ClusterName=c\nSlurmctldHost=a\nNodeName=n1\nPartitionName=p Nodes=ALL\n";
        let files =
            [("slurm.conf", basis), ("cgroup.conf", cgroup_conf)].map(|(path, text)| (path.into(), text.into()));
        let conf = parse(&Stored(&files), "slurm.conf").config.unwrap().cgroup;
        let (memory, swap) = memory_limits(&conf, allocated_mib, 1_000);
        [memory, swap].map(|bytes| bytes.map(|bytes| bytes >> 20))
    }

    #[test]
    fn memory_limits_follow_the_percentages_and_their_bounds() {
        assert_eq!(limits("ConstrainCores=yes", 200), [None, None]);
        assert_eq!(limits("ConstrainRAMSpace=yes\nAllowedRAMSpace=101.5", 200), [Some(203), None]);
        assert_eq!(limits("ConstrainRAMSpace=yes", 1), [Some(30), None]);
        assert_eq!(limits("ConstrainRAMSpace=yes\nMaxRAMPercent=90", 0), [Some(900), None]);
        let swap = "ConstrainSwapSpace=yes\nAllowedSwapSpace=50\nMaxSwapPercent=20";
        assert_eq!(limits(swap, 200), [Some(300), Some(0)]);
        assert_eq!(limits(&format!("{swap}\nConstrainRAMSpace=yes"), 800), [Some(800), Some(200)]);
    }
}
