//! One node of an allocation: how many tasks of a step fit there, and which cores, memory and devices they get.

use muster_dialect::errno;
use muster_proto::durable::{GresAllocation, GresBinding, NodeAllocation, StepNode, StepSizing, StepSpec};

use super::devices::Devices;
use crate::cluster::command_result::Refusal;
use crate::placement::cores::{CoreChoice, Order};
use crate::placement::gres::{self, Preference};
use crate::resources::{BitSet, NodeFree, NodeTotal};

/// The request of a step, with all defaults filled in.
pub(super) struct Want {
    pub(super) nodes: usize,
    pub(super) takes_all_cores: bool,
    pub(super) memory_cpus: MemoryCpus,
    /// The tasks do not fit within `--ntasks-per-node`, so it is no limit.
    pub(super) exceeds_tasks_per_node: bool,
    /// Cores are not dealt over the sockets.
    pub(super) block_cores: bool,
    pub(super) sizing: StepSizing,
    pub(super) devices: Devices,
}

/// The CPUs for which a step gets `--mem-per-cpu`.
#[derive(Clone, Copy)]
pub(super) enum MemoryCpus {
    /// Those that its tasks have asked for.
    OfTasks,
    /// All usable CPUs of its cores.
    OfCores,
    /// Tasks share their CPUs, so the job's memory for a CPU says nothing about theirs, and only the job's limit holds.
    /// Another `--mem-per-cpu` is the user's own request, and counts as with `OfTasks`.
    Shared,
}

/// See the module.
#[derive(Clone, Debug)]
pub(super) struct Room<'a> {
    pub(super) allocation: &'a NodeAllocation,
    total: &'a NodeTotal,
    /// What the job has there.
    all: NodeFree,
    /// What no other step uses of it.
    pub(super) free: NodeFree,
}

impl<'a> Room<'a> {
    /// `claims`: what other steps use.
    pub(super) fn of(allocation: &'a NodeAllocation, claims: &[NodeAllocation], total: &'a NodeTotal) -> Self {
        let all = NodeFree::within(allocation).ranked_as(total);
        let mut free = all.clone();
        claims.iter().for_each(|claim| free.take(claim));
        Self { allocation, total, all, free }
    }

    /// The same without other steps.
    pub(super) fn idle(&self) -> Self {
        Self::of(self.allocation, &[], self.total)
    }

    /// The most tasks of the step that fit.
    pub(super) fn slots(&self, spec: &StepSpec, want: &Want) -> u32 {
        let cores = self.free.cores.len();
        if cores == 0 || (want.takes_all_cores && self.free.cores != self.all.cores) {
            return 0;
        }
        let by_cpus = if spec.overcommit { u32::MAX } else { self.free_cpus(want) / spec.cpus_per_task };
        let by_option =
            if spec.ntasks_per_node == 0 || want.exceeds_tasks_per_node { u32::MAX } else { spec.ntasks_per_node };
        by_cpus.min(by_option).min(self.device_slots(want))
    }

    /// The tasks that get their own CPUs within `--ntasks-per-core`, and at least one.
    pub(super) fn unshared_slots(&self, spec: &StepSpec, want: &Want) -> u32 {
        let by_cores = match want.sizing.ntasks_per_core {
            0 => u32::MAX,
            each => each.saturating_mul(self.free.cores.len()),
        };
        (self.free_cpus(want) / spec.cpus_per_task).min(by_cores).max(1)
    }

    fn free_cpus(&self, want: &Want) -> u32 {
        let cores = self.free.cores.len();
        (cores * self.threads(want)).min(self.allocation.task_cpus().max(cores))
    }

    /// The most tasks for which the free devices suffice.
    pub(super) fn device_slots(&self, want: &Want) -> u32 {
        let by_option = match want.sizing.ntasks_per_gpu {
            0 => u32::MAX,
            tasks => tasks.saturating_mul(narrow(want.devices.gpus_max(&self.free))),
        };
        by_option.min(want.devices.slots(&self.free, &self.all, want.nodes))
    }

    /// Threads of each core that the tasks use.
    fn threads(&self, want: &Want) -> u32 {
        let has = self.total.cpus_per_core();
        if want.sizing.threads_per_core == 0 { has } else { has.min(want.sizing.threads_per_core) }
    }

