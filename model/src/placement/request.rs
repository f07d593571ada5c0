//! The resources that a job requests in one partition, with all defaults filled in.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use muster_dialect::distribution::arbitrary;
use muster_dialect::hostlist;
use muster_dialect::tres::{GPU, GresRequest, is_part_of_gpu};
use muster_proto::durable::{GresBinding, Request};

use crate::config::Partition;
use crate::inventory::{Inventory, InventoryPartition, NodeType, Select, Topology};
use crate::placement::capacity::Portion;
use crate::placement::constraint::Constraint;
use crate::placement::feature_sets::{self, FeatureSets};
use crate::placement::features::Features;
use crate::placement::{cores, gres};
use crate::policy::blocks::{BlockRule, Segments};
use crate::policy::core_limits::CoreLimits;
use crate::policy::memory::{Memory, memory};
use crate::policy::named_nodes::NamedNodes;
use crate::policy::partition::node_counts;
use crate::policy::partition_sizing::in_partition;
use crate::policy::topology::{blocked_around, exclusive_topology, follows_topology};
use crate::policy::{Denial, takes_user_nodes, takes_whole_nodes};
use crate::resources::JobClass;
use crate::resources::licenses::Licenses;

/// See the module.
#[derive(Clone, Debug)]
pub(crate) struct ResourceRequest {
    /// At least 1.
    pub(crate) min_nodes: u32,
    /// At least `min_nodes`.
    pub(crate) max_nodes: u32,
    /// The preferred number: for a range like `-N2-4` as many as possible up to this, else `min_nodes`.
    pub(crate) want_nodes: u32,
    /// The only numbers of nodes that it takes, ascending; empty: any.
    pub(crate) node_counts: Vec<u32>,
    /// At least `min_nodes`.
    pub(crate) tasks: u32,
    /// Whether the user gave the number of tasks.
    pub(crate) tasks_given: bool,
    pub(crate) cpus_per_task: u32,
    /// `--ntasks-per-node` without `--ntasks`: each node has exactly `tasks_per_node`.
    pub(crate) fills_nodes: bool,
    /// `-m arbitrary`: the tasks on each of `required`; else empty.
    pub(crate) listed_tasks: Vec<u32>,
    /// Tasks for each device of `gres_per_job`; 0: any number.
    pub(crate) tasks_per_device: u32,
    /// 0: not requested.
    pub(crate) cpus_per_gpu: u32,
    /// Cores of each node that stay free for the system.
    pub(crate) core_spec: Option<u32>,
    /// Threads of each node that stay free for the system, unless `core_spec` is set.
    pub(crate) thread_spec: u32,
    /// Cores are not dealt over the sockets.
    pub(crate) block_cores: bool,
    pub(crate) gres_binding: GresBinding,
    /// Leaf switches, at most; 0: any number.
    pub(crate) switches: u32,
    /// This and the next: as in [`InventoryPartition`].
    pub(crate) topology: Option<Arc<Topology>>,
    pub(crate) is_divided: bool,
    pub(crate) segments: Segments,
    /// See [`exclusive_topology`].
    pub(crate) exclusive_topology: Option<String>,
    /// Limits; `u32::MAX`: none.
    pub(crate) tasks_per_node: u32,
    pub(crate) tasks_per_socket: u32,
    pub(crate) tasks_per_core: u32,
    pub(crate) cpus_per_node_max: u32,
    /// Minimum that a node must have or provide; 0: no minimum.
    pub(crate) min_cpus: u32,
    pub(crate) sockets: u32,
    pub(crate) cores_per_socket: u32,
    pub(crate) threads_per_core: u32,
    pub(crate) tmp_disk_mib: u64,
    /// The selection rules of its partition.
    pub(crate) select: Select,
    /// Its partition allocates no memory, but others do. So its allocation has none, and takes none from their jobs.
    pub(crate) is_without_memory: bool,
    pub(crate) memory: Memory,
    pub(crate) mem_per_gres_mib: u64,
    pub(crate) constraint: Constraint,
    pub(crate) prefer: Option<Features>,
    /// Sets of features that are tried before those of `constraint`.
    pub(crate) preferred_sets: FeatureSets,
    /// `AllowUserBoot` has the user.
    pub(crate) may_change_features: bool,
    /// Node positions, ascending.
    pub(crate) required: Arc<[u32]>,
    /// Node positions, ascending.
    pub(crate) excluded: Arc<[u32]>,
    /// Its `--extra` chooses nodes.
    pub(crate) has_extra_constraint: bool,
    pub(crate) whole: bool,
    pub(crate) core_limits: CoreLimits,
    pub(crate) user_exclusive: bool,
    pub(crate) contiguous: bool,
    pub(crate) overcommit: bool,
    pub(crate) gres_per_node: Vec<GresRequest>,
    pub(crate) gres_per_task: Vec<GresRequest>,
    /// Devices for the whole job. Only one kind is supported.
    pub(crate) gres_per_job: Option<GresRequest>,
    /// GRES with `no_consume` that each of its nodes must have.
    pub(crate) uncounted_gres: Vec<GresRequest>,
    pub(crate) licenses: Licenses,
}

