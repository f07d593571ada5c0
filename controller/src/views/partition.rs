//! Partitions as `sinfo` and `scontrol show partition` need them.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::conf::PartitionConf;
use muster_dialect::errno;
use muster_dialect::hostlist;
use muster_model::cluster::Node;
use muster_model::config::Partition;
use muster_model::policy::partition::admits_groups;
use muster_model::policy::tres::billing;
use muster_model::resources::{Tres, UNLIMITED};
use muster_proto::durable::AdminLevel;
use muster_proto::wire::{ListPartitions, PartitionInfo, PartitionList};

use super::context::DisplayContext;
use super::derived_fields::narrow;
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Caller, Refusal, Visibility};
use crate::services::users::GroupNames;

/// Partitions, in the order of the configuration.
pub(crate) async fn partitions(
    controller: &ControllerContext,
    member: &ReplicaContext,
    caller: &Caller,
    request: &ListPartitions,
) -> Result<PartitionList, Refusal> {
    if member.visibility(caller, "partitions") != Visibility::All {
        return Err(Refusal::denied());
    }
    let mut found = member.local.read(|cluster| {
        let wanted = |it: &&Arc<Partition>| request.name.is_empty() || it.name == request.name;
        cluster.partitions.iter().filter(wanted).cloned().collect::<Vec<Arc<Partition>>>()
    });
    let context = DisplayContext::of(member);
    if found.is_empty() && !request.name.is_empty() {
        return Err(Refusal::slurm(errno::ESLURM_INVALID_PARTITION_NAME));
    }
    found.sort_by_key(|partition| partition.order);
    let groups = groups_of_ordinary_user(controller, member, caller, &found).await;
    Ok(PartitionList { partitions: found.iter().map(|it| info(&context, it, groups.as_ref())).collect() })
}

/// The names of the partitions that are closed to the caller's groups. Listings treat them as hidden.
pub(crate) async fn of_other_groups(
    controller: &ControllerContext,
    member: &ReplicaContext,
    caller: &Caller,
) -> Vec<String> {
    let closed: Vec<Arc<Partition>> = member
        .local
        .read(|cluster| cluster.partitions.iter().filter(|it| it.allow_groups.is_some()).cloned().collect());
    let Some(groups) = groups_of_ordinary_user(controller, member, caller, &closed).await else { return Vec::new() };
    closed.iter().filter(|it| is_of_other_groups(it, &groups)).map(|it| it.name.clone()).collect()
}

/// `None`: an operator, or the name service does not answer. No partition is hidden then.
async fn groups_of_ordinary_user(
    controller: &ControllerContext,
    member: &ReplicaContext,
    caller: &Caller,
    partitions: &[Arc<Partition>],
) -> Option<GroupNames> {
    if caller.admin || partitions.iter().all(|it| it.allow_groups.is_none()) {
        return None;
    }
    let user = controller.users.by_uid(caller.uid).await.ok()??;
    let level = member.local.read(|cluster| cluster.accounting.admin_level(&user.name));
    if level != AdminLevel::None {
        return None;
    }
    let wanted = partitions.iter().flat_map(|it| it.allow_groups.iter().flatten()).cloned().collect();
    Some(controller.users.group_names(&user, &wanted, None).await)
}

/// Whether it is known that `AllowGroups` has none of these groups.
fn is_of_other_groups(partition: &Partition, groups: &GroupNames) -> bool {
    let is_known = partition.allow_groups.as_ref().is_some_and(|allowed| groups.check_decides(allowed).is_ok());
    is_known && !admits_groups(&groups.all(), partition)
}

fn info(context: &DisplayContext, partition: &Partition, groups: Option<&GroupNames>) -> PartitionInfo {
    let members: Vec<&Arc<Node>> = partition.nodes.iter().filter_map(|index| context.nodes.get(index)).collect();
    let names: Vec<&str> = members.iter().map(|node| node.name()).collect();
    let inventory = &context.inventory;
    let tres: Tres = members.iter().map(|node| Tres::from(node.total())).sum();
    let tres = Tres { licenses: inventory.licenses.clone(), ..tres };
    let tres = Tres { billing: billing(&tres, partition, inventory), ..tres };
    PartitionInfo {
        name: partition.name.clone(),
        is_default: partition.default,
        state: partition.state.long().to_owned(),
        nodes: hostlist::fold(&names),
        total_cpus: narrow(tres.cpus),
        total_nodes: narrow(tres.nodes),
        max_time_s: partition.max_time_s.unwrap_or(UNLIMITED),
        default_time_s: partition.default_time_s,
        of_other_groups: groups.is_some_and(|groups| is_of_other_groups(partition, groups)),
        keys: keys(context, partition),
        tres: tres.list(&inventory.tracked_tres).to_string(),
    }
}

