//! The resources that jobs request and have, and their billing.

use std::collections::BTreeMap;

use muster_dialect::tres::{GresRequest, TresName, TresWeights};
use muster_proto::durable::{Allocation, Request};

use crate::config::Partition;
use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::memory::{Memory, memory};
use crate::policy::partition::wanted_cpus;
use crate::resources::{GresKind, Tres, licenses};

/// The minimum that a job with this request gets, with its billing. `partition`: the first one that it names.
pub fn requested(request: &Request, partition: Option<&InventoryPartition>, inventory: &Inventory) -> Tres {
    let nodes = u64::from(request.min_nodes.max(1));
    let of_tasks = if request.overcommit { nodes * u64::from(request.cpus_per_task) } else { wanted_cpus(request) };
    let cpus = of_tasks.max(nodes * u64::from(request.min_cpus_per_node.max(1)));
    let mut gres = requested_gres(request, nodes);
    gres.retain(|kind, _| !inventory.uncounted_gres.contains(&kind.name));
    let mem_mib = match memory(request, partition, inventory) {
        Memory::PerNode(mib) => mib.saturating_mul(nodes),
        Memory::PerCpu(mib) => mib.saturating_mul(cpus),
        Memory::All => partition.map_or(0, |partition| partition.least_node.1).saturating_mul(nodes),
    };
    let mem_mib = mem_mib.max(request.mem_per_gres_mib.saturating_mul(gpus(&gres)));
    let tres = Tres { cpus, mem_mib, nodes, gres, licenses: licenses::held(&request.licenses), billing: 0 };
    let billing = partition.map_or(cpus, |partition| billing(&tres, &partition.rules, inventory));
    Tres { billing, ..tres }
}

/// What listings show as requested. It includes the nodes that follow from `--ntasks-per-node`, and the CPUs of `--cpus-per-gpu`.
pub fn expected(request: &Request, partition: Option<&InventoryPartition>, inventory: &Inventory) -> Tres {
    let (counts_tasks, cpus_per_gpu) =
        (request.ntasks_per_node != 0 && request.max_nodes == 0, request.options().cpus_per_gpu);
    if !counts_tasks && cpus_per_gpu == 0 {
        return requested(request, partition, inventory);
    }
    let min_nodes = if counts_tasks { expected_nodes(request, partition) } else { request.min_nodes.max(1) };
    let cpus = gpus(&requested_gres(request, min_nodes.into())).saturating_mul(cpus_per_gpu.into());
    let min_cpus_per_node =
        request.min_cpus_per_node.max(cpus.div_ceil(min_nodes.into()).try_into().unwrap_or(u32::MAX));
    requested(&Request { min_nodes, min_cpus_per_node, ..request.clone() }, partition, inventory)
}

fn gpus(gres: &BTreeMap<GresKind, u64>) -> u64 {
    gres.iter().filter(|(kind, _)| kind.name == "gpu").fold(0, |sum, (_, count)| sum.saturating_add(*count))
}

/// `--gpus=4 --gpus-per-node=2` means the same devices twice, so the highest number counts.
fn requested_gres(request: &Request, nodes: u64) -> BTreeMap<GresKind, u64> {
    let mut most: BTreeMap<GresKind, u64> = BTreeMap::new();
    for (text, times) in [
        (&request.tres_per_job, 1),
        (&request.tres_per_node, nodes),
        (&request.tres_per_socket, nodes * u64::from(request.sockets_per_node.max(1))),
        (&request.tres_per_task, u64::from(request.ntasks.max(1))),
    ] {
        for gres in GresRequest::parse_list(text).unwrap_or_default().into_iter().filter(|gres| gres.count != 0) {
            let kind = GresKind { name: gres.name, kind: gres.kind.unwrap_or_default() };
            let count = most.entry(kind).or_default();
            *count = (*count).max(gres.count.saturating_mul(times));
        }
    }
    // Devices of a certain type also serve a request for any type.
    for (typed, count) in most.clone().into_iter().filter(|(of, _)| !of.kind.is_empty()) {
        most.entry(GresKind { kind: String::new(), ..typed }).and_modify(|any| *any = any.saturating_sub(count));
    }
    most.retain(|_, count| *count != 0);
    most
}

/// The number of nodes that listings show for a waiting job: the fewest that its tasks fit on.
pub fn expected_nodes(request: &Request, partition: Option<&InventoryPartition>) -> u32 {
    let cpus = partition.and_then(|partition| u32::try_from(partition.largest_node.as_ref()?.cpus).ok());
    let on_node = match request.ntasks_per_node {
        0 if request.overcommit || request.ntasks <= 1 => u32::MAX,
        0 => cpus.unwrap_or(u32::MAX) / request.cpus_per_task.max(1),
        tasks => tasks,
    };
    let most = if request.max_nodes == 0 { u32::MAX } else { request.max_nodes };
    request.ntasks.div_ceil(on_node.max(1)).min(most).max(request.min_nodes).max(1)
}

/// An allocation with the licenses of its job, without billing.
pub fn allocated(allocation: &Allocation, request: &Request) -> Tres {
    let nodes: Tres = allocation.nodes.iter().map(Tres::from).sum();
    Tres { licenses: licenses::held(&request.licenses), ..nodes }
}

