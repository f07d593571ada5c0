//! All accounts, users, associations and QOS, as `sacctmgr` reads them.

use std::sync::Arc;

use muster_proto::durable::{AssociationRow, NameChanges};
use muster_proto::wire::{AccountingList, AssociationInfo};

use crate::accounting::{Accounting, Association, is_of_group};

impl Accounting {
    /// See the module. `cluster`: its name.
    pub fn list(&self, cluster: String) -> AccountingList {
        let info = |it: &Arc<Association>| AssociationInfo {
            row: Some(it.row.clone()),
            in_force: Some(in_force(self, it)),
            deleted: false,
        };
        let has_none = |name: &&String| self.association(name, "", "").is_none();
        AccountingList {
            accounts_without_association: self.accounts.keys().filter(has_none).cloned().collect(),
            resources: self.resources.values().map(|row| (**row).clone()).collect(),
            uses: Vec::new(),
            has_other_clusters: false,
            accounts: self.accounts.values().map(|row| (**row).clone()).collect(),
            users: self.users.values().map(|row| (**row).clone()).collect(),
            associations: self.associations.values().map(info).collect(),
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
