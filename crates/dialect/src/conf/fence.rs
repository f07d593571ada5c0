//! `fence.conf`: how and when nodes are switched off through their BMC or power switch. Slurm has no such file.
//!
//! ```text
//! MaxFences=3 FenceWindow=600
//! ProofOfDeath=lease LeaseSec=120
//! NodeName=n[1-99] Level=1 Agent=fence_ipmilan Parameters="ip=bmc-%n username=fence lanplus=1" PasswordFile=/etc/slurm/bmc.key
//! NodeName=n[1-99] Level=2 Agent=fence_apc Parameters="ip=pdu1 plug=%n" PasswordFile=/etc/slurm/pdu.key Timeout=30
//! ```
//!
//! Levels are tried in order. Lines with the same level and node are used together: a node with two power supplies is
//! off when both outlets are off. The file must not contain secrets, because it is part of the replicated
//! configuration. The leader reads them from files on its own host.

use std::collections::BTreeMap;

use super::diagnostics::Findings;
use super::fence_keys::{GLOBAL, NODE};
use super::fields::Fields;
use super::hosts;
use super::lexer::Pair;
use super::nodes::Nodes;
use super::proof::{self, Proof};
use crate::timing::WATCHED_LEASE_S_MIN;

/// Devices of one node on one level.
const DEVICES_MAX: usize = 8;
/// Parameters of one agent.
const PARAMETERS_MAX: usize = 64;

/// The content of fence.conf. Without the file, no node is fenced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FenceConf {
    /// `FenceAuto`: lost nodes are fenced without an operator.
    pub auto: bool,
    /// `FenceDelay`: time for a lost node to return by itself, before it is fenced.
    pub delay_s: u32,
    /// `MaxFences`: the storm guard. Above this number, only an operator can fence nodes.
    pub max_fences: u32,
    /// `FenceWindow`: seconds in which `MaxFences` applies.
    pub window_s: u32,
    /// `FenceRetry`: pause after all levels failed once; doubled each time.
    pub retry_s: u32,
    /// `FenceRetryMax`: longest pause.
    pub retry_max_s: u32,
    /// `AgentDir`: where agents are that are named without a path.
    pub agent_dir: String,
    /// `ProofOfDeath`: what else counts as proof that a lost node's work is over.
    pub proof: Proof,
    /// Whether the file asks for witnesses or leases itself. Only then does a node without a freezer keep a lease.
    pub names_proof: bool,
    /// `LeaseSec`: time for which a node keeps its work without a renewal; 0: nodes keep no leases.
    pub lease_s: u32,
    /// `WatchdogDevice`: resets a node whose work outlives its lease.
    pub watchdog: Option<String>,
    /// In the order of the file.
    pub devices: Vec<FenceDevice>,
    /// For each node: indices into `devices`, by level, then in the order of the file.
    of_node: BTreeMap<String, Vec<usize>>,
}

/// One line: an agent that can switch nodes off.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FenceDevice {
    /// `Level`, from 1.
    pub level: u32,
    /// Absolute path of the agent.
    pub agent: String,
    /// Parameters for the agent's standard input. `%n` is replaced by the node's name.
    pub parameters: Vec<(String, String)>,
    /// A file on the controllers' hosts. Its first line is the password.
    pub password_file: Option<String>,
    /// Longest call.
    pub timeout_s: u32,
    /// `Action=reboot`: switched on again once it is known to be off.
    pub power_on: bool,
}

impl Default for FenceConf {
    fn default() -> Self {
        Self {
            auto: true,
            delay_s: 0,
            max_fences: 3,
            window_s: 600,
            retry_s: 60,
            retry_max_s: 3_600,
            agent_dir: "/usr/sbin".to_owned(),
            proof: Proof::Certain,
            names_proof: false,
            lease_s: 0,
            watchdog: None,
            devices: Vec::new(),
            of_node: BTreeMap::new(),
        }
    }
}

impl FenceConf {
    /// The levels that a node has, ascending; empty: it cannot be fenced.
    pub fn levels(&self, node: &str) -> Vec<u32> {
        let mut levels: Vec<u32> = self.all_of(node).map(|device| device.level).collect();
        levels.dedup();
        levels
    }

    /// The devices that switch `node` off on `level`. All of them are used together.
    pub fn devices_of(&self, node: &str, level: u32) -> impl Iterator<Item = &FenceDevice> {
        self.all_of(node).filter(move |device| device.level == level)
    }

    fn add(&mut self, names: Vec<String>, device: FenceDevice) {
        let place = self.devices.len();
        self.devices.push(device);
        for name in names {
            let places = self.of_node.entry(name).or_default();
            places.push(place);
            places.sort_by_key(|place| (self.devices.get(*place).map_or(0, |device| device.level), *place));
        }
    }

    /// The devices of `node`, by level.
    pub fn all_of(&self, node: &str) -> impl Iterator<Item = &FenceDevice> {
        self.of_node.get(node).into_iter().flatten().filter_map(|place| self.devices.get(*place))
    }
}

