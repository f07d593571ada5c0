//! Accounts, users, associations and QOS, as `sacctmgr` shows them.

use std::sync::Arc;

use muster_model::accounting::{Accounting, Association, is_of_group};
use muster_proto::durable::{AccountRow, AdminLevel, AssociationRow, ChangeAccounting, NameChanges, Origin, UserRow};
use muster_proto::wire::{AccountingList, AccountingPlan, AssociationInfo};

use crate::context::ReplicaContext;
use crate::request::{Caller, Refusal, Visibility};

/// What the caller may see. `user`: the caller's name.
pub(crate) fn accounting(member: &ReplicaContext, caller: &Caller, user: &str) -> AccountingList {
    let (accounting, cluster) = member.local.read(|it| (it.accounting.clone(), it.meta().cluster_name.clone()));
    let view = AccountingView {
        user,
        sees_all: caller.admin || accounting.admin_level(user) >= AdminLevel::Operator,
        hides_accounts: member.visibility(caller, "accounts") != Visibility::All,
        hides_users: member.visibility(caller, "users") != Visibility::All,
        accounting: &accounting,
    };
    AccountingList {
        accounts: accounting
            .accounts
            .values()
            .filter(|row| view.shows_account(row))
            .map(|row| (**row).clone())
            .collect(),
        users: accounting.users.values().filter(|row| view.shows_user(row)).map(|row| (**row).clone()).collect(),
        associations: view.associations(),
        qos: accounting.qos.values().map(|qos| qos.row.clone()).collect(),
        cluster,
    }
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

/// The accounts as one caller may see them. `PrivateData` hides records of others, but not from operators, and not from
/// the coordinators of an account.
struct AccountingView<'a> {
    accounting: &'a Accounting,
    user: &'a str,
    sees_all: bool,
    hides_accounts: bool,
    hides_users: bool,
}

impl AccountingView<'_> {
    fn shows_account(&self, row: &AccountRow) -> bool {
        self.sees_all || !self.hides_accounts || self.accounting.is_coordinator(self.user, &row.name)
    }

    fn shows_user(&self, row: &UserRow) -> bool {
        self.sees_all || !self.hides_users || row.name == self.user
    }

    fn shows_association(&self, row: &AssociationRow) -> bool {
        let is_own = row.user == self.user || self.accounting.is_coordinator(self.user, &row.account);
        self.sees_all || !self.hides_users || is_own
    }

    fn associations(&self) -> Vec<AssociationInfo> {
        let shown = self.accounting.associations.values().filter(|it| self.shows_association(&it.row));
        let info = |it: &Arc<Association>| AssociationInfo {
            row: Some(it.row.clone()),
            in_force: Some(in_force(self.accounting, it)),
        };
        shown.map(info).collect()
    }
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
