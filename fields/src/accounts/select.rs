//! The accounts, users, QOS and associations that conditions take. Lists and changes use the same rules.

use std::sync::Arc;

use muster_proto::durable::{AccountRow, QosRow, UserRow};

use super::conditions::{Conditions, Key};
use super::directory::{Directory, Member};
use super::values::parse_level;

/// By name.
pub fn accounts(directory: &Directory, conditions: &Conditions) -> Vec<Arc<AccountRow>> {
    let is_meant = |row: &&Arc<AccountRow>| {
        conditions.takes(Key::Names, &row.name)
            && conditions.takes(Key::Descriptions, &row.description)
            && conditions.takes(Key::Organizations, &row.organization)
    };
    directory.accounts.values().filter(is_meant).cloned().collect()
}

/// By name.
pub fn users(directory: &Directory, conditions: &Conditions) -> Vec<Arc<UserRow>> {
    let levels = conditions.of(Key::AdminLevels);
    let is_meant = |row: &&Arc<UserRow>| {
        conditions.takes(Key::Names, &row.name)
            && conditions.takes(Key::DefaultAccounts, &row.default_account)
            && conditions.takes(Key::DefaultWckeys, &row.default_wckey)
            && (levels.is_empty() || levels.iter().any(|it| parse_level(it) == Some(row.admin_level())))
    };
    directory.users.values().filter(is_meant).cloned().collect()
}

/// In the order of their creation.
pub fn qos(directory: &Directory, conditions: &Conditions) -> Vec<Arc<QosRow>> {
    let is_meant = |row: &&Arc<QosRow>| {
        conditions.takes(Key::Names, &row.name)
            && conditions.takes(Key::Descriptions, &row.description)
            && conditions.takes(Key::Ids, &row.qos.to_string())
            && conditions.takes(Key::PreemptModes, &row.preempt_mode)
    };
    directory.qos.values().filter(is_meant).cloned().collect()
}

/// Whether the conditions on associations take it.
pub fn takes_association(directory: &Directory, member: &Member, conditions: &Conditions) -> bool {
    let row = &member.row;
    let accounts = conditions.of(Key::Accounts);
    let is_below = || accounts.iter().any(|above| directory.is_within(&row.account, above));
    let qos = member.in_force.qos.as_ref().map_or(&[][..], |qos| &qos.add);
    let default = directory.users.get(&row.user).map(|user| &user.default_account);
    (conditions.takes(Key::Accounts, &row.account) || conditions.has(Key::WithSubAccounts) && is_below())
        && conditions.takes(Key::Users, &row.user)
        && conditions.takes(Key::Partitions, &row.partition)
        && conditions.takes(Key::Clusters, &directory.cluster)
        && conditions.takes(Key::Parents, &row.parent)
        && conditions.takes(Key::Ids, &row.association.to_string())
        && conditions.takes(Key::DefaultQos, &member.in_force.default_qos)
        && (conditions.of(Key::Qos).is_empty() || conditions.of(Key::Qos).iter().any(|name| qos.contains(name)))
        && (!conditions.has(Key::OnlyDefaults) || default == Some(&row.account))
}
