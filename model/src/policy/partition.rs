//! Whether a partition admits a class of jobs: access, state and limits.

use std::ops::RangeInclusive;

use muster_dialect::state::PartitionState;
use muster_proto::durable::Request;

use crate::accounting::Accounting;
use crate::config::Partition;
use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::Denial;
use crate::policy::memory::exceeds_node_limit;
use crate::policy::partition_sizing::in_partition;
use crate::resources::{JobClass, UNLIMITED};

/// Length of an unlimited job when the scheduler looks ahead: Slurm's 365 days, in seconds.
pub const UNLIMITED_S: u32 = 365 * 24 * 3600;

/// Whether jobs of this class may start in the partition now. `reserved`: in a reservation.
pub fn admits(
    class: &JobClass,
    partition: &InventoryPartition,
    inventory: &Inventory,
    accounting: &Accounting,
    reserved: bool,
) -> Result<(), Denial> {
    let rules = &partition.rules;
    match rules.state {
        PartitionState::Down => return Err(Denial::PartitionDown),
        PartitionState::Inactive => return Err(Denial::PartitionInactive),
        PartitionState::Up | PartitionState::Drain => {}
    }
    admits_user(class, rules)?;
    admits_account(class, rules, accounting)?;
    if rules.requires_reservation && !reserved {
        return Err(Denial::Reservation);
    }
    within_limits(class, partition, inventory, accounting)
}

/// Whether the partition accepts new jobs. If it is DOWN, it accepts all except those that must start at once.
pub fn takes_new_jobs(rules: &Partition, immediate: bool) -> Result<(), Denial> {
    match rules.state {
        state if !state.accepts_jobs() => Err(Denial::PartitionInactive),
        PartitionState::Down if immediate => Err(Denial::PartitionDown),
        _ => Ok(()),
    }
}

/// Whether the user may use the partition.
pub fn admits_user(class: &JobClass, rules: &Partition) -> Result<(), Denial> {
    let is_root = class.user == 0;
    if if is_root { rules.disable_root_jobs } else { rules.root_only } {
        return Err(Denial::User);
    }
    if !is_root && !admits_groups(&class.groups, rules) {
        return Err(Denial::Group);
    }
    Ok(())
}

/// `AllowGroups`, for a user who is in these groups.
pub fn admits_groups(groups: &[String], rules: &Partition) -> bool {
    rules.allow_groups.as_ref().is_none_or(|allowed| allowed.iter().any(|group| groups.contains(group)))
}

/// Whether the account and the QOS may use the partition. Without accounting, jobs have no QOS.
pub fn admits_account(class: &JobClass, rules: &Partition, accounting: &Accounting) -> Result<(), Denial> {
    let has_account = |list: &[String]| lists_account(list, &class.account, accounting);
    if !passes(rules.allow_accounts.as_deref(), &rules.deny_accounts, has_account) {
        return Err(Denial::Account);
    }
    let has_qos = |list: &[String]| Partition::lists(list, &class.qos);
    if !class.qos.is_empty() && !passes(rules.allow_qos.as_deref(), &rules.deny_qos, has_qos) {
        return Err(Denial::Qos);
    }
    Ok(())
}

/// slurm.conf(5): beside a list of those that are allowed, the list of those that are denied does not count.
fn passes(allowed: Option<&[String]>, denied: &[String], is_in: impl Fn(&[String]) -> bool) -> bool {
    match allowed {
        Some(allowed) => is_in(allowed),
        None => !is_in(denied),
    }
}

/// slurm.conf(5): an account in one of the partition's lists stands for the accounts below it too.
fn lists_account(list: &[String], account: &str, accounting: &Accounting) -> bool {
    if list.is_empty() {
        return false;
    }
    let own = accounting.association(account, "", "");
    let mut lineage = own.into_iter().flat_map(|own| accounting.lineage(own));
    Partition::lists(list, account) || lineage.any(|above| Partition::lists(list, &above.row.account))
}

