//! Deletes exactly the associations that conditions take.

use std::collections::BTreeSet;

use muster_proto::durable::AssociationFilter;
use muster_proto::durable::accounting_change::Change;

use super::conditions::Conditions;
use super::directory::Directory;
use super::filters::user_filters;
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
    let others: Vec<_> = rows().filter(|row| !accounts.contains(&row.account)).cloned().collect();
    let of_users = user_filters(directory, &others).into_iter().map(Change::DeleteUsers);
    let filter = AssociationFilter {
        accounts: accounts.into_iter().cloned().collect(),
        keeps_accounts: true,
        ..AssociationFilter::default()
    };
    Ok(of_users.chain((!filter.accounts.is_empty()).then_some(Change::DeleteAccounts(filter))).collect())
}