impl ResourceRequest {
    /// The request of a class, with the rights of its user.
    pub(crate) fn of_class(
        class: &JobClass,
        partition: &InventoryPartition,
        inventory: &Inventory,
    ) -> Result<Self, Denial> {
        let may_change_features =
            !class.request.external && inventory.may_change_features(class.user, &class.user_name);
        Ok(Self { may_change_features, ..Self::of(&class.request, partition, inventory)? })
    }

    /// Whether it asks for GPUs, or for parts of one.
    pub(crate) fn has_gpus(&self) -> bool {
        let mut all = self.gres_per_node.iter().chain(&self.gres_per_task).chain(&self.gres_per_job);
        all.any(|it| it.name == GPU || is_part_of_gpu(&it.name))
    }

    /// See [`BlockRule::new`].
    pub(crate) fn block_rule(&self, nodes: u32) -> Option<BlockRule<'_>> {
        BlockRule::new(self.topology.as_ref()?, self.segments, nodes)
    }

    /// The rule of a job that needs an exact number of nodes, above one.
    pub(crate) fn only_block_rule(&self) -> Option<BlockRule<'_>> {
        (self.min_nodes > 1 && self.min_nodes == self.max_nodes).then(|| self.block_rule(self.min_nodes))?
    }

    /// The nodes that the job would keep from others if it ran on these.
    pub(crate) fn blocked_around(&self, positions: impl Iterator<Item = u32>, inventory: &Inventory) -> Vec<u32> {
        blocked_around(self.exclusive_topology.as_deref(), positions, inventory)
    }

    /// The largest part of the job if it is divided evenly among so many nodes.
    pub(crate) fn even_portion(&self, nodes: u32) -> Portion {
        let devices = self.gres_per_job.as_ref().map_or(0, |gres| gres.count);
        Portion { tasks: self.tasks.div_ceil(nodes), devices: devices.div_ceil(nodes.into()) }
    }

    /// Whether the job can have this set of features on a node of this type.
    pub(crate) fn gets_features(&self, set: &[String], node_type: &NodeType) -> bool {
        if self.may_change_features { node_type.offers(set) } else { node_type.has_active(set) }
    }

    /// Whether a node of this type has to change its features for the job.
    pub(crate) fn changes_features_of(&self, node_type: &NodeType) -> bool {
        !self.constraint.sets.is_empty() && !self.constraint.sets.iter().any(|set| node_type.has_active(set))
    }

    pub(crate) fn of(request: &Request, partition: &InventoryPartition, inventory: &Inventory) -> Result<Self, Denial> {
        let request = &*in_partition(request, partition, inventory);
        let rules = &partition.rules;
        let NamedNodes { required, excluded } = NamedNodes::of(request, inventory).ok_or(Denial::NodeName)?;
        let one = if inventory.select.one_task_per_core { 1 } else { u32::MAX };
        let counted = |list: &str| gres::parse_counted(list, &inventory.uncounted_gres).map_err(|_| Denial::Gres);
        let per_socket = counted(&request.tres_per_socket)?;
        let mut per_job = counted(&request.tres_per_job)?;
        if per_job.len() > 1 {
            return Err(Denial::Gres);
        }
        let devices = per_job.first().map_or(0, |gres| u32::try_from(gres.count).unwrap_or(u32::MAX));
        let (options, constraint) =
            (request.options(), Constraint::of(&request.features, inventory).ok_or(Denial::Feature)?);
        let named = constraint.least_nodes().max(required.len() as u32);
        let mut nodes = Nodes::of(request, named, rules, devices).ok_or(Denial::NodesNotInPartition)?;
        let mut per_node = counted(&request.tres_per_node)?;
        if let Some(count) = nodes_by_devices(&per_job, &per_node)? {
            nodes = nodes.exactly(count, &node_counts(request, rules)).ok_or(Denial::Gres)?;
            per_job.clear();
        }
        let per_task = counted(&request.tres_per_task)?;
        if means_same_devices(&per_job, &per_task, nodes.tasks)? {
            per_job.clear();
        }
        let sockets = u64::from(request.sockets_per_node.max(1));
        per_node.extend(per_socket.into_iter().map(|g| GresRequest { count: g.count.saturating_mul(sockets), ..g }));
        let by_gpus =
            u32::try_from(GresRequest::gpus(&per_node)).unwrap_or(u32::MAX).saturating_mul(options.ntasks_per_gpu);
        let prefer = Features::parse(&options.prefer).ok().filter(|prefer| *prefer != Features::Any);
        let preferred_sets =
            || feature_sets::preferred(prefer.as_ref()?, &constraint.sets, inventory.helpers.as_ref()?);
        let has_topology = follows_topology(request, partition, inventory);
        let whole = takes_whole_nodes(request, rules, inventory.select);
        Ok(Self {
            min_nodes: nodes.min,
            max_nodes: nodes.max,
            want_nodes: nodes.want,
            node_counts: options.node_counts.clone(),
            tasks: nodes.tasks,
            tasks_given: request.ntasks_set || request.ntasks_per_node != 0,
            cpus_per_task: request.cpus_per_task.max(1),
            fills_nodes: !request.ntasks_set && request.ntasks_per_node != 0,
            listed_tasks: listed_tasks(request, &required, inventory).ok_or(Denial::NodeConfig)?,
            tasks_per_device: if devices.checked_mul(options.ntasks_per_gpu) == Some(nodes.tasks) && !per_job.is_empty()
            {
                options.ntasks_per_gpu
            } else {
                0
            },
            cpus_per_gpu: options.cpus_per_gpu,
            core_spec: request.spec_cores(),
            thread_spec: options.thread_spec,
            block_cores: cores::is_block(&request.distribution, inventory.select),
            gres_binding: options.gres_binding(),
            switches: if options.waits_for_switches { options.switches } else { 0 },
            topology: if has_topology { partition.topology.clone() } else { None },
            is_divided: has_topology && partition.is_divided,
            segments: Segments::of(request),
            exclusive_topology: exclusive_topology(request, partition),
            tasks_per_node: or_none(request.ntasks_per_node).min(or_none(by_gpus)),
            tasks_per_socket: or_none(request.ntasks_per_socket),
            tasks_per_core: if request.ntasks_per_core == 0 { one } else { request.ntasks_per_core },
            cpus_per_node_max: rules.max_cpus_per_node.unwrap_or(u32::MAX),
            min_cpus: request.min_cpus_per_node,
            sockets: request.sockets_per_node,
            cores_per_socket: request.cores_per_socket,
            threads_per_core: request.threads_per_core,
            tmp_disk_mib: request.tmp_disk_mib,
            select: partition.select,
            is_without_memory: inventory.counts_memory && !partition.select.memory,
            memory: memory(request, Some(partition), inventory),
            mem_per_gres_mib: request.mem_per_gres_mib,
            preferred_sets: preferred_sets().unwrap_or_default(),
            may_change_features: false,
            constraint,
            prefer,
            required,
            excluded,
            has_extra_constraint: !options.extra_constraint.is_empty(),
            whole,
            core_limits: CoreLimits::new(partition, whole),
            user_exclusive: takes_user_nodes(request, rules),
            contiguous: request.contiguous,
            overcommit: request.overcommit,
            gres_per_node: per_node,
            gres_per_task: per_task,
            gres_per_job: per_job.into_iter().next(),
            uncounted_gres: uncounted_gres(request, inventory),
            licenses: inventory.needed_licenses(&request.licenses).ok_or(Denial::License)?,
        })
    }
}

