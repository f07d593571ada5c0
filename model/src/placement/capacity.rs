//! How much of a job fits on one node, and the allocation that it gets there.

use muster_dialect::tres::{GPU, GresRequest};
use muster_proto::durable::{GresAllocation, GresBinding, NodeAllocation};

use crate::inventory::{Select, Unit};
use crate::placement::cores::{CoreChoice, Order};
use crate::placement::gres::{self, Preference};
use crate::placement::request::ResourceRequest;
use crate::placement::spec_cores;
use crate::policy::core_limits::includes_gpu;
use crate::policy::memory::Memory;
use crate::resources::{BitSet, NodeFree, NodeTotal};

/// How much of a job fits on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Capacity {
    /// Tasks that fit; at least 1.
    pub(crate) tasks: u32,
    /// Those of them that fit on the cores of one task, for example 2 if a core has two threads.
    pub(crate) first_tasks: u32,
    /// Devices that the node can add to a request for the whole job; `u64::MAX`: there is no such request.
    pub(crate) devices: u64,
}

impl Capacity {
    pub(crate) fn takes(&self, portion: Portion) -> bool {
        self.tasks >= portion.tasks && self.devices >= portion.devices
    }
}

/// A node with its free resources at the time in question.
#[derive(Clone, Copy)]
pub(crate) struct FreeNode<'a> {
    pub(crate) select: Select,
    pub(crate) total: &'a NodeTotal,
    pub(crate) free: &'a NodeFree,
    /// CPUs that the partition may still use here (`MaxCPUsPerNode`).
    pub(crate) cpus_left: u32,
    /// Cores that other jobs of the partition have here. Needed only for `MaxCPUsPerSocket`.
    pub(crate) partition_cores: &'a BitSet,
}

/// The part of a job that is planned for one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Portion {
    pub(crate) tasks: u32,
    /// For the devices that the whole job requests.
    pub(crate) devices: u64,
}

/// How much of `request` fits; `None`: not even one task.
pub(crate) fn capacity(request: &ResourceRequest, offer: FreeNode) -> Option<Capacity> {
    let cores = cores_max(request, offer)?;
    let gpus = gpus_max(request, offer, cores);
    let mut tasks =
        tasks_on(request, offer, cores).min(tasks_by_gres(request, offer, gpus)).min(request.tasks_per_node);
    let mut devices = devices_max(request, offer, gpus);
    if request.tasks_per_device != 0 {
        devices = devices.min((tasks / request.tasks_per_device).into());
        tasks = devices as u32 * request.tasks_per_device;
    }
    let first_cores = cores_for(request, offer.total, Portion { tasks: 1, devices: 1 });
    let has_gres = request.gres_per_node.iter().all(|g| gres::available(g, offer.free) >= g.count);
    if tasks == 0 || devices == 0 || first_cores > cores || !has_gres {
        return None;
    }
    let is_bound = request.gres_binding == GresBinding::Enforced && offer.total.wiring.is_some();
    if is_bound || request.core_limits.hold_on(offer.total) {
        Portion { tasks, devices } = most_if_bound(request, offer, Portion { tasks, devices });
    }
    let least = if request.fills_nodes { request.tasks_per_node } else { 1 };
    (tasks >= least).then(|| Capacity {
        tasks,
        devices,
        first_tasks: tasks_on(request, offer, first_cores).clamp(1, tasks),
    })
}

/// The part of `most` that fits if only certain cores serve. Such a job spreads its devices evenly over its nodes.
fn most_if_bound(request: &ResourceRequest, offer: FreeNode, most: Portion) -> Portion {
    let fits = |tasks: u64, devices| allocate(request, offer, 0, Portion { tasks: tasks as u32, devices }).is_some();
    let tasks_with = |devices| highest(most.tasks.min(request.tasks).into(), |tasks| fits(tasks, devices)) as u32;
    let Some(all) = request.gres_per_job.as_ref().map(|gres| gres.count) else {
        return Portion { tasks: tasks_with(0), ..most };
    };
    let tasks_of = |devices: u64| (devices * u64::from(request.tasks_per_device)).max(1);
    match highest(most.devices.min(all), |devices| fits(tasks_of(devices), devices)) {
        0 => Portion { tasks: 0, devices: 0 },
        devices if request.tasks_per_device != 0 => Portion { tasks: tasks_of(devices) as u32, devices },
        devices => {
            let nodes = all.div_ceil(devices).max(request.want_nodes.into());
            Portion { tasks: tasks_with((all / nodes).max(1)), devices }
        }
    }
}

