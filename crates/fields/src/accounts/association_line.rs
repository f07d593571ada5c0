//! An association with the values that a list shows for it.

use muster_proto::durable::NameChanges;

use super::conditions::{Conditions, Key};
use super::directory::{Directory, Member, ROOT};
use super::texts::settings::signed;
use crate::records::AssociationLine;

/// The association as the conditions ask for it.
pub(super) fn shown(directory: &Directory, member: &Member, conditions: &Conditions) -> AssociationLine {
    let is_own = conditions.has(Key::WithoutParentLimits) || conditions.has(Key::WithoutParentInfo);
    let row = if is_own { &member.row } else { &member.in_force };
    let is_raw = conditions.has(Key::WithRawQos);
    let (qos, qos_ids) = match row.qos.as_ref() {
        _ if is_raw && !is_own => raw_lineage(directory, member),
        Some(changes) if is_own => raw_qos(directory, changes),
        Some(changes) => names_and_ids(directory, changes),
        None => Default::default(),
    };
    let above = if row.user.is_empty() { &row.parent } else { &row.account };
    let parent = (row.user.is_empty() && !conditions.has(Key::WithoutParentInfo)).then_some(above);
    let parent_id = directory.own(above).filter(|_| !conditions.has(Key::WithoutParentInfo));
    AssociationLine {
        qos,
        qos_ids,
        parent: parent.cloned().unwrap_or_default(),
        parent_id: parent_id.map_or(0, |own| own.row.association),
        lineage: directory.lineage(row),
        is_deleted: member.deleted,
        is_default: directory.users.get(&row.user).is_some_and(|user| user.default_account == row.account),
        indent: 0,
        row: row.clone(),
    }
}

fn id(directory: &Directory, name: &str) -> String {
    directory.qos_named(name).map(|row| row.qos.to_string()).unwrap_or_default()
}

/// By name.
fn names_and_ids(directory: &Directory, changes: &NameChanges) -> (String, String) {
    let mut names = changes.add.clone();
    names.sort();
    let ids: Vec<String> = names.iter().map(|name| id(directory, name)).collect();
    (names.join(","), ids.join(","))
}

/// As it was set for the association, and for each account above it.
fn raw_lineage(directory: &Directory, member: &Member) -> (String, String) {
    let (mut names, mut ids, mut next) = (Vec::new(), Vec::new(), Some(member));
    while let Some(Member { row, in_force, .. }) = next {
        let is_top = row.account == ROOT;
        if let Some(changes) = row.qos.as_ref().or(in_force.qos.as_ref().filter(|_| is_top)) {
            let (of_names, of_ids) = raw_qos(directory, changes);
            names.push(of_names);
            ids.push(of_ids);
        }
        next = directory.own(if row.user.is_empty() { &row.parent } else { &row.account }).filter(|_| !is_top);
    }
    (names.join(","), ids.join(","))
}

/// As it was set: `+fast,-normal`.
fn raw_qos(directory: &Directory, changes: &NameChanges) -> (String, String) {
    let with_ids = |names: &[String]| names.iter().map(|name| id(directory, name)).collect();
    let ids = NameChanges { replace: changes.replace, add: with_ids(&changes.add), remove: with_ids(&changes.remove) };
    (signed(changes), signed(&ids))
}
