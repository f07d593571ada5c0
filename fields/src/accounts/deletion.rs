//! Deletes exactly the associations that conditions take.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::AssociationFilter;
use muster_proto::durable::accounting_change::Change;

use super::conditions::Conditions;
use super::directory::Directory;
use super::select::takes_association;

/// The changes that delete these associations. Their accounts stay.
///
/// # Errors
/// The name of an account that would take associations with it that the conditions do not take.
pub fn delete_associations(directory: &Directory, conditions: &Conditions) -> Result<Vec<Change>, String> {
    let (taken, kept): (Vec<_>, Vec<_>) =
        directory.associations().into_iter().partition(|member| takes_association(directory, member, conditions));
    let rows = || taken.iter().map(|member| &member.row);
    let accounts: BTreeSet<&String> = rows().filter(|row| row.user.is_empty()).map(|row| &row.account).collect();
    if let Some(account) = kept.iter().flat_map(|it| [&it.row.account, &it.row.parent]).find(|it| accounts.contains(it))
    {
        return Err(account.clone());
    }
    // A user may leave the default account only after all others.
    let mut users: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for row in rows().filter(|row| !accounts.contains(&row.account)) {
        let is_default = directory.users.get(&row.user).is_some_and(|user| user.default_account == row.account);
        users.entry((is_default, row.account.clone(), row.partition.clone())).or_default().push(row.user.clone());
    }
    let of_users = users.into_iter().map(|((_, account, partition), users)| {
        Change::DeleteUsers(AssociationFilter {
            accounts: vec![account],
            users,
            partitions: vec![partition],
            ..AssociationFilter::default()
        })
    });
    let filter = AssociationFilter {
        accounts: accounts.into_iter().cloned().collect(),
        keeps_accounts: true,
        ..AssociationFilter::default()
    };
    Ok(of_users.chain((!filter.accounts.is_empty()).then_some(Change::DeleteAccounts(filter))).collect())
}
