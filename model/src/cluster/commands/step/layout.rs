//! Distributes the tasks of a step over nodes and cores. The cost depends on the number of nodes, not of tasks, because
//! the numbers of the tasks follow from the counts ([`muster_dialect::distribution::each_turn`]).

use muster_dialect::distribution::{Distribution, Turn, arbitrary, turn};
use muster_dialect::errno;
use muster_dialect::tres::GresRequest;
use muster_proto::durable::{StepNode, StepSpec};

use super::devices::Devices;
use super::room::{MemoryCpus, Room, Want};
use super::rotation::Rotation;
use crate::cluster::command_result::Refusal;
use crate::cluster::tables::job::Job;
use crate::inventory::Inventory;
use crate::placement::deal::deal_out;
use crate::placement::{cores, gres};

/// Tasks of one step.
const TASKS_MAX: u32 = 1_048_576;
/// Tasks of one step on one node. Each is a process with its own pipes.
pub const TASKS_ON_NODE_MAX: u32 = 4_096;

/// What the cluster decides for a step.
#[derive(Clone, Copy)]
pub(super) struct Rules<'a> {
    pub(super) inventory: &'a Inventory,
    /// The user has left the choice of nodes to the cluster.
    pub(super) rotates: bool,
}

/// `named`: the user gave a node list.
pub(super) fn lay_out(
    job: &Job,
    spec: &mut StepSpec,
    rooms: &[Room],
    named: bool,
    rules: Rules,
) -> Result<Vec<StepNode>, Refusal> {
    let want = fill_in(job, spec, rooms, named, rules)?;
    let rotation = if rules.rotates && want.nodes < rooms.len() { Some(Rotation::of(job, rooms)) } else { None };
    let placed = place_or_wait(spec, &want, rooms, rotation.as_ref());
    let lacks_cpus = placed.as_ref().is_err_and(|refusal| refusal.error == errno::ESLURM_TOO_MANY_REQUESTED_CPUS);
    if lacks_cpus && spec.ntasks_per_node != 0 && is_block_or_cyclic(spec) {
        return place_or_wait(spec, &Want { exceeds_tasks_per_node: true, ..want }, rooms, rotation.as_ref());
    }
    placed
}

fn place_or_wait(
    spec: &StepSpec,
    want: &Want,
    rooms: &[Room],
    rotation: Option<&Rotation>,
) -> Result<Vec<StepNode>, Refusal> {
    place(spec, want, rooms, rotation).or_else(|_| {
        // If it fits without the other steps, srun can try again later.
        let idle: Vec<Room> = rooms.iter().map(Room::idle).collect();
        place(spec, want, &idle, rotation).and(Err(errno::ESLURM_NODES_BUSY.into()))
    })
}

fn place(spec: &StepSpec, want: &Want, rooms: &[Room], rotation: Option<&Rotation>) -> Result<Vec<StepNode>, Refusal> {
    let (chosen, mut slots): (Vec<&Room>, Vec<u32>) = choose(spec, want, rooms, rotation)?.into_iter().unzip();
    let shares: Option<Vec<Vec<u32>>> = want.devices.per_step.iter().map(|request| share(request, &chosen)).collect();
    let shares = shares.ok_or(errno::ESLURM_INVALID_GRES)?;
    if let (each @ 1.., [gpus]) = (want.sizing.ntasks_per_gpu, &shares[..]) {
        slots.iter_mut().zip(gpus).for_each(|(slots, gpus)| *slots = each.saturating_mul(*gpus).min(*slots));
    }
    let shared = if want.exceeds_tasks_per_node {
        count_beyond_tasks_per_node(spec, want, &chosen, &slots)
    } else {
        count_unshared_first(spec, want, &chosen, &slots)
    };
    let counts = match shared {
        Some(counts) => counts,
        None => count_tasks(spec, &slots)?,
    };
    if counts.iter().any(|count| *count > TASKS_ON_NODE_MAX) {
        let why = format!("a step may have {TASKS_ON_NODE_MAX} tasks on one node");
        return Err(Refusal::new(errno::ESLURM_BAD_TASK_COUNT, why));
    }
    let on_node = |(at, (room, tasks)): (usize, (&Room, u32))| {
        room.part(spec, want, tasks, shares.iter().map(|shares| shares[at]))
    };
    chosen.into_iter().zip(counts).enumerate().map(on_node).collect()
}