fn uncounted_gres(request: &Request, inventory: &Inventory) -> Vec<GresRequest> {
    if inventory.uncounted_gres.is_empty() {
        return Vec::new();
    }
    let lists = [&request.tres_per_node, &request.tres_per_job, &request.tres_per_task, &request.tres_per_socket];
    let all = lists.into_iter().flat_map(|list| gres::parse(list).unwrap_or_default());
    all.filter(|it| inventory.uncounted_gres.contains(&it.name)).collect()
}

/// `None`: the list of tasks does not fit the required nodes.
fn listed_tasks(request: &Request, required: &[u32], inventory: &Inventory) -> Option<Vec<u32>> {
    if !arbitrary::is_arbitrary(&request.distribution) {
        return Some(Vec::new());
    }
    let mut names: Vec<&str> = required.iter().map(|position| inventory.node(*position).name.as_str()).collect();
    hostlist::sort(&mut names);
    let counts =
        arbitrary::counts(&request.distribution, names.len()).filter(|it| it.len() >= request.min_nodes as usize)?;
    let by_position: BTreeMap<_, u32> = names.iter().map(|name| inventory.positions.get(*name)).zip(counts).collect();
    Some(by_position.into_values().collect())
}

/// `--gpus=8 --gpus-per-node=4` means the same devices twice, so the job needs two nodes.
fn nodes_by_devices(per_job: &[GresRequest], per_node: &[GresRequest]) -> Result<Option<u32>, Denial> {
    let Some(all) = per_job.first() else { return Ok(None) };
    let Some(each) = per_node.iter().find(|each| each.name == all.name) else { return Ok(None) };
    match (all.count.checked_div(each.count), all.count.checked_rem(each.count)) {
        (Some(count @ 1..), Some(0)) => Ok(Some(u32::try_from(count).unwrap_or(u32::MAX))),
        _ => Err(Denial::Gres),
    }
}