/// The highest number up to `most` that fits, if all lower ones fit too; 0: none.
fn highest(mut most: u64, fits: impl Fn(u64) -> bool) -> u64 {
    let mut known = 0;
    while known < most {
        let middle = known + (most - known).div_ceil(2);
        if fits(middle) { known = middle } else { most = middle - 1 }
    }
    known
}

/// Cores that the job could get here, limited by memory; `None`: the node cannot run it.
fn cores_max(request: &ResourceRequest, offer: FreeNode) -> Option<u32> {
    let FreeNode { select, total, free, cpus_left, .. } = offer;
    let per_core = total.cpus_per_core();
    let cores = if request.whole { whole_cores(request, offer)? } else { usable_count(offer) };
    if cores == 0 {
        return None;
    }
    let cores = if request.whole { cores } else { cores.min(cpus_left / per_core) };
    let memory = if select.memory { free.mem_mib } else { total.mem_mib };
    let gres_mib = request.mem_per_gres_mib.saturating_mul(GresRequest::gpus(&request.gres_per_node));
    let threads = u64::from(threads_used(request, total));
    match request.memory {
        Memory::All if select.memory && free.mem_mib < total.mem_mib => None,
        Memory::All => Some(cores),
        Memory::PerNode(mib) => (mib.max(gres_mib) <= memory).then_some(cores),
        Memory::PerCpu(mib) if request.whole => {
            (mib.saturating_mul(cpus_on(request, total, cores).into()) <= memory).then_some(cores)
        }
        Memory::PerCpu(mib) => {
            let affordable = memory.checked_div(mib.saturating_mul(threads));
            Some(cores.min(affordable.map_or(cores, |c| u32::try_from(c).unwrap_or(u32::MAX))))
        }
    }
}

/// The number of cores for a job with whole nodes, if no job uses the node.
fn whole_cores(request: &ResourceRequest, offer: FreeNode) -> Option<u32> {
    let total = offer.total;
    let all = offer.free.cores.len() == total.cores && total.cpus <= offer.cpus_left;
    all.then(|| spec_cores::count(request, total))
}

/// The number of [`usable_cores`], without a copy if possible.
fn usable_count(offer: FreeNode) -> u32 {
    if offer.select.unit == Unit::Socket { usable_cores(offer).len() } else { offer.free.cores.len() }
}

/// The free cores. With `CR_Socket` only those of sockets that are completely free.
fn usable_cores(offer: FreeNode) -> BitSet {
    if offer.select.unit != Unit::Socket {
        return offer.free.cores.clone();
    }
    let mut usable = BitSet::default();
    for socket in 0..offer.total.sockets {
        let cores = socket_cores(offer.total, socket);
        if cores.clone().all(|core| offer.free.cores.contains(core)) {
            cores.for_each(|core| usable.insert(core));
        }
    }
    usable
}

fn socket_cores(total: &NodeTotal, socket: u32) -> impl Iterator<Item = u32> + Clone {
    let (per, end) = (total.cores_per_socket, total.cores + total.skipped_cores.len());
    ((socket * per).min(end)..((socket + 1) * per).min(end)).filter(|core| !total.skipped_cores.contains(*core))
}

/// Threads of a core that the tasks use. `--threads-per-core` and `--hint=nomultithread` reduce them.
fn threads_used(request: &ResourceRequest, total: &NodeTotal) -> u32 {
    let has = total.cpus_per_core();
    if request.threads_per_core == 0 { has } else { request.threads_per_core.min(has) }
}

/// CPUs that the tasks can use on so many cores.
fn cpus_on(request: &ResourceRequest, total: &NodeTotal, cores: u32) -> u32 {
    cores.saturating_mul(threads_used(request, total)).min(spec_cores::cpus_max(request, total))
}

/// Cores that the CPUs of one task lie on.
fn task_cores(request: &ResourceRequest, total: &NodeTotal) -> u32 {
    request.cpus_per_task.div_ceil(threads_used(request, total))
}

