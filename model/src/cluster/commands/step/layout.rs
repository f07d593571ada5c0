//! Distributes the tasks of a step over nodes and cores. The cost depends on the number of nodes, not of tasks, because
//! the numbers of the tasks follow from the counts ([`muster_dialect::distribution::each_turn`]).

use muster_dialect::distribution::{Distribution, turn};
use muster_dialect::errno;
use muster_dialect::tres::GresRequest;
use muster_proto::durable::{NodeAllocation, StepNode, StepSpec};

use super::devices::Devices;
use crate::cluster::command_result::Refusal;
use crate::cluster::tables::job::Job;
use crate::placement::gres;
use crate::resources::{BitSet, NodeFree};

/// Tasks of one step.
const TASKS_MAX: u32 = 1_048_576;
/// Tasks of one step on one node. Each is a process with its own pipes.
pub const TASKS_ON_NODE_MAX: u32 = 4_096;

/// One node of the allocation, with the resources for this step.
#[derive(Clone, Debug)]
pub(crate) struct Room {
    pub(crate) node: u32,
    /// What the job has there.
    all: NodeFree,
    /// What no other step uses of it.
    free: NodeFree,
    cpus: u32,
    cpus_per_core: u32,
}

impl Room {
    /// `claims`: what other steps use.
    pub(crate) fn of(allocation: &NodeAllocation, claims: &[NodeAllocation], cpus_per_core: u32) -> Self {
        let all = NodeFree::within(allocation);
        let mut free = all.clone();
        claims.iter().for_each(|claim| free.take(claim));
        Self { node: allocation.node, all, free, cpus: allocation.cpus, cpus_per_core }
    }

    /// The most tasks of the step that fit.
    fn slots(&self, spec: &StepSpec, want: &Want) -> u32 {
        let cores = self.free.cores.len();
        if cores == 0 || (want.takes_all_cores && self.free.cores != self.all.cores) {
            return 0;
        }
        let cpus = (cores * self.cpus_per_core).min(self.cpus.max(cores));
        let by_cpus = if spec.overcommit { u32::MAX } else { cpus / spec.cpus_per_task };
        let by_option = if spec.ntasks_per_node == 0 { u32::MAX } else { spec.ntasks_per_node };
        by_cpus.min(by_option).min(want.devices.slots(&self.free, &self.all, want.nodes))
    }
}

/// The request of a step, with all defaults filled in.
struct Want {
    nodes: usize,
    takes_all_cores: bool,
    devices: Devices,
}

/// `named`: the user gave a node list.
pub(crate) fn lay_out(job: &Job, spec: &mut StepSpec, rooms: &[Room], named: bool) -> Result<Vec<StepNode>, Refusal> {
    let want = fill_in(job, spec, rooms, named)?;
    place(spec, &want, rooms).or_else(|_| {
        // If it fits without the other steps, srun can try again later.
        let idle: Vec<Room> = rooms.iter().map(|room| Room { free: room.all.clone(), ..room.clone() }).collect();
        place(spec, &want, &idle).and(Err(errno::ESLURM_NODES_BUSY.into()))
    })
}

fn place(spec: &StepSpec, want: &Want, rooms: &[Room]) -> Result<Vec<StepNode>, Refusal> {
    let (chosen, slots): (Vec<&Room>, Vec<u32>) = choose(spec, want, rooms)?.into_iter().unzip();
    let counts = deal_out(spec.ntasks, &slots, tasks_at_once(spec));
    if counts.iter().any(|count| *count > TASKS_ON_NODE_MAX) {
        let why = format!("a step may have {TASKS_ON_NODE_MAX} tasks on one node");
        return Err(Refusal::new(errno::ESLURM_BAD_TASK_COUNT, why));
    }
    let shares: Option<Vec<Vec<u32>>> = want.devices.per_step.iter().map(|request| share(request, &chosen)).collect();
    let shares = shares.ok_or(errno::ESLURM_INVALID_GRES)?;
    let on_node = |(at, (room, tasks)): (usize, (&Room, u32))| {
        let gres = want.devices.take(room.free.clone(), tasks, shares.iter().map(|shares| shares[at]));
        Ok(StepNode { gres: gres.ok_or(errno::ESLURM_INVALID_GRES)?, ..part(spec, want, room, tasks)? })
    };
    chosen.into_iter().zip(counts).enumerate().map(on_node).collect()
}