/// srun sends only the user's options. The other values come from the job.
fn fill_in(job: &Job, spec: &mut StepSpec, rooms: &[Room], named: bool, rules: Rules) -> Result<Want, Refusal> {
    if rooms.is_empty() {
        return Err(errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE.into());
    }
    let request = job.request();
    if spec.cpus_per_task == 0 {
        spec.cpus_per_task = 1;
    }
    if spec.ntasks == 0 {
        spec.ntasks = match spec.min_nodes {
            0 if spec.ntasks_per_node != 0 => spec.ntasks_per_node.saturating_mul(rooms.len() as u32),
            0 => request.ntasks.max(1),
            nodes => nodes.saturating_mul(spec.ntasks_per_node.max(1)),
        };
    }
    if spec.ntasks > TASKS_MAX {
        return Err(errno::ESLURM_BAD_TASK_COUNT.into());
    }
    let usual = if is_packed(spec) && !named { nodes_if_packed(spec, rooms) } else { rooms.len() };
    let nodes = if spec.min_nodes == 0 { usual.min(spec.ntasks as usize) } else { spec.min_nodes as usize };
    let most = if spec.max_nodes == 0 { nodes } else { (spec.max_nodes as usize).max(nodes) };
    let nodes = most.min(rooms.len()).max(nodes).min(spec.ntasks as usize).max(spec.min_nodes as usize);
    if nodes > rooms.len() {
        return Err(errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE.into());
    }
    if spec.ntasks < nodes as u32 {
        return Err(errno::ESLURM_BAD_TASK_COUNT.into());
    }
    let mut sizing = spec.sizing();
    match (sizing.threads_per_core, request.threads_per_core) {
        (0, of_job) => sizing.threads_per_core = of_job,
        (own, of_job @ 1..) if own > of_job => return Err(errno::ESLURM_BAD_THREAD_PER_CORE.into()),
        _ => {}
    }
    let takes_all_cores = !spec.has_exact_cpus();
    let block_cores = cores::is_block(&spec.distribution, rules.inventory.select);
    let memory_cpus = memory_cpus(spec);
    let devices = Devices::of(spec, request, &rules.inventory.uncounted_gres)?;
    Ok(Want { nodes, takes_all_cores, memory_cpus, exceeds_tasks_per_node: false, block_cores, sizing, devices })
}

fn memory_cpus(spec: &StepSpec) -> MemoryCpus {
    if !spec.has_exact_cpus() || spec.sizing().ntasks_per_core != 0 {
        MemoryCpus::OfCores
    } else if spec.overcommit && spec.mem_per_cpu_mib() != 0 {
        MemoryCpus::Shared
    } else {
        MemoryCpus::OfTasks
    }
}

/// `Pack`: a node is filled before the next one gets tasks.
fn is_packed(spec: &StepSpec) -> bool {
    !spec.overcommit && asks_for_pack(spec)
}

fn asks_for_pack(spec: &StepSpec) -> bool {
    Distribution::parse(&spec.distribution).is_ok_and(|it| it.pack == Some(true))
}

fn is_block(spec: &StepSpec) -> bool {
    matches!(turn(&spec.distribution), Turn::Tasks(u32::MAX))
}

fn is_block_or_cyclic(spec: &StepSpec) -> bool {
    matches!(turn(&spec.distribution), Turn::Tasks(1 | u32::MAX))
}

/// The number of first nodes that the tasks fill.
fn nodes_if_packed(spec: &StepSpec, rooms: &[Room]) -> usize {
    let most = if spec.ntasks_per_node == 0 { u32::MAX } else { spec.ntasks_per_node };
    let mut left = spec.ntasks;
    let is_last = |room: &Room| {
        left = left.saturating_sub(most.min(room.allocation.task_cpus() / spec.cpus_per_task));
        left == 0
    };
    rooms.iter().position(is_last).map_or(rooms.len(), |at| at + 1)
}

/// The next nodes that have room, in allocation order, each with the most tasks that fit there.
fn choose<'a>(
    spec: &StepSpec,
    want: &Want,
    rooms: &'a [Room<'a>],
    rotation: Option<&Rotation>,
) -> Result<Vec<(&'a Room<'a>, u32)>, Refusal> {
    if rooms.iter().filter(|room| room.device_slots(want) > 0).count() < want.nodes {
        return Err(errno::ESLURM_INVALID_GRES.into());
    }
    let slots = rooms.iter().map(|room| room.slots(spec, want)).enumerate();
    let mut open: Vec<(usize, u32)> = slots.filter(|(_, slots)| *slots > 0).collect();
    if let Some(rotation) = rotation {
        rotation.sort(&mut open, want.nodes);
    }
    let suffice = |open: &[(usize, u32)]| {
        let slots = open.get(..want.nodes).unwrap_or_default().iter().map(|(_, slots)| u64::from(*slots));
        slots.sum::<u64>() >= u64::from(spec.ntasks)
    };
    if !suffice(&open) {
        // The first nodes are too small. Takes those with the most room.
        open.sort_by_key(|(_, slots)| std::cmp::Reverse(*slots));
    }
    for request in &want.devices.per_step {
        let free = |(at, _): &(usize, u32)| gres::available(request, &rooms[*at].free);
        if open.iter().take(want.nodes).map(free).fold(0, u64::saturating_add) < request.count {
            open.sort_by_key(|room| std::cmp::Reverse((free(room), room.1)));
        }
    }
    if !suffice(&open) {
        return Err(errno::ESLURM_TOO_MANY_REQUESTED_CPUS.into());
    }
    open.truncate(want.nodes);
    open.sort_unstable();
    Ok(open.into_iter().map(|(at, slots)| (&rooms[at], slots)).collect())
}