/// What the resources cost in a partition: by `TRESBillingWeights`, else the number of CPUs.
pub fn billing(tres: &Tres, partition: &Partition, inventory: &Inventory) -> u64 {
    partition.billing_weights.as_ref().map_or(tres.cpus, |weights| weighted(tres, weights, inventory))
}

/// What a node costs: the most among its partitions with weights, else the number of CPUs.
pub fn node_billing(tres: &Tres, node: u32, inventory: &Inventory) -> u64 {
    let partitions = inventory.partitions.values().map(|partition| &partition.rules);
    let weights = partitions.filter_map(|rules| rules.billing_weights.as_ref().filter(|_| rules.nodes.contains(&node)));
    weights.map(|weights| weighted(tres, weights, inventory)).max().unwrap_or(tres.cpus)
}

/// The whole part of the weighted sum. With `MAX_TRES`, only the highest part counts, and licenses in addition.
fn weighted(tres: &Tres, weights: &TresWeights, inventory: &Inventory) -> u64 {
    let (mut of_nodes, mut of_cluster) = (0_u128, 0_u128);
    for (name, weight) in &weights.by_resource {
        let price = u128::from(tres.amount(name)) * u128::from(*weight);
        match name {
            TresName::License(_) => of_cluster = of_cluster.saturating_add(price),
            TresName::Gres { .. } if inventory.sums_gres => of_cluster = of_cluster.saturating_add(price),
            _ if inventory.max_tres => of_nodes = of_nodes.max(price),
            _ => of_nodes = of_nodes.saturating_add(price),
        }
    }
    u64::try_from(of_nodes.saturating_add(of_cluster) / u128::from(TresWeights::ONE)).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sched::testing::{self, World};

    const SITE: &str = "SelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory\nGresTypes=gpu\n\
        AccountingStorageTRES=gres/gpu,gres/gpu:a100,license/matlab\nLicenses=matlab:40\n\
        NodeName=n[1-2] Sockets=1 CoresPerSocket=8 ThreadsPerCore=1 RealMemory=8000 Gres=gpu:a100:2,gpu:v100:1\n";

    fn inventory(globals: &str, partitions: &[&str]) -> std::sync::Arc<Inventory> {
        World::of(&format!("{SITE}{globals}\n"), partitions).inventory
    }

    fn of_class(flags: &str, partition: &str, inventory: &Inventory) -> String {
        let request = testing::class(flags).request;
        requested(&request, inventory.partitions.get(partition), inventory).list(&inventory.tracked_tres).to_string()
    }

    /// As Slurm 22.05.8 showed waiting jobs.
    #[test]
    fn a_request_counts_the_resources_that_the_job_will_get() {
        let shown = |flags: &str| of_class(flags, "debug", &inventory("DefMemPerCPU=100", &[]));
        assert_eq!(shown("-n1"), "cpu=1,mem=100M,node=1,billing=1");
        assert_eq!(shown("-N2 -n5 -c2"), "cpu=10,mem=1000M,node=2,billing=10");
        assert_eq!(shown("-n1 --mem=0"), "cpu=1,mem=8000M,node=1,billing=1");
        assert_eq!(shown("-N2 --gres=gpu:a100:1"), "cpu=2,mem=200M,node=2,billing=2,gres/gpu=2,gres/gpu:a100=2");
        assert_eq!(shown("-n3 --gres=gpu:1 --gpus-per-task=1"), "cpu=3,mem=300M,node=1,billing=3,gres/gpu=3");
        assert_eq!(shown("-n2 --gres=gpu:2 --gpus=2"), "cpu=2,mem=200M,node=1,billing=2,gres/gpu=2");
    }

    #[test]
    fn without_a_default_a_job_gets_the_memory_of_its_nodes() {
        assert_eq!(of_class("-N2 -n6", "debug", &inventory("", &[])), "cpu=6,mem=16000M,node=2,billing=6");
    }

    /// As Slurm 22.05.8 billed jobs, nodes and partitions.
    #[test]
    fn weights_decide_the_billing() {
        let partitions = [
            "w Nodes=ALL TRESBillingWeights=CPU=1.0,Mem=2G,GRES/gpu=5,license/matlab=7,node=3",
            "third Nodes=n1 TRESBillingWeights=cpu=0.3",
            "types Nodes=n1 TRESBillingWeights=gres/gpu=5,gres/gpu:a100=7",
        ];
        let job = Tres {
            cpus: 2,
            mem_mib: 2048,
            nodes: 1,
            gres: [(GresKind { name: "gpu".into(), kind: "a100".into() }, 1)].into(),
            licenses: [("matlab".to_owned(), 2)].into(),
            billing: 0,
        };
        let jobs = |inventory: &Inventory| {
            ["debug", "w", "third", "types"].map(|name| billing(&job, &inventory.partitions[name].rules, inventory))
        };
        let nodes = |inventory: &Inventory| {
            let node = Tres { nodes: 0, ..Tres::from(&inventory.node_type(0).total) };
            [0, 1].map(|index| node_billing(&node, index, inventory))
        };
        let sum = inventory("", &partitions);
        assert_eq!((jobs(&sum), nodes(&sum)), ([2, 28, 0, 12], [38, 38]));
        let most = inventory("PriorityFlags=MAX_TRES", &partitions);
        assert_eq!((jobs(&most), nodes(&most)), ([2, 19, 0, 7], [15, 15]));
        assert_eq!(nodes(&inventory("", &partitions[1..2])), [2, 8]);
    }
}
