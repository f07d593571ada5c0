//! `PartitionName=` lines.

use super::Consumable;
use super::choices::MemoryPer;
use super::diagnostics::{Findings, Place};
use super::fields::Fields;
use super::keys;
use super::lexer::Pair;
use super::node_sets::{Members, names_all};
use super::power::PowerTimes;
use super::value::Value;
use crate::binding::DefaultBind;
use crate::time::TimeLimit;
use crate::tres::TresWeights;

/// `State=` of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartitionState {
    /// Jobs queue and start.
    Up,
    /// Jobs are queued, but none starts.
    Down,
    /// No job queues, queued ones start.
    Drain,
    /// Neither.
    Inactive,
}

/// `OverSubscribe=`: whether jobs share what they were given. The number bounds how many do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OverSubscribe {
    No,
    /// Whole nodes, to one job each.
    Exclusive,
    /// Jobs that request it.
    Yes(u16),
    /// All, whether they ask or not.
    Force(u16),
}

impl OverSubscribe {
    /// From slurm.conf or scontrol, in any case. `None`: not valid.
    pub fn parse(text: &str) -> Option<Self> {
        let (word, count) = match text.split_once(':') {
            Some((word, count)) => (word, Some(count.parse::<u16>().ok().filter(|count| *count > 0)?)),
            None => (text, None),
        };
        match (word.to_ascii_uppercase().as_str(), count) {
            ("NO", None) => Some(Self::No),
            ("EXCLUSIVE", None) => Some(Self::Exclusive),
            ("YES", _) => Some(Self::Yes(count.unwrap_or(SHARED_BY_DEFAULT))),
            ("FORCE", _) => Some(Self::Force(count.unwrap_or(SHARED_BY_DEFAULT))),
            _ => None,
        }
    }
}

impl std::fmt::Display for OverSubscribe {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::No => f.write_str("NO"),
            Self::Exclusive => f.write_str("EXCLUSIVE"),
            Self::Yes(jobs) => write!(f, "YES:{jobs}"),
            Self::Force(jobs) => write!(f, "FORCE:{jobs}"),
        }
    }
}

/// How many jobs share a resource when YES or FORCE gives no number, as Slurm 22.05 shows it.
const SHARED_BY_DEFAULT: u16 = 4;

/// A cluster has at most this many partitions.
const PARTITIONS_MAX: usize = 4_096;
/// The nodes of all partitions together. Each controller keeps a list for each partition.
const MEMBERS_MAX: usize = 1 << 24;

/// A list that lets all in, or only some.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Allow {
    All,
    Only(Vec<String>),
}

/// One partition. Missing values come from the cluster's settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionConf {
    pub name: String,
    /// Indices into `Config::nodes`, ascending.
    pub nodes: Vec<u32>,
    /// The node sets that `Nodes=` names.
    pub node_sets: Vec<String>,
    /// `Nodes=ALL`
    pub(super) has_all: bool,
    pub default: bool,
    pub state: PartitionState,
    pub max_time: TimeLimit,
    /// `None`: the maximum applies.
    pub default_time: Option<TimeLimit>,
    /// `None`: unlimited.
    pub max_nodes: Option<u32>,
    pub min_nodes: u32,
    /// `None`: unlimited.
    pub max_cpus_per_node: Option<u32>,
    /// `None`: unlimited.
    pub max_cpus_per_socket: Option<u32>,
    /// `None`: the cluster's.
    pub def_mem: Option<MemoryPer>,
    /// `None`: the cluster's.
    pub max_mem: Option<MemoryPer>,
    pub def_cpu_per_gpu: Option<u64>,
    pub def_mem_per_gpu_mib: Option<u64>,
    pub priority_tier: u32,
    pub priority_job_factor: u32,
    pub over_subscribe: OverSubscribe,
    pub power_down_on_idle: bool,
    pub cpu_bind: DefaultBind,
    pub exclusive_user: bool,
    pub exclusive_topo: bool,
    /// `None`: the default one.
    pub topology: Option<String>,
    pub root_only: bool,
    pub hidden: bool,
    pub lln: bool,
    pub req_resv: bool,
    pub disable_root_jobs: bool,
    pub allow_groups: Allow,
    pub allow_accounts: Allow,
    pub deny_accounts: Vec<String>,
    pub allow_qos: Allow,
    pub deny_qos: Vec<String>,
    /// Host expression of the submit hosts allowed; `None`: all.
    pub alloc_nodes: Option<String>,
    /// The QOS whose limits apply in this partition.
    pub qos: Option<String>,
    /// Where jobs go when this partition does not take them.
    pub alternate: Option<String>,
    pub grace_time_s: u32,
    /// `None`: the cluster's.
    pub preempt_mode: Option<Vec<String>>,
    /// `None`: the cluster's. [`TimeLimit::Unlimited`]: jobs are never ended.
    pub over_time_limit: Option<TimeLimit>,
    pub power: PowerTimes,
    /// `None`: CPUs are billed.
    pub tres_billing_weights: Option<TresWeights>,
    /// In upper case; `None`: the cluster's.
    pub select_type_parameters: Option<Vec<String>>,
}