/// With `--overcommit` or `--ntasks-per-core`, a node takes more tasks than it has CPUs or cores for. As in Slurm, it
/// gets those only when all nodes are full. `None`: the usual rule holds.
fn count_unshared_first(spec: &StepSpec, want: &Want, rooms: &[&Room], slots: &[u32]) -> Option<Vec<u32>> {
    let may_share = spec.overcommit || want.sizing.ntasks_per_core != 0;
    let is_even = is_block_or_cyclic(spec) && !is_packed(spec);
    if !may_share || !is_even {
        return None;
    }
    let unshared =
        Vec::from_iter(rooms.iter().zip(slots).map(|(room, slots)| room.unshared_slots(spec, want).min(*slots)));
    let at_once = if is_block(spec) && asks_for_pack(spec) { u32::MAX } else { 1 };
    deal_rest(spec, &deal_out(spec.ntasks, &unshared, at_once), slots)
}

/// As in Slurm, the tasks for which `--ntasks-per-node` leaves no room go to all nodes in turn, and may share CPUs there.
fn count_beyond_tasks_per_node(spec: &StepSpec, want: &Want, rooms: &[&Room], slots: &[u32]) -> Option<Vec<u32>> {
    let at_first = if is_block(spec) { spec.ntasks_per_node } else { 1 };
    let first = Vec::from_iter(slots.iter().map(|slots| at_first.min(*slots)));
    let by_devices = Vec::from_iter(rooms.iter().map(|room| room.device_slots(want)));
    deal_rest(spec, &first, &by_devices)
}

/// Adds the remaining tasks to the counts of `first`, one for each node in turn, up to `slots`.
fn deal_rest(spec: &StepSpec, first: &[u32], slots: &[u32]) -> Option<Vec<u32>> {
    let left = first.iter().try_fold(spec.ntasks, |left, count| left.checked_sub(*count))?;
    // `deal_out` gives each node at least one, so each gets one more here, which is taken off again.
    let spare = Vec::from_iter(slots.iter().zip(first).map(|(slots, first)| (slots - first).saturating_add(1)));
    let more = deal_out(left + slots.len() as u32, &spare, 1);
    let counts = Vec::from_iter(first.iter().zip(more).map(|(first, more)| first + more - 1));
    if counts.iter().sum::<u32>() == spec.ntasks { Some(counts) } else { None }
}

/// The tasks of each node. Block is as even as cyclic, unless it has `Pack`.
fn count_tasks(spec: &StepSpec, slots: &[u32]) -> Result<Vec<u32>, Refusal> {
    let counts = match turn(&spec.distribution) {
        Turn::Tasks(u32::MAX) if !is_packed(spec) => deal_out(spec.ntasks, slots, 1),
        Turn::Tasks(at_once) => deal_out(spec.ntasks, slots, at_once),
        Turn::Listed(_) => arbitrary::counts(&spec.distribution, slots.len()).ok_or(errno::ESLURM_BAD_DIST)?,
    };
    let has_all = counts.iter().copied().map(u64::from).sum::<u64>() == u64::from(spec.ntasks);
    let fit = counts.iter().zip(slots).all(|(count, slots)| count <= slots);
    if has_all && fit { Ok(counts) } else { Err(errno::ESLURM_TOO_MANY_REQUESTED_CPUS.into()) }
}

/// Divides the devices of `--gpus` among the nodes. `None`: they have too few, or one would get none.
fn share(request: &GresRequest, rooms: &[&Room]) -> Option<Vec<u32>> {
    let (count, free) =
        (u32::try_from(request.count).ok()?, rooms.iter().map(|room| gres::available(request, &room.free)));
    let shares = deal_out(count, &free.map(|free| u32::try_from(free).unwrap_or(u32::MAX)).collect::<Vec<_>>(), 1);
    (shares.iter().copied().map(u64::from).sum::<u64>() == request.count).then_some(shares)
}
