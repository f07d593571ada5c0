//! Stores accounts, users, associations, QOS and licenses of servers. In memory they are shared with the scheduler.

use std::sync::Arc;

use muster_proto::durable::{AccountRow, AdminLevel, AssociationRow, Limit, QosRow, ResourceRow, UsageRow, UserRow};
use prost::Message;

use crate::accounting::{Accounting, Association, Group, NORMAL_QOS, Paged, Qos, ROOT, RowMap, Usage};
use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::changes::{Row, Table};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::rows::RowKey;
use crate::policy::limit_in_force::is_time;

impl Cluster {
    /// Takes over a changed copy, and stores what is different in it.
    pub(crate) fn replace_accounting(&mut self, after: Accounting) {
        let before = std::mem::replace(&mut self.accounting, Arc::new(after));
        self.account_priorities.take();
        let after = &self.accounting;
        if after
            .associations
            .changes(&before.associations)
            .iter()
            .any(|row| row.alters(|it| (it.place(), it.row.shares)))
        {
            self.fair_shares.take();
        }
        if may_alter_time_limits(&before, after) {
            self.time_limits = Arc::default();
        }
        if self.loads.are_grouped_anew(&before, after) {
            self.loads.regroup(after);
        }
        touch(Table::Accounts, &before.accounts, &after.accounts, &mut self.changed);
        touch(Table::Users, &before.users, &after.users, &mut self.changed);
        touch(Table::Associations, &before.associations, &after.associations, &mut self.changed);
        touch(Table::Qos, &before.qos, &after.qos, &mut self.changed);
        touch(Table::Resources, &before.resources, &after.resources, &mut self.changed);
        if before.server_licenses() != after.server_licenses() {
            self.forget_inventory();
        }
    }

    /// Creates what every site has: the account and the user `root`, and the QOS `normal`.
    pub(crate) fn make_first_accounts(&mut self) {
        // It has only the QOS of partitions so far.
        let mut first = (*self.accounting).clone();
        first.put_account(AccountRow {
            name: ROOT.to_owned(),
            description: "default root account".to_owned(),
            organization: ROOT.to_owned(),
            coordinators: Vec::new(),
        });
        first.put_user(UserRow {
            name: ROOT.to_owned(),
            default_account: ROOT.to_owned(),
            admin_level: AdminLevel::Administrator.into(),
            ..UserRow::default()
        });
        let (name, description) = (NORMAL_QOS.to_owned(), "Normal QOS default".to_owned());
        first.put_qos(QosRow { qos: 1, name, description, ..QosRow::default() });
        for (association, user) in [(1, ""), (2, ROOT)] {
            let (account, user, shares) = (ROOT.to_owned(), user.to_owned(), 1);
            first.put_association(AssociationRow { association, account, user, shares, ..AssociationRow::default() });
        }
        (self.meta.next_association, self.meta.next_qos) = (3, 2);
        self.replace_accounting(first);
    }

    pub(super) fn encode_accounting(&self, table: Table, key: &[u8]) -> Option<Vec<u8>> {
        let name = || String::parse(key);
        match table {
            Table::Accounts => Some(self.accounting.accounts.get(&name()?)?.encode_to_vec()),
            Table::Users => Some(self.accounting.users.get(&name()?)?.encode_to_vec()),
            Table::Qos => Some(self.accounting.qos.get(&name()?)?.row.encode_to_vec()),
            Table::Resources => Some(self.accounting.resources.get(&name()?)?.encode_to_vec()),
            _ => Some(self.accounting.associations.get(&u32::parse(key)?)?.row.encode_to_vec()),
        }
    }

    pub(super) fn load_accounting(&mut self, table: Table, value: &[u8]) -> Result<(), String> {
        let accounting = Arc::make_mut(&mut self.accounting);
        let loaded = match table {
            Table::Accounts => AccountRow::decode(value).map(|row| accounting.put_account(row)),
            Table::Users => UserRow::decode(value).map(|row| accounting.put_user(row)),
            Table::Qos => QosRow::decode(value).map(|row| accounting.put_qos(row)),
            Table::Resources => ResourceRow::decode(value).map(|row| accounting.put_resource(row)),
            _ => AssociationRow::decode(value).map(|row| accounting.put_association(row)),
        };
        loaded.map_err(|error| error.to_string())
    }