/// Partitions as they are read.
#[derive(Debug, Default)]
pub(super) struct Partitions {
    pub(super) list: Vec<PartitionConf>,
    /// The position of each partition in the files, for later checks.
    pub(super) places: Vec<Place>,
    defaults: Fields,
    /// The sum of their nodes. `None`: it has no limit.
    members: Option<usize>,
}

impl PartitionConf {
    /// What its `SelectTypeParameters` allocates, and whether that includes memory. `None`: it names no core or socket.
    pub fn consumes(&self) -> Option<(Consumable, bool)> {
        self.select_type_parameters.iter().flatten().find_map(|word| match word.to_ascii_uppercase().as_str() {
            "CR_CORE" => Some((Consumable::Core, false)),
            "CR_CORE_MEMORY" => Some((Consumable::Core, true)),
            "CR_SOCKET" => Some((Consumable::Socket, false)),
            "CR_SOCKET_MEMORY" => Some((Consumable::Socket, true)),
            _ => None,
        })
    }
}

impl Partitions {
    pub(super) fn of(source: &dyn super::Source) -> Self {
        Self { members: (!source.is_stored()).then_some(0), ..Self::default() }
    }

    /// Reads a `PartitionName=` line, after all nodes and node sets are known.
    pub(super) fn read(&mut self, pairs: &[Pair], members: &Members<'_>, root_barred: bool, findings: &mut Findings) {
        let fields = Fields::read("PartitionName", pairs, keys::PARTITION, findings);
        let Some(name) = fields.text("PartitionName").map(str::to_string) else { return };
        if name.eq_ignore_ascii_case("DEFAULT") {
            if fields.has("Nodes") {
                // Slurm takes it; a partition then has these nodes unless it names its own.
                findings.note(fields.place("Nodes"), "Nodes of PartitionName=DEFAULT serve partitions that name none");
            }
            return self.defaults.update(fields);
        }
        let at = fields.place("PartitionName");
        if !is_good_name(&name) {
            return findings.error(at, format!("\"{name}\" cannot be the name of a partition"));
        }
        if self.list.iter().any(|other| other.name == name) {
            return findings.error(at, format!("partition {name} is configured twice"));
        }
        if self.list.len() >= PARTITIONS_MAX {
            return findings.error(at, format!("more than {PARTITIONS_MAX} partitions"));
        }
        // The partition that went over the limit has the error.
        if self.members > Some(MEMBERS_MAX) {
            return;
        }
        let own = Own { priority: fields.number_u32("Priority"), over: over_subscribe_of(&fields) };
        let fields = fields.over(&self.defaults);
        let partition = partition(name, &fields, &own, members, root_barred, findings);
        self.members = self.members.map(|members| members + partition.nodes.len());
        if self.members > Some(MEMBERS_MAX) {
            findings.error(
                at,
                format!("the partitions up to {} have more than {MEMBERS_MAX} nodes together", partition.name),
            );
        }
        self.list.push(partition);
        self.places.push(at);
    }
}

