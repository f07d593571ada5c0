//! Free cores that a job must leave to others: `MaxCPUsPerSocket` of its partition, and `RestrictedCoresPerGPU` of a node.

use std::collections::BTreeMap;

use muster_dialect::tres::{GPU, is_part_of_gpu};
use muster_proto::durable::GresAllocation;

use crate::inventory::{InventoryPartition, Unit};
use crate::resources::{BitSet, NodeTotal};

/// The limits for one job in one partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CoreLimits {
    /// The job gets whole nodes or sockets, so it cannot leave a part of them.
    is_exempt: bool,
    cpus_per_socket: Option<u32>,
}

impl CoreLimits {
    pub(crate) fn new(partition: &InventoryPartition, takes_whole_nodes: bool) -> Self {
        let is_exempt = takes_whole_nodes || partition.select.unit == Unit::Socket;
        Self { is_exempt, cpus_per_socket: partition.rules.max_cpus_per_socket }
    }

    /// Whether the job has any limit on such a node.
    pub(crate) fn hold_on(&self, total: &NodeTotal) -> bool {
        !self.is_exempt && (self.cpus_per_socket.is_some() || !total.gpu_cores.is_empty())
    }

    /// The part of `cores` that the job may take. Other jobs of its partition have `partition_cores`.
    pub(crate) fn allowed(
        &self,
        mut cores: BitSet,
        total: &NodeTotal,
        has_gpu: impl Fn(u32) -> bool,
        partition_cores: &BitSet,
    ) -> BitSet {
        if !self.hold_on(total) {
            return cores;
        }
        for (gpu, restricted) in &total.gpu_cores {
            if !has_gpu(*gpu) {
                cores.subtract(restricted);
            }
        }
        match self.cpus_per_socket {
            Some(cpus) => within_sockets(&cores, partition_cores, total, cpus / total.cpus_per_core()),
            None => cores,
        }
    }
}

/// Whether these devices include the GPU with this number, or a part of it.
pub(crate) fn includes_gpu(gres: &[GresAllocation], gpu: u32) -> bool {
    let mut gpus = gres.iter().filter(|it| it.name == GPU || is_part_of_gpu(&it.name));
    gpus.any(|it| BitSet::from_bytes(&it.indices).contains(gpu))
}

/// The lowest of `cores` that give no socket more than `most`, together with the cores `used`.
fn within_sockets(cores: &BitSet, used: &BitSet, total: &NodeTotal, most: u32) -> BitSet {
    let mut counts: BTreeMap<u32, u32> = BTreeMap::new();
    let mut kept = BitSet::default();
    for core in used.iter().chain(cores.iter()) {
        let count = counts.entry(core / total.cores_per_socket.max(1)).or_default();
        *count += 1;
        if *count <= most {
            kept.insert(core);
        }
    }
    kept.common(cores)
}
