//! Nodes as `sinfo` and `scontrol show node` need them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::jobid::print_ids;
use muster_dialect::{errno, hostlist};
use muster_model::cluster::{Cluster, Job, Node};
use muster_model::inventory::Inventory;
use muster_model::policy::reservation::Reservation;
use muster_model::policy::tres::node_billing;
use muster_model::resources::Tres;
use muster_model::sched::Limits;
use muster_proto::durable::NodePhase;
use muster_proto::wire::{ListNodes, NodeInfo, NodeList};

use super::{context, node_gpus, node_gres, power, removed_nodes, reservation};
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Refusal, Visibility};
use crate::services::users::listed_names;
use crate::state::PART_RECORDS;

/// Nodes, in the order of the configuration. Returns the rows, and the list without them.
pub(crate) async fn nodes(
    controller: &ControllerContext,
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ListNodes,
) -> Result<(impl Iterator<Item = NodeInfo>, NodeList), Refusal> {
    if *visibility != Visibility::All {
        return Err(Refusal::denied());
    }
    let list = NodeList { now_ms: member.now_ms(), index: member.local.applied(), ..NodeList::default() };
    let expanded = member.local.read(|cluster| cluster.inventory()).expand_functions(&request.names);
    let names = names(&request.names, expanded)?;
    let mut nodes = match names {
        Some(names) if names.len() <= PART_RECORDS => {
            member.local.take(|cluster| names.iter().filter_map(|name| cluster.nodes.by_name(name).cloned()).collect())
        }
        Some(names) => context::nodes(member).into_values().filter(|node| names.contains(node.name())).collect(),
        None => Vec::from_iter(context::nodes(member).into_values()),
    };
    nodes.retain(|node| !node.is_retired());
    nodes.sort_by_key(|node| node.index());
    let (usage, users) = (NodeUsage::of(member, &nodes), reason_users(controller, &nodes).await);
    let now_ms = list.now_ms;
    let (inventory, reserved) =
        member.local.read(|cluster| (cluster.inventory(), reservation::active(cluster, now_ms)));
    let blocked = member.local.read(|cluster| cluster.nodes.blocked(&inventory, 0..inventory.nodes.len() as u32));
    let slurm_move = member.local.read(|cluster| cluster.meta().slurm_move);
    let with_gpus = request.with_gpus;
    let row = move |node: Arc<Node>| {
        let is_blocked = inventory.position_of(node.index()).is_some_and(|at| blocked.contains(at));
        let mut info = NodeInfo {
            is_in_slurm: node.is_in_slurm(slurm_move),
            reason_user: users.get(&node.row.reason_uid).filter(|_| has_reason(&node)).cloned().unwrap_or_default(),
            blocked: is_blocked && node.allocations.is_empty(),
            ..info(member, &inventory, &usage, &reserved, &node)
        };
        if with_gpus && !node.total().gres.is_empty() {
            info.gpus = member.local.read(|cluster| node_gpus::counts(cluster, &node, is_blocked, now_ms));
        }
        info
    };
    Ok((nodes.into_iter().map(row), list))
}

fn names(hosts: &str, expanded: Option<String>) -> Result<Option<BTreeSet<String>>, Refusal> {
    if hosts.is_empty() {
        return Ok(None);
    }
    let parsed = hostlist::parse(expanded.as_deref().unwrap_or(hosts))
        .map_err(|_| Refusal::slurm(errno::ESLURM_INVALID_NODE_NAME))?;
    Ok(Some(parsed.into_iter().collect()))
}

fn has_reason(node: &Node) -> bool {
    !node.row.reason.is_empty() || node.is_too_hot()
}

/// The names of the users that set the nodes' reasons, by uid.
async fn reason_users(controller: &ControllerContext, nodes: &[Arc<Node>]) -> BTreeMap<u32, String> {
    let uids: BTreeSet<u32> = nodes.iter().filter(|node| has_reason(node)).map(|node| node.row.reason_uid).collect();
    listed_names(&*controller.users, uids.into_iter().collect()).await
}

/// Partitions and jobs of each node, by node index.
struct NodeUsage {
    partitions: BTreeMap<u32, Vec<String>>,
    completing: BTreeMap<u32, bool>,
    waiting: BTreeMap<u32, bool>,
    running: BTreeMap<u32, u32>,
    /// Names of the nodes on which waiting jobs are planned.
    planned: BTreeSet<String>,
}

impl NodeUsage {
    /// `nodes` are in the order of their indexes.
    fn of(member: &ReplicaContext, nodes: &[Arc<Node>]) -> Self {
        let mut usage = Self {
            partitions: BTreeMap::new(),
            completing: BTreeMap::new(),
            waiting: BTreeMap::new(),
            running: BTreeMap::new(),
            planned: planned(member),
        };
        let mut partitions: Vec<_> = member.local.read(|cluster| cluster.partitions.iter().cloned().collect());
        partitions.sort_by_key(|partition| partition.order);
        let Some((first, last)) = nodes.first().zip(nodes.last()) else { return usage };
        for partition in partitions {
            for node in partition.nodes.range(first.index()..=last.index()) {
                usage.partitions.entry(*node).or_default().push(partition.name.clone());
            }
        }
        let jobs: BTreeSet<u64> = nodes.iter().flat_map(|node| node.allocations.keys().copied()).collect();
        for some in Vec::from_iter(jobs).chunks(PART_RECORDS) {
            let read = |cluster: &Cluster| Vec::from_iter(some.iter().filter_map(|it| cluster.jobs.get(*it).cloned()));
            member.local.take(read).iter().for_each(|job| usage.add(job));
        }
        usage
    }

