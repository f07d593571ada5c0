//! The devices (GRES) that a step takes of those of its job. Sources: srun(1), and "Running Jobs" in Slurm's GRES guide.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_dialect::step::StepId;
use muster_dialect::tres::{GPU, GresRequest};
use muster_proto::durable::{GresAllocation, Request, StepSpec};

use crate::cluster::command_result::Refusal;
use crate::placement::gres::{self, Preference};
use crate::resources::NodeFree;

/// What a step requests.
#[derive(Default)]
pub(super) struct Devices {
    /// Everything that the job has on the nodes of the step.
    pub(super) takes_all: bool,
    per_node: Vec<GresRequest>,
    per_task: Vec<GresRequest>,
    pub(super) per_step: Vec<GresRequest>,
}

impl Devices {
    /// A step that says nothing gets what its job requested. `uncounted`: the GRES with `no_consume`.
    pub(super) fn of(spec: &StepSpec, job: &Request, uncounted: &BTreeSet<String>) -> Result<Self, Refusal> {
        let parse =
            |text: &str| gres::parse_counted(text, uncounted).map_err(|_| Refusal::from(errno::ESLURM_INVALID_GRES));
        let are_empty = |texts: [&String; 3]| texts.iter().all(|text| text.is_empty());
        let is_silent = are_empty([&spec.tres_per_node, &spec.tres_per_task, &spec.tres_per_step]);
        Ok(match () {
            () if spec.without_gres => Self::default(),
            () if spec.step_id == StepId::INTERACTIVE.0 => Self { takes_all: true, ..Self::default() },
            () if is_silent && are_empty([&job.tres_per_job, &job.tres_per_task, &job.tres_per_socket]) => {
                Self { per_node: parse(&job.tres_per_node)?, ..Self::default() }
            }
            () => Self {
                takes_all: is_silent,
                per_node: parse(&spec.tres_per_node)?,
                per_task: parse(&spec.tres_per_task)?,
                per_step: parse(&spec.tres_per_step)?,
            },
        })
    }

    /// The most tasks for which the devices in `free` suffice. `all`: what the job has there. `nodes`: of the step.
    pub(super) fn slots(&self, free: &NodeFree, all: &NodeFree, nodes: usize) -> u32 {
        let least = |request: &GresRequest| if nodes == 1 { request.count } else { 1 };
        let serves = (!self.takes_all || free.gres == all.gres)
            && self.per_node.iter().all(|request| gres::available(request, free) >= request.count)
            && self.per_step.iter().all(|request| gres::available(request, free) >= least(request));
        let tasks = self.per_task.iter().map(|request| gres::available(request, free) / request.count).min();
        if serves { tasks.and_then(|tasks| u32::try_from(tasks).ok()).unwrap_or(u32::MAX) } else { 0 }
    }

    /// The most GPUs that it can get of those in `free`.
    pub(super) fn gpus_max(&self, free: &NodeFree) -> u64 {
        match GresRequest::gpus(&self.per_node) {
            0 => free.gres.iter().filter(|(of, _)| of.name == GPU).map(|(_, pool)| pool.count).sum(),
            each => each,
        }
    }

    /// The requested devices on one node. `shares`: its part of each request in `per_step`. `None`: they are not free.
    pub(super) fn take(
        &self,
        mut free: NodeFree,
        tasks: u32,
        shares: impl Iterator<Item = u32>,
        preference: Preference<'_>,
    ) -> Option<Vec<GresAllocation>> {
        let of_node = self.per_node.iter().map(|request| (request, request.count));
        let of_tasks = self.per_task.iter().map(|request| (request, request.count.saturating_mul(tasks.into())));
        let of_step = self.per_step.iter().zip(shares.map(u64::from));
        gres::take(of_node.chain(of_tasks).chain(of_step).collect(), &mut free, preference).map(gres::merge)
    }
}
