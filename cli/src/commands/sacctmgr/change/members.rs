//! Changes of associations that conditions choose one by one. Lists choose them by the same rule.

use std::collections::BTreeMap;

use muster_fields::accounts::{Conditions, Directory, select};
use muster_proto::durable::{AssociationFilter, AssociationRow};

/// The associations that the conditions take, of those for which `is_named` holds.
pub(super) fn chosen(
    directory: &Directory,
    conditions: &Conditions,
    is_named: impl Fn(&AssociationRow) -> bool,
) -> Vec<AssociationRow> {
    let taken =
        directory.associations().into_iter().filter(|member| select::takes_association(directory, member, conditions));
    taken.map(|member| AssociationRow::clone(&member.row)).filter(is_named).collect()
}

/// Filters that match exactly those of the associations that have a user. Each user's default account comes last,
/// because it can be deleted only then.
pub(super) fn filters(directory: &Directory, rows: &[AssociationRow]) -> Vec<AssociationFilter> {
    let mut partitions: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for row in rows.iter().filter(|row| !row.user.is_empty()) {
        let is_default = directory.users.get(&row.user).is_some_and(|user| user.default_account == row.account);
        partitions.entry((is_default, &row.account, &row.user)).or_default().push(row.partition.clone());
    }
    let filter = |((_, account, user), partitions): ((bool, &String, &String), _)| AssociationFilter {
        accounts: vec![account.clone()],
        users: vec![user.clone()],
        partitions,
        ..AssociationFilter::default()
    };
    partitions.into_iter().map(filter).collect()
}