/// `--gpus=8 --gpus-per-task=2` means the same devices twice, so the job must have four tasks.
fn means_same_devices(per_job: &[GresRequest], per_task: &[GresRequest], tasks: u32) -> Result<bool, Denial> {
    let Some(all) = per_job.first() else { return Ok(false) };
    let Some(each) = per_task.iter().find(|each| each.name == all.name) else { return Ok(false) };
    if each.count.saturating_mul(tasks.into()) == all.count { Ok(true) } else { Err(Denial::Gres) }
}

fn or_none(limit: u32) -> u32 {
    if limit == 0 { u32::MAX } else { limit }
}

struct Nodes {
    min: u32,
    max: u32,
    want: u32,
    tasks: u32,
}

impl Nodes {
    /// `named`: nodes that it requests by name or by counts of features. `None`: no number of nodes is allowed.
    fn of(request: &Request, named: u32, rules: &Partition, devices: u32) -> Option<Self> {
        let allowed = node_counts(request, rules);
        let min = named.max(*allowed.start());
        if !allowed.contains(&min) {
            return None;
        }
        let tasks = match (request.ntasks, request.ntasks_per_node) {
            (0, 0) => min,
            (0, per_node) => min.saturating_mul(per_node),
            (tasks, _) => tasks.max(min),
        };
        let useful = match request.max_nodes {
            0 if request.ntasks_set => tasks,
            0 => tasks.max(devices),
            _ => u32::MAX,
        };
        // Each node gets at least one of the devices of --gpus.
        let max = useful.min(or_none(devices)).min(*allowed.end()).max(min);
        let is_range = request.max_nodes > request.min_nodes && request.min_nodes != 0;
        let spreads = request.options().spread_job && request.ntasks_set;
        let ranged = (is_range && !request.options().use_min_nodes) || spreads;
        // A range uses as many nodes as possible, but no more than there are tasks.
        let spread = if request.ntasks_set { max.min(tasks) } else { max };
        Some(Self { min, max, want: if ranged { spread.max(min) } else { min }, tasks })
    }

    /// Exactly `count` nodes; `None`: not allowed.
    fn exactly(self, count: u32, allowed: &RangeInclusive<u32>) -> Option<Self> {
        let capacities = count >= self.min && allowed.contains(&count);
        capacities.then(|| Self { min: count, max: count, want: count, tasks: self.tasks.max(count) })
    }
}
