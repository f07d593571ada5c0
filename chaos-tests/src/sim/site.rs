//! The simulated site: size, names, configuration and users.

use super::bmc::BmcLink;
use super::changes::Changes;
use super::faults::{Fault, What};
use super::links::LinkFaults;
use super::stories::Story;
use super::training::{self, Training};
use crate::oracle::LICENSES;
use crate::oracle::racks::rack_of;
use crate::oracle::site::{EPILOG, FEED, PROLOG, RESUME, SUSPEND};
use muster_channel::Names;
use muster_controller::{Group, User, UserTable};
use muster_dialect::conf::extensions::{BURST_BUFFER, Extension, JOB_SUBMIT};
use muster_dialect::conf::{NodeKeys, node_keys};
use muster_proto::durable::{ConfigFile, ConfigFiles, Hardware};

/// `ClusterName`.
pub(crate) const CLUSTER: &str = "sim";
/// Client port of every controller.
pub(crate) const CLIENT_PORT: u16 = 6817;
/// Raft port of every controller.
pub(crate) const REPLICA_PORT: u16 = 6819;
/// Port of every node.
pub(crate) const NODE_PORT: u16 = 6818;
/// The host of all clients.
pub(crate) const LOGIN: &str = "login";
/// `SlurmUser`.
pub(crate) const SLURM_UID: u32 = 500;
/// Uid of the first user who submits. Their names are u1, u2 …
pub(crate) const FIRST_UID: u32 = 1_001;
/// Cores of each node.
pub(crate) const CORES: u32 = 8;
/// `SlurmdTimeout`: short, so that a partition of a few seconds loses a node.
pub(crate) const SLURMD_TIMEOUT_S: u32 = 2;
/// `SlurmdTimeout` in a long outage of all nodes. It runs again when the first node is back, and the last needs some seconds more.
pub(crate) const OUTAGE_TIMEOUT_S: u32 = 8;
/// The time with faults in such a run, virtual ms.
const OUTAGE_PERIOD_MS: u64 = 30_000;

/// `LeaseSec`: a partition of a few seconds ends the lease, an election does not. Longer than the time until a silent
/// node is lost, so that a leader must wait for the end of the lease.
const LEASE_S: u32 = 3;
/// Initial `MinJobAge`: longer than a run.
const MIN_JOB_AGE_S: u32 = 3_600;
/// Nodes in one range of a host list.
const RANGE_MAX: usize = 50_000;
/// Controllers that can be added later.
const SPARES: usize = 2;

/// Lines of slurm.conf with which jobs take turns.
const GANGS: &str = "PreemptMode=GANG\nSchedulerTimeSlice=1\nPartitionName=DEFAULT OverSubscribe=FORCE:2\n";
/// With accounts. Usage does not decay, so that it can be compared exactly.
const ACCOUNTING: &str = "AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageEnforce=limits\n\
    PreemptType=preempt/qos\nPreemptMode=REQUEUE\nPriorityDecayHalfLife=0\nPriorityUsageResetPeriod=NONE\n\
    PriorityWeightQOS=10000\nPriorityWeightFairshare=1000\nPriorityWeightAge=1000\n";

/// Size and kind of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shape {
    /// Controllers: 1, 3 or 5.
    pub replicas: usize,
    /// Nodes.
    pub nodes: usize,
    /// Clients that submit, each as a different user.
    pub submitters: usize,
    /// Submits of each client.
    pub submits: usize,
    /// Clients that list jobs.
    pub readers: usize,
    /// Whether there are faults.
    pub faults: bool,
    /// Length of the period with faults, virtual ms.
    pub safety_ms: u64,
    /// A story, which replaces the seed's own faults.
    pub story: Option<&'static Story>,
    /// Whether nodes can be fenced: there is a fence.conf.
    pub fencing: bool,
    /// Whether nodes keep leases, whose end is proof of death.
    pub leases: bool,
    /// Whether other nodes extend these leases.
    pub witnesses: bool,
    /// Whether replicas are added and removed, disks and clocks fail, slurm.conf is edited and programs are upgraded.
    pub changes: bool,
    /// Whether there are accounts, limits and preemption. Not with `changes`.
    pub accounts: bool,
    /// Whether the later faults last until the clients are done.
    pub bad_day: bool,
    /// Whether there are programs of the site, power saving, reservations, triggers, a crontab, heterogeneous jobs, and an import.
    pub site: bool,
    /// Whether the odd and the even nodes are two blocks.
    pub racks: bool,
    /// Whether all nodes but two are dynamic.
    pub dynamic: bool,
    /// Whether jobs share cores, and take turns.
    pub gangs: bool,
    /// Whether there are no jobs, and only the nodes look for a leader.
    pub crowd: bool,
    /// Whether all controllers lose their disks, and an older snapshot is restored.
    pub restore: bool,
    /// Whether stores are damaged and reverted. It needs three controllers.
    pub repairs: bool,
    /// A job that recovers by itself.
    pub training: Option<Training>,
    /// Cut links, in place of the usual faults.
    pub links: Option<LinkFaults>,
}

