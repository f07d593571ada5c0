//! The GPUs that each task of a step sees. Sources: srun(1), and Slurm's GRES guide.

use muster_channel::inside_folder;
use muster_dialect::step::StepId;
use muster_dialect::tres::{GPU, GpuBind, MPS, SHARD, is_part_of_gpu};
use muster_dialect::variables::{GPUS_ON_NODE, STEP_GPUS, VISIBLE_GPUS};
use muster_model::resources::BitSet;
use muster_proto::durable::Device;
use muster_proto::wire::LaunchStep;

use super::environment::Environment;
use crate::containment::cgroup::DEVICES;
use crate::devices::is_mig;
use crate::step_protocol::messages::Launch;

const CUDA_DEVICES: &str = VISIBLE_GPUS[0];
const CUDA_ORDER: &str = "CUDA_DEVICE_ORDER";
const SHARDS_ON_NODE: &str = "SLURM_SHARDS_ON_NODE";
const MPS_PERCENTAGE: &str = "CUDA_MPS_ACTIVE_THREAD_PERCENTAGE";

/// The cores to which the task with this number on the node is bound. `None`: all of the step.
type TaskCores<'a> = &'a dyn Fn(usize) -> Option<BitSet>;

/// The GPUs that a step has on this node, whole or in part.
pub(crate) struct StepGpus {
    gpus: Vec<Gpu>,
    /// The variable with their indexes.
    listed_in: &'static str,
    shards: u64,
    mps_percent: Option<u64>,
    /// `None`: each task sees all.
    bind: Option<GpuBind>,
    is_verbose: bool,
    /// A task cannot open the GPUs that it is not bound to.
    is_isolated: bool,
    /// Of the step.
    cores: BitSet,
    /// The files of the host's GPUs that the step can open, as the vendor's runtime counts them. Empty: not known.
    runtime_order: Vec<String>,
    /// Whether Muster tells CUDA which GPUs of this node to use.
    is_cuda_node: bool,
}

#[derive(Clone)]
struct Gpu {
    /// As `--gpu-bind` counts: its index, or its place among the GPUs that the task can open.
    number: u32,
    device: Device,
}

/// What a task has to be told about its binding.
#[derive(Default)]
pub(crate) struct GpuNotices {
    /// The binding names none of the GPUs, so the task gets the first, as in Slurm.
    pub(crate) is_outside: bool,
    /// The line of `--gpu-bind=verbose`.
    pub(crate) verbose: Option<String>,
}

impl StepGpus {
    pub(crate) fn of(launch: &Launch, order: &LaunchStep) -> Self {
        let all = || order.place.iter().flat_map(|place| &place.gres);
        let count = |name: &str| all().filter(|gres| gres.name == name).map(|gres| gres.count).sum::<u64>();
        let mut indices = BitSet::default();
        for gres in all().filter(|gres| gres.name == GPU || is_part_of_gpu(&gres.name)) {
            indices.add(&BitSet::from_bytes(&gres.indices));
        }
        let known = || launch.gres.iter().filter(|found| found.name == GPU).flat_map(|found| &found.devices);
        let denied = launch.cgroups().map_or(&[][..], |cgroups| &cgroups.denied_files);
        let hides_others = !denied.is_empty();
        let gpu = |(index, place)| {
            let device = known().find(|device| device.index == index).cloned();
            Gpu {
                number: if hides_others { place } else { index },
                device: device.unwrap_or(Device { index, variables: u32::MAX, ..Device::default() }),
            }
        };
        let bind = order.spec.as_ref().map_or("", |spec| &spec.gpu_bind);
        let mps_of_gpu = order.facts.as_ref().filter(|_| count(MPS) != 0).map_or(0, |facts| facts.mps_of_gpu);
        let gpus: Vec<Gpu> = indices.iter().zip(0..).map(gpu).collect();
        let can_deny = launch.cgroups().is_some_and(|cgroups| cgroups.with(DEVICES).is_some())
            && gpus.iter().all(|gpu| !gpu.device.files.is_empty());
        let is_listed =
            |device: &Device| !is_mig(device) && device.files.iter().any(|file| launch.gpu_order.contains(file));
        let is_order_known = gpus.iter().all(|gpu| is_listed(&gpu.device) || !gpu.device.uuid.is_empty());
        let is_counted = launch.counts_gpus && !order.facts.as_ref().is_some_and(|facts| facts.counts_no_gpus);
        Self {
            gpus,
            runtime_order: launch
                .gpu_order
                .iter()
                .filter(|file| is_order_known && !denied.contains(file))
                .cloned()
                .collect(),
            is_cuda_node: is_counted && (known().next().is_none() || known().any(|device| device.variables & 1 != 0)),
            is_isolated: can_deny && order.spec.as_ref().is_some_and(|spec| spec.isolates_gpus),
            listed_in: if launch.step == StepId::BATCH.0 { "SLURM_JOB_GPUS" } else { STEP_GPUS },
            shards: count(SHARD),
            mps_percent: count(MPS).saturating_mul(100).checked_div(mps_of_gpu).map(|percent| percent.max(1)),
            bind: GpuBind::parse(bind).ok(),
            is_verbose: bind.starts_with(GpuBind::VERBOSE),
            cores: order.place.as_ref().map(|place| BitSet::from_bytes(&place.cores)).unwrap_or_default(),
        }
    }

