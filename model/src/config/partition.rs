//! A partition: its line in the configuration, with the changes of `scontrol`.

use std::collections::{BTreeMap, BTreeSet};

use crate::config::preempt::PreemptWords;
use muster_dialect::binding::DefaultBind;
use muster_dialect::conf::{Allow, Consumable, OverSubscribe, PartitionConf, PartitionState as ConfState};
use muster_dialect::state::PartitionState;
use muster_dialect::time::TimeLimit;
use muster_dialect::tres::TresWeights;

/// In limits, `None` means no limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Partition {
    /// Its name.
    pub name: String,
    /// Position among the partitions, in the order of the file.
    pub order: u32,
    /// Node indices, ascending.
    pub nodes: BTreeSet<u32>,
    /// `State`
    pub state: PartitionState,
    /// `Default=YES`
    pub default: bool,
    /// `MaxTime` in seconds.
    pub max_time_s: Option<u32>,
    /// `DefaultTime` in seconds; `None`: `max_time_s`.
    pub default_time_s: Option<u32>,
    /// `MinNodes`
    pub min_nodes: u32,
    /// `MaxNodes`
    pub max_nodes: Option<u32>,
    /// `MaxCPUsPerNode`
    pub max_cpus_per_node: Option<u32>,
    /// `MaxCPUsPerSocket`
    pub max_cpus_per_socket: Option<u32>,
    /// `SelectTypeParameters`: what its jobs get, and whether memory is allocated. `None`: as in the cluster.
    pub consumes: Option<(Consumable, bool)>,
    /// `AllocNodes`: the list of the hosts from which jobs may come; `None`: all.
    pub alloc_nodes: Option<String>,
    /// `Alternate`: takes new jobs while this one takes none; empty: none.
    pub alternate: String,
    /// `RootOnly`
    pub root_only: bool,
    /// `DisableRootJobs`
    pub disable_root_jobs: bool,
    /// `AllowGroups`: names; `None`: all.
    pub allow_groups: Option<Vec<String>>,
    /// `AllowAccounts`
    pub allow_accounts: Option<Vec<String>>,
    /// `DenyAccounts`
    pub deny_accounts: Vec<String>,
    /// `AllowQos`
    pub allow_qos: Option<Vec<String>>,
    /// `DenyQos`
    pub deny_qos: Vec<String>,
    /// `QOS`: its limits hold in this partition; empty: none.
    pub qos: String,
    /// `PriorityTier`
    pub priority_tier: u32,
    /// `PriorityJobFactor`
    pub priority_job_factor: u32,
    /// `ExclusiveUser`: a node has jobs of one user at a time.
    pub exclusive_user: bool,
    /// `Exclusive=TOPO`: a block or leaf switch has one job at a time.
    pub exclusive_topo: bool,
    /// `Topology`; empty: the default one.
    pub topology: String,
    /// `OverSubscribe`
    pub oversubscribe: OverSubscribe,
    /// `PreemptMode`. If it names no mode, that of the cluster holds.
    pub preempt_mode: PreemptWords,
    /// `GraceTime` of preempted jobs, seconds.
    pub grace_s: u32,
    /// `LLN`
    pub least_loaded: bool,
    /// `Hidden`
    pub hidden: bool,
    /// `CpuBind`
    pub cpu_bind: DefaultBind,
    /// `PowerDownOnIdle`
    pub power_down_on_idle: bool,
    /// `ReqResv`
    pub requires_reservation: bool,
    /// `OverTimeLimit` of the partition, ms. `None`: not set; `Some(None)`: unlimited.
    pub over_time_limit_ms: Option<Option<u64>>,
    /// `DefMemPerNode` in MiB; 0: not set.
    pub def_mem_per_node_mib: u64,
    /// `DefMemPerCPU` in MiB; 0: not set.
    pub def_mem_per_cpu_mib: u64,
    /// `MaxMemPerNode` in MiB; 0: no limit.
    pub max_mem_per_node_mib: u64,
    /// `MaxMemPerCPU` in MiB; 0: no limit.
    pub max_mem_per_cpu_mib: u64,
    /// `TRESBillingWeights`; `None`: CPUs are billed.
    pub billing_weights: Option<TresWeights>,
    /// The parsed line, for keys that are not listed here; `None`: scontrol created the partition.
    pub conf: Option<PartitionConf>,
    /// The keys that scontrol changed, in lower case, with their values.
    pub overrides: BTreeMap<String, String>,
}

