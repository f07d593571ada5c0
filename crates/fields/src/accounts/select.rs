//! The accounts, users, QOS, licenses and associations that conditions take. Lists and changes use the same rules.
//!
//! Each kind of record has a table of tests. A change accepts only the keys of these tables, so it cannot ignore one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_proto::durable::{AccountRow, AssociationRow, QosRow, ResourceRow, UserRow};

use super::conditions::{Conditions, Key};
use super::directory::{Directory, Member};
use super::selection::Selection;
use super::values::parse_level;

/// A condition, and whether a record matches one of its values.
type Test<R> = (Key, fn(&Context<'_>, &R, &str) -> bool);

struct Context<'a> {
    directory: &'a Directory,
    conditions: &'a Conditions,
}

const ACCOUNT_TESTS: &[Test<AccountRow>] = &[
    (Key::Names, |_, row, value| row.name == value),
    (Key::Descriptions, |_, row, value| row.description.eq_ignore_ascii_case(value)),
    (Key::Organizations, |_, row, value| row.organization.eq_ignore_ascii_case(value)),
];

const USER_TESTS: &[Test<UserRow>] = &[
    (Key::Names, |_, row, value| row.name == value),
    (Key::DefaultAccounts, |_, row, value| row.default_account == value),
    (Key::DefaultWckeys, |_, row, value| row.default_wckey == value),
    (Key::Wckeys, |_, row, value| row.wckeys.iter().any(|key| key == value)),
    (Key::AdminLevels, |_, row, value| parse_level(value) == Some(row.admin_level())),
];

const QOS_TESTS: &[Test<QosRow>] = &[
    (Key::Names, |_, row, value| row.name == value),
    (Key::Descriptions, |_, row, value| row.description.eq_ignore_ascii_case(value)),
    (Key::Ids, |_, row, value| row.qos.to_string() == value),
    (Key::PreemptModes, |_, row, value| row.preempt_mode == value || row.preempt_mode.is_empty() && value == "cluster"),
];

const RESOURCE_TESTS: &[Test<ResourceRow>] = &[
    (Key::Names, |_, row, value| row.name == value),
    (Key::Servers, |_, row, value| row.server == value),
    (Key::ServerTypes, |_, row, value| row.server_type == value),
    (Key::Descriptions, |_, row, value| row.description == value),
    (Key::Ids, |_, row, value| row.id.to_string() == value),
    (Key::Clusters, |it, row, value| row.allowed.is_some() && it.directory.cluster.eq_ignore_ascii_case(value)),
];

const ASSOCIATION_TESTS: &[Test<Member>] = &[
    (Key::Accounts, is_in_account),
    (Key::Users, |_, member, value| member.row.user == value),
    (Key::Partitions, |_, member, value| member.row.partition.eq_ignore_ascii_case(value)),
    (Key::Clusters, |it, _, value| it.directory.cluster.eq_ignore_ascii_case(value)),
    (Key::Parents, |_, member, value| member.row.parent == value),
    (Key::Ids, |_, member, value| member.row.association.to_string() == value),
    (Key::DefaultQos, |_, member, value| member.in_force.default_qos == value),
    (Key::Qos, |_, member, value| member.in_force.qos.iter().flat_map(|qos| &qos.add).any(|name| name == value)),
];

/// The accounts or users for which all conditions of a change hold together.
#[derive(Default)]
pub struct Selected {
    /// Sorted.
    pub names: Vec<String>,
    /// Their associations that the list with `WithAssoc` shows, from the root down.
    pub associations: Vec<AssociationRow>,
}

/// The conditions that [`accounts_to_change`] evaluates.
pub fn account_keys() -> Vec<Key> {
    [keys(ACCOUNT_TESTS), keys(ASSOCIATION_TESTS), vec![Key::WithAssociations]].concat()
}

/// The conditions that [`users_to_change`] evaluates.
pub fn user_keys() -> Vec<Key> {
    [keys(USER_TESTS), keys(ASSOCIATION_TESTS), vec![Key::WithAssociations, Key::OnlyDefaults]].concat()
}

pub fn qos_keys() -> Vec<Key> {
    keys(QOS_TESTS)
}

pub fn resource_keys() -> Vec<Key> {
    keys(RESOURCE_TESTS)
}

/// By name.
pub fn accounts(directory: &Directory, conditions: &Conditions) -> Vec<Arc<AccountRow>> {
    Context { directory, conditions }.matching(ACCOUNT_TESTS, &directory.accounts)
}

/// By name.
pub fn users(directory: &Directory, conditions: &Conditions) -> Vec<Arc<UserRow>> {
    Context { directory, conditions }.matching(USER_TESTS, &directory.users)
}

/// In the order of their creation.
pub fn qos(directory: &Directory, conditions: &Conditions) -> Vec<Arc<QosRow>> {
    Context { directory, conditions }.matching(QOS_TESTS, &directory.qos)
}

pub fn takes_resource(directory: &Directory, row: &ResourceRow, conditions: &Conditions) -> bool {
    Context { directory, conditions }.passes(RESOURCE_TESTS, row)
}

/// Whether the conditions on associations take it.
pub fn takes_association(directory: &Directory, member: &Member, conditions: &Conditions) -> bool {
    if conditions.has(Key::OnlyDefaults) && !directory.is_default(&member.row) {
        return false;
    }
    Context { directory, conditions }.passes(ASSOCIATION_TESTS, member)
}

pub fn accounts_to_change(directory: &Directory, selection: &Selection) -> Selected {
    let names = accounts(directory, selection).iter().map(|row| row.name.clone()).collect();
    with_associations(directory, selection, names, |row| &row.account)
}

pub fn users_to_change(directory: &Directory, selection: &Selection) -> Selected {
    let mut names: BTreeSet<String> = users(directory, selection).iter().map(|row| row.name.clone()).collect();
    // With `PrivateData`, a coordinator sees the associations of other users, and so only the names of these users.
    if USER_TESTS.iter().all(|(key, _)| *key == Key::Names || !selection.has(*key)) {
        let members = directory.associations().into_iter().map(|member| member.row.user);
        names.extend(members.filter(|name| !name.is_empty() && selection.takes(Key::Names, name)));
    }
    with_associations(directory, selection, names, |row| &row.user)
}

/// Whether a condition takes only some of the associations that an account or a user has in a cluster.
pub fn narrows_associations(conditions: &Conditions) -> bool {
    conditions.has(Key::OnlyDefaults)
        || ASSOCIATION_TESTS.iter().any(|(key, _)| *key != Key::Clusters && conditions.has(*key))
}

/// `owner` returns the account or the user of an association.
fn with_associations(
    directory: &Directory,
    selection: &Selection,
    mut names: BTreeSet<String>,
    owner: fn(&AssociationRow) -> &String,
) -> Selected {
    if !selection.takes(Key::Clusters, &directory.cluster) {
        return Selected::default();
    }
    let mut members = directory.associations();
    members.retain(|member| names.contains(owner(&member.row)) && takes_association(directory, member, selection));
    if narrows_associations(selection) {
        names = members.iter().map(|member| owner(&member.row).clone()).collect();
    }
    let associations = members.into_iter().map(|member| member.row).collect();
    Selected { names: names.into_iter().collect(), associations }
}

fn is_in_account(context: &Context<'_>, member: &Member, account: &str) -> bool {
    if context.conditions.has(Key::WithSubAccounts) {
        return context.directory.is_within(&member.row.account, account);
    }
    member.row.account == account
}

fn keys<R>(tests: &[Test<R>]) -> Vec<Key> {
    tests.iter().map(|(key, _)| *key).collect()
}

impl Context<'_> {
    fn matching<K, R>(&self, tests: &[Test<R>], rows: &BTreeMap<K, Arc<R>>) -> Vec<Arc<R>> {
        rows.values().filter(|row| self.passes(tests, row)).cloned().collect()
    }

    fn passes<R>(&self, tests: &[Test<R>], row: &R) -> bool {
        tests.iter().all(|(key, test)| {
            let values = self.conditions.of(*key);
            values.is_empty() || values.iter().any(|value| test(self, row, value))
        })
    }
}
