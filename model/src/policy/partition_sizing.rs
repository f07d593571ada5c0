//! The CPUs and memory of a job depend on its partition: on `DefCpuPerGPU`, `DefMemPerGPU` and `MaxMemPerCPU`.
//!
//! A stored request has the values of one partition: the first one while the job waits, and its own when it has started. It
//! also keeps what the user asked for, so that the values of any other partition can be computed.

use std::borrow::Cow;

use muster_proto::durable::{AskedResources, PlacementOptions, Request};

use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::memory::{spread_memory, widen_tasks};
use crate::policy::site_defaults::size_by_gpus;

/// The request of a job if it starts in `partition`.
pub fn in_partition<'a>(
    request: &'a Request,
    partition: &InventoryPartition,
    inventory: &Inventory,
) -> Cow<'a, Request> {
    if request.options().asked.is_none() {
        return Cow::Borrowed(request);
    }
    let mut own = request.clone();
    own.restore_asked();
    Cow::Owned(sized(own, partition, inventory))
}

/// Gives a new request the values of the first of `partitions`, which is a list with commas.
pub fn size_new(request: &mut Request, partitions: &str, inventory: &Inventory) {
    set_asked(request, None);
    let named = partitions.split(',').filter_map(|name| inventory.partitions.get(name));
    let each: Vec<Request> = named.map(|partition| sized(request.clone(), partition, inventory)).collect();
    if each.iter().all(|it| it == request) {
        return;
    }
    let asked = values_of(request);
    request.clone_from(&each[0]);
    set_asked(request, Some(asked));
}

/// The same after an update of the request `old`. A value that the update has changed is the user's own.
pub fn size_changed(request: &mut Request, old: &Request, partitions: &str, inventory: &Inventory) {
    if let Some(asked) = old.options().asked {
        let (old, new) = (values_of(old), values_of(request));
        let own = AskedResources {
            cpus_per_task: changed_or(old.cpus_per_task, new.cpus_per_task, asked.cpus_per_task),
            min_cpus_per_node: changed_or(old.min_cpus_per_node, new.min_cpus_per_node, asked.min_cpus_per_node),
            mem_per_cpu_mib: changed_or(old.mem_per_cpu_mib, new.mem_per_cpu_mib, asked.mem_per_cpu_mib),
            cpus_per_gpu: changed_or(old.cpus_per_gpu, new.cpus_per_gpu, asked.cpus_per_gpu),
            mem_per_gres_mib: changed_or(old.mem_per_gres_mib, new.mem_per_gres_mib, asked.mem_per_gres_mib),
        };
        set_asked(request, Some(own));
        request.restore_asked();
    }
    size_new(request, partitions, inventory);
}

fn changed_or<T: PartialEq>(old: T, new: T, asked: T) -> T {
    if old == new { asked } else { new }
}

fn sized(mut request: Request, partition: &InventoryPartition, inventory: &Inventory) -> Request {
    size_by_gpus(&mut request, partition.gpu_defaults);
    spread_memory(inventory, partition, &mut request);
    widen_tasks(inventory, partition, &mut request);
    request
}

fn values_of(request: &Request) -> AskedResources {
    AskedResources {
        cpus_per_task: request.cpus_per_task,
        min_cpus_per_node: request.min_cpus_per_node,
        mem_per_cpu_mib: request.mem_per_cpu_mib,
        cpus_per_gpu: request.options().cpus_per_gpu,
        mem_per_gres_mib: request.mem_per_gres_mib,
    }
}

/// Most jobs have no placement options, and their rows stay small.
fn set_asked(request: &mut Request, asked: Option<AskedResources>) {
    if request.options().asked == asked {
        return;
    }
    request.options_mut().asked = asked;
    request.placement_options.take_if(|options| **options == PlacementOptions::default());
}
