//! The cores of a job with whole nodes, which `--core-spec` and `--thread-spec` change.

use crate::placement::cores::{CoreChoice, Order};
use crate::placement::request::ResourceRequest;
use crate::resources::{BitSet, NodeTotal};

/// The number of cores that the job gets. `--core-spec` replaces the node's own `CoreSpecCount`.
pub(super) fn count(request: &ResourceRequest, total: &NodeTotal) -> u32 {
    let Some(kept) = request.core_spec else {
        return total.cores.saturating_sub(kept_threads(request, total) / total.cpus_per_core());
    };
    let built_in = total.sockets.saturating_mul(total.cores_per_socket).max(total.cores);
    built_in.saturating_sub(kept).min(total.cores + total.system_cores.len())
}

/// Chooses `count` cores of an idle node. The highest cores of all sockets stay free.
pub(super) fn choose(total: &NodeTotal, count: u32) -> Option<BitSet> {
    let mut cores = total.core_set();
    let Some(more) = count.checked_sub(total.cores) else {
        let choice =
            CoreChoice { free: &cores, per_socket: total.cores_per_socket, order: Order::Cyclic(1), per_device: 1 };
        return choice.take(count, &[], false);
    };
    total.system_cores.iter().take(more as usize).for_each(|core| cores.insert(core));
    Some(cores)
}

/// The most CPUs that `--thread-spec` leaves to the tasks.
pub(super) fn cpus_max(request: &ResourceRequest, total: &NodeTotal) -> u32 {
    match kept_threads(request, total) {
        0 => u32::MAX,
        kept => total.cpus.saturating_sub(kept),
    }
}

/// As in Slurm, `--thread-spec` counts in full, unless the node keeps at least as many threads anyway.
fn kept_threads(request: &ResourceRequest, total: &NodeTotal) -> u32 {
    if request.thread_spec == 0 || request.core_spec.is_some() {
        return 0;
    }
    let of_node = total.system_cores.len().saturating_mul(total.cpus_per_core());
    if request.thread_spec > of_node { request.thread_spec } else { 0 }
}