impl Default for Shape {
    fn default() -> Self {
        Self {
            replicas: 3,
            nodes: 4,
            submitters: 3,
            submits: 14,
            readers: 2,
            faults: true,
            safety_ms: 14_000,
            story: None,
            fencing: false,
            leases: false,
            witnesses: false,
            changes: false,
            accounts: false,
            bad_day: false,
            site: false,
            racks: false,
            dynamic: false,
            gangs: false,
            crowd: false,
            restore: false,
            repairs: false,
            training: None,
            links: None,
        }
    }
}

impl Shape {
    /// The size and kind of a story.
    pub fn of(story: &'static Story) -> Self {
        let (replicas, fencing, leases) = (story.replicas, story.devices.is_some(), story.leases);
        let nodes = if story.gangs { 2 } else { Self::default().nodes };
        let (accounts, gangs) = (story.accounts, story.gangs);
        let shape = Self { replicas, nodes, fencing, leases, accounts, gangs, story: Some(story), ..Self::default() };
        // A leader needs eight seconds to find that it reaches no device.
        let shape = if story.leaders_bmc_links == BmcLink::Up { shape } else { Self { safety_ms: 22_000, ..shape } };
        let shape = if story.outlasts_limits { Self { safety_ms: OUTAGE_PERIOD_MS, ..shape } } else { shape };
        let shape = story.training.map_or(shape, |training| shape.with_training(training));
        let shape = if story.cuts_links { shape.with_links(LinkFaults::Random) } else { shape };
        if story.witnesses { shape.with_witnesses() } else { shape }
    }

    /// The same with a job that recovers by itself, and with nodes to spare for it.
    #[must_use]
    pub fn with_training(self, training: Training) -> Self {
        let submits = if matches!(training, Training::Stream(_)) { 0 } else { self.submits };
        Self { training: Some(training), nodes: self.nodes.max(training::NODES_MIN), submits, ..self }
    }

    /// The same with healthy jobs on most nodes, every automatic rule, and outages in place of the usual faults.
    #[must_use]
    pub fn with_outages(self) -> Self {
        Self {
            training: Some(Training::Fleet),
            nodes: self.nodes.max(training::outages::NODES_MIN),
            safety_ms: training::outages::PERIOD_MS,
            submits: 0,
            fencing: true,
            ..self.with_witnesses()
        }
    }

    /// The same with cut links in place of the usual faults. Each single link is tried at a site of two nodes.
    #[must_use]
    pub fn with_links(self, faults: LinkFaults) -> Self {
        let nodes = if faults == LinkFaults::Each { 2 } else { self.nodes };
        Self { links: Some(faults), nodes, safety_ms: faults.period_ms(), ..self }
    }

    /// The same with `ProofOfDeath=witness`, and with enough nodes for five witnesses each.
    #[must_use]
    pub fn with_witnesses(self) -> Self {
        Self { leases: true, witnesses: true, nodes: self.nodes.max(6), ..self }
    }

    /// The same with lasting faults, and with the time to see what follows from them.
    #[must_use]
    pub fn with_bad_day(self) -> Self {
        Self { bad_day: true, safety_ms: 22_000, ..self }
    }

    /// Whether all nodes are away for longer than the time limits of some jobs.
    pub(crate) fn outlasts_limits(&self) -> bool {
        self.story.is_some_and(|story| story.outlasts_limits)
    }

    /// Whether a store may be damaged or reverted.
    pub(crate) fn harms_stores(&self) -> bool {
        let harms = |fault: &Fault| matches!(fault.what, What::HarmStore(..));
        self.repairs || self.story.is_some_and(|story| story.faults.iter().any(harms))
    }

    /// Whether programs have two versions. The older one founds the cluster.
    pub(crate) fn upgrades(&self) -> bool {
        self.changes || self.story.is_some_and(|story| story.upgrades)
    }

    /// Whether some jobs ask for a license. At the older level of an upgrade, a license is free before its processes are gone.
    pub(crate) fn has_licenses(&self) -> bool {
        self.story.is_none() && !self.upgrades()
    }

