//! The parts of the cluster that rarely change: nodes, node types, partitions and selection rules.
//!
//! An [`Inventory`] depends on the configuration and on node rows, but not on jobs. So it is kept between scheduling
//! cycles, and also serves the check at submit ([`crate::placement::feasible::feasible()`]).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use muster_dialect::conf::parameters;
use muster_dialect::conf::{AccountingEnforce, Config, Consumable, FeatureHelpers, NodePlaces, SelectType, Topologies};
use muster_dialect::hostlist;
use muster_dialect::tres::{GPU, TresName};
use muster_proto::durable::Allocation;

use crate::config::{InForce, Partition};
use crate::inventory::awaited::Awaited;
use crate::inventory::by_type::{TypeFilter, TypeSet};
use crate::inventory::extras::Extras;
use crate::inventory::gpu_defaults::GpuDefaults;
use crate::inventory::het_priority::HetPriority;
use crate::inventory::memo::Memo;
use crate::inventory::node_types::{NodeType, NodeTypes};
use crate::inventory::power::PowerRules;
use crate::inventory::priority_rules::PriorityRules;
use crate::inventory::topology::Topology;
use crate::resources::licenses::{self, Licenses};
use crate::resources::{BitSet, NodeTotal, Tres};

/// What a job gets of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Unit {
    /// `CR_CPU`: takes whole cores, but counts requested CPUs.
    Cpu,
    /// `CR_Core`
    #[default]
    Core,
    /// `CR_Socket`
    Socket,
    /// `select/linear`
    Node,
}

/// How resources are selected: `SelectType` and `SelectTypeParameters`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Select {
    /// What a job gets of a node.
    pub unit: Unit,
    /// Whether memory is allocated to jobs.
    pub memory: bool,
    /// `CR_LLN`: least loaded nodes first.
    pub least_loaded: bool,
    /// `CR_ONE_TASK_PER_CORE`
    pub one_task_per_core: bool,
    /// `CR_CORE_DEFAULT_DIST_BLOCK`: the cores of a job are not dealt over the sockets.
    pub block_cores: bool,
    /// `pack_serial_at_end`: jobs of one CPU get the last nodes.
    pub packs_serial_at_end: bool,
    /// `max_powered_nodes`
    pub powered_nodes_max: Option<usize>,
    /// `bf_hetjob_prio`
    pub het_priority: HetPriority,
    /// `time_min_as_soft_limit`: planned starts do not shorten the time limit of a job.
    pub has_soft_time_min: bool,
}

impl Select {
    /// From the configuration in force.
    pub fn of(config: &InForce) -> Self {
        let parameters = &config.conf.select_parameters;
        let unit = match (config.conf.select_type, parameters.consumable) {
            (SelectType::Linear, _) => Unit::Node,
            (SelectType::ConsTres, Consumable::Cpu) => Unit::Cpu,
            (SelectType::ConsTres, Consumable::Core) => Unit::Core,
            (SelectType::ConsTres, Consumable::Socket) => Unit::Socket,
        };
        Self {
            unit,
            memory: parameters.memory,
            least_loaded: parameters.least_loaded_nodes,
            one_task_per_core: parameters.one_task_per_core,
            block_cores: parameters.core_default_dist_block,
            packs_serial_at_end: config.conf.has_word(&parameters::PACK_SERIAL_AT_END),
            powered_nodes_max: config.conf.word_number(&parameters::MAX_POWERED_NODES),
            het_priority: HetPriority::of(&config.conf),
            has_soft_time_min: config.conf.has_word(&parameters::SOFT_TIME_MIN),
        }
    }

    /// A partition's own `SelectTypeParameters` counts only in a cluster that allocates cores or sockets.
    fn in_partition(self, rules: &Partition) -> Self {
        match (self.unit, rules.consumes) {
            (Unit::Cpu | Unit::Node, _) | (_, None | Some((Consumable::Cpu, _))) => self,
            (_, Some((Consumable::Core, memory))) => Self { unit: Unit::Core, memory, ..self },
            (_, Some((Consumable::Socket, memory))) => Self { unit: Unit::Socket, memory, ..self },
        }
    }
}

/// `DefMemPerNode` and `DefMemPerCPU`, or `MaxMemPerNode` and `MaxMemPerCPU`, in MiB; 0: not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MemorySetting {
    /// For each node.
    pub per_node_mib: u64,
    /// For each CPU.
    pub per_cpu_mib: u64,
}

impl MemorySetting {
    fn new(per_node_mib: u64, per_cpu_mib: u64) -> Self {
        Self { per_node_mib, per_cpu_mib }
    }

    /// A partition that sets one of the keys replaces both of the cluster.
    fn or(self, of_cluster: Self) -> Self {
        if self == Self::default() { of_cluster } else { self }
    }
}