    fn add(&mut self, job: &Job) {
        for part in job.live_attempt().into_iter().flat_map(|attempt| &attempt.nodes) {
            match part.phase() {
                NodePhase::Completing => drop(self.completing.insert(part.node, true)),
                NodePhase::Lost => drop(self.waiting.insert(part.node, true)),
                NodePhase::Placed | NodePhase::Prepared | NodePhase::Running => {
                    *self.running.entry(part.node).or_default() += 1;
                }
                NodePhase::Released | NodePhase::ProvenDead => {}
            }
        }
    }
}

/// As in Slurm, only a start within `bf_window` counts.
fn planned(member: &ReplicaContext) -> BTreeSet<String> {
    let limits = member.config().map_or_else(Limits::default, |config| Limits::of(&config));
    let window_ms = u64::from(limits.bf_window_s) * 1_000;
    let jobs: Vec<Arc<Job>> = member.local.take(|cluster| {
        let is_near = |job: &&Arc<Job>| job.row.estimated_start_ms <= cluster.now_ms() + window_ms;
        cluster.jobs.planned().take(PART_RECORDS).filter(is_near).cloned().collect()
    });
    let lists: BTreeSet<&str> = jobs.iter().map(|job| job.row.estimated_nodes.as_str()).collect();
    lists.into_iter().flat_map(|list| hostlist::parse(list).unwrap_or_default()).collect()
}

fn info(
    member: &ReplicaContext,
    inventory: &Inventory,
    usage: &NodeUsage,
    reserved: &[Arc<Reservation>],
    node: &Node,
) -> NodeInfo {
    let (reservation, maintenance) = reservation::on_node(reserved, node.index());
    let (index, line, total) = (node.index(), &node.line, node.total());
    let heartbeat = member.heartbeats.of(index);
    let text = |tres: Tres| tres.list(&inventory.tracked_tres).to_string();
    let mut info = NodeInfo {
        row: Some(power::listed_row(node)),
        host_name: set_or(&node.row.host_name, &line.hostname),
        cloud: node.is_cloud(),
        port: u32::from(line.port),
        cpus: total.cpus,
        boards: line.boards,
        sockets: total.sockets,
        cores_per_socket: total.cores_per_socket,
        threads_per_core: total.threads_per_core,
        real_memory_mib: total.mem_mib + line.spec_mem_mib,
        tmp_disk_mib: total.tmp_disk_mib,
        features: node.features().into_owned(),
        active_features: node.active_features().into_owned(),
        gres: node_gres::configured(node),
        weight: node.weight(),
        cpu_bind: node.cpu_bind().0,
        alloc_cpus: node.allocated_cpus(),
        alloc_mem_mib: node.allocated_mem_mib(),
        alloc_gres: node_gres::used(node),
        completing: usage.completing.contains_key(&index),
        running_jobs: usage.running.get(&index).copied().unwrap_or(0),
        partitions: usage.partitions.get(&index).cloned().unwrap_or_default(),
        load_hundredths: heartbeat.map_or(u32::MAX, |it| it.load_hundredths),
        free_mem_mib: heartbeat.map_or(u64::MAX, |it| it.free_mem_mib),
        clock_ahead_ms: heartbeat.and_then(|it| it.clock_ahead_ms(member.now_ms())),
        certificates_end_s: heartbeat.map_or(0, |it| it.certificates_end_s),
        troubles: member.heartbeats.troubles(index),
        key_verdict: member.key_tests.verdict(index).into(),
        reason_user: String::new(),
        blocked: false,
        is_in_slurm: false,
        gpus: Vec::new(),
        topology: node.places().unwrap_or_default().to_owned(),
        planned: usage.planned.contains(node.name()),
        spec_mem_mib: line.spec_mem_mib,
        suspend_time_s: line.power.idle_ms().and_then(|ms| (ms / 1_000).try_into().ok()),
        address: set_or(&node.row.node_addr, &line.address),
        core_spec: line.spec_cores,
        spec_cpus: spec_cpus(node),
        restricted_cores_per_gpu: line.restricted_cores_per_gpu,
        restricted_cores: restricted_cores(inventory, index),
        cfg_tres: text(configured(inventory, node)),
        alloc_tres: text(allocated(node)),
        reservation,
        maintenance,
    };
    if node.row.removed {
        member.local.read(|cluster| removed_nodes::show_as_draining(cluster, node, &mut info));
    }
    info
}

fn spec_cpus(node: &Node) -> String {
    if node.line.spec_cores == 0 {
        return String::new();
    }
    let (total, for_jobs) = (node.total(), node.total_for_jobs());
    let per_core = total.cpus_per_core();
    let cores = (0..total.cores).filter(|core| !for_jobs.has_core(*core));
    let cpus = cores.flat_map(|core| core * per_core..(core + 1) * per_core);
    print_ids(&Vec::from_iter(cpus), 0)
}

fn restricted_cores(inventory: &Inventory, index: u32) -> String {
    let Some(position) = inventory.position_of(index) else { return String::new() };
    let cores = inventory.node_type(position).total.restricted_cores();
    print_ids(&Vec::from_iter(cores.iter()), 0)
}

fn set_or(set: &str, configured: &str) -> String {
    if set.is_empty() { configured } else { set }.to_owned()
}

/// Slurm counts no nodes here.
fn configured(inventory: &Inventory, node: &Node) -> Tres {
    let mem_mib = node.total().mem_mib + node.line.spec_mem_mib;
    let tres = Tres { nodes: 0, mem_mib, ..Tres::from(node.total()) };
    Tres { billing: node_billing(&tres, node.index(), inventory), ..tres }
}

fn allocated(node: &Node) -> Tres {
    let cpus = node.allocated_cpus().into();
    Tres { nodes: 0, cpus, ..node.allocations.values().map(Tres::from).sum() }
}
