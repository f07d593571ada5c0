//! What listings show of a run, as far as it comes from the configuration
//! (docs/internals/accounting.md#what-a-run-stores).
//!
//! Apply stores the results of these functions in the job's row. A listing calls the same functions for a row that has none.

use muster_dialect::tres::TresName;
use muster_proto::durable::{GresAllocation, NodeShape, RequestValues, RunEnd, RunValues, SelectUnit, SharedGpus};

use crate::cluster::tables::job::Job;
use crate::cluster::tables::node::Node;
use crate::inventory::{Inventory, InventoryPartition, Unit};
use crate::policy::partition::default_time_limit_s;
use crate::policy::topology::exclusive_topology;
use crate::policy::tres::{billing, expected, expected_nodes};
use crate::policy::{has_user_nodes, takes_user_nodes, takes_whole_nodes};
use crate::resources::gres_kind;

impl Job {
    /// `None`: the work of its run has not ended, or it has ended below the level that stores these values.
    pub fn run_end(&self) -> Option<&RunEnd> {
        self.row.run_values.as_ref()?.end.as_ref()
    }
}

/// The job's request under this configuration. Defaults and weights are those of the first partition that it names.
pub fn request_values(job: &Job, inventory: &Inventory) -> RequestValues {
    let request = job.request();
    let partition = first_partition(job, inventory);
    let tres = expected(request, partition, inventory);
    let default_memory = inventory.default_memory_in(partition);
    let mut values = RequestValues {
        cpus: tres.cpus,
        mem_mib: tres.mem_mib,
        nodes: tres.nodes,
        billing: tres.billing,
        default_mem_per_node_mib: default_memory.per_node_mib,
        default_mem_per_cpu_mib: default_memory.per_cpu_mib,
        ..RequestValues::default()
    };
    for name in inventory.tracked_tres.iter().filter(|name| is_gres_or_license(name)) {
        let amount = tres.amount(name);
        if amount != 0 {
            values.gres_and_licenses.insert(name.to_string(), amount);
        }
    }
    if job.spec().timing.time_limit_s.is_none() {
        values.default_time_limit_s = partition.map(|it| default_time_limit_s(&it.rules));
    }
    if let Some(allocation) = job.shown_attempt().and_then(|attempt| attempt.allocation.as_ref()) {
        values.whole_nodes = allocation.whole_nodes;
        values.user_nodes = has_user_nodes(request, allocation);
        values.whole_leaves = allocation.exclusive_topology.is_some();
    } else if let Some(partition) = partition {
        values.whole_nodes = takes_whole_nodes(request, &partition.rules, inventory.select);
        values.user_nodes = takes_user_nodes(request, &partition.rules);
        values.whole_leaves = exclusive_topology(request, partition).is_some();
    }
    if job.shown_attempt().is_some() {
        let select = inventory.select_in(inventory.partitions.get(&job.row.last_partition));
        values.set_select_unit(select_unit(select.unit));
        values.selects_memory = select.memory;
    } else if request.ntasks > 1 {
        values.nodes_for_tasks = expected_nodes(request, partition);
    }
    values
}

/// The request of a running job that has another size, memory or licenses. Its default memory and its rules stay those of
/// `stored`. The billing has the present weights, as has that of its allocation.
pub(crate) fn changed_request_values(job: &Job, stored: &RunValues, inventory: &Inventory) -> RequestValues {
    let (request, before) = (job.request(), &stored.request);
    let partition = first_partition(job, inventory);
    let mut tres = expected(request, partition, inventory);
    if request.mem_per_node_mib.is_none() && request.mem_per_cpu_mib.is_none() && request.mem_per_gres_mib == 0 {
        tres.mem_mib = match (before.default_mem_per_node_mib, before.default_mem_per_cpu_mib) {
            (0, per_cpu_mib @ 1..) => per_cpu_mib.saturating_mul(tres.cpus),
            _ => (before.mem_mib / before.nodes.max(1)).saturating_mul(tres.nodes),
        };
    }
    let amounts = stored.tracked.keys().filter_map(|name| Some((name.clone(), tres.amount(&TresName::parse(name)?))));
    RequestValues {
        cpus: tres.cpus,
        mem_mib: tres.mem_mib,
        nodes: tres.nodes,
        billing: partition.map_or(tres.cpus, |partition| billing(&tres, &partition.rules, inventory)),
        gres_and_licenses: amounts.filter(|(_, amount)| *amount != 0).collect(),
        ..before.clone()
    }
}

fn first_partition<'a>(job: &Job, inventory: &'a Inventory) -> Option<&'a InventoryPartition> {
    inventory.partitions.get(job.spec().policy.partitions.split(',').next()?)
}

/// The hardware of a node on which a run has these GRES. `None`: the node was deleted.
pub fn node_shape(node: Option<&Node>, gres: &[GresAllocation]) -> NodeShape {
    let Some(node) = node else { return NodeShape { cpus_per_core: 1, ..NodeShape::default() } };
    let total = node.total();
    let shared = |gres: &GresAllocation| {
        let parts = total.gres.get(&gres_kind(gres))?.shares.as_ref()?.free.clone();
        Some(SharedGpus { name: gres.name.clone(), r#type: gres.r#type.clone(), parts })
    };
    NodeShape {
        first_node: 0,
        sockets: total.sockets,
        cores_per_socket: total.cores_per_socket,
        cpus_per_core: total.cpus_per_core(),
        has_implied_shard_type: node.line.shard_type.is_some(),
        shared_gpus: gres.iter().filter_map(shared).collect(),
    }
}

/// A site chooses which of these it tracks. Every site tracks all other resources.
pub(crate) fn is_gres_or_license(name: &TresName) -> bool {
    matches!(name, TresName::Gres { .. } | TresName::License(_))
}

fn select_unit(unit: Unit) -> SelectUnit {
    match unit {
        Unit::Cpu => SelectUnit::Cpu,
        Unit::Core => SelectUnit::Core,
        Unit::Socket => SelectUnit::Socket,
        Unit::Node => SelectUnit::Node,
    }
}