    /// The part of the step with so many tasks. `shares`: see [`Devices::take`].
    pub(super) fn part(
        &self,
        spec: &StepSpec,
        want: &Want,
        tasks: u32,
        shares: impl Iterator<Item = u32>,
    ) -> Result<StepNode, Refusal> {
        // With --overcommit, tasks share CPUs and their memory.
        let cpus = tasks.saturating_mul(spec.cpus_per_task).min(self.allocation.task_cpus().max(1));
        let preference = Preference { wiring: self.total.wiring.as_deref(), cores: cpus.div_ceil(self.threads(want)) };
        let gres = match want.devices.takes_all {
            true => self.allocation.gres.clone(),
            false => {
                want.devices.take(self.free.clone(), tasks, shares, preference).ok_or(errno::ESLURM_INVALID_GRES)?
            }
        };
        let gpus = gres::allocated_gpus(&gres);
        let of_gpus = want.sizing.cpus_per_gpu.saturating_mul(narrow(gpus));
        let cores = match want.takes_all_cores {
            true => self.free.cores.clone(),
            false => self.cores(spec, want, tasks, of_gpus, &gres).ok_or(errno::ESLURM_TOO_MANY_REQUESTED_CPUS)?,
        };
        let of_tasks_mib = || self.memory_mib(spec, cpus.max(of_gpus), gpus);
        let mem_mib = match want.memory_cpus {
            MemoryCpus::Shared if self.is_memory_per_cpu_of_job(spec.mem_per_cpu_mib()) => 0,
            MemoryCpus::OfTasks | MemoryCpus::Shared => of_tasks_mib()?,
            MemoryCpus::OfCores => {
                // A step whose tasks fit is not refused for the memory of its other CPUs.
                let usable = cores.len().saturating_mul(self.threads(want));
                self.memory_mib(spec, usable, gpus).unwrap_or(self.free.mem_mib).max(of_tasks_mib()?)
            }
        };
        Ok(StepNode {
            node: self.allocation.node,
            tasks,
            cores: cores.to_bytes().into(),
            mem_mib,
            gres,
            first_task: None,
        })
    }

    /// As many cores as the tasks need, and at least `least_cpus`.
    fn cores(
        &self,
        spec: &StepSpec,
        want: &Want,
        tasks: u32,
        least_cpus: u32,
        gres: &[GresAllocation],
    ) -> Option<BitSet> {
        let (threads, binding) = (self.threads(want), want.sizing.gres_binding());
        let of_task = spec.cpus_per_task.div_ceil(threads);
        let apart = match want.sizing.ntasks_per_core {
            // With --overcommit, tasks share a core only if there are too few.
            0 if spec.overcommit && !spec.cpus_per_task_set => tasks,
            0 => 0,
            1 => tasks.saturating_mul(of_task),
            most => tasks.div_ceil(most),
        };
        let of_tasks = tasks.saturating_mul(spec.cpus_per_task).div_ceil(threads).max(apart).min(self.free.cores.len());
        let order = if want.block_cores { Order::Block } else { Order::Cyclic(of_task) };
        let near = gres::near_cores(gres, self.total.wiring.as_deref().filter(|_| binding != GresBinding::Disabled));
        let choice =
            CoreChoice { free: &self.free.cores, per_socket: self.total.cores_per_socket, order, per_device: 1 };
        choice.take(of_tasks.max(least_cpus.div_ceil(threads)), &near, binding == GresBinding::Enforced)
    }

    fn is_memory_per_cpu_of_job(&self, mib: u64) -> bool {
        let counts = [self.allocation.cpus, self.allocation.task_cpus()];
        counts.into_iter().any(|cpus| mib.saturating_mul(cpus.into()) == self.allocation.mem_mib)
    }

    /// Without a request, all that the job has.
    fn memory_mib(&self, spec: &StepSpec, cpus: u32, gpus: u64) -> Result<u64, Refusal> {
        let requests = [
            spec.mem_per_node_mib(),
            spec.mem_per_cpu_mib().saturating_mul(cpus.into()),
            spec.sizing().mem_per_gpu_mib.saturating_mul(gpus),
        ];
        match requests.into_iter().find(|mib| *mib != 0) {
            Some(mib) if mib > self.free.mem_mib && self.all.mem_mib != 0 => {
                Err(errno::ESLURM_INVALID_TASK_MEMORY.into())
            }
            asked => Ok(asked.unwrap_or(self.all.mem_mib)),
        }
    }
}

fn narrow(count: u64) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