/// The other keys of the partition's line in slurm.conf, with the values in force.
fn keys(context: &DisplayContext, partition: &Partition) -> BTreeMap<String, String> {
    let list = |allow: &Option<Vec<String>>| allow.as_ref().map_or_else(|| "ALL".to_owned(), |names| names.join(","));
    let yes = |on: bool| if on { "YES" } else { "NO" }.to_owned();
    let count = |limit: Option<u32>| limit.map_or_else(|| "UNLIMITED".to_owned(), |limit| limit.to_string());
    let mut keys = partition.conf.as_ref().map_or_else(BTreeMap::new, of_line);
    let known = [
        ("AllocNodes", partition.alloc_nodes.clone().unwrap_or_else(|| "ALL".to_owned())),
        ("Alternate", partition.alternate.clone()),
        ("AllowGroups", list(&partition.allow_groups)),
        ("AllowAccounts", list(&partition.allow_accounts)),
        ("DenyAccounts", partition.deny_accounts.join(",")),
        ("AllowQos", list(&partition.allow_qos)),
        ("DenyQos", partition.deny_qos.join(",")),
        ("DisableRootJobs", yes(partition.disable_root_jobs)),
        ("ExclusiveUser", yes(partition.exclusive_user)),
        ("GraceTime", partition.grace_s.to_string()),
        ("PowerDownOnIdle", yes(partition.power_down_on_idle)),
        ("PreemptMode", context.preempt_mode(partition).to_string()),
        ("QoS", if partition.qos.is_empty() { "N/A".to_owned() } else { partition.qos.clone() }),
        ("Hidden", yes(partition.hidden)),
        ("LLN", yes(partition.least_loaded)),
        ("MaxCPUsPerNode", count(partition.max_cpus_per_node)),
        ("MaxCPUsPerSocket", count(partition.max_cpus_per_socket)),
        ("MaxNodes", count(partition.max_nodes)),
        ("MinNodes", partition.min_nodes.to_string()),
        ("OverSubscribe", partition.oversubscribe.to_string()),
        ("PriorityJobFactor", partition.priority_job_factor.to_string()),
        ("PriorityTier", partition.priority_tier.to_string()),
        ("ReqResv", yes(partition.requires_reservation)),
        ("RootOnly", yes(partition.root_only)),
        ("DefMemPerCPU", memory(partition.def_mem_per_cpu_mib)),
        ("DefMemPerNode", memory(partition.def_mem_per_node_mib)),
        ("MaxMemPerCPU", memory(partition.max_mem_per_cpu_mib)),
        ("MaxMemPerNode", memory(partition.max_mem_per_node_mib)),
        ("TRESBillingWeights", partition.billing_weights.as_ref().map_or_else(String::new, |it| it.text.clone())),
    ];
    if partition.cpu_bind.is_set() {
        keys.insert("CpuBind".to_owned(), partition.cpu_bind.to_string());
    }
    if let Some(over_ms) = partition.over_time_limit_ms {
        let minutes = over_ms.map_or_else(|| "UNLIMITED".to_owned(), |ms| (ms / 60_000).to_string());
        keys.insert("OverTimeLimit".to_owned(), minutes);
    }
    keys.extend(partition.exclusive_topo.then(|| ("Exclusive".to_owned(), "TOPO".to_owned())));
    keys.extend((!partition.topology.is_empty()).then(|| ("Topology".to_owned(), partition.topology.clone())));
    keys.extend(known.into_iter().map(|(key, value)| (key.to_owned(), value)));
    keys
}

fn memory(mib: u64) -> String {
    if mib == 0 { String::new() } else { mib.to_string() }
}

/// Keys that `scontrol update` cannot change.
fn of_line(conf: &PartitionConf) -> BTreeMap<String, String> {
    let words = |words: &Option<Vec<String>>| words.as_ref().map(|words| words.join(",")).unwrap_or_default();
    let pairs = [("NodeSets", conf.node_sets.join(",")), ("SelectTypeParameters", words(&conf.select_type_parameters))];
    pairs.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
}