/// A name must be valid in a `--partition` list.
fn is_good_name(name: &str) -> bool {
    !name.is_empty() && name.len() <= 255 && !name.contains([',', ' ', '\t', '"', '/', '='])
}

/// Two keys for the same setting: a value on the line has priority over both defaults.
struct Own {
    priority: Option<u32>,
    over: Option<(String, Place)>,
}

fn over_subscribe_of(fields: &Fields) -> Option<(String, Place)> {
    let key = ["OverSubscribe", "Shared"].into_iter().find(|key| fields.has(key))?;
    Some((fields.text(key)?.to_string(), fields.place(key)))
}

fn partition(
    name: String,
    fields: &Fields,
    own: &Own,
    members: &Members<'_>,
    root_barred: bool,
    findings: &mut Findings,
) -> PartitionConf {
    let (nodes, node_sets) =
        members.of_partition(fields.text("Nodes").unwrap_or_default(), fields.place("Nodes"), findings);
    let over = own.over.clone().or_else(|| over_subscribe_of(fields));
    let exclusive = fields.text("Exclusive").unwrap_or("NO");
    let mut over_subscribe = over.map_or(OverSubscribe::No, |(text, at)| over_subscribe(&text, at, findings));
    if exclusive == "NODE" {
        over_subscribe = OverSubscribe::Exclusive;
    }
    let priority = own.priority.or_else(|| fields.number_u32("Priority"));
    let yes = |key: &str| fields.boolean(key).unwrap_or(false);
    let text = |key: &str| fields.text(key).map(str::to_string);
    PartitionConf {
        name,
        nodes,
        node_sets,
        has_all: names_all(fields, members.nodes),
        default: yes("Default"),
        state: state(fields.text("State")),
        max_time: fields.span("MaxTime").unwrap_or(TimeLimit::Unlimited),
        default_time: fields.span("DefaultTime"),
        max_nodes: fields.number_u32("MaxNodes"),
        min_nodes: fields.number_u32("MinNodes").unwrap_or(0),
        max_cpus_per_node: fields.number_u32("MaxCPUsPerNode"),
        max_cpus_per_socket: fields.number_u32("MaxCPUsPerSocket"),
        def_mem: memory(fields, "DefMemPerCPU", "DefMemPerNode", findings),
        max_mem: memory(fields, "MaxMemPerCPU", "MaxMemPerNode", findings),
        def_cpu_per_gpu: fields.number("DefCpuPerGPU"),
        def_mem_per_gpu_mib: fields.number("DefMemPerGPU"),
        priority_tier: fields.number_u32("PriorityTier").or(priority).unwrap_or(1),
        priority_job_factor: fields.number_u32("PriorityJobFactor").or(priority).unwrap_or(1),
        over_subscribe,
        cpu_bind: fields.text("CpuBind").and_then(DefaultBind::parse).unwrap_or_default(),
        power_down_on_idle: yes("PowerDownOnIdle"),
        exclusive_user: yes("ExclusiveUser") || exclusive == "USER",
        exclusive_topo: exclusive == "TOPO",
        topology: text("Topology"),
        root_only: yes("RootOnly"),
        hidden: yes("Hidden"),
        lln: yes("LLN"),
        req_resv: yes("ReqResv"),
        disable_root_jobs: fields.boolean("DisableRootJobs").unwrap_or(root_barred),
        allow_groups: allow(fields, "AllowGroups"),
        allow_accounts: allow(fields, "AllowAccounts"),
        deny_accounts: deny(fields, "DenyAccounts", "AllowAccounts", findings),
        allow_qos: allow(fields, "AllowQos"),
        deny_qos: deny(fields, "DenyQos", "AllowQos", findings),
        alloc_nodes: text("AllocNodes").filter(|nodes| !nodes.eq_ignore_ascii_case("ALL")),
        qos: text("QOS"),
        alternate: text("Alternate"),
        grace_time_s: fields.number_u32("GraceTime").unwrap_or(0),
        preempt_mode: fields.list("PreemptMode"),
        over_time_limit: over_time_limit(fields),
        power: PowerTimes::read(fields),
        tres_billing_weights: billing_weights(fields, findings),
        select_type_parameters: fields.list("SelectTypeParameters"),
    }
}