/// CPUs that the tasks or the GPUs of a portion need. Overcommitted tasks share those of one task.
fn cpus_for(request: &ResourceRequest, portion: Portion) -> u32 {
    let of_tasks = request.cpus_per_task.saturating_mul(if request.overcommit { 1 } else { portion.tasks });
    if request.cpus_per_gpu == 0 {
        return of_tasks;
    }
    let gpus = GresRequest::gpus(&request.gres_per_node)
        .max(GresRequest::gpus(&request.gres_per_task).saturating_mul(portion.tasks.into()))
        .max(GresRequest::gpus(request.gres_per_job.as_slice()).min(portion.devices));
    of_tasks.max(u32::try_from(gpus).unwrap_or(u32::MAX).saturating_mul(request.cpus_per_gpu))
}

/// Cores that a portion needs.
fn cores_for(request: &ResourceRequest, total: &NodeTotal, portion: Portion) -> u32 {
    let tasks = if request.overcommit { 1 } else { portion.tasks };
    let by_cpus = cpus_for(request, portion).div_ceil(threads_used(request, total));
    let by_core = match request.tasks_per_core {
        1 => tasks.saturating_mul(task_cores(request, total)),
        most => tasks.div_ceil(most),
    };
    by_cpus.max(by_core).max(request.min_cpus.div_ceil(total.cpus_per_core())).max(1)
}

/// Tasks that fit on `cores` cores.
fn tasks_on(request: &ResourceRequest, offer: FreeNode, cores: u32) -> u32 {
    if request.overcommit {
        return u32::MAX;
    }
    let threads = threads_used(request, offer.total);
    let by_cpus = cpus_on(request, offer.total, cores) / request.cpus_per_task;
    let by_core = match request.tasks_per_core {
        1 => cores / task_cores(request, offer.total),
        most => cores.saturating_mul(most),
    };
    by_cpus.min(by_core).min(tasks_by_socket(request, offer, threads))
}

fn tasks_by_socket(request: &ResourceRequest, offer: FreeNode, threads: u32) -> u32 {
    if request.tasks_per_socket == u32::MAX {
        return u32::MAX;
    }
    let usable = usable_cores(offer);
    let on_socket = |socket| {
        let cores = socket_cores(offer.total, socket).filter(|&core| usable.contains(core)).count() as u32;
        (cores * threads / request.cpus_per_task).min(request.tasks_per_socket)
    };
    (0..offer.total.sockets).map(on_socket).sum()
}

/// GPUs for which the cores and the memory suffice: `--cpus-per-gpu`, `--mem-per-gpu`.
fn gpus_max(request: &ResourceRequest, offer: FreeNode, cores: u32) -> u64 {
    let memory = if offer.select.memory { offer.free.mem_mib } else { offer.total.mem_mib };
    let by_cpus = cpus_on(request, offer.total, cores).checked_div(request.cpus_per_gpu);
    memory.checked_div(request.mem_per_gres_mib).unwrap_or(u64::MAX).min(by_cpus.map_or(u64::MAX, u64::from))
}

fn tasks_by_gres(request: &ResourceRequest, offer: FreeNode, gpus_max: u64) -> u32 {
    let possible = |g: &GresRequest| gres::available(g, offer.free) / g.count.max(1);
    let least = request.gres_per_task.iter().map(possible).min().unwrap_or(u64::MAX);
    let by_gpus = gpus_max.checked_div(GresRequest::gpus(&request.gres_per_task)).unwrap_or(u64::MAX);
    u32::try_from(least.min(by_gpus)).unwrap_or(u32::MAX)
}

fn devices_max(request: &ResourceRequest, offer: FreeNode, gpus_max: u64) -> u64 {
    let Some(wanted) = &request.gres_per_job else { return u64::MAX };
    gres::available(wanted, offer.free).min(if wanted.name == GPU { gpus_max } else { u64::MAX })
}

