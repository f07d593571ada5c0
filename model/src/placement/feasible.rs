//! Checks at submit whether a job can ever run with this configuration.
//!
//! Ignores limits of a partition (number of nodes, total CPUs, time), because Slurm lets such a job wait unless
//! `EnforcePartLimits` is set. Also ignores the current state of nodes and partitions.

use muster_dialect::tres::{GPU, is_part_of_gpu};
use muster_proto::durable::{Identity, JobSpec, Request};

use crate::inventory::{ByType, Inventory, InventoryPartition};
use crate::placement::capacity::Capacity;
use crate::placement::constraint::Constraint;
use crate::placement::features::Features;
use crate::placement::idle;
use crate::placement::layout::Candidate;
use crate::placement::request::ResourceRequest;
use crate::placement::{choice, gres, layout};
use crate::policy::memory::Memory;
use crate::policy::partition_sizing::in_partition;
use crate::policy::{Denial, partition};
use crate::resources::JobClass;
use crate::resources::licenses::FreeLicenses;

/// Names in `--constraint` or `--prefer`. Each is looked up for each node type.
const FEATURE_NAMES_MAX: usize = 128;

/// `Ok` if the job could run in one of its partitions with all nodes idle and up.
pub fn feasible(inventory: &Inventory, spec: &JobSpec) -> Result<(), Denial> {
    let mut class = JobClass::of(spec);
    // The `Extra` of nodes changes often, so the job waits for it.
    class.request.placement_options.iter_mut().for_each(|options| options.extra_constraint.clear());
    check_names(inventory, &class.request, &spec.identity)?;
    if inventory.awaited.features && !class.request.features.is_empty() {
        // The nodes with these features may be larger than any that the cluster has now.
        return Ok(());
    }
    let mut first_error = None;
    for name in &class.partitions {
        let partition = inventory.partitions.get(name).ok_or(Denial::Partition)?;
        match feasible_in(inventory, &class, partition) {
            Ok(()) => return Ok(()),
            Err(error) => first_error = first_error.or(Some(error)),
        }
    }
    first_error.map_or(Ok(()), Err)
}

/// Checks that everything named in the request exists. Also used for updates, for which the
/// scheduler finds out whether they fit.
pub(crate) fn check_names(inventory: &Inventory, request: &Request, user: &Identity) -> Result<(), Denial> {
    let required = inventory.positions_of(&request.required_nodes).ok_or(Denial::NodeName)?;
    let excluded = inventory.positions_of(&request.excluded_nodes).ok_or(Denial::NodeName)?;
    if excluded.iter().any(|position| required.binary_search(position).is_ok()) {
        return Err(Denial::NodeName);
    }
    let may_change = inventory.may_change_features(user.uid, &user.user_name);
    let known = |name: &str| {
        let has = |features: &[String]| features.iter().any(|it| it == name);
        inventory.node_types.iter().any(|it| has(&it.features) || (may_change && has(&it.inactive)))
    };
    let are_valid = |names: Vec<&str>, may_be_unknown: bool| {
        names.len() <= FEATURE_NAMES_MAX && (may_be_unknown || names.into_iter().all(known))
    };
    let constraint = Constraint::parse(&request.features);
    constraint.filter(|it| are_valid(it.names().collect(), inventory.awaited.features)).ok_or(Denial::Feature)?;
    let prefer = Features::parse(&request.options().prefer).ok();
    prefer.filter(|it| are_valid(it.names(), inventory.awaited.preferred_features)).ok_or(Denial::PreferredFeature)?;
    if inventory.helpers.is_some() {
        Constraint::of(&request.features, inventory).ok_or(Denial::Feature)?;
        Constraint::of(&request.options().prefer, inventory).ok_or(Denial::PreferredFeature)?;
    }
    // A job has whole GPUs or one kind of their parts.
    let mut gpu_name = None;
    let asked = [&request.tres_per_node, &request.tres_per_job, &request.tres_per_task, &request.tres_per_socket];
    for text in asked {
        for request in gres::parse_counted(text, &inventory.uncounted_gres).map_err(|_| Denial::Gres)? {
            let has = |node_type: &crate::inventory::NodeType| {
                node_type.total.gres.keys().any(|kind| kind.name == request.name)
            };
            let is_gpu = request.name == GPU || is_part_of_gpu(&request.name);
            let is_second = is_gpu && *gpu_name.get_or_insert_with(|| request.name.clone()) != request.name;
            if is_second || !inventory.node_types.iter().any(has) {
                return Err(Denial::Gres);
            }
        }
    }
    let licenses = inventory.needed_licenses(&request.licenses).ok_or(Denial::License)?;
    let may_come = inventory.awaited.licenses && licenses.keys().all(|name| inventory.licenses.contains_key(name));
    if may_come || FreeLicenses(inventory.licenses.clone()).has(&licenses) { Ok(()) } else { Err(Denial::License) }
}

