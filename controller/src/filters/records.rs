//! The state of the cluster as a submit filter sees it.

use std::sync::Arc;

use muster_dialect::conf::OverSubscribe;
use muster_dialect::hostlist;
use muster_dialect::state::PartitionState;
use muster_fields::records::Job;
use muster_fields::script::ScriptValue::{self, Integer};
use muster_fields::script::{INFINITE, NO_VAL};
use muster_model::config::Partition;
use muster_model::policy::partition::admits_groups;
use muster_model::policy::reservation::has_flag;
use muster_proto::durable::{Identity, Policy, ReservationFlag};
use muster_proto::wire::{ListJobs, ReservationInfo};

use super::chain::Chain;
use super::reserved_associations::ReservedAssociations;
use crate::context::ReplicaContext;
use crate::request::Visibility;
use crate::views::{self, ListedJob};

/// The name of a partition's table begins with this.
pub(super) const PARTITION: &str = "part_list.";
/// In `max_oversubscribe`.
const SHARED_FORCE: u32 = 1 << 15;
/// Slurm's bit for each flag of a reservation.
const RESERVATION_BITS: [(ReservationFlag, u8); 21] = [
    (ReservationFlag::Maint, 0),
    (ReservationFlag::Daily, 2),
    (ReservationFlag::Weekly, 4),
    (ReservationFlag::IgnoreJobs, 6),
    (ReservationFlag::AnyNodes, 8),
    (ReservationFlag::StaticAlloc, 10),
    (ReservationFlag::PartNodes, 12),
    (ReservationFlag::Overlap, 14),
    (ReservationFlag::SpecNodes, 15),
    (ReservationFlag::TimeFloat, 17),
    (ReservationFlag::Replace, 18),
    (ReservationFlag::AllNodes, 19),
    (ReservationFlag::PurgeComp, 20),
    (ReservationFlag::Weekday, 21),
    (ReservationFlag::Weekend, 23),
    (ReservationFlag::Flex, 25),
    (ReservationFlag::NoHoldJobsAfter, 29),
    (ReservationFlag::ReplaceDown, 30),
    (ReservationFlag::Magnetic, 32),
    (ReservationFlag::Hourly, 35),
    (ReservationFlag::UserDelete, 39),
];