/// The allocation on this node for `portion`; `None`: it does not fit.
pub(crate) fn allocate(
    request: &ResourceRequest,
    offer: FreeNode,
    node: u32,
    portion: Portion,
) -> Option<NodeAllocation> {
    let FreeNode { select, total, free, cpus_left, .. } = offer;
    let needed = cores_for(request, total, portion);
    let gres = take_gres(request, offer, portion, needed)?;
    let cores = if request.whole {
        spec_cores::choose(total, whole_cores(request, offer)?)?
    } else {
        choose_cores(request, offer, needed, &gres)?
    };
    let held =
        if request.whole { total.cores.max(cores.len()) } else { cores.len() }.saturating_mul(total.cpus_per_core());
    let asked = cpus_for(request, portion).max(request.min_cpus).max(1);
    let cpus = if select.unit == Unit::Cpu && !request.whole { held.min(asked) } else { held };
    let task_cpus = cpus.min(cpus_on(request, total, cores.len()));
    let mem_mib = memory_of(request, total, task_cpus, &gres);
    let available = if select.memory { free.mem_mib } else { total.mem_mib };
    if mem_mib > available || (held > cpus_left && !request.whole) {
        return None;
    }
    // Without --ntasks, Slurm counts as many tasks as the CPUs allow.
    let tasks =
        if request.tasks_given { portion.tasks } else { (task_cpus / request.cpus_per_task).max(portion.tasks) };
    Some(NodeAllocation {
        node,
        cores: cores.to_bytes().into(),
        cpus,
        mem_mib: if request.is_without_memory { 0 } else { mem_mib },
        gres,
        tasks,
        idle_cpus: cpus - task_cpus,
    })
}

fn memory_of(request: &ResourceRequest, total: &NodeTotal, cpus: u32, allocations: &[GresAllocation]) -> u64 {
    let mib = match request.memory {
        Memory::All => total.mem_mib,
        Memory::PerNode(mib) => mib,
        Memory::PerCpu(mib) => mib.saturating_mul(u64::from(cpus)),
    };
    let of_gpus = request.mem_per_gres_mib.saturating_mul(gres::allocated_gpus(allocations));
    // An exclusive job may have more GPUs than it requested.
    mib.max(if request.whole { of_gpus.min(total.mem_mib) } else { of_gpus })
}

fn take_gres(request: &ResourceRequest, offer: FreeNode, portion: Portion, cores: u32) -> Option<Vec<GresAllocation>> {
    let per_node = request.gres_per_node.iter().map(|g| (g, g.count));
    let per_task = request.gres_per_task.iter().map(|g| (g, g.count.saturating_mul(u64::from(portion.tasks))));
    let per_job = request.gres_per_job.iter().map(|g| (g, portion.devices));
    let requests: Vec<_> = per_node.chain(per_task).chain(per_job).collect();
    if requests.is_empty() && !request.whole {
        return Some(Vec::new());
    }
    let (mut rest, wiring) = (offer.free.clone(), offer.total.wiring.as_deref());
    let cores = if request.gres_binding == GresBinding::Disabled { 0 } else { cores };
    let mut taken = gres::take(requests, &mut rest, Preference { wiring, cores })?;
    if request.whole {
        taken.extend(gres::rest(&rest, wiring));
    }
    Some(gres::merge(taken))
}

/// `count` cores for a job with the devices `taken`. With `CR_Socket` whole sockets.
fn choose_cores(request: &ResourceRequest, offer: FreeNode, count: u32, taken: &[GresAllocation]) -> Option<BitSet> {
    let (total, takes_sockets) = (offer.total, offer.select.unit == Unit::Socket);
    let order = match () {
        () if takes_sockets => Order::Block,
        () if request.tasks_per_socket != u32::MAX && !request.overcommit => {
            let of_socket = cores_for(request, total, Portion { tasks: request.tasks_per_socket, devices: 0 });
            Order::Limited(of_socket.max(count.div_ceil(total.sockets.max(1))))
        }
        () if request.block_cores => Order::Block,
        () if request.cpus_per_task > 1 || request.tasks_per_node != u32::MAX => Order::Lowest,
        () => Order::Cyclic(1),
    };
    let near =
        gres::near_cores(taken, total.wiring.as_deref().filter(|_| request.gres_binding != GresBinding::Disabled));
    let free =
        request.core_limits.allowed(usable_cores(offer), total, |gpu| includes_gpu(taken, gpu), offer.partition_cores);
    // So that no task lies on two sockets.
    let has_whole_tasks =
        total.wiring.as_ref().is_some_and(|it| it.ranks_sockets) && !matches!(order, Order::Limited(_));
    let per_device = if has_whole_tasks { cores_for(request, total, Portion { tasks: 1, devices: 0 }) } else { 1 };
    let choice = CoreChoice { free: &free, per_socket: total.cores_per_socket, order, per_device };
    let chosen = choice.take(count, &near, request.gres_binding == GresBinding::Enforced)?;
    if !takes_sockets {
        return Some(chosen);
    }
    let sockets: BitSet = chosen.iter().map(|core| core / total.cores_per_socket.max(1)).collect();
    Some(sockets.iter().flat_map(|socket| socket_cores(total, socket)).collect())
}