/// What Slurm shows instead of the reason if [`admits_account`] denies; else empty.
pub fn account_text(denial: Denial, class: &JobClass, rules: &Partition, accounting: &Accounting) -> String {
    let (what, allowed, denied, own) = match denial {
        Denial::Account => ("account", &rules.allow_accounts, &rules.deny_accounts, &class.account),
        Denial::Qos => ("QOS", &rules.allow_qos, &rules.deny_qos, &class.qos),
        _ => return String::new(),
    };
    let has_own = |list: &[String]| match denial {
        Denial::Account => lists_account(list, own, accounting),
        _ => Partition::lists(list, own),
    };
    let why = match allowed {
        Some(allowed) if !has_own(allowed) => format!("{} allows {} not {own}", rules.name, allowed.join(",")),
        _ => format!("{} denies {} including {own}", rules.name, denied.join(",")),
    };
    format!("Job's {what} not permitted to use this partition ({why})")
}

/// The limits that `EnforcePartLimits` enforces.
pub fn within_limits(
    class: &JobClass,
    partition: &InventoryPartition,
    inventory: &Inventory,
    accounting: &Accounting,
) -> Result<(), Denial> {
    let max_time_s = partition.rules.max_time_s.filter(|_| !class.request.any_time_limit && !class.granted.time);
    if max_time_s.is_some_and(|max| class.time_limit_s.is_some_and(|limit| limit > max)) {
        return Err(Denial::TimeLimit);
    }
    admits_account(class, &partition.rules, accounting)?;
    within_size(class, partition, inventory)
}

/// The same without the time limit.
pub fn within_size(class: &JobClass, partition: &InventoryPartition, inventory: &Inventory) -> Result<(), Denial> {
    let request = &*in_partition(&class.request, partition, inventory);
    let counts = node_counts(request, &partition.rules);
    if counts.is_empty() || request.min_nodes.max(1) as usize > partition.positions.len() {
        return Err(Denial::NodeCount);
    }
    let most = partition.rules.max_cpus_per_node.map(|cpus| u64::from(cpus) * partition.positions.len() as u64);
    if !request.overcommit && wanted_cpus(request) > partition.cpus.min(most.unwrap_or(u64::MAX)) {
        return Err(Denial::CpuCount);
    }
    if exceeds_node_limit(request, partition, inventory) {
        return Err(Denial::Memory);
    }
    Ok(())
}

/// The number of nodes that both the request and the partition allow; empty: they contradict each other.
pub fn node_counts(request: &Request, rules: &Partition) -> RangeInclusive<u32> {
    let least = request.min_nodes.max(if request.any_min_nodes { 0 } else { rules.min_nodes }).max(1);
    let most = if request.max_nodes == 0 { u32::MAX } else { request.max_nodes };
    let limit = rules.max_nodes.filter(|_| !request.any_max_nodes);
    least..=most.min(limit.unwrap_or(u32::MAX))
}

/// Whether a job with the list of `-N 1,2,4` takes so many nodes. Without a list it takes any number.
pub fn takes_count(listed: &[u32], nodes: u32) -> bool {
    listed.is_empty() || listed.binary_search(&nodes).is_ok()
}

/// CPUs that the tasks need, unless they share them (`--overcommit`).
pub fn wanted_cpus(request: &Request) -> u64 {
    u64::from(request.ntasks.max(1)) * u64::from(request.cpus_per_task.max(1))
}

/// Time limit in that partition, seconds: the job's own, else the partition's default, else its maximum.
pub fn time_limit_s(class: &JobClass, rules: &Partition) -> u32 {
    let limit = class.time_limit_s.unwrap_or_else(|| default_time_limit_s(rules));
    if limit == UNLIMITED { UNLIMITED_S } else { limit.max(1) }
}

/// Time limit of jobs that request none, seconds; [`UNLIMITED`]: none.
pub fn default_time_limit_s(rules: &Partition) -> u32 {
    rules.default_time_s.or(rules.max_time_s).unwrap_or(UNLIMITED)
}
