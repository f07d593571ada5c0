//! Jobs and steps that ran at another site. Their nodes and resources are stored as text.

use muster_dialect::tres::{TresList, TresName};
use muster_model::cluster::Job;
use muster_proto::durable::{ImportedResources, StepNode, StepRecord};
use muster_proto::wire::{JobInfo, RequestedTres, StepInfo};

use super::context::DisplayContext;
use super::derived_fields::narrow;
use super::step::with_resources;

/// Replaces the fields that are derived from the allocation, if the job was imported.
pub(super) fn with_imported(mut info: JobInfo) -> JobInfo {
    let Some(resources) = info.row.as_mut().and_then(|row| row.imported.take()) else { return info };
    let ImportedResources { nodes, allocated, requested } = *resources;
    let requested = amounts(requested);
    let shown =
        if allocated.is_empty() || allocated == requested.tres { requested.clone() } else { amounts(allocated) };
    let RequestedTres { nodes: num_nodes, cpus: num_cpus, mem_mib, tres } = shown;
    JobInfo { nodes, num_nodes, num_cpus, mem_mib, tres, requested: Some(requested), ..info }
}

/// A step with its resources, wherever it ran.
pub(super) fn past_step(context: &DisplayContext, job: &Job, mut step: StepRecord) -> StepInfo {
    let Some(resources) = step.progress.as_mut().and_then(|progress| progress.imported.take()) else {
        return with_resources(context, job, step);
    };
    let RequestedTres { cpus, mem_mib, tres, .. } = amounts(resources.allocated);
    // Commands add up the memory of these parts.
    step.nodes = vec![StepNode { mem_mib, ..StepNode::default() }];
    StepInfo { nodes: resources.nodes, cpus, tres, step: Some(step), ..StepInfo::default() }
}

fn amounts(tres: String) -> RequestedTres {
    let list = TresList::parse(&tres).unwrap_or_default();
    let amount = |name| list.0.get(&name).copied().unwrap_or(0);
    let (nodes, cpus) = (narrow(amount(TresName::Node)), narrow(amount(TresName::Cpu)));
    RequestedTres { nodes, cpus, mem_mib: amount(TresName::Mem), tres }
}
