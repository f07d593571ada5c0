//! The allocation of an attempt: node lists, and Slurm's detail lines.

use std::collections::BTreeMap;

use muster_dialect::hostlist;
use muster_dialect::jobid::print_ids;
use muster_dialect::step::StepId;
use muster_model::cluster::{Job, Node};
use muster_model::resources::BitSet;
use muster_proto::durable::{Attempt, GresAllocation, NodeAllocation, NodeShape};
use muster_proto::wire::NodeDetail;
use std::sync::Arc;

use super::context::DisplayContext;
use super::node_gres::parts_of_gpus;
use super::run_values;

/// Longest list of CPU numbers, bytes.
const CPU_IDS_BYTES_MAX: usize = 4096;

/// Nodes by index, the same ones for a whole answer.
pub(super) type Nodes = BTreeMap<u32, Arc<Node>>;

pub(super) fn allocations(attempt: &Attempt) -> impl Iterator<Item = &NodeAllocation> {
    attempt.allocation.iter().flat_map(|allocation| &allocation.nodes)
}

/// The name of one of the job's nodes, also after that was deleted. The name of an index never changes.
pub(super) fn name<'a>(nodes: &'a Nodes, job: &'a Job, index: u32) -> &'a str {
    let stored = || job.newest_attempt()?.node_names.get(&index).map(String::as_str);
    nodes.get(&index).map(|node| node.name()).or_else(stored).unwrap_or_default()
}

/// A folded list of nodes, in the order given.
pub(super) fn fold(nodes: &Nodes, job: &Job, indices: impl Iterator<Item = u32>) -> String {
    let names: Vec<&str> = indices.map(|index| name(nodes, job, index)).filter(|name| !name.is_empty()).collect();
    hostlist::fold(&names)
}

/// Neighbouring nodes with the same resources share a line: `Nodes=n[1-2] CPU_IDs=0-1 Mem=200 GRES=gpu:1(IDX:0)`.
pub(super) fn details(context: &DisplayContext, job: &Job) -> Vec<NodeDetail> {
    let Some(attempt) = job.shown_attempt() else { return Vec::new() };
    let (nodes, used) = (&context.nodes, used_by_steps(job));
    let mut lines: Vec<(Vec<&str>, NodeDetail)> = Vec::new();
    for share in allocations(attempt) {
        let shape = run_values::shape(context, job, share.node, &share.gres);
        let detail = detail(&shape, share, used.get(&share.node).copied().unwrap_or_default());
        match lines.last_mut() {
            Some((names, last)) if *last == detail => names.push(name(nodes, job, share.node)),
            _ => lines.push((vec![name(nodes, job, share.node)], detail)),
        }
    }
    lines.into_iter().map(|(names, detail)| NodeDetail { nodes: hostlist::fold(&names), ..detail }).collect()
}

/// Cores and MiB that steps of srun have, by node.
fn used_by_steps(job: &Job) -> BTreeMap<u32, (u32, u64)> {
    let mut used = BTreeMap::new();
    for part in job.live_steps().filter(|step| StepId(step.id()).is_normal()).flat_map(|step| step.nodes()) {
        let (cores, mem_mib): &mut (u32, u64) = used.entry(part.node).or_default();
        (*cores, *mem_mib) = (*cores + BitSet::from_bytes(&part.cores).len(), *mem_mib + part.mem_mib);
    }
    used
}

fn detail(shape: &NodeShape, share: &NodeAllocation, (used_cores, used_mem_mib): (u32, u64)) -> NodeDetail {
    let per_core = shape.cpus_per_core;
    let cores = BitSet::from_bytes(&share.cores);
    let cpus: Vec<u32> = cores.iter().flat_map(|core| core * per_core..(core + 1) * per_core).collect();
    NodeDetail {
        nodes: String::new(),
        cpu_ids: print_ids(&cpus, CPU_IDS_BYTES_MAX),
        mem_mib: share.mem_mib,
        gres: share.gres.iter().map(|gres| gres_detail(gres, shape)).collect::<Vec<_>>().join(","),
        cpus: share.cpus,
        cores: share.cores.clone(),
        sockets: shape.sockets,
        cores_per_socket: shape.cores_per_socket,
        // Steps may overlap.
        used_cpus: used_cores.saturating_mul(per_core).min(share.cpus),
        used_mem_mib: used_mem_mib.min(share.mem_mib),
    }
}

/// "gpu:a100:2(IDX:0-1)". As in Slurm, shards do not show the type that they have only from their GPUs.
fn gres_detail(gres: &GresAllocation, shape: &NodeShape) -> String {
    let is_untyped =
        gres.r#type.is_empty() || (shape.has_implied_shard_type && gres.name == muster_dialect::tres::SHARD);
    let kind = if is_untyped { String::new() } else { format!(":{}", gres.r#type) };
    if let Some(shared) = shape.shared_gpus.iter().find(|it| it.name == gres.name && it.r#type == gres.r#type) {
        let parts = parts_of_gpus(&shared.parts, [gres].into_iter());
        return format!("{}{kind}:{}({parts})", gres.name, gres.count);
    }
    let indices: Vec<u32> = BitSet::from_bytes(&gres.indices).iter().collect();
    let indices =
        if indices.is_empty() { String::new() } else { format!("(IDX:{})", print_ids(&indices, CPU_IDS_BYTES_MAX)) };
    format!("{}{kind}:{}{indices}", gres.name, gres.count)
}
