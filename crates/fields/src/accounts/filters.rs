//! Names selected associations in a change. The cluster takes every combination of the names in a filter.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::{AssociationFilter, AssociationRow};

use super::directory::Directory;

/// Returns filters that match exactly those of `rows` that have a user. No list in them is empty, which would mean all.
pub fn user_filters(directory: &Directory, rows: &[AssociationRow]) -> Vec<AssociationFilter> {
    let rows: Vec<&AssociationRow> = rows.iter().filter(|row| !row.user.is_empty()).collect();
    if rows.is_empty() {
        return Vec::new();
    }
    // A command has a limited number of changes, and one filter is usually enough.
    let single = covering(&rows);
    if directory.associations().iter().filter(|member| matches(&single, &member.row)).count() == rows.len() {
        return vec![single];
    }
    // A user may leave the default account only after all others, so that account comes last.
    let mut groups: BTreeMap<_, Vec<&AssociationRow>> = BTreeMap::new();
    for row in rows {
        groups.entry((directory.is_default(row), &row.account, &row.partition)).or_default().push(row);
    }
    groups.values().map(|group| covering(group)).collect()
}

/// The smallest filter that matches all rows. Its lists are sorted.
fn covering(rows: &[&AssociationRow]) -> AssociationFilter {
    let names = |field: fn(&AssociationRow) -> &String| {
        let distinct: BTreeSet<&String> = rows.iter().map(|row| field(row)).collect();
        distinct.into_iter().cloned().collect()
    };
    AssociationFilter {
        accounts: names(|row| &row.account),
        users: names(|row| &row.user),
        partitions: names(|row| &row.partition),
        ..AssociationFilter::default()
    }
}

fn matches(filter: &AssociationFilter, row: &AssociationRow) -> bool {
    filter.accounts.binary_search(&row.account).is_ok()
        && filter.users.binary_search(&row.user).is_ok()
        && filter.partitions.binary_search(&row.partition).is_ok()
}