/// Reads all lines of fence.conf. Nodes that slurm.conf does not know give a warning. `slurmd_timeout_s`: of slurm.conf.
pub(super) fn read(lines: &[Vec<Pair>], known: &Nodes, slurmd_timeout_s: u32, findings: &mut Findings) -> FenceConf {
    let is_device = |pairs: &&Vec<Pair>| pairs.iter().any(|pair| pair.key.eq_ignore_ascii_case("NodeName"));
    let global: Vec<Pair> = lines.iter().filter(|pairs| !is_device(pairs)).flatten().cloned().collect();
    let has_agents = lines.iter().any(|pairs| is_device(&pairs));
    let implied = Proof::implied(known.in_files, slurmd_timeout_s);
    let mut conf = read_global(&global, implied, has_agents, slurmd_timeout_s, findings);
    for pairs in lines.iter().filter(is_device) {
        let fields = Fields::read("fence.conf", pairs, NODE, findings);
        let names = fields.text("NodeName").and_then(|text| hosts::expand(text, fields.place("NodeName"), findings));
        let names = names.unwrap_or_default();
        known.warn_of_unknown(&names, fields.place("NodeName"), findings);
        let Some(device) = read_device(&fields, &conf.agent_dir, findings) else { continue };
        if let Some(name) = names.iter().find(|name| conf.devices_of(name, device.level).count() >= DEVICES_MAX) {
            let why = format!("{name} has more than {DEVICES_MAX} agents on level {}", device.level);
            findings.error(fields.place("NodeName"), why);
            continue;
        }
        conf.add(names, device);
    }
    conf
}

fn read_global(
    pairs: &[Pair],
    implied: Proof,
    has_agents: bool,
    slurmd_timeout_s: u32,
    findings: &mut Findings,
) -> FenceConf {
    let fields = Fields::read("fence.conf", pairs, GLOBAL, findings);
    let defaults = FenceConf::default();
    let number = |key: &str, default: u32| fields.number_u32(key).unwrap_or(default);
    let implied =
        if !has_agents || proof::may_imply_leases(&fields, slurmd_timeout_s) { implied } else { Proof::Certain };
    let (proof, lease_s) = proof::read(&fields, implied, slurmd_timeout_s, findings);
    let conf = FenceConf {
        proof,
        names_proof: proof != Proof::Certain && fields.text("ProofOfDeath").is_some(),
        lease_s,
        watchdog: fields.text("WatchdogDevice").map(str::to_owned),
        auto: fields.boolean("FenceAuto").unwrap_or(defaults.auto),
        delay_s: number("FenceDelay", defaults.delay_s),
        max_fences: number("MaxFences", defaults.max_fences),
        window_s: number("FenceWindow", defaults.window_s).max(1),
        retry_s: number("FenceRetry", defaults.retry_s).max(1),
        retry_max_s: number("FenceRetryMax", defaults.retry_max_s).max(1),
        agent_dir: fields.text("AgentDir").map_or(defaults.agent_dir, str::to_owned),
        ..FenceConf::default()
    };
    if !conf.agent_dir.starts_with('/') {
        findings.error(fields.place("AgentDir"), "AgentDir is not an absolute path");
    }
    if let Some(device) = &conf.watchdog {
        let at = fields.place("WatchdogDevice");
        if !device.starts_with("/dev/") {
            findings.error(at, "WatchdogDevice is not a path below /dev");
        } else if lease_s == 0 {
            findings.ignored(at, "WatchdogDevice has no effect: nodes keep no leases");
        } else if lease_s < WATCHED_LEASE_S_MIN {
            findings.error(at, format!("WatchdogDevice needs a LeaseSec of at least {WATCHED_LEASE_S_MIN}"));
        }
    }
    conf
}

fn read_device(fields: &Fields, agent_dir: &str, findings: &mut Findings) -> Option<FenceDevice> {
    let Some(agent) = fields.text("Agent") else {
        findings.error(fields.place("NodeName"), "a line of fence.conf needs an Agent");
        return None;
    };
    if agent.contains('/') && !agent.starts_with('/') {
        findings.error(fields.place("Agent"), "Agent is a name in AgentDir, or an absolute path");
        return None;
    }
    let password_file = fields.text("PasswordFile").map(str::to_owned);
    if password_file.as_ref().is_some_and(|path| !path.starts_with('/')) {
        findings.error(fields.place("PasswordFile"), "PasswordFile is not an absolute path");
    }
    let level = fields.number_u32("Level").unwrap_or(1);
    if level == 0 {
        findings.error(fields.place("Level"), "Level begins at 1");
    }
    Some(FenceDevice {
        level,
        agent: if agent.starts_with('/') { agent.to_owned() } else { format!("{agent_dir}/{agent}") },
        parameters: read_parameters(fields, findings),
        password_file,
        timeout_s: fields.number_u32("Timeout").unwrap_or(20).max(1),
        power_on: fields.text("Action").is_some_and(|action| action.eq_ignore_ascii_case("reboot")),
    })
}

/// `"ip=bmc-%n username=fence"`: words that the agent reads, one a line.
fn read_parameters(fields: &Fields, findings: &mut Findings) -> Vec<(String, String)> {
    let at = fields.place("Parameters");
    let mut parameters = Vec::new();
    for word in fields.text("Parameters").unwrap_or_default().split_whitespace() {
        let Some((name, value)) = word.split_once('=') else {
            findings.error(at, format!("Parameters: expected name=value, found \"{word}\""));
            continue;
        };
        let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
        if name.is_empty() || !name.chars().all(plain) {
            findings.error(at, format!("Parameters: \"{name}\" is not the name of a parameter"));
        } else if matches!(name, "action" | "option" | "nodename") {
            findings.error(at, format!("Parameters: Muster says {name} by itself"));
        } else if name.contains("passw") && !name.ends_with("_script") {
            let why = "all who may read the configuration could read it; use PasswordFile";
            findings.error(at, format!("Parameters: {name} does not belong here: {why}"));
        } else {
            parameters.push((name.to_owned(), value.to_owned()));
        }
    }
    if parameters.len() > PARAMETERS_MAX {
        findings.error(at, format!("Parameters: more than {PARAMETERS_MAX}"));
    }
    parameters
}