    /// Sets the variables for all tasks. They replace those that srun or sbatch inherited from a job.
    pub(crate) fn name_all(&self, env: &mut Environment) {
        if env.remove(GPUS_ON_NODE).is_some() {
            unset(env);
            env.retain(|name, _| name != SHARDS_ON_NODE && name != MPS_PERCENTAGE);
        }
        // A job without GPUs passes the empty variable on to the jobs that it submits. AMD's runtime reads it too.
        if !self.gpus.is_empty() {
            env.retain(|name, value| name != CUDA_DEVICES || !value.is_empty());
        }
        self.set(env, &self.gpus, &self.runtime_order);
        let percent = self.mps_percent.unwrap_or(0);
        let counts = [(GPUS_ON_NODE, self.gpus.len() as u64), (SHARDS_ON_NODE, self.shards), (MPS_PERCENTAGE, percent)];
        env.extend(
            counts.iter().filter(|(_, count)| *count != 0).map(|(name, count)| (name.to_string(), count.to_string())),
        );
    }

    /// Narrows them for one task.
    pub(crate) fn bind(&self, env: &mut Environment, local: usize, cores: TaskCores<'_>) -> GpuNotices {
        let denied = self.denied_files(local, cores);
        let Some((mut own, is_outside)) = self.of_task(local, cores) else { return GpuNotices::default() };
        let order = Vec::from_iter(self.runtime_order.iter().filter(|file| !denied.contains(file)).cloned());
        if self.is_isolated {
            // Its libraries count from 0. Slurm gives it the first indexes of the step too.
            for ((gpu, first), number) in own.iter_mut().zip(&self.gpus).zip(0..) {
                gpu.number = number;
                gpu.device.index = first.device.index;
            }
        }
        unset(env);
        self.set(env, &own, &order);
        GpuNotices { is_outside, verbose: self.is_verbose.then(|| self.describe(&own, &order)) }
    }

    /// The files of the step's GPUs that this task may not open. MIG devices of one GPU have a file in common.
    pub(crate) fn denied_files(&self, local: usize, cores: TaskCores<'_>) -> Vec<String> {
        if !self.is_isolated {
            return Vec::new();
        }
        let Some((own, _)) = self.of_task(local, cores) else { return Vec::new() };
        let all = self.gpus.iter().flat_map(|gpu| &gpu.device.files);
        all.filter(|file| own.iter().all(|gpu| !gpu.device.files.contains(file))).cloned().collect()
    }