/// The parts of a node that do not depend on jobs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InventoryNode {
    /// Index of its row.
    pub index: u32,
    /// Its name.
    pub name: String,
    /// Index of its type in [`Inventory::node_types`].
    pub node_type: u32,
    /// Nodes with a lower weight are used first.
    pub weight: u32,
}

/// One partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InventoryPartition {
    /// Its rules.
    pub rules: Partition,
    /// The cluster's selection rules, with the partition's own `SelectTypeParameters`.
    pub select: Select,
    /// Positions of its nodes in [`Inventory::nodes`], by weight, then index.
    pub positions: Vec<u32>,
    /// `None`: all its nodes are equally close.
    pub topology: Option<Arc<Topology>>,
    /// Whether the topology keeps some sets of its nodes from running a job together.
    pub is_divided: bool,
    /// Each type of its nodes with their number, in the order of the configuration.
    pub node_types: Vec<(u32, u32)>,
    /// CPUs of all its nodes.
    pub cpus: u64,
    /// Resources of all its nodes.
    pub total: Tres,
    /// The smallest number of CPUs and the smallest memory (MiB) among its nodes.
    pub least_node: (u32, u64),
    /// The most that one of its nodes has of each resource. `None`: it has no nodes.
    pub largest_node: Option<Tres>,
    /// For jobs that request no memory: of the partition, else of the cluster.
    pub default_memory: MemorySetting,
    /// Limits: of the partition, else of the cluster.
    pub max_memory: MemorySetting,
    /// Of the partition, else of the cluster.
    pub gpu_defaults: GpuDefaults,
}

/// The nodes of a host list.
#[derive(Clone, Debug)]
struct Resolved {
    positions: Arc<[u32]>,
    /// Whether every name is a node.
    is_complete: bool,
}

/// See the module. A *position* is an index into `nodes`.
#[derive(Clone, Debug, Default)]
pub struct Inventory {
    /// Selection rules.
    pub select: Select,
    /// Whether the cluster or any partition allocates memory.
    pub counts_memory: bool,
    /// For partitions that set none.
    pub default_memory: MemorySetting,
    /// For partitions that set none.
    pub max_memory: MemorySetting,
    /// For partitions that set none.
    gpu_defaults: GpuDefaults,
    /// Node types.
    pub node_types: Vec<NodeType>,
    /// The names of GRES that have `no_consume` on each node that has them.
    pub uncounted_gres: BTreeSet<String>,
    /// In the order of their index.
    pub nodes: Vec<InventoryNode>,
    /// By name.
    pub partitions: BTreeMap<String, InventoryPartition>,
    /// `None`: `priority/basic`.
    pub priority: Option<PriorityRules>,
    /// Resources of all nodes.
    pub total: Tres,
    /// `AccountingStorageEnforce`; nothing without `AccountingStorageType=slurmdbd`.
    pub enforce: AccountingEnforce,
    /// Configured licenses.
    pub licenses: BTreeMap<String, u64>,
    /// Power budgets, and what nodes draw.
    pub power: PowerRules,
    /// `AccountingStorageTRES`: what listings, limits and usage count.
    pub tracked_tres: Vec<TresName>,
    /// `PriorityFlags=MAX_TRES`: only the most expensive resource of the nodes is billed.
    pub max_tres: bool,
    /// `MAX_TRES_GRES`: the same, but GRES are billed in addition.
    pub sums_gres: bool,
    /// All topologies, with the places that nodes have taken in them.
    pub layout: Topologies,
    /// The trees and block topologies of `layout`, by name.
    pub topologies: BTreeMap<String, Arc<Topology>>,
    /// `TopologyParam=TopoOptional`
    pub(crate) are_trees_optional: bool,
    /// `TopologyParam=Dragonfly`
    pub(crate) is_dragonfly: bool,
    /// `SlurmUser`, who may use every reservation, as root may.
    pub(crate) slurm_user: String,
    /// What jobs may wait for although the cluster lacks it.
    pub awaited: Awaited,
    /// `None`: no feature can change.
    pub helpers: Option<FeatureHelpers>,
    /// Positions of the nodes that take only external jobs, ascending.
    pub external: Arc<[u32]>,
    pub(crate) extras: Extras,
    /// Positions by node name.
    pub positions: BTreeMap<String, u32>,
    resolved: Memo<String, Resolved>,
    pub(super) type_sets: Memo<TypeFilter, Arc<TypeSet>>,
}

impl Inventory {
    /// The licenses that a job with this `--licenses` needs. `None`: the text is not valid.
    pub(crate) fn needed_licenses(&self, text: &str) -> Option<Licenses> {
        let mut asked = licenses::parse(text)?;
        // A request for 0 of a license is no request, so its name need not exist.
        asked.retain(|_, count| *count != 0);
        Some(asked)
    }