    pub(super) fn stored_accounting(&self) -> impl Iterator<Item = Row> {
        let row = |table, key, value| Row { table, key, value: Some(value) };
        let it = &self.accounting;
        let accounts = it.accounts.iter().map(move |(key, it)| row(Table::Accounts, key.bytes(), it.encode_to_vec()));
        let users = it.users.iter().map(move |(key, it)| row(Table::Users, key.bytes(), it.encode_to_vec()));
        let associations = it.associations.iter();
        let associations =
            associations.map(move |(key, it)| row(Table::Associations, key.bytes(), it.row.encode_to_vec()));
        let qos = it.qos.iter().map(move |(key, it)| row(Table::Qos, key.bytes(), it.row.encode_to_vec()));
        let resources =
            it.resources.iter().map(move |(key, it)| row(Table::Resources, key.bytes(), it.encode_to_vec()));
        accounts.chain(users).chain(associations).chain(qos).chain(resources)
    }
}

impl Cluster {
    /// Changes the usage of a group, and stores it.
    pub(crate) fn edit_usage(&mut self, group: Group, change: impl FnOnce(&mut Usage)) {
        let Some(key) = usage_key(group) else { return };
        let usage = self.usages.0.entry(group).or_default();
        let before = usage.clone();
        change(usage);
        if *usage != before {
            self.changed.touch(Table::Usages, key);
        }
        if *usage == Usage::default() {
            self.usages.0.remove(&group);
        }
    }

    pub(super) fn encode_usage(&self, key: &[u8]) -> Option<Vec<u8>> {
        Some(self.usages.0.get(&usage_group(key)?)?.row().encode_to_vec())
    }

    pub(super) fn load_usage(&mut self, key: &[u8], value: &[u8]) -> Result<(), String> {
        let row = UsageRow::decode(value).map_err(|error| error.to_string())?;
        self.usages.0.insert(usage_group(key).ok_or("key")?, Usage::of(&row));
        Ok(())
    }

    pub(super) fn stored_usages(&self) -> impl Iterator<Item = Row> {
        let row = |(group, usage): (&Group, &Usage)| {
            let (table, value) = (Table::Usages, Some(usage.row().encode_to_vec()));
            Some(Row { table, key: usage_key(*group)?, value })
        };
        self.usages.0.iter().filter_map(row)
    }
}

/// Whether waiting jobs may get other time limits, or other flags of their QOS.
fn may_alter_time_limits(before: &Accounting, after: &Accounting) -> bool {
    let times = |all: &[Limit]| all.iter().filter(|limit| is_time(limit.kind())).cloned().collect();
    let of_association = |it: &Association| AssociationRow { limits: times(&it.row.limits), ..it.row.clone() };
    let of_qos = |it: &Qos| QosRow { limits: times(&it.row.limits), ..it.row.clone() };
    after.associations.changes(&before.associations).iter().any(|row| row.alters(of_association))
        || after.qos.changes(&before.qos).iter().any(|row| row.alters(of_qos))
}

/// Only associations and QOS have stored usage.
fn usage_key(group: Group) -> Option<Vec<u8>> {
    let (kind, id) = match group {
        Group::Association(id) => (1, id),
        Group::Qos(id) => (2, id),
        Group::QosUser(..) | Group::QosAccount(..) => return None,
    };
    Some([&[kind][..], &id.to_be_bytes()].concat())
}

fn usage_group(key: &[u8]) -> Option<Group> {
    let (kind, id) = key.split_first()?;
    let id = u32::parse(id)?;
    match kind {
        1 => Some(Group::Association(id)),
        2 => Some(Group::Qos(id)),
        _ => None,
    }
}

/// Notes the rows that are not shared by both versions.
fn touch<K: RowKey + Paged + Clone, R>(
    table: Table,
    before: &RowMap<K, R>,
    after: &RowMap<K, R>,
    changed: &mut ChangedRows,
) {
    after.changes(before).iter().for_each(|row| changed.touch(table, row.key.bytes()));
}
