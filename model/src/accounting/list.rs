//! Accounts, users, associations and QOS, as `sacctmgr` reads them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_proto::durable::{AccountRow, AssociationRow, NameChanges, UserRow};
use muster_proto::wire::{AccountingList, AccountingPart, AssociationInfo};

use crate::accounting::{Accounting, Association, ROOT, is_of_group};

impl Accounting {
    /// `cluster`: its name. Without a `part`, it has everything.
    pub fn list(&self, cluster: String, part: Option<&AccountingPart>) -> AccountingList {
        let Some(part) = part else {
            return self.list_of(cluster, self.accounts.values(), self.users.values(), self.associations.values());
        };
        let lower = |names: &[String]| names.iter().map(|name| name.to_lowercase()).collect::<BTreeSet<_>>();
        let (users, accounts) = (lower(&part.users), lower(&part.accounts));
        let associations = self.associations_of(&users, &accounts, part.with_members);
        let rows = || associations.values().map(|it| &it.row);
        let accounts: BTreeSet<&String> = rows().map(|row| &row.account).chain(&accounts).collect();
        let users: BTreeSet<&String> = rows().map(|row| &row.user).chain(&users).collect();
        let accounts = accounts.into_iter().filter_map(|name| self.accounts.get(name));
        let users = users.into_iter().filter_map(|name| self.users.get(name));
        self.list_of(cluster, accounts, users, associations.values().copied())
    }

    /// By id, with those above them.
    fn associations_of(
        &self,
        users: &BTreeSet<String>,
        accounts: &BTreeSet<String>,
        with_members: bool,
    ) -> BTreeMap<u32, &Arc<Association>> {
        let names = || accounts.iter().map(String::as_str);
        let mut named: Vec<_> = names().chain([ROOT]).filter_map(|name| self.association(name, "", "")).collect();
        named.extend(self.of_users(users));
        if with_members {
            named.extend(self.with_accounts_below(names()).iter().flat_map(|account| self.members(account)));
        }
        named.into_iter().flat_map(|it| self.lineage(it)).map(|it| (it.row.association, it)).collect()
    }

    fn list_of<'a>(
        &self,
        cluster: String,
        accounts: impl Iterator<Item = &'a Arc<AccountRow>>,
        users: impl Iterator<Item = &'a Arc<UserRow>>,
        associations: impl Iterator<Item = &'a Arc<Association>>,
    ) -> AccountingList {
        let info = |it: &Arc<Association>| AssociationInfo {
            row: Some(it.row.clone()),
            in_force: Some(in_force(self, it)),
            deleted: false,
        };
        let accounts: Vec<AccountRow> = accounts.map(|row| (**row).clone()).collect();
        let has_none = |name: &&String| self.association(name, "", "").is_none();
        AccountingList {
            accounts_without_association: accounts.iter().map(|row| &row.name).filter(has_none).cloned().collect(),
            resources: self.resources.values().map(|row| (**row).clone()).collect(),
            uses: Vec::new(),
            has_other_clusters: false,
            accounts,
            users: users.map(|row| (**row).clone()).collect(),
            associations: associations.map(info).collect(),
            qos: self.qos.values().map(|qos| qos.row.clone()).collect(),
            cluster,
        }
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