    /// Names of the controllers: c1, c2 …
    pub(crate) fn controllers(&self) -> Vec<String> {
        (1..=self.replicas).map(|number| format!("c{number}")).collect()
    }

    /// Names of the controllers that may be added later.
    pub(crate) fn spares(&self) -> Vec<String> {
        let count = if self.changes { SPARES } else { 0 };
        (self.replicas + 1..=self.replicas + count).map(|number| format!("c{number}")).collect()
    }

    /// Names of the nodes: n1, n2 …
    pub(crate) fn node_names(&self) -> Vec<String> {
        (1..=self.nodes).map(|number| format!("n{number}")).collect()
    }

    /// The first so many nodes are in slurm.conf. Every job must fit on them, also one that needs two nodes of one rack.
    pub(crate) fn static_nodes(&self) -> usize {
        if self.dynamic { self.nodes.min(if self.racks { 3 } else { 2 }) } else { self.nodes }
    }

    /// The line with which a node registers; empty: it is in slurm.conf.
    pub(crate) fn dynamic_keys(&self, name: &String) -> NodeKeys {
        let is_dynamic = self.dynamic && self.node_names()[self.static_nodes()..].contains(name);
        let line = format!("NodeName={name} NodeAddr={name} CoresPerSocket={CORES} RealMemory=8000");
        node_keys(if is_dynamic { &line } else { "" }).expect("the line is valid")
    }

    /// Names of the controllers, by client address.
    pub(crate) fn names(&self) -> Names {
        Names::of(self.controllers().into_iter().zip(self.client_doors()))
    }

    /// Client addresses of all controllers.
    pub(crate) fn client_doors(&self) -> Vec<String> {
        self.controllers().iter().map(|name| format!("{name}:{CLIENT_PORT}")).collect()
    }

    /// A BMC for each node, which may be faulty, and a power outlet as the second level, which works.
    fn fence_conf(&self) -> String {
        let devices = self.story.and_then(|story| story.devices);
        let (max, wait_s) = devices.map_or((3, 1), |devices| (devices.max_fences, devices.wait_s));
        let nodes = self.nodes;
        format!(
            "MaxFences={max} FenceWindow=10\nFenceDelay={wait_s} FenceRetry={wait_s} FenceRetryMax=4\n\
             NodeName=n[1-{nodes}] Agent=/sim/bmc Parameters=\"ip=bmc-%n\" Timeout=2 Action=reboot\n\
             NodeName=n[1-{nodes}] Level=2 Agent=/sim/pdu Parameters=\"plug=%n\" Timeout=2\n"
        )
    }

    fn topology(&self) -> String {
        let nodes = |rack| Vec::from_iter(self.node_names().into_iter().filter(|it| rack_of(it) == rack)).join(",");
        let blocks = [0, 1].map(|rack| format!("{{block: r{rack}, nodes: '{}'}}", nodes(rack))).join(", ");
        format!("- {{topology: racks, block: {{blocks: [{blocks}]}}}}")
    }

    /// Only the last node sleeps, so that the jobs can end if it does not wake.
    fn site_conf(&self) -> String {
        format!(
            "PrologSlurmctld={PROLOG}\nEpilogSlurmctld={EPILOG}\nSuspendProgram={SUSPEND}\nResumeProgram={RESUME}\n\
             JobCompType=jobcomp/script\nJobCompLoc={FEED}\nJobSubmitPlugins=lua\nSlurmctldParameters=muster_lua_seconds=1\n\
             BurstBufferType=burst_buffer/lua\nScronParameters=enable\n\
             MaxNodeCount=1000\nNodeSet=outside Feature=external\nPartitionName=external Nodes=outside\n\
             SuspendTime=1\nSuspendTimeout=2\nResumeTimeout=10\nSuspendExcNodes=n[1-{}]\n\
             AccountingStorageType=accounting_storage/slurmdbd\n",
            self.nodes - 1
        )
    }

    /// How far the clocks of all hosts are ahead, ms. With a crontab a minute ends during the faults.
    pub(crate) fn clock_ahead_ms(&self) -> i64 {
        if self.site { 50_000 } else { 0 }
    }