    /// Returns the GPUs of a bound task, and whether it has got the first one because its binding names none.
    fn of_task(&self, local: usize, cores: TaskCores<'_>) -> Option<(Vec<Gpu>, bool)> {
        let bind = self.bind.as_ref()?;
        let first = self.gpus.first()?;
        let is_near = |task, number| {
            let is_own = |gpu: &&Gpu| gpu.number == number && !gpu.device.cores.is_empty();
            let near = self.gpus.iter().find(is_own).map(|gpu| BitSet::from_bytes(&gpu.device.cores));
            near.is_some_and(|near| near.intersects(cores(task).as_ref().unwrap_or(&self.cores)))
        };
        let numbers = bind.of_task(local, &self.gpus.iter().map(|gpu| gpu.number).collect::<Vec<_>>(), is_near);
        if numbers.is_empty() {
            return Some((vec![first.clone()], true));
        }
        Some((self.gpus.iter().filter(|gpu| numbers.contains(&gpu.number)).cloned().collect(), false))
    }

    /// `order`: the files of the GPUs that the task can open, as its runtime counts them.
    fn set(&self, env: &mut Environment, gpus: &[Gpu], order: &[String]) {
        if !gpus.is_empty() {
            env.insert(self.listed_in.to_owned(), list(gpus, Gpu::index));
        }
        if inside_folder().is_some() {
            return set_within_outer_job(env, gpus);
        }
        for (bit, name) in VISIBLE_GPUS.into_iter().enumerate() {
            if gpus.iter().any(|gpu| gpu.device.variables & (1 << bit) != 0) {
                env.insert(name.to_owned(), list(gpus, |gpu| gpu.visible(order)));
            }
        }
        if gpus.is_empty() && self.is_cuda_node {
            env.insert(CUDA_DEVICES.to_owned(), String::new());
        } else if self.is_cuda_node && order.iter().any(|file| file.starts_with("/dev/nvidia")) {
            // By default CUDA counts the fastest GPU first.
            env.insert(CUDA_ORDER.to_owned(), "PCI_BUS_ID".to_owned());
        }
    }

    fn describe(&self, own: &[Gpu], order: &[String]) -> String {
        let bit = |number| 1_u128.checked_shl(number).unwrap_or(0);
        let usable: u128 = own.iter().map(|gpu| bit(gpu.number)).sum();
        let all: u128 = self.gpus.iter().map(|gpu| bit(gpu.device.index)).sum();
        let counted = if self.is_isolated { self.gpus.len() } else { 0 };
        let (global, local) = (list(own, Gpu::index), list(own, |gpu| gpu.visible(order)));
        format!(
            "gpu-bind: usable_gres={usable:#X}; bit_alloc={all:#X}; local_inx={counted}; global_list={global}; local_list={local}"
        )
    }
}

impl Gpu {
    fn index(&self) -> String {
        self.device.index.to_string()
    }

    fn visible(&self, order: &[String]) -> String {
        if !self.device.uuid.is_empty() {
            return self.device.uuid.clone();
        }
        let of_runtime = order.iter().position(|file| self.device.files.contains(file));
        of_runtime.map_or_else(|| self.number.to_string(), |number| number.to_string())
    }
}

/// In `muster inside`, an index is a position in this process's own variables, which the outer job has set. A step
/// without GPUs gets empty variables, because a library without its variable would use the GPUs of other jobs.
fn set_within_outer_job(env: &mut Environment, gpus: &[Gpu]) {
    for name in VISIBLE_GPUS {
        let Ok(outer) = std::env::var(name) else {
            env.remove(name);
            continue;
        };
        let own: Vec<&str> = gpus.iter().filter_map(|gpu| outer.split(',').nth(gpu.device.index as usize)).collect();
        env.insert(name.to_owned(), own.join(","));
    }
}

fn list(gpus: &[Gpu], text: impl Fn(&Gpu) -> String) -> String {
    gpus.iter().map(text).collect::<Vec<_>>().join(",")
}

fn unset(env: &mut Environment) {
    env.retain(|name, _| name != STEP_GPUS && !VISIBLE_GPUS.contains(&name.as_str()));
}
