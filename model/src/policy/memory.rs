//! `MaxMemPerNode` and `MaxMemPerCPU`, as in Slurm 22.05. A partition's value replaces the cluster's.
//!
//! A job that requests more than `MaxMemPerNode` waits (MaxMemPerLimit), or is refused if the site enforces limits.
//! `MaxMemPerCPU` refuses nothing: a job that requests more memory for each CPU gets more CPUs, until the limit holds.

use muster_proto::durable::{Request, Sharing};

use crate::inventory::{Inventory, InventoryPartition};

/// Requested memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Memory {
    /// MiB on each node.
    PerNode(u64),
    /// MiB for each allocated CPU.
    PerCpu(u64),
    /// All memory of the node.
    All,
}

/// The memory that the job requests, else the default. Without a default: the whole node's, if memory is allocated at all.
pub fn memory(request: &Request, partition: Option<&InventoryPartition>, inventory: &Inventory) -> Memory {
    match (request.mem_per_node_mib, request.mem_per_cpu_mib) {
        (Some(0), _) | (None, Some(0)) => return Memory::All,
        (Some(mib), _) => return Memory::PerNode(mib),
        (None, Some(mib)) => return Memory::PerCpu(mib),
        (None, None) if request.mem_per_gres_mib != 0 => return Memory::PerNode(0),
        (None, None) => {}
    }
    let default = inventory.default_memory_in(partition);
    match (default.per_node_mib, default.per_cpu_mib) {
        (0, 0) => {}
        (0, mib) => return Memory::PerCpu(mib),
        (mib, _) => return Memory::PerNode(mib),
    }
    if inventory.select_in(partition).memory { Memory::All } else { Memory::PerNode(0) }
}

/// Adds CPUs to the request until each has at most the partition's `MaxMemPerCPU`.
///
/// With `--mem-per-cpu`, each task gets more CPUs and keeps its memory. With `--mem`, each node must have more CPUs.
pub(crate) fn spread_memory(inventory: &Inventory, partition: &InventoryPartition, request: &mut Request) {
    let max = partition.max_memory.per_cpu_mib;
    if max == 0 {
        return;
    }
    match memory(request, Some(partition), inventory) {
        Memory::PerCpu(mib) if mib > max => {
            let times = mib.div_ceil(max);
            request.cpus_per_task = request.cpus_per_task.max(1).saturating_mul(narrow(times));
            request.mem_per_cpu_mib = Some(mib.div_ceil(times));
        }
        Memory::PerCpu(_) => {}
        Memory::PerNode(mib) => ask_for_cpus(request, narrow(mib.div_ceil(max))),
        Memory::All => ask_for_cpus(request, narrow(partition.least_node.1.div_ceil(max))),
    }
}

/// Divides the CPUs that `--mem` needs on a node among its tasks, so that `mpirun` does not start a task on each of them.
pub(crate) fn widen_tasks(inventory: &Inventory, partition: &InventoryPartition, request: &mut Request) {
    let max = partition.max_memory.per_cpu_mib;
    let Memory::PerNode(mib) = memory(request, Some(partition), inventory) else { return };
    if max == 0 || request.ntasks_per_node != 0 || is_sized_by_hardware(request) {
        return;
    }
    let tasks = request.ntasks.div_ceil(request.min_nodes.max(1)).max(1);
    let of_each = narrow(mib.div_ceil(max)).div_ceil(tasks);
    // Rounding up must not make the job too large for a node.
    if of_each > 1 && of_each.saturating_mul(tasks) <= partition.least_node.0 {
        request.cpus_per_task = request.cpus_per_task.max(of_each);
    }
}

/// Whether the number of tasks or their CPUs follow from the sockets, cores or GPUs that the job gets.
fn is_sized_by_hardware(request: &Request) -> bool {
    let options = request.options();
    let by_cores = [request.ntasks_per_socket, request.ntasks_per_core, request.threads_per_core];
    by_cores != [0; 3] || options.cpus_per_gpu != 0 || options.ntasks_per_gpu != 0
}

fn ask_for_cpus(request: &mut Request, cpus: u32) {
    if cpus <= 1 {
        return;
    }
    request.min_cpus_per_node = request.min_cpus_per_node.max(request.cpus_per_task).max(cpus);
    if let Some(of_each) = cpus.checked_div(request.ntasks_per_node) {
        let of_each = of_each + u32::from(of_each * request.ntasks_per_node < cpus);
        request.cpus_per_task = request.cpus_per_task.max(of_each);
    }
}