    /// slurm.conf and its sisters.
    pub(crate) fn files(&self, changes: &Changes) -> ConfigFiles {
        let hosts: String = changes.members().iter().map(|name| format!("SlurmctldHost={name}\n")).collect();
        let timeout_s = match (self.crowd, self.bad_day) {
            (false, _) if self.training.is_some() => training::SLURMD_TIMEOUT_S,
            (false, _) if self.outlasts_limits() => OUTAGE_TIMEOUT_S,
            (false, _) => SLURMD_TIMEOUT_S,
            (true, true) => 2 * SLURMD_TIMEOUT_S,
            (true, false) => 300,
        };
        let range = |first: usize| format!("{first}-{}", self.static_nodes().min(first + RANGE_MAX - 1));
        let ranges: Vec<String> = (1..=self.static_nodes()).step_by(RANGE_MAX).map(range).collect();
        let (nodes, min_job_age_s) = (ranges.join(","), MIN_JOB_AGE_S + changes.edits());
        let members = if self.dynamic { "ALL".to_owned() } else { format!("n[{nodes}]") };
        let text = format!(
            "ClusterName={CLUSTER}\n{hosts}SlurmUser=slurm\nSlurmdUser=root\nAuthType=auth/none\nCredType=cred/none\n\
             SelectType=select/cons_tres\nSelectTypeParameters=CR_Core\nReturnToService=2\n\
             SlurmdTimeout={timeout_s}\nKillWait=1\nMinJobAge={min_job_age_s}\nStateSaveLocation=/sim\n\
             NodeName=n[{nodes}] CPUs={CORES} Sockets=1 CoresPerSocket={CORES} ThreadsPerCore=1 RealMemory=8000\n\
             PartitionName=debug Nodes={members} Default=YES MaxTime=INFINITE State=UP\n"
        );
        let text = if self.gangs { format!("{GANGS}{text}") } else { text };
        let text = if self.dynamic { format!("{text}MaxNodeCount={}\n", self.nodes) } else { text };
        let text = if self.has_licenses() { format!("{text}Licenses=solver:{LICENSES}\n") } else { text };
        let text = if self.accounts { text + ACCOUNTING } else { text };
        let text = if self.site { text + &self.site_conf() } else { text };
        let text = if self.training.is_some() { text + training::CONF } else { text };
        let mut files = vec![ConfigFile { path: "slurm.conf".into(), text }];
        let proof = if self.witnesses { "witness" } else { "lease" };
        let lease_s = if self.training.is_some() { training::LEASE_S } else { LEASE_S };
        let words = if self.leases { format!("ProofOfDeath={proof} LeaseSec={lease_s}\n") } else { String::new() };
        let fences = if self.fencing { self.fence_conf() } else { String::new() };
        if self.fencing || self.leases {
            files.push(ConfigFile { path: "fence.conf".into(), text: words + &fences });
        }
        if self.site {
            files.extend([&JOB_SUBMIT, &BURST_BUFFER].map(empty_script));
            files.push(ConfigFile { path: "burst_buffer.conf".into(), text: "PollInterval=1".into() });
        }
        files.extend(self.racks.then(|| ConfigFile { path: "topology.yaml".into(), text: self.topology() }));
        ConfigFiles { files }
    }
}

/// A script that passes the check of the configuration. The simulation never runs it.
fn empty_script(extension: &Extension) -> ConfigFile {
    let text = extension.functions.iter().map(|name| format!("function {name}() end\n")).collect();
    ConfigFile { path: extension.name.into(), text }
}

/// The hardware that every node reports.
pub(crate) fn hardware() -> Hardware {
    Hardware {
        cpus: CORES,
        sockets: 1,
        cores_per_socket: CORES,
        threads_per_core: 1,
        real_memory_mib: 8_000,
        tmp_disk_mib: 1_000,
        arch: "x86_64".into(),
        os: "Linux".into(),
        ..Hardware::default()
    }
}

/// All users of the site.
pub(crate) fn users(shape: &Shape) -> UserTable {
    let user = |uid: u32, name: String| {
        let groups = vec![Group { gid: uid, name: name.clone() }];
        User { uid, gid: uid, groups, home: format!("/home/{name}"), shell: "/bin/sh".into(), name }
    };
    let mut all = vec![user(0, "root".into()), user(SLURM_UID, "slurm".into())];
    let count = u32::try_from(shape.submitters).expect("a run has few clients");
    all.extend((0..count).map(|at| user(FIRST_UID + at, format!("u{}", at + 1))));
    UserTable(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_configuration_has_no_findings() {
        let shape = Shape { fencing: true, leases: true, ..Shape::default() };
        let stored: Vec<_> =
            shape.files(&Changes::new(&shape)).files.into_iter().map(|file| (file.path, file.text)).collect();
        let parsed = muster_dialect::conf::parse(&muster_dialect::conf::Stored(&stored), "slurm.conf");
        let found: Vec<String> = parsed.diagnostics.iter().map(ToString::to_string).collect();
        assert_eq!(found, Vec::<String>::new());
        assert_eq!(parsed.config.map(|config| config.slurmctld_hosts.len()), Some(3));
    }
}
