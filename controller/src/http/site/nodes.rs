//! Metrics of nodes: of each, of all, and by partition.

use std::collections::BTreeMap;

use muster_dialect::state::{NodeBase, NodeFlags};

use super::text::Text;
use crate::views::{Amounts, NodeFigures};

const MIB: u64 = 1 << 20;

/// A name, its help, and what one node adds to it. `None`: not known.
type Metric = (&'static str, &'static str, fn(&NodeFigures) -> Option<u64>);
/// Slurm's word in `slurm_nodes_…`, its word in `slurm_partition_nodes_…`, and the nodes that count.
type State = (&'static str, &'static str, fn(&NodeFigures) -> bool);
/// A name, the resource, and its unit.
type Resource = (&'static str, fn(&NodeFigures) -> Amounts, u64);

const STATES: &[State] = &[
    ("alloc", "alloc", |it| it.state.base == NodeBase::Allocated),
    ("down", "down", |it| it.state.base == NodeBase::Down),
    ("future", "future", |it| it.state.base == NodeBase::Future),
    ("idle", "idle", |it| it.state.base == NodeBase::Idle),
    ("mixed", "mixed", |it| it.state.base == NodeBase::Mixed),
    ("unknown", "unknown", |it| it.state.base == NodeBase::Unknown),
    ("cloud", "cloud", |it| has(it, NodeFlags::CLOUD)),
    ("completing", "cg", |it| has(it, NodeFlags::COMPLETING)),
    ("drain", "drain", |it| has(it, NodeFlags::DRAIN)),
    ("drained", "drained", |it| has(it, NodeFlags::DRAIN) && !is_busy(it)),
    ("draining", "draining", |it| has(it, NodeFlags::DRAIN) && is_busy(it)),
    ("fail", "fail", |it| has(it, NodeFlags::FAIL)),
    ("invalid_reg", "invalid_reg", |it| has(it, NodeFlags::INVALID_REG)),
    ("maint", "maint", |it| has(it, NodeFlags::MAINTENANCE)),
    ("noresp", "no_resp", |it| has(it, NodeFlags::NOT_RESPONDING)),
    ("planned", "planned", |it| has(it, NodeFlags::PLANNED)),
    ("power_down", "power_down", |it| has(it, NodeFlags::POWER_DOWN)),
    ("power_up", "power_up", |it| it.is_asked_to_wake),
    ("powered_down", "powered_down", |it| has(it, NodeFlags::POWERED_DOWN)),
    ("powering_down", "powering_down", |it| has(it, NodeFlags::POWERING_DOWN)),
    ("powering_up", "powering_up", |it| has(it, NodeFlags::POWERING_UP)),
    ("reboot_issued", "reboot_issued", |it| has(it, NodeFlags::REBOOT_ISSUED)),
    ("reboot_req", "reboot_requested", |it| has(it, NodeFlags::REBOOT_REQUESTED)),
    ("resv", "resv", |it| has(it, NodeFlags::RESERVED)),
];

const OF_NODE: &[Metric] = &[
    ("slurm_node_cpus", "CPUs.", |it| Some(it.cpus.total)),
    ("slurm_node_cpus_alloc", "CPUs that jobs have.", |it| Some(it.cpus.allocated)),
    ("slurm_node_cpus_effective", "CPUs without those of the system.", |it| Some(it.cpus.for_jobs)),
    ("slurm_node_cpus_idle", "CPUs that no job has.", |it| Some(left(it.cpus))),
    ("slurm_node_gpus", "GPUs.", |it| Some(it.gpus.total)),
    ("slurm_node_gpus_alloc", "GPUs that jobs have.", |it| Some(it.gpus.allocated)),
    ("slurm_node_memory_bytes", "RealMemory, MiB.", |it| Some(it.mem_mib.total)),
    ("slurm_node_memory_alloc_bytes", "Memory that jobs have, MiB.", |it| Some(it.mem_mib.allocated)),
    ("slurm_node_memory_effective_bytes", "Memory without MemSpecLimit, MiB.", |it| Some(it.mem_mib.for_jobs)),
    ("slurm_node_memory_free_bytes", "Free memory, as the node's kernel says, MiB.", |it| it.free_mem_mib),
    ("muster_node_power_watts", "Power draw; only with AcctGatherEnergyType. Label: node.", |it| {
        Some(u64::from(it.energy?.watts)).filter(|watts| *watts != 0)
    }),
    (
        "muster_node_certificate_expiry_timestamp_seconds",
        "When the node's certificate or the CA's expires; only with TLS. Label: node.",
        |it| it.certificates_end_s,
    ),
];

const COUNTERS_OF_NODE: &[Metric] = &[
    ("muster_node_energy_joules", "Energy that the node has used. Label: node.", |it| Some(it.energy?.joules)),
    ("muster_node_job_energy_joules", "The part of the node's energy that jobs have used. Label: node.", |it| {
        Some(it.energy?.job_joules)
    }),
];

const OF_PARTITION: &[Metric] = &[
    ("slurm_partition_nodes", "Nodes.", |_| Some(1)),
    ("slurm_partition_cpus", "CPUs.", |it| Some(it.cpus.total)),
    ("slurm_partition_gpus", "GPUs.", |it| Some(it.gpus.total)),
    ("slurm_partition_nodes_cpus_alloc", "CPUs that jobs have.", |it| Some(it.cpus.allocated)),
    ("slurm_partition_nodes_cpus_efctv", "CPUs without those of the system.", |it| Some(it.cpus.for_jobs)),
    ("slurm_partition_nodes_cpus_idle", "CPUs that no job has.", |it| Some(left(it.cpus))),
    ("slurm_partition_nodes_mem_alloc", "Memory that jobs have, MiB.", |it| Some(it.mem_mib.allocated)),
    ("slurm_partition_nodes_mem_avail", "Memory without MemSpecLimit, MiB.", |it| Some(it.mem_mib.for_jobs)),
    ("slurm_partition_nodes_mem_free", "Free memory, as the kernels say, MiB.", |it| it.free_mem_mib),
    ("slurm_partition_nodes_mem_tot", "RealMemory, MiB.", |it| Some(it.mem_mib.total)),
];

const RESOURCES: [Resource; 3] =
    [("muster_cpus", |it| it.cpus, 1), ("muster_gpus", |it| it.gpus, 1), ("muster_memory_bytes", |it| it.mem_mib, MIB)];

fn has(node: &NodeFigures, flag: NodeFlags) -> bool {
    node.state.flags.contains(flag)
}

fn is_busy(node: &NodeFigures) -> bool {
    node.cpus.allocated != 0 || has(node, NodeFlags::COMPLETING)
}

fn left(amounts: Amounts) -> u64 {
    amounts.for_jobs.saturating_sub(amounts.allocated)
}

/// `/metrics/nodes`
pub(super) fn of_all(text: &mut Text, nodes: &[NodeFigures]) {
    text.gauge("slurm_nodes", "Nodes.", nodes.len() as u64);
    for (word, _, is) in STATES {
        let count = nodes.iter().filter(|node| is(node)).count();
        text.gauge(&format!("slurm_nodes_{word}"), "Nodes in this state.", count as u64);
    }
    for (name, help, value) in OF_NODE {
        text.gauges(name, help, "node", nodes.iter().filter_map(|node| Some((&node.name[..], value(node)?))));
    }
    of_meters(text, nodes);
    for (name, of, unit) in RESOURCES {
        let sum = |part: &dyn Fn(&NodeFigures) -> u64| nodes.iter().map(part).sum::<u64>().saturating_mul(unit);
        let unused = |is_usable: bool| sum(&|it| if it.is_usable == is_usable { left(of(it)) } else { 0 });
        let rows = [("allocated", sum(&|it| of(it).allocated)), ("idle", unused(true)), ("down", unused(false))];
        text.gauges(
            name,
            "The amount that is allocated, idle, or down: unallocated on a node that accepts no jobs.",
            "state",
            rows.into_iter(),
        );
    }
    text.family("muster_node_state", "gauge", "1 for the state of each node, as sinfo's %T without its suffix.");
    for node in nodes {
        let state = node.state.long();
        let state = state.trim_end_matches(|letter: char| !letter.is_ascii_alphabetic());
        text.sample("muster_node_state", &[("node", &node.name), ("state", state)], 1);
    }
}

fn of_meters(text: &mut Text, nodes: &[NodeFigures]) {
    for (name, help, value) in COUNTERS_OF_NODE {
        text.family(name, "counter", help);
        for (node, joules) in nodes.iter().filter_map(|node| Some((node, value(node)?))) {
            text.sample(&format!("{name}_total"), &[("node", &node.name)], joules);
        }
    }
    text.family("muster_node_inlet_celsius", "gauge", "Inlet temperature; only with muster_inlet. Label: node.");
    for (node, celsius) in nodes.iter().filter_map(|node| Some((node, node.inlet_celsius?))) {
        text.sample("muster_node_inlet_celsius", &[("node", &node.name)], celsius);
    }
}

/// The nodes of `/metrics/partitions`.
pub(super) fn of_partitions<'a>(text: &mut Text, names: impl Iterator<Item = &'a String>, nodes: &[NodeFigures]) {
    let mut partitions: BTreeMap<&str, Vec<&NodeFigures>> = names.map(|name| (&name[..], Vec::new())).collect();
    for node in nodes {
        node.partitions.iter().for_each(|name| partitions.entry(name).or_default().push(node));
    }
    text.gauge("slurm_partitions", "Partitions.", partitions.len() as u64);
    let mut sums = |name: &str, help: &str, value: &dyn Fn(&NodeFigures) -> Option<u64>| {
        let rows = partitions.iter().map(|(name, nodes)| (*name, nodes.iter().filter_map(|node| value(node)).sum()));
        text.gauges(name, help, "partition", rows);
    };
    OF_PARTITION.iter().for_each(|(name, help, value)| sums(name, help, value));
    for (_, word, is) in STATES {
        sums(&format!("slurm_partition_nodes_{word}"), "Nodes in this state.", &|node| Some(is(node).into()));
    }
}