type Fields = Vec<(&'static str, ScriptValue)>;

pub(super) fn remote(name: String, fields: Fields) -> ScriptValue {
    ScriptValue::Remote { name, known: fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect() }
}

/// In the order of the configuration.
pub(super) fn all_partitions(member: &ReplicaContext) -> Vec<Arc<Partition>> {
    let mut all: Vec<_> = member.local.read(|cluster| cluster.partitions.iter().cloned().collect());
    all.sort_by_key(|it| it.order);
    all
}

/// As in Slurm, accounts and QOS are not looked at.
pub(super) fn is_open_to(partition: &Partition, user: &Identity) -> bool {
    if user.uid == 0 {
        !partition.disable_root_jobs
    } else {
        !partition.root_only && admits_groups(&user.group_names, partition)
    }
}

/// `part_list`
pub(super) fn partitions(member: &ReplicaContext, user: &Identity) -> ScriptValue {
    let inventory = member.local.read(|cluster| cluster.inventory());
    let open = inventory.partitions.iter().filter(|(_, it)| is_open_to(&it.rules, user));
    ScriptValue::record(
        open.map(|(name, it)| (name.as_str(), remote(format!("{PARTITION}{name}"), partition(&it.rules, it.cpus)))),
    )
}

/// It takes long in a large cluster, so a script has to ask for it.
pub(super) fn nodes_of_partition(member: &ReplicaContext, name: &str) -> ScriptValue {
    let names: Vec<String> = member.local.read(|cluster| {
        let indexes = cluster.partitions.get(name).into_iter().flat_map(|it| &it.nodes);
        indexes.filter_map(|index| Some(cluster.nodes.get(*index)?.name().to_owned())).collect()
    });
    ScriptValue::text(&hostlist::fold_sorted(&names))
}

fn partition(it: &Partition, cpus: u64) -> Fields {
    let list = |names: &[String]| ScriptValue::text(&names.join(","));
    let allowed = |names: &Option<Vec<String>>| list(names.as_deref().unwrap_or_default());
    let most = |count: Option<u32>| count.map_or(Integer(INFINITE), Into::into);
    let sharers = match it.oversubscribe {
        OverSubscribe::Exclusive => 0,
        OverSubscribe::No => 1,
        OverSubscribe::Yes(count) => count.into(),
        OverSubscribe::Force(count) => SHARED_FORCE | u32::from(count),
    };
    let starts_jobs = matches!(it.state, PartitionState::Up | PartitionState::Drain);
    vec![
        ("allow_accounts", allowed(&it.allow_accounts)),
        ("allow_alloc_nodes", it.alloc_nodes.as_deref().into()),
        ("allow_groups", allowed(&it.allow_groups)),
        ("allow_qos", allowed(&it.allow_qos)),
        ("alternate", ScriptValue::text(&it.alternate)),
        ("def_mem_per_cpu", (it.def_mem_per_cpu_mib != 0).then_some(it.def_mem_per_cpu_mib).into()),
        ("def_mem_per_node", (it.def_mem_per_cpu_mib == 0).then_some(it.def_mem_per_node_mib).into()),
        ("default_time", it.default_time_s.map_or(Integer(NO_VAL), ScriptValue::minutes)),
        ("deny_accounts", list(&it.deny_accounts)),
        ("deny_qos", list(&it.deny_qos)),
        ("flag_default", u32::from(it.default).into()),
        ("flags", partition_flags(it).into()),
        ("max_cpus_per_node", most(it.max_cpus_per_node)),
        ("max_cpus_per_socket", most(it.max_cpus_per_socket)),
        ("max_mem_per_cpu", (it.max_mem_per_cpu_mib != 0).then_some(it.max_mem_per_cpu_mib).into()),
        ("max_mem_per_node", (it.max_mem_per_cpu_mib == 0).then_some(it.max_mem_per_node_mib).into()),
        ("max_nodes", most(it.max_nodes)),
        ("max_nodes_orig", most(it.max_nodes)),
        ("max_oversubscribe", sharers.into()),
        ("max_share", sharers.into()),
        ("max_time", ScriptValue::minutes(it.max_time_s.unwrap_or(u32::MAX))),
        ("min_nodes", it.min_nodes.into()),
        ("min_nodes_orig", it.min_nodes.into()),
        ("name", it.name.as_str().into()),
        ("priority_job_factor", it.priority_job_factor.into()),
        ("priority_tier", it.priority_tier.into()),
        ("qos", ScriptValue::text(&it.qos)),
        ("state_up", (u32::from(it.state.accepts_jobs()) + 2 * u32::from(starts_jobs)).into()),
        ("total_cpus", cpus.into()),
        ("total_nodes", (it.nodes.len() as u64).into()),
    ]
}

fn partition_flags(it: &Partition) -> u32 {
    let bits = [
        (it.default, 0),
        (it.hidden, 1),
        (it.disable_root_jobs, 2),
        (it.root_only, 3),
        (it.requires_reservation, 4),
        (it.least_loaded, 5),
        (it.exclusive_user, 6),
        (it.power_down_on_idle, 7),
        (it.exclusive_topo, 16),
    ];
    bits.into_iter().map(|(is_set, bit)| u32::from(is_set) << bit).sum()
}

/// The fields of `job_desc` that come from the accounts.
pub(super) fn of_accounts(member: &ReplicaContext, user: &Identity, policy: &Policy) -> Fields {
    let accounting = member.local.read(|cluster| cluster.accounting.clone());
    let default = accounting.users.get(&user.user_name).map_or("", |it| &it.default_account);
    let account = if policy.account.is_empty() { default } else { &policy.account }.to_lowercase();
    let association = accounting.association_of(&user.user_name, &account, &policy.partitions);
    let allowed = association.into_iter().flat_map(|it| accounting.allowed_qos(it));
    let mut qos: Vec<&str> = allowed.map(|it| it.row.name.as_str()).collect();
    qos.sort_unstable();
    vec![
        ("assoc_comment", ScriptValue::text(association.map_or("", |it| &it.row.comment))),
        ("assoc_qos", ScriptValue::text(&qos.join(","))),
        ("default_account", ScriptValue::text(default)),
        ("default_qos", association.and_then(|it| accounting.default_qos(it)).into()),
    ]
}

/// `slurm.reservations`
pub(super) fn reservations(member: &ReplicaContext) -> ScriptValue {
    let (all, inventory) = member.local.read(|cluster| (cluster.reservations.in_force().clone(), cluster.inventory()));
    let accounting = member.local.read(|cluster| cluster.accounting.clone());
    let associations = ReservedAssociations::new(&accounting, all.iter().map(|it| &it.row));
    ScriptValue::record(all.iter().map(|it| {
        let info = views::reservation_info(it, &inventory, member.now_ms());
        (it.row.name.as_str(), reservation(info, &associations.list(&it.row)))
    }))
}

fn reservation(ReservationInfo { row, nodes, node_count, .. }: ReservationInfo, associations: &str) -> ScriptValue {
    let row = row.unwrap_or_default();
    let list = |names: Vec<&String>, excludes: bool| {
        let signed = names.into_iter().map(|name| if excludes { format!("-{name}") } else { name.clone() });
        ScriptValue::text(&Vec::from_iter(signed).join(","))
    };
    let flags: u64 = RESERVATION_BITS.iter().map(|(flag, bit)| u64::from(has_flag(&row, *flag)) << bit).sum();
    ScriptValue::record([
        ("accounts", list(row.accounts.iter().collect(), row.excludes_accounts)),
        ("assoc_list", ScriptValue::text(associations)),
        ("comment", ScriptValue::text(&row.comment)),
        ("duration", (row.length_ms / 60_000).into()),
        ("end_time", (row.end_ms / 1_000).into()),
        ("features", ScriptValue::text(&row.features)),
        ("flags", flags.into()),
        ("full_nodes", ScriptValue::Flag(row.nodes.iter().all(|part| part.cores == 0))),
        ("licenses", ScriptValue::text(&row.licenses)),
        ("node_cnt", node_count.into()),
        ("node_list", ScriptValue::text(&nodes)),
        ("partition", ScriptValue::text(&row.partition)),
        ("start_time", (row.start_ms / 1_000).into()),
        ("users", list(row.users.iter().map(|it| &it.name).collect(), row.excludes_users)),
    ])
}

/// Made on the thread of listings. `None`: this controller is stopping.
pub(crate) async fn job_records(chain: &Chain, question: ListJobs) -> Option<Vec<Job>> {
    let (member, config) = (chain.member.clone(), chain.config.clone());
    let listing = chain.controller.settings.listing_handle().spawn(async move {
        let (rows, list) = views::jobs(&member, &Visibility::All, &question).await;
        let whole = rows.filter_map(|row| if let ListedJob::Info(info) = row { Some(*info) } else { None });
        Job::all(whole.collect(), list.now_ms, &config.conf.cluster_name)
    });
    listing.await.ok()
}