    /// `nodes` are in the order of their index, each with its resources, and its active and inactive features.
    pub fn new(
        config: &InForce,
        nodes: impl Iterator<Item = (InventoryNode, NodeTotal, impl AsRef<str>, Vec<String>)>,
        partitions: impl Iterator<Item = Partition>,
        places: &NodePlaces,
    ) -> Self {
        let mut node_types = NodeTypes::default();
        let mut nodes: Vec<InventoryNode> = nodes
            .map(|(node, total, active, inactive)| InventoryNode {
                node_type: node_types.of(total, active.as_ref(), inactive),
                ..node
            })
            .collect();
        let settings = &config.settings;
        let mut inventory = Self {
            select: Select::of(config),
            counts_memory: config.conf.select_parameters.memory,
            default_memory: MemorySetting::new(settings.def_mem_per_node_mib, settings.def_mem_per_cpu_mib),
            max_memory: MemorySetting::new(settings.max_mem_per_node_mib, settings.max_mem_per_cpu_mib),
            gpu_defaults: GpuDefaults::of_cluster(&config.conf),
            uncounted_gres: node_types.uncounted_gres(),
            node_types: node_types.into_list(nodes.iter_mut().map(|node| &mut node.node_type)),
            positions: (0..).zip(&nodes).map(|(position, node)| (node.name.clone(), position)).collect(),
            nodes,
            partitions: BTreeMap::new(),
            enforce: settings.enforce_accounting,
            licenses: settings.licenses.clone(),
            power: PowerRules::default(),
            priority: PriorityRules::of(config),
            total: Tres::default(),
            tracked_tres: tracked_tres(&config.conf),
            max_tres: config.conf.priority.flags.iter().any(|flag| flag.starts_with("MAX_TRES")),
            sums_gres: config.conf.priority.flags.iter().any(|flag| flag == "MAX_TRES_GRES"),
            layout: config.topologies.clone().with_places(places),
            topologies: BTreeMap::new(),
            are_trees_optional: false,
            is_dragonfly: false,
            slurm_user: config.conf.slurm_user.clone(),
            awaited: Awaited::default(),
            helpers: None,
            external: Arc::default(),
            extras: Extras::default(),
            resolved: Memo::default(),
            type_sets: Memo::default(),
        };
        let topologies = inventory.layout.list.iter().filter_map(|it| Topology::of(it, &inventory.positions));
        inventory.topologies = topologies.map(|it| (it.name.clone(), Arc::new(it))).collect();
        let totals = inventory.nodes.iter().map(|node| &inventory.node_types[node.node_type as usize].total);
        inventory.total = totals.map(Tres::from).sum();
        for rules in partitions {
            inventory.add_partition(rules);
        }
        inventory
    }

    fn add_partition(&mut self, rules: Partition) {
        if let Some(priority) = &mut self.priority {
            priority.job_factor_max = priority.job_factor_max.max(rules.priority_job_factor);
        }
        let partition = self.partition(rules);
        self.counts_memory |= partition.select.memory;
        self.partitions.insert(partition.rules.name.clone(), partition);
    }

    /// The same partition with only those nodes, given by index.
    pub fn within(&self, partition: &InventoryPartition, has: impl Fn(u32) -> bool) -> InventoryPartition {
        let mut rules = partition.rules.clone();
        rules.nodes.retain(|node| has(*node));
        self.partition(rules)
    }

    fn partition(&self, rules: Partition) -> InventoryPartition {
        let mut positions: Vec<u32> = rules.nodes.iter().filter_map(|&index| self.position_of(index)).collect();
        positions.sort_by_key(|&position| (self.node(position).weight, position));
        let mut node_types: BTreeMap<u32, u32> = BTreeMap::new();
        let mut cpus = 0;
        for &position in &positions {
            *node_types.entry(self.node(position).node_type).or_default() += 1;
            cpus += u64::from(self.node_type(position).total.cpus);
        }
        let mut node_types = Vec::from_iter(node_types);
        node_types.sort_by_key(|(node_type, _)| self.node_types[*node_type as usize].order);
        let sizes = node_types.iter().map(|(node_type, _)| Tres::from(&self.node_types[*node_type as usize].total));
        let largest_node = sizes.reduce(|mut most, next| {
            most.raise_to(&next);
            most
        });
        let totals = || positions.iter().map(|&position| &self.node_type(position).total);
        let least_cpus = totals().map(|total| total.cpus).min().unwrap_or(0);
        let least_mib = totals().map(|total| total.mem_mib).min().unwrap_or(0);
        let total = totals().map(Tres::from).sum();
        let default_memory = MemorySetting::new(rules.def_mem_per_node_mib, rules.def_mem_per_cpu_mib);
        let max_memory = MemorySetting::new(rules.max_mem_per_node_mib, rules.max_mem_per_cpu_mib);
        let topology =
            self.layout.named_or_default(&rules.topology).and_then(|it| self.topologies.get(&it.name)).cloned();
        InventoryPartition {
            select: self.select.in_partition(&rules),
            is_divided: topology.as_ref().is_some_and(|it| it.restricts(&positions)),
            topology,
            positions,
            node_types,
            cpus,
            total,
            least_node: (least_cpus, least_mib),
            largest_node,
            default_memory: default_memory.or(self.default_memory),
            max_memory: max_memory.or(self.max_memory),
            gpu_defaults: self.gpu_defaults.in_partition(&rules),
            rules,
        }
    }

