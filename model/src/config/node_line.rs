//! A node in the configuration.

use std::collections::BTreeMap;

use muster_dialect::binding::DefaultBind;
use muster_dialect::conf::{ConfiguredState, NodeConf, NodeGres, PowerTimes};
use muster_dialect::tres::{GPU, SHARD};
use muster_proto::durable::GresFound;

use crate::config::devices::{self, DeviceChoice};
use crate::resources::{BitSet, GresKind, NodeTotal};

/// Cores of one node: the length of a bitmap.
pub(crate) const CORES_MAX: u32 = 65_536;

/// From a `NodeName=` line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeLine {
    /// Its name.
    pub name: String,
    /// `NodeAddr`, else `NodeHostname`, else the name.
    pub address: String,
    /// `NodeHostname`, else the name.
    pub hostname: String,
    /// `Port`, else `SlurmdPort`.
    pub port: u16,
    /// Resources.
    pub total: NodeTotal,
    /// `Boards`
    pub boards: u32,
    /// `Features`, as written.
    pub features: String,
    /// `Gres`, with the counts that `scontrol` has lowered. `total` has those that the node has found.
    pub gres: Vec<NodeGres>,
    /// `Gres` as written.
    pub written_gres: Vec<NodeGres>,
    /// The type that shards have in `gres`, although `written_gres` gives them none.
    pub shard_type: Option<String>,
    /// How free devices are chosen.
    pub device_choice: DeviceChoice,
    /// `CpuBind`
    pub cpu_bind: DefaultBind,
    /// `Weight`
    pub weight: u32,
    /// `Topology`
    pub topology: Option<String>,
    /// `SuspendTime`, `SuspendTimeout` and `ResumeTimeout`.
    pub power: PowerTimes,
    /// `State=`; `None`: no configuration was read yet.
    pub state: Option<ConfiguredState>,
    /// `Reason=`
    pub reason: String,
    /// The number of cores that jobs do not get. Unless they are named, they are the highest ones of the node.
    pub spec_cores: u32,
    /// Those of `CpuSpecList` or `spec_cores_first`.
    pub named_spec_cores: BitSet,
    /// `RestrictedCoresPerGPU`
    pub restricted_cores_per_gpu: u32,
    /// `MemSpecLimit` in MiB.
    pub spec_mem_mib: u64,
}

impl NodeLine {
    /// Takes in what the node has reported about its devices, and the `counts` of `scontrol update`.
    pub(crate) fn take_devices(&mut self, found: &[GresFound], counts: &BTreeMap<String, u64>) {
        let lowered = |it: &NodeGres| NodeGres {
            count: counts.get(&it.key()).map_or(it.count, |most| it.count.min(*most)),
            kind: it.kind.clone().or_else(|| self.shard_type.clone().filter(|_| it.name == SHARD)),
            ..it.clone()
        };
        self.gres = self.written_gres.iter().map(lowered).collect();
        self.total.gres = devices::pools(&self.gres, found);
        self.total.wiring = devices::wiring(found);
        self.device_choice.apply(&self.gres, &mut self.total);
    }

    /// Gives `total` the devices of `Gres`, whether the node has found them or not.
    pub(crate) fn with_configured_devices(&self, total: NodeTotal) -> NodeTotal {
        NodeTotal { gres: devices::pools(&self.gres, &[]), wiring: None, ..total }
    }

    /// The GRES with `no_consume` that jobs can ask for.
    pub(crate) fn uncounted_gres(&self, found: &[GresFound]) -> BTreeMap<GresKind, u64> {
        devices::uncounted(&self.gres, found)
    }

    /// Slurm's reason if the node has fewer devices than configured.
    pub(crate) fn missing_devices(&self) -> Option<String> {
        self.gres.iter().find_map(|gres| {
            let sum = |counts: &mut dyn Iterator<Item = u64>| counts.fold(0, u64::saturating_add);
            let configured = self.gres.iter().filter(|it| it.name == gres.name && !it.no_consume);
            let there = self.total.gres.iter().filter(|(of, _)| of.name == gres.name);
            let (configured, there) = (sum(&mut configured.map(|it| it.count)), sum(&mut there.map(|it| it.1.count)));
            (there < configured)
                .then(|| format!("gres/{} count reported lower than configured ({there} < {configured})", gres.name))
        })
    }

    /// Gives shards without a type that of the GPUs, if these have only one.
    pub(crate) fn type_shards(&mut self) {
        let mut types = self.written_gres.iter().filter(|it| it.name == GPU).map(|it| &it.kind);
        let Some(first) = types.next().filter(|first| types.all(|other| other == *first)) else { return };
        let mut shards = self.written_gres.iter().filter(|it| it.name == SHARD);
        if shards.next().is_some_and(|only| only.kind.is_none()) && shards.next().is_none() {
            self.shard_type = first.clone();
            self.take_devices(&[], &BTreeMap::new());
        }
    }

    /// Takes in which cores the system keeps. `takes_first`: the site has `spec_cores_first`.
    pub(crate) fn name_spec_cores(&mut self, conf: &NodeConf, takes_first: bool) {
        let cores = conf.named_spec_cores(takes_first);
        if !cores.is_empty() {
            self.named_spec_cores = cores.into_iter().collect();
            self.spec_cores = self.named_spec_cores.len();
        }
    }

    /// From a parsed line.
    pub(crate) fn of(conf: &NodeConf) -> Self {
        Self {
            name: conf.name.clone(),
            address: conf.addr.clone(),
            hostname: conf.hostname.clone(),
            port: conf.port,
            total: total(conf),
            boards: conf.boards,
            features: conf.features.join(","),
            gres: conf.gres.clone(),
            written_gres: conf.gres.clone(),
            shard_type: None,
            device_choice: DeviceChoice::default(),
            weight: conf.weight,
            cpu_bind: conf.cpu_bind,
            topology: conf.topology.clone(),
            power: conf.power,
            state: Some(conf.state),
            reason: conf.reason.clone().unwrap_or_default(),
            spec_cores: conf.core_spec_count,
            named_spec_cores: BitSet::default(),
            restricted_cores_per_gpu: conf.restricted_cores_per_gpu,
            spec_mem_mib: conf.mem_spec_limit_mib,
        }
    }
}

fn total(conf: &NodeConf) -> NodeTotal {
    let cores = conf.sockets.saturating_mul(conf.cores_per_socket).clamp(1, CORES_MAX);
    NodeTotal {
        sockets: conf.sockets,
        cores_per_socket: conf.cores_per_socket,
        threads_per_core: conf.threads_per_core,
        cores,
        skipped_cores: BitSet::default(),
        system_cores: BitSet::default(),
        gpu_cores: BTreeMap::new(),
        cpus: conf.cpus,
        mem_mib: conf.real_memory_mib.saturating_sub(conf.mem_spec_limit_mib),
        tmp_disk_mib: conf.tmp_disk_mib,
        gres: devices::pools(&conf.gres, &[]),
        uncounted_gres: BTreeMap::new(),
        wiring: None,
    }
}