/// Whether the request is above `MaxMemPerNode`, on any node.
pub(crate) fn exceeds_node_limit(request: &Request, partition: &InventoryPartition, inventory: &Inventory) -> bool {
    let max = partition.max_memory.per_node_mib;
    if max == 0 {
        return false;
    }
    let (node_cpus, node_mib) = partition.least_node;
    let whole = request.sharing() == Sharing::Exclusive || partition.rules.gives_whole_nodes();
    let asked = request.min_cpus_per_node.max(request.cpus_per_task).max(1);
    let least = match memory(request, Some(partition), inventory) {
        Memory::PerNode(mib) => mib,
        Memory::All => node_mib,
        Memory::PerCpu(mib) if whole => mib.saturating_mul(u64::from(node_cpus.max(asked))),
        Memory::PerCpu(mib) => mib.saturating_mul(u64::from(asked)),
    };
    least > max
}

fn narrow(count: u64) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sched::testing;
    use crate::sched::testing::World;

    const NODES: &str = "SelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory\nDefMemPerCPU=10\n\
        NodeName=n[1-4] Sockets=2 CoresPerSocket=32 ThreadsPerCore=1 RealMemory=20000\n";

    /// (cpus per task, minimum CPUs of a node, MiB per CPU), as Slurm computed them.
    fn spread(flags: &str) -> (u32, u32, Option<u64>) {
        let inventory = World::of(&format!("{NODES}MaxMemPerCPU=100\n"), &[]).inventory;
        let mut request = testing::class(flags).request;
        spread_memory(&inventory, &inventory.partitions["debug"], &mut request);
        (request.cpus_per_task.max(1), request.min_cpus_per_node, request.mem_per_cpu_mib)
    }

    #[test]
    fn memory_beyond_the_limit_of_a_processor_asks_for_more_of_them() {
        assert_eq!(spread("-n1 --mem-per-cpu=100"), (1, 0, Some(100)));
        assert_eq!(spread("-n1 --mem-per-cpu=250"), (3, 0, Some(84)));
        assert_eq!(spread("-n1 -c2 --mem-per-cpu=250"), (6, 0, Some(84)));
        assert_eq!(spread("-n2 -c3 --mem-per-cpu=500"), (15, 0, Some(100)));
        assert_eq!(spread("-n1 --mem=80"), (1, 0, None));
        assert_eq!(spread("-n3 --mem=250"), (1, 3, None));
        assert_eq!(spread("-n1 --mem=1001"), (1, 11, None));
        assert_eq!(spread("-n1 -c20 --mem=1001"), (20, 20, None));
        assert_eq!(spread("-N2 --ntasks-per-node=2 --mem=250"), (2, 3, None));
        assert_eq!(spread("-n1 --mem=0"), (1, 200, None));
        assert_eq!(spread("-n2"), (1, 0, None));
    }

    #[test]
    fn what_no_node_may_give_is_beyond_the_limit_of_nodes() {
        let inventory = World::of(&format!("{NODES}MaxMemPerNode=1000\n"), &[]).inventory;
        let exceeds = |flags: &str| {
            exceeds_node_limit(&testing::class(flags).request, &inventory.partitions["debug"], &inventory)
        };
        for within in ["--mem=1000", "-n3 --mem-per-cpu=250", "-n1 -c2 --mem-per-cpu=250", "-n2", "--exclusive"] {
            assert!(!exceeds(within), "{within}");
        }
        for beyond in ["--mem=1001", "--mem=0", "--mem-per-cpu=10000", "-n2 -c3 --mem-per-cpu=500"] {
            assert!(exceeds(beyond), "{beyond}");
        }
        assert!(exceeds("--exclusive --mem-per-cpu=250"));
    }

    #[test]
    fn the_limit_of_a_partition_stands_in_the_place_of_the_clusters() {
        let inventory =
            World::of(&format!("{NODES}MaxMemPerNode=1000\n"), &["big Nodes=ALL MaxMemPerNode=3000"]).inventory;
        let request = testing::class("--mem=2000").request;
        let exceeds = |name: &str| exceeds_node_limit(&request, &inventory.partitions[name], &inventory);
        assert_eq!((exceeds("debug"), exceeds("big")), (true, false));
    }
}