fn state(text: Option<&str>) -> PartitionState {
    match text {
        Some("DOWN") => PartitionState::Down,
        Some("DRAIN") => PartitionState::Drain,
        Some("INACTIVE") => PartitionState::Inactive,
        _ => PartitionState::Up,
    }
}

fn over_subscribe(text: &str, at: Place, findings: &mut Findings) -> OverSubscribe {
    OverSubscribe::parse(text).unwrap_or_else(|| {
        let expected = "expected NO, EXCLUSIVE, YES, YES:n, FORCE or FORCE:n";
        findings.error(at, format!("OverSubscribe cannot be \"{text}\" ({expected})"));
        OverSubscribe::No
    })
}

/// If both forms are given, memory per node has priority, as in Slurm.
pub(super) fn memory(fields: &Fields, per_cpu: &str, per_node: &str, findings: &mut Findings) -> Option<MemoryPer> {
    // "Unlimited" is what holds without the key.
    let of_cpu = fields.number(per_cpu).map(MemoryPer::Cpu);
    let of_node = fields.number(per_node).map(MemoryPer::Node);
    if of_cpu.is_some() && of_node.is_some() {
        let message = format!("{per_cpu} ignored, since it's mutually exclusive with {per_node}");
        findings.ignored(fields.place(per_cpu), message);
    }
    of_node.or(of_cpu)
}

fn allow(fields: &Fields, key: &str) -> Allow {
    match fields.list(key) {
        Some(list) if !list.iter().any(|item| item.eq_ignore_ascii_case("ALL")) => Allow::Only(list),
        _ => Allow::All,
    }
}

fn deny(fields: &Fields, key: &str, instead: &str, findings: &mut Findings) -> Vec<String> {
    let list = fields.list(key).unwrap_or_default();
    if !list.is_empty() && allow(fields, instead) != Allow::All {
        findings.ignored(fields.place(key), format!("{key} is not enforced, since {instead} is given"));
        return Vec::new();
    }
    list
}

fn over_time_limit(fields: &Fields) -> Option<TimeLimit> {
    match fields.get("OverTimeLimit")? {
        Value::Number(minutes) => u32::try_from(*minutes).ok().map(TimeLimit::Minutes),
        _ => Some(TimeLimit::Unlimited),
    }
}

fn billing_weights(fields: &Fields, findings: &mut Findings) -> Option<TresWeights> {
    let text = fields.list("TRESBillingWeights")?.join(",");
    let weights = TresWeights::parse(&text);
    if weights.is_none() {
        let expected = "expected resources with weights, such as CPU=1.0,Mem=0.25G,GRES/gpu=2";
        findings
            .error(fields.place("TRESBillingWeights"), format!("TRESBillingWeights cannot be \"{text}\" ({expected})"));
    }
    weights
}

/// `cpu=1.0,mem=0.25G` as pairs of resource and weight.
pub(super) fn weights(items: &[String]) -> Vec<(String, String)> {
    let pairs = items.iter().filter_map(|item| item.split_once('='));
    pairs.map(|(resource, weight)| (resource.to_string(), weight.to_string())).collect()
}
