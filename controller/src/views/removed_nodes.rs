//! Nodes that have left the configuration while they had jobs. They are shown until these have ended.

use std::collections::BTreeSet;

use muster_dialect::hostlist;
use muster_model::cluster::{Cluster, Node};
use muster_proto::wire::NodeInfo;

/// Jobs that the warning names. `squeue` lists all of them.
const NAMED_JOBS_MAX: usize = 20;

/// The warning after a change of the configuration. `None`: no removed node has jobs.
pub(crate) fn removed_nodes_warning(cluster: &Cluster) -> Option<String> {
    let nodes: Vec<_> = cluster.nodes.iter().filter(|node| node.row.removed && !node.is_retired()).collect();
    if nodes.is_empty() {
        return None;
    }
    let names: Vec<&str> = nodes.iter().map(|node| node.name()).collect();
    let sluids: BTreeSet<u64> = nodes.iter().flat_map(|node| node.allocations.keys().copied()).collect();
    let jobs = sluids.iter().take(NAMED_JOBS_MAX).filter_map(|sluid| cluster.jobs.get(*sluid));
    let mut ids = jobs.map(|job| job.row.job_id.to_string()).collect::<Vec<_>>().join(",");
    if sluids.len() > NAMED_JOBS_MAX {
        ids += &format!(" and {} more", sluids.len() - NAMED_JOBS_MAX);
    }
    Some(format!(
        "warning: removed nodes still have jobs: {ids} on {}. Keep their daemons running until sinfo no longer lists them",
        hostlist::fold(&names)
    ))
}

/// Shows a removed node as draining. It has no line any more, so it has the partitions and the size of its jobs.
pub(super) fn show_as_draining(cluster: &Cluster, node: &Node, info: &mut NodeInfo) {
    let jobs = node.allocations.keys().filter_map(|sluid| cluster.jobs.get(*sluid));
    let partitions: BTreeSet<String> = jobs.map(|job| job.row.last_partition.clone()).collect();
    info.partitions = partitions.into_iter().collect();
    info.alloc_cpus = node.allocations.values().map(|allocation| allocation.cpus).sum();
    info.cpus = info.alloc_cpus;
    info.real_memory_mib = info.alloc_mem_mib;
    let Some(row) = &mut info.row else { return };
    row.drain = true;
    if row.reason.is_empty() {
        row.reason = "Not in slurm.conf".to_owned();
    }
}