/// srun sends only the user's options. The other values come from the job.
fn fill_in(job: &Job, spec: &mut StepSpec, rooms: &[Room], named: bool) -> Result<Want, Refusal> {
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
    let takes_all_cores = !(spec.exact || spec.cpus_per_task_set || spec.exclusive);
    Ok(Want { nodes, takes_all_cores, devices: Devices::of(spec, request)? })
}

/// `Pack`: a node is filled before the next one gets tasks.
fn is_packed(spec: &StepSpec) -> bool {
    !spec.overcommit && Distribution::parse(&spec.distribution).is_ok_and(|it| it.pack == Some(true))
}

/// The number of first nodes that the tasks fill.
fn nodes_if_packed(spec: &StepSpec, rooms: &[Room]) -> usize {
    let most = if spec.ntasks_per_node == 0 { u32::MAX } else { spec.ntasks_per_node };
    let mut left = spec.ntasks;
    let is_last = |room: &Room| {
        left = left.saturating_sub(most.min(room.cpus / spec.cpus_per_task));
        left == 0
    };
    rooms.iter().position(is_last).map_or(rooms.len(), |at| at + 1)
}

/// The first nodes that have room, in allocation order, each with the most tasks that fit there.
fn choose<'a>(spec: &StepSpec, want: &Want, rooms: &'a [Room]) -> Result<Vec<(&'a Room, u32)>, Refusal> {
    if rooms.iter().filter(|room| want.devices.slots(&room.free, &room.all, want.nodes) > 0).count() < want.nodes {
        return Err(errno::ESLURM_INVALID_GRES.into());
    }
    let slots = rooms.iter().map(|room| room.slots(spec, want)).enumerate();
    let mut open: Vec<(usize, u32)> = slots.filter(|(_, slots)| *slots > 0).collect();
    let suffice = |open: &[(usize, u32)]| {
        let slots = open.get(..want.nodes).unwrap_or_default().iter().map(|(_, slots)| u64::from(*slots));
        slots.sum::<u64>() >= u64::from(spec.ntasks)
    };
    if !suffice(&open) {
        // The first nodes are too small. Takes those with the most room.
        open.sort_by_key(|(_, slots)| std::cmp::Reverse(*slots));
    }
    if !suffice(&open) {
        return Err(errno::ESLURM_TOO_MANY_REQUESTED_CPUS.into());
    }
    open.truncate(want.nodes);
    open.sort_unstable();
    Ok(open.into_iter().map(|(at, slots)| (&rooms[at], slots)).collect())
}

/// Tasks that a node gets before the next one gets more. Block is as even as cyclic, unless it has `Pack`.
fn tasks_at_once(spec: &StepSpec) -> u32 {
    match turn(&spec.distribution) {
        u32::MAX if !is_packed(spec) => 1,
        size => size,
    }
}

/// Divides the devices of `--gpus` among the nodes. `None`: they have too few, or one would get none.
fn share(request: &GresRequest, rooms: &[&Room]) -> Option<Vec<u32>> {
    let (count, free) =
        (u32::try_from(request.count).ok()?, rooms.iter().map(|room| gres::available(request, &room.free)));
    let shares = deal_out(count, &free.map(|free| u32::try_from(free).unwrap_or(u32::MAX)).collect::<Vec<_>>(), 1);
    (shares.iter().copied().map(u64::from).sum::<u64>() == request.count).then_some(shares)
}

