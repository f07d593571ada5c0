//! Accounts, users, associations and QOS, as `sacctmgr` shows them.

use std::sync::Arc;

use muster_model::accounting::{Accounting, Association, is_of_group};
use muster_proto::durable::{AssociationRow, ChangeAccounting, NameChanges, Origin};
use muster_proto::wire::{AccountingList, AccountingPlan, AssociationInfo};

use crate::context::ReplicaContext;
use crate::request::{Caller, Refusal};

/// What the caller may see. A coordinator sees the associations of other users, but not these users themselves.
pub(crate) fn accounting(member: &ReplicaContext, caller: &Caller) -> AccountingList {
    let (accounting, cluster) = member.local.read(|it| (it.accounting.clone(), it.meta().cluster_name.clone()));
    let info = |it: &Arc<Association>| AssociationInfo {
        row: Some(it.row.clone()),
        in_force: Some(in_force(&accounting, it)),
    };
    let mut list = AccountingList {
        accounts: accounting.accounts.values().map(|row| (**row).clone()).collect(),
        users: accounting.users.values().map(|row| (**row).clone()).collect(),
        associations: accounting.associations.values().map(info).collect(),
        qos: accounting.qos.values().map(|qos| qos.row.clone()).collect(),
        cluster,
    };
    let [of_accounts, of_users] = ["accounts", "users"].map(|subject| member.visibility(caller, subject));
    list.accounts.retain(|row| of_accounts.shows_member(&row.name, ""));
    list.users.retain(|row| of_users.shows_member("", &row.name));
    list.associations.retain(|it| it.row.as_ref().is_some_and(|row| of_users.shows_member(&row.account, &row.user)));
    list
}

/// What the change would do.
pub(crate) fn accounting_plan(
    member: &ReplicaContext,
    origin: &Origin,
    change: &ChangeAccounting,
) -> Result<AccountingPlan, Refusal> {
    let effects = member.local.read(|cluster| cluster.plan_accounting(origin, change));
    effects.map(|effects| AccountingPlan { effects }).map_err(Refusal::rejected)
}

/// The association with what it inherits.
fn in_force(accounting: &Accounting, association: &Arc<Association>) -> AssociationRow {
    let lineage = || accounting.lineage(association).map(|it| &it.row);
    let mut limits = association.row.limits.clone();
    for limit in lineage().skip(1).flat_map(|row| &row.limits).filter(|limit| !is_of_group(limit.kind())) {
        if !limits.iter().any(|own| (own.kind, &own.tres) == (limit.kind, &limit.tres)) {
            limits.push(limit.clone());
        }
    }
    let qos = accounting.allowed_qos(association).iter().map(|qos| qos.row.name.clone()).collect();
    AssociationRow {
        priority: lineage().map(|row| row.priority).find(|priority| *priority != 0).unwrap_or(0),
        qos: Some(NameChanges { replace: true, add: qos, remove: Vec::new() }),
        default_qos: accounting.default_qos(association).unwrap_or_default().to_owned(),
        limits,
        ..association.row.clone()
    }
}