fn feasible_in(inventory: &Inventory, class: &JobClass, partition: &InventoryPartition) -> Result<(), Denial> {
    let own = in_partition(&class.request, partition, inventory);
    let (task, node) = (own.cpus_per_task, own.min_cpus_per_node);
    if !has_wide_node(node, partition) {
        return Err(Denial::NodeCpus);
    }
    if partition::within_size(class, partition, inventory).is_err() {
        return Ok(());
    }
    if !has_wide_node(task, partition) {
        return Err(Denial::NodeCpus);
    }
    let mut request = ResourceRequest::of_class(class, partition, inventory).map_err(|_| Denial::NodeConfig)?;
    // The job waits only for a while for few switches.
    request.switches = 0;
    if !request.required.iter().all(|position| partition.positions.contains(position)) {
        return Err(Denial::NodesNotInPartition);
    }
    if has_room(inventory, partition, &request) {
        return Ok(());
    }
    let mut totals = partition.node_types.iter().map(|(node_type, _)| &inventory.node_types[*node_type as usize].total);
    if !totals.any(|total| idle::has_shape(&request, total)) {
        return Err(Denial::NodeShape);
    }
    let without_memory = ResourceRequest { memory: Memory::PerNode(0), mem_per_gres_mib: 0, ..request };
    Err(if has_room(inventory, partition, &without_memory) { Denial::NodeMemory } else { Denial::NodeConfig })
}

/// Whether a node of the partition has at least `least` CPUs. If none has, waiting would not help.
fn has_wide_node(least: u32, partition: &InventoryPartition) -> bool {
    partition.largest_node.as_ref().is_none_or(|node| node.cpus >= least.into())
}

fn has_room(inventory: &Inventory, partition: &InventoryPartition, request: &ResourceRequest) -> bool {
    let capacities = idle::type_capacities(request, inventory);
    if request.excluded.is_empty() && choice::takes_any_nodes(request, 1) {
        if fits_evenly(partition, request, &capacities) {
            return true;
        }
        let Some(nodes) = layout::choose(request, &by_type(partition, request, &capacities)) else { return false };
        let (count, portion) = (nodes.len() as u32, request.even_portion(nodes.len() as u32));
        let is_large = |at: &u32| capacities.get(inventory.node(*at).node_type).is_some_and(|it| it.takes(portion));
        let large = partition.positions.iter().copied().filter(is_large);
        if choice::takes_any_nodes(request, count) || choice::fits_blocks(request, count, large) {
            return true;
        }
    }
    choice::choose(request, inventory, &idle::idle_candidates(request, inventory, partition, &capacities)).is_some()
}

/// Whether as many nodes as the job wants take an even part of it each. Most jobs find them among the first nodes, so a
/// submission need not look at all node types. [`layout::choose`] finds nodes for such a job too.
fn fits_evenly(partition: &InventoryPartition, request: &ResourceRequest, capacities: &ByType<Capacity>) -> bool {
    let count = request.want_nodes;
    let has_only_tasks =
        request.listed_tasks.is_empty() && request.gres_per_job.is_none() && request.tasks_per_device == 0;
    let is_large = |(node_type, _): &&(u32, u32)| {
        capacities.get(*node_type).is_some_and(|it| it.takes(request.even_portion(count)))
    };
    let mut found = 0;
    has_only_tasks
        && (request.min_nodes.max(1)..=request.max_nodes).contains(&count)
        && choice::takes_any_nodes(request, count)
        && partition.node_types.iter().filter(is_large).any(|(_, nodes)| {
            found += nodes;
            found >= count
        })
}