/// Gives each node `at_once` of `count` in turn, up to its limit. Every node gets at least one.
fn deal_out(count: u32, limits: &[u32], at_once: u32) -> Vec<u32> {
    let after = |rounds: u32, limit: u32| limit.min(rounds.saturating_mul(at_once).max(1));
    let dealt = |rounds: u32| limits.iter().map(|limit| u64::from(after(rounds, *limit))).sum::<u64>();
    // The number of complete rounds.
    let (mut rounds, mut above) = (0, count.saturating_add(1));
    while above - rounds > 1 {
        let middle = rounds + (above - rounds) / 2;
        if dealt(middle) <= u64::from(count) { rounds = middle } else { above = middle }
    }
    let mut left = u64::from(count).saturating_sub(dealt(rounds)) as u32;
    let last_round = |limit: &u32| {
        let more = left.min(after(rounds + 1, *limit) - after(rounds, *limit));
        left -= more;
        after(rounds, *limit) + more
    };
    limits.iter().map(last_round).collect()
}

/// Cores and memory on one node.
fn part(spec: &StepSpec, want: &Want, room: &Room, tasks: u32) -> Result<StepNode, Refusal> {
    let free = &room.free;
    let cores = if want.takes_all_cores {
        free.cores.clone()
    } else {
        first_cores(&free.cores, room, tasks, spec.cpus_per_task)
    };
    // With --overcommit, tasks share CPUs and their memory.
    let cpus = tasks.saturating_mul(spec.cpus_per_task).min(room.cpus.max(1));
    let asked_mem = match (spec.mem_per_node_mib, spec.mem_per_cpu_mib) {
        (Some(mib), _) if mib != 0 => Some(mib),
        (_, Some(mib)) if mib != 0 => Some(mib.saturating_mul(cpus.into())),
        _ => None,
    };
    if asked_mem.is_some_and(|mib| mib > free.mem_mib && room.all.mem_mib != 0) {
        return Err(errno::ESLURM_INVALID_TASK_MEMORY.into());
    }
    let mem_mib = asked_mem.unwrap_or(room.all.mem_mib);
    Ok(StepNode { node: room.node, tasks, cores: cores.to_bytes().into(), mem_mib, gres: Vec::new() })
}

/// As many cores as the tasks need.
fn first_cores(base: &BitSet, room: &Room, tasks: u32, cpus_per_task: u32) -> BitSet {
    let needed = (u64::from(tasks) * u64::from(cpus_per_task)).div_ceil(u64::from(room.cpus_per_core.max(1)));
    let mut cores = BitSet::default();
    base.iter().take(usize::try_from(needed).unwrap_or(usize::MAX)).for_each(|core| cores.insert(core));
    cores
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_are_dealt_out_as_if_one_by_one() {
        for limits in (0..64).map(|mix| [1 + mix % 4, 1 + mix / 4 % 4, 1 + mix / 16]) {
            for ntasks in 3..=limits.iter().sum() {
                let (mut counts, mut at) = ([0u32; 3], 0);
                while counts.iter().sum::<u32>() < ntasks {
                    counts[at] += u32::from(counts[at] < limits[at]);
                    at = (at + 1) % 3;
                }
                assert_eq!(deal_out(ntasks, &limits, 1), counts, "{ntasks} on {limits:?}");
            }
        }
        assert_eq!(deal_out(TASKS_MAX, &[u32::MAX; 3], 1), [349_526, 349_525, 349_525]);
    }

    #[test]
    fn nodes_are_filled_up_one_after_the_other_but_none_is_left_empty() {
        assert_eq!(deal_out(6, &[4, 4], u32::MAX), [4, 2]);
        assert_eq!(deal_out(3, &[4, 4, 4], u32::MAX), [1, 1, 1]);
        assert_eq!(deal_out(7, &[1, 4, 4], u32::MAX), [1, 4, 2]);
    }

    #[test]
    fn planes_are_dealt_out_whole() {
        assert_eq!(deal_out(5, &[8, 8, 8], 4), [3, 1, 1]);
        assert_eq!(deal_out(8, &[8, 8], 3), [5, 3]);
    }
}
