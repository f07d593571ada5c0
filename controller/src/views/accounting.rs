//! Accounts, users, associations and QOS, as `sacctmgr` shows them.

use std::collections::BTreeMap;

use muster_model::accounting::{Accounting, InUse};
use muster_proto::durable::{AssociationRow, ChangeAccounting, Origin, Series, record_row::About};
use muster_proto::wire::{AccountingList, AccountingPlan, AssociationInfo, LimitUse, ListAccounting};

use super::records::of_series;
use crate::context::ReplicaContext;
use crate::request::{Caller, Refusal};

/// What the caller may see. A coordinator sees the associations of other users, but not these users themselves.
pub(crate) fn accounting(member: &ReplicaContext, caller: &Caller, request: &ListAccounting) -> AccountingList {
    let (accounting, cluster) = member.local.read(|it| (it.accounting.clone(), it.meta().cluster_name.clone()));
    let mut list = accounting.list(cluster, request.part.as_ref().filter(|_| !request.with_deleted));
    list.has_other_clusters = has_other_clusters(member);
    if request.with_deleted {
        add_deleted(member, &accounting, &mut list);
    }
    if request.with_use {
        list.uses = in_use(member, &accounting, &list.associations);
        let visibility = member.visibility(caller, "usage");
        let is_of_all = |it: &LimitUse| it.account.is_empty() && it.user.is_empty();
        list.uses.retain(|it| is_of_all(it) || visibility.shows_member(&it.account, &it.user));
    }
    let [of_accounts, of_users] = ["accounts", "users"].map(|subject| member.visibility(caller, subject));
    list.accounts.retain(|row| of_accounts.shows_member(&row.name, ""));
    list.accounts_without_association.retain(|name| of_accounts.shows_member(name, ""));
    list.users.retain(|row| of_users.shows_member("", &row.name));
    list.associations.retain(|it| it.row.as_ref().is_some_and(|row| of_users.shows_member(&row.account, &row.user)));
    list
}

fn in_use(member: &ReplicaContext, accounting: &Accounting, listed: &[AssociationInfo]) -> Vec<LimitUse> {
    let (inventory, usages, loads) = member.local.read(|it| (it.inventory(), it.usages.clone(), it.loads.clone()));
    let now_s = member.now_ms() / 1_000;
    let rows = listed.iter().filter(|it| !it.deleted).filter_map(|it| it.row.as_ref());
    InUse { accounting, loads: &loads, usages: &usages, tres: &inventory.tracked_tres, now_s }.list(rows)
}

/// Adds the last row of each name that is no longer in use.
fn add_deleted(member: &ReplicaContext, accounting: &Accounting, list: &mut AccountingList) {
    let (mut accounts, mut users, mut qos) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    let mut associations = BTreeMap::new();
    for about in of_series(member, Series::Deletions).filter_map(|row| row.about) {
        match about {
            About::DeletedAccount(row) => _ = accounts.insert(row.name.clone(), row),
            About::DeletedUser(row) => _ = users.insert(row.name.clone(), row),
            About::DeletedQos(row) => _ = qos.insert(row.name.clone(), row),
            About::DeletedAssociation(row) => {
                associations.insert([&row.account, &row.user, &row.partition].map(String::clone), row);
            }
            About::Transaction(_) | About::NodeEvent(_) | About::ClusterEvent(_) | About::ReservedTime(_) => {}
        }
    }
    list.accounts.extend(accounts.into_values().filter(|row| !accounting.accounts.contains_key(&row.name)));
    list.users.extend(users.into_values().filter(|row| !accounting.users.contains_key(&row.name)));
    list.qos.extend(qos.into_values().filter(|row| !accounting.qos.contains_key(&row.name)));
    associations.retain(|[account, user, partition], _| accounting.association(account, user, partition).is_none());
    let info = |row: AssociationRow| AssociationInfo { row: Some(row.clone()), in_force: Some(row), deleted: true };
    list.associations.extend(associations.into_values().map(info));
}

/// What the change would do.
pub(crate) fn accounting_plan(
    member: &ReplicaContext,
    origin: &Origin,
    change: &ChangeAccounting,
) -> Result<AccountingPlan, Refusal> {
    let effects = member.local.read(|cluster| cluster.plan_accounting(origin, change));
    let effects = effects.map_err(Refusal::rejected)?;
    Ok(AccountingPlan { effects, has_other_clusters: has_other_clusters(member) })
}

fn has_other_clusters(member: &ReplicaContext) -> bool {
    member.config().is_some_and(|config| !config.conf.other_clusters().is_empty())
}