/// Up to as many nodes of each type as the request can use.
fn by_type(partition: &InventoryPartition, request: &ResourceRequest, capacities: &ByType<Capacity>) -> Vec<Candidate> {
    let matter = request.max_nodes.max(request.tasks);
    let of_type = |&(node_type, count): &(u32, u32)| {
        let capacity = capacities.get(node_type)?;
        Some(std::iter::repeat_n(capacity, count.min(matter) as usize))
    };
    (0..).zip(partition.node_types.iter().filter_map(of_type).flatten()).collect()
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::Policy;
    use proptest::prelude::*;

    use super::*;
    use crate::sched::testing;
    use crate::sched::testing::{GOLDEN, World};

    fn asked(flags: &str) -> Result<(), Denial> {
        let inventory = World::of(GOLDEN, &["short Nodes=n[1-2]"]).inventory;
        let class = testing::class(flags);
        let partitions = class.partitions.join(",");
        feasible(
            &inventory,
            &JobSpec {
                request: class.request,
                policy: Policy { partitions, ..Policy::default() },
                ..JobSpec::default()
            },
        )
    }

    proptest! {
        #[test]
        fn a_job_that_fits_evenly_gets_as_many_nodes_from_the_whole_search(
            cores in prop::collection::vec(1u32..9, 1..8),
            (least, more, tasks) in (1u32..5, 0u32..3, 0u32..20),
        ) {
            let lines = cores.iter().enumerate().map(|(at, cores)| format!("NodeName=n{at} CoresPerSocket={cores}\n"));
            let site = format!("SelectType=select/cons_tres\nSelectTypeParameters=CR_Core\n{}", String::from_iter(lines));
            let inventory = World::of(&site, &["debug Nodes=ALL"]).inventory;
            let class = testing::class(&format!("-N{least}-{} -n{}", least + more, least + more + tasks));
            let partition = &inventory.partitions["debug"];
            let Ok(request) = ResourceRequest::of_class(&class, partition, &inventory) else { return Ok(()) };
            let capacities = idle::type_capacities(&request, &inventory);
            if fits_evenly(partition, &request, &capacities) {
                let found = layout::choose(&request, &by_type(partition, &request, &capacities));
                prop_assert_eq!(found.map(|nodes| nodes.len() as u32), Some(request.want_nodes));
            }
        }
    }

    #[test]
    fn a_constraint_has_a_limited_number_of_names() {
        let with = |names| asked(&format!("-C [({})*1]", vec!["fast"; names].join("|")));
        assert_eq!([FEATURE_NAMES_MAX, FEATURE_NAMES_MAX + 1].map(with), [Ok(()), Err(Denial::Feature)]);
    }

    #[test]
    fn what_slurm_refused_is_refused() {
        assert_eq!(asked("-N1 -n5"), Err(Denial::NodeConfig));
        assert_eq!(asked("-c5"), Err(Denial::NodeCpus));
        assert_eq!(asked("--mem=99999"), Err(Denial::NodeMemory));
        assert_eq!(asked("--gres=nosuch:1"), Err(Denial::Gres));
        assert_eq!(asked("--gres=gpu:3 -N1"), Err(Denial::NodeConfig));
        assert_eq!(asked("-L nosuch:1"), Err(Denial::License));
        assert_eq!(asked("-w n9"), Err(Denial::NodeName));
        assert_eq!(asked("-w n1 -x n1"), Err(Denial::NodeName));
        assert_eq!(asked("-w n3 -p short"), Err(Denial::NodesNotInPartition));
        assert_eq!(asked("-C nosuch"), Err(Denial::Feature));
        assert_eq!(asked("-C fast*3"), Err(Denial::NodeConfig));
        assert_eq!(asked("-N3 -C fast"), Err(Denial::NodeConfig));
        assert_eq!(asked("-p nosuch"), Err(Denial::Partition));
    }

    #[test]
    fn what_slurm_let_wait_is_accepted() {
        assert_eq!(asked("-N9"), Ok(()));
        assert_eq!(asked("-N1 -n99"), Ok(()));
        assert_eq!(asked("-n16"), Ok(()));
        // More than the whole partition has. The job waits, because the partition could grow.
        assert_eq!(asked("-c99"), Ok(()));
        assert_eq!(asked("-N2 --gres=gpu:2"), Ok(()));
        assert_eq!(asked("-N3 -p short,debug"), Ok(()));
        assert_eq!(asked("-x n1 -w n2"), Ok(()));
    }
}
