//! The lines of the lists of accounts, users, associations, QOS and workload keys.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_proto::durable::{AccountRow, AssociationRow, UserRow};

use super::association_line::shown;
use super::conditions::{Conditions, Key};
use super::directory::{Directory, Member};
use super::select::{self, takes_association};
use crate::records::{AccountingLine, AssociationLine};
use crate::value::Value;

pub fn accounts(directory: &Directory, conditions: &Conditions) -> Vec<AccountingLine> {
    let mut associations = grouped(directory, conditions, |row| &row.account);
    let has_coordinators = conditions.has(Key::WithCoordinators);
    let line = |row: Arc<AccountRow>| {
        let coordinators = if has_coordinators { directory.coordinators(&row.name) } else { Vec::new() };
        let associations = associations.remove(&row.name);
        let is_deleted = directory.is_in_tree(&row.name) && directory.own(&row.name).is_some_and(|own| own.deleted);
        let cells = if is_deleted { vec![AccountingLine::DELETED] } else { Vec::new() };
        let coordinators = coordinators.join(",").into();
        repeated(AccountingLine { coordinators, cells, account: Some(row), ..AccountingLine::default() }, associations)
    };
    select::accounts(directory, conditions).into_iter().flat_map(line).collect()
}

pub fn users(directory: &Directory, conditions: &Conditions) -> Vec<AccountingLine> {
    let mut associations = grouped(directory, conditions, |row| &row.user);
    let has_coordinators = conditions.has(Key::WithCoordinators);
    let line = |row: Arc<UserRow>| {
        let coordinated = if has_coordinators { directory.coordinated(&row.name) } else { Vec::new() };
        let associations = associations.remove(&row.name);
        let coordinators = coordinated.join(",").into();
        let is_direct = |account: &&String| directory.accounts[*account].coordinators.contains(&row.name);
        let directly_coordinated = coordinated.iter().filter(is_direct).cloned().collect();
        repeated(
            AccountingLine { coordinators, directly_coordinated, user: Some(row), ..AccountingLine::default() },
            associations,
        )
    };
    select::users(directory, conditions).into_iter().flat_map(line).collect()
}

pub fn associations(directory: &Directory, conditions: &Conditions) -> Vec<AccountingLine> {
    let mut members = directory.associations();
    members.retain(|member| takes_association(directory, member, conditions));
    let indents = if conditions.has(Key::Tree) { indents(&members) } else { vec![0; members.len()] };
    let lines = members.iter().zip(indents).map(|(member, indent)| AccountingLine {
        cluster: directory.cluster.clone(),
        association: Some(Arc::new(AssociationLine { indent, ..shown(directory, member, conditions) })),
        ..AccountingLine::default()
    });
    lines.collect()
}

pub fn qos(directory: &Directory, conditions: &Conditions) -> Vec<AccountingLine> {
    let line = |qos| AccountingLine { qos: Some(qos), ..AccountingLine::default() };
    select::qos(directory, conditions).into_iter().map(line).collect()
}

pub fn wckeys(directory: &Directory, conditions: &Conditions) -> Vec<AccountingLine> {
    let keys = directory.users.values().flat_map(|user| user.wckeys.iter().map(move |key| (user, key)));
    let keys = keys.filter(|(user, key)| {
        conditions.takes(Key::Names, key)
            && conditions.takes(Key::Users, &user.name)
            && conditions.takes(Key::Clusters, &directory.cluster)
            && conditions.takes(Key::Ids, &user.wckey_ids.get(*key).unwrap_or(&0).to_string())
            && (!conditions.has(Key::OnlyDefaults) || user.default_wckey == **key)
    });
    let line = |(user, key): (&Arc<UserRow>, &String)| AccountingLine {
        cluster: directory.cluster.clone(),
        user: Some(user.clone()),
        cells: vec![
            ("ID", user.wckey_ids.get(key).map_or(Value::Absent, |id| Value::Number((*id).into()))),
            ("WCKey", Value::Text(key.clone().into())),
            ("WCKeys", Value::Text(key.clone().into())),
        ],
        ..AccountingLine::default()
    };
    keys.map(line).collect()
}

/// Levels below the topmost account that is listed. Members of an account are one level below it.
fn indents(members: &[Member]) -> Vec<usize> {
    let mut of_account: BTreeMap<&str, usize> = BTreeMap::new();
    let indent = |row: &'_ AssociationRow, of_account: &BTreeMap<&str, usize>| {
        let above = if row.user.is_empty() { &row.parent } else { &row.account };
        of_account.get(above.as_str()).map_or(0, |indent| indent + 1)
    };
    let mut indents = Vec::new();
    for Member { row, .. } in members {
        let own = indent(row, &of_account);
        indents.push(own);
        if row.user.is_empty() {
            of_account.insert(&row.account, own);
        }
    }
    indents
}

/// Lines with the associations that the conditions take, by `of`: their account or user.
fn grouped(
    directory: &Directory,
    conditions: &Conditions,
    of: fn(&AssociationRow) -> &str,
) -> BTreeMap<String, Vec<AccountingLine>> {
    let mut groups: BTreeMap<String, Vec<AccountingLine>> = BTreeMap::new();
    if !conditions.has(Key::WithAssociations) {
        return groups;
    }
    let members = directory.associations();
    for member in members.iter().filter(|it| takes_association(directory, it, conditions)) {
        groups.entry(of(&member.row).to_owned()).or_default().push(AccountingLine {
            cluster: directory.cluster.clone(),
            association: Some(Arc::new(shown(directory, member, conditions))),
            ..AccountingLine::default()
        });
    }
    groups
}

/// The line of an account or a user, for each of its associations.
fn repeated(line: AccountingLine, associations: Option<Vec<AccountingLine>>) -> Vec<AccountingLine> {
    let Some(associations) = associations else { return vec![line] };
    let with = |it: AccountingLine| AccountingLine { cluster: it.cluster, association: it.association, ..line.clone() };
    associations.into_iter().map(with).collect()
}
