//! The GPUs that each task of a step sees.

use muster_dialect::step::StepId;
use muster_dialect::tres::GpuBind;
use muster_dialect::variables::{self, GpuUser};
use muster_model::resources::BitSet;
use muster_proto::wire::LaunchStep;

use super::environment::Environment;

/// The GPUs that a step has on this node.
pub(crate) struct StepGpus {
    indices: Vec<u32>,
    /// `None`: each task sees all.
    bind: Option<GpuBind>,
}

impl StepGpus {
    pub(crate) fn of(order: &LaunchStep) -> Self {
        let mut all = BitSet::default();
        for gpus in order.place.iter().flat_map(|place| &place.gres).filter(|gres| gres.name == "gpu") {
            all.add(&BitSet::from_bytes(&gpus.indices));
        }
        let bind = order.spec.as_ref().and_then(|spec| GpuBind::parse(&spec.gpu_bind).ok());
        Self { indices: all.iter().collect(), bind }
    }

    /// Sets the variables for all tasks. They replace those that srun or sbatch inherited from a job.
    pub(crate) fn name_all(&self, env: &mut Environment, step: u32) {
        if env.remove(variables::GPUS_ON_NODE).is_some() {
            unset(env);
        }
        set(env, if step == StepId::BATCH.0 { GpuUser::Batch } else { GpuUser::Step }, &self.indices);
    }

    /// Narrows them for one task. Returns whether the binding fits the GPUs. If not, the task gets the first, as in Slurm.
    pub(crate) fn bind(&self, env: &mut Environment, local: usize) -> bool {
        let Some(bind) = self.bind.as_ref().filter(|_| !self.indices.is_empty()) else { return true };
        let own = bind.of_task(local, &self.indices);
        let fits = *bind == GpuBind::None || !own.is_empty();
        unset(env);
        set(env, GpuUser::Step, if fits { &own } else { &self.indices[..1] });
        env.insert(variables::GPUS_ON_NODE.to_owned(), self.indices.len().to_string());
        fits
    }
}

fn set(env: &mut Environment, user: GpuUser, indices: &[u32]) {
    let text = indices.iter().map(u32::to_string).collect::<Vec<_>>().join(",");
    env.extend(variables::gpus(user, &text).into_iter().map(|(name, value)| (name.to_owned(), value)));
}

fn unset(env: &mut Environment) {
    env.retain(|name, _| name != variables::STEP_GPUS && !variables::VISIBLE_GPUS.contains(&name.as_str()));
}