    /// The cluster's default topology. `None`: it is flat.
    pub fn default_topology(&self) -> Option<&Arc<Topology>> {
        self.topologies.get(&self.layout.cluster_default()?.name)
    }

    /// Whether jobs of this user may have inactive features activated.
    pub(crate) fn may_change_features(&self, uid: u32, user_name: &str) -> bool {
        self.helpers.as_ref().is_some_and(|helpers| helpers.allows(uid, user_name))
    }

    /// For jobs that request no memory.
    pub fn default_memory_in(&self, partition: Option<&InventoryPartition>) -> MemorySetting {
        partition.map_or(self.default_memory, |partition| partition.default_memory)
    }

    /// The selection rules of a partition, or without one those of the cluster.
    pub fn select_in(&self, partition: Option<&InventoryPartition>) -> Select {
        partition.map_or(self.select, |partition| partition.select)
    }

    /// The position of a node with this index.
    pub fn position_of(&self, index: u32) -> Option<u32> {
        self.nodes.binary_search_by_key(&index, |node| node.index).ok().map(|position| position as u32)
    }

    /// The positions of the nodes of an allocation.
    pub(crate) fn positions_in(&self, allocation: &Allocation) -> impl Iterator<Item = u32> {
        allocation.nodes.iter().filter_map(|part| self.position_of(part.node))
    }

    /// The node at `position`.
    pub fn node(&self, position: u32) -> &InventoryNode {
        &self.nodes[position as usize]
    }

    /// The type of the node at `position`.
    pub fn node_type(&self, position: u32) -> &NodeType {
        &self.node_types[self.node(position).node_type as usize]
    }

    /// Positions of the nodes in a host list, ascending. `None`: not a host list, or it names an unknown node.
    pub fn positions_of(&self, hosts: &str) -> Option<Arc<[u32]>> {
        let found = self.resolve(hosts);
        found.is_complete.then_some(found.positions)
    }

    /// Positions of the nodes in a host list that exist, ascending.
    pub fn known_positions_of(&self, hosts: &str) -> Arc<[u32]> {
        self.resolve(hosts).positions
    }

    /// The same nodes as a canonical host list, each once. `None`: see [`Inventory::positions_of`].
    pub fn canonical_hosts(&self, hosts: &str) -> Option<String> {
        let mut positions = BitSet::default();
        let unknown = hostlist::each(hosts, |name| {
            let Some(position) = self.positions.get(name) else { return ControlFlow::Break(()) };
            positions.insert(*position);
            ControlFlow::Continue(())
        });
        unknown.ok()?.is_continue().then(|| self.fold(positions.iter()))
    }

    fn resolve(&self, hosts: &str) -> Resolved {
        if hosts.is_empty() {
            return Resolved { positions: Arc::new([]), is_complete: true };
        }
        self.resolved.get(hosts, || {
            let (mut positions, mut is_complete) = (BitSet::default(), true);
            let read = hostlist::each(hosts, |name| {
                let position = self.positions.get(name);
                is_complete &= position.is_some();
                position.into_iter().for_each(|position| positions.insert(*position));
                ControlFlow::<()>::Continue(())
            });
            Resolved { positions: positions.iter().collect(), is_complete: is_complete && read.is_ok() }
        })
    }

    /// Host list of the nodes at `positions`.
    pub fn fold(&self, positions: impl IntoIterator<Item = u32>) -> String {
        let names: Vec<&str> = positions.into_iter().map(|position| self.node(position).name.as_str()).collect();
        if names.is_empty() { String::new() } else { hostlist::fold(&names) }
    }
}

/// A site that says nothing about accounting still has the history of its jobs, and that counts GPUs.
fn tracked_tres(conf: &Config) -> Vec<TresName> {
    let is_silent = ["AccountingStorageType", "AccountingStorageTRES"].iter().all(|key| conf.setting(key).is_none());
    let gpus = conf.gres_types.iter().filter(|name| is_silent && *name == GPU);
    conf.accounting_tres
        .iter()
        .cloned()
        .chain(gpus.map(|name| TresName::Gres { name: name.clone(), kind: None }))
        .collect()
}