impl Partition {
    /// From its line. `nodes` are node indices.
    pub(crate) fn of(conf: &PartitionConf, order: u32, nodes: BTreeSet<u32>) -> Self {
        let (def_mem_per_node_mib, def_mem_per_cpu_mib) = crate::config::settings::memory(conf.def_mem);
        let (max_mem_per_node_mib, max_mem_per_cpu_mib) = crate::config::settings::memory(conf.max_mem);
        Self {
            name: conf.name.clone(),
            order,
            nodes,
            state: match conf.state {
                ConfState::Up => PartitionState::Up,
                ConfState::Down => PartitionState::Down,
                ConfState::Drain => PartitionState::Drain,
                ConfState::Inactive => PartitionState::Inactive,
            },
            default: conf.default,
            max_time_s: seconds(conf.max_time),
            default_time_s: conf.default_time.and_then(seconds),
            min_nodes: conf.min_nodes,
            max_nodes: conf.max_nodes,
            max_cpus_per_node: conf.max_cpus_per_node,
            max_cpus_per_socket: conf.max_cpus_per_socket,
            consumes: conf.consumes(),
            alloc_nodes: conf.alloc_nodes.clone(),
            alternate: conf.alternate.clone().unwrap_or_default(),
            root_only: conf.root_only,
            disable_root_jobs: conf.disable_root_jobs,
            allow_groups: only(&conf.allow_groups),
            allow_accounts: only(&conf.allow_accounts),
            deny_accounts: conf.deny_accounts.clone(),
            allow_qos: only(&conf.allow_qos),
            deny_qos: conf.deny_qos.clone(),
            qos: conf.qos.clone().unwrap_or_default().to_lowercase(),
            priority_tier: conf.priority_tier,
            priority_job_factor: conf.priority_job_factor,
            exclusive_user: conf.exclusive_user,
            exclusive_topo: conf.exclusive_topo,
            topology: conf.topology.clone().unwrap_or_default(),
            oversubscribe: conf.over_subscribe,
            preempt_mode: conf.preempt_mode.as_deref().map(PreemptWords::of).unwrap_or_default(),
            grace_s: conf.grace_time_s,
            least_loaded: conf.lln,
            hidden: conf.hidden,
            power_down_on_idle: conf.power_down_on_idle,
            cpu_bind: conf.cpu_bind,
            requires_reservation: conf.req_resv,
            over_time_limit_ms: conf.over_time_limit.map(|limit| limit.seconds().map(|seconds| seconds * 1_000)),
            def_mem_per_node_mib,
            def_mem_per_cpu_mib,
            max_mem_per_node_mib,
            max_mem_per_cpu_mib,
            billing_weights: conf.tres_billing_weights.clone(),
            conf: Some(conf.clone()),
            overrides: BTreeMap::new(),
        }
    }

    /// Whether one of its lists of accounts or QOS has `name`, in any case.
    pub(crate) fn lists(list: &[String], name: &str) -> bool {
        list.iter().any(|it| it == name || it.to_lowercase() == name.to_lowercase())
    }

    /// Whether `AllocNodes` names this host.
    pub fn lists_host(&self, host: &str) -> bool {
        let names = self.alloc_nodes.iter().flat_map(|list| muster_dialect::hostlist::parse(list)).flatten();
        names.into_iter().any(|name| name == host || name.split('.').next() == Some(host))
    }

    /// `OverSubscribe=EXCLUSIVE`, `Exclusive=TOPO`
    pub fn gives_whole_nodes(&self) -> bool {
        self.oversubscribe == OverSubscribe::Exclusive || self.exclusive_topo
    }

    /// A partition that scontrol creates, with Slurm's defaults.
    pub(crate) fn empty(name: &str, order: u32) -> Self {
        Self {
            name: name.to_owned(),
            order,
            nodes: BTreeSet::new(),
            state: PartitionState::Up,
            default: false,
            max_time_s: None,
            default_time_s: None,
            min_nodes: 1,
            max_nodes: None,
            max_cpus_per_node: None,
            max_cpus_per_socket: None,
            consumes: None,
            alloc_nodes: None,
            alternate: String::new(),
            root_only: false,
            disable_root_jobs: false,
            allow_groups: None,
            allow_accounts: None,
            deny_accounts: Vec::new(),
            allow_qos: None,
            deny_qos: Vec::new(),
            qos: String::new(),
            priority_tier: 1,
            priority_job_factor: 1,
            exclusive_user: false,
            exclusive_topo: false,
            topology: String::new(),
            oversubscribe: OverSubscribe::No,
            preempt_mode: PreemptWords::default(),
            grace_s: 0,
            least_loaded: false,
            hidden: false,
            power_down_on_idle: false,
            cpu_bind: DefaultBind::default(),
            requires_reservation: false,
            over_time_limit_ms: None,
            def_mem_per_node_mib: 0,
            def_mem_per_cpu_mib: 0,
            max_mem_per_node_mib: 0,
            max_mem_per_cpu_mib: 0,
            billing_weights: None,
            conf: None,
            overrides: BTreeMap::new(),
        }
    }
}

fn seconds(limit: TimeLimit) -> Option<u32> {
    limit.seconds().map(|seconds| u32::try_from(seconds).unwrap_or(u32::MAX - 1))
}

fn only(allow: &Allow) -> Option<Vec<String>> {
    match allow {
        Allow::All => None,
        Allow::Only(names) => Some(names.clone()),
    }
}
