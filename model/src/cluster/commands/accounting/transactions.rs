//! Records who changed what. Transactions follow from the rows before and after a command, so no change is missed.

use muster_dialect::sluid::sluid;
use muster_proto::durable::{AdminLevel, ResourceRow, Series, Transaction, record_row::About};

use super::columns::{Columns, RowDescription};
use super::draft::Draft;
use super::jobs::column;
use super::resources;
use crate::accounting::{Group, Paged, RowMap};

/// The part of a change that a transaction keeps, bytes.
const INFO_BYTES_MAX: usize = 512;

type Resources = RowMap<String, ResourceRow>;

/// The records of one command.
struct Transactions {
    actor: String,
    series: Series,
    records: Vec<(Series, About)>,
}

impl Draft<'_> {
    /// A transaction for each row that has changed, and the rows that were deleted.
    pub(super) fn records(&self) -> Vec<(Series, About)> {
        let (before, after, origin) = (&self.cluster.accounting, &self.accounting, self.origin);
        let mut all = Transactions {
            actor: if origin.user_name.is_empty() { origin.uid.to_string() } else { origin.user_name.clone() },
            series: if self.level() == AdminLevel::None { Series::UserTransactions } else { Series::Transactions },
            records: Vec::new(),
        };
        all.compare(&before.qos, &after.qos, RowDescription::of_qos);
        all.compare(&before.accounts, &after.accounts, RowDescription::of_account);
        all.compare(&before.users, &after.users, RowDescription::of_user);
        all.compare(&before.associations, &after.associations, RowDescription::of_association);
        all.compare_resources(&before.resources, &after.resources);
        for row in self.resets.iter().filter_map(|group| self.describe(*group)) {
            all.add_modified(&row, "raw_usage=0".to_owned());
        }
        for (job, field) in &self.amendments {
            let (name, value) = column(field);
            let (target, info) = (format!("sluid={}", sluid(job.sluid)), format!("{name}='{value}'"));
            all.add(Transaction { action: "Modify Job".to_owned(), target, info, ..Transaction::default() });
        }
        all.records
    }

    fn describe(&self, group: Group) -> Option<RowDescription> {
        match group {
            Group::Association(id) => Some(RowDescription::of_association(self.accounting.associations.get(&id)?)),
            Group::Qos(id) => Some(RowDescription::of_qos(self.accounting.qos.values().find(|it| it.row.qos == id)?)),
            Group::QosUser(..) | Group::QosAccount(..) => None,
        }
    }
}

impl Transactions {
    fn compare<K: Clone + Paged, R>(
        &mut self,
        before: &RowMap<K, R>,
        after: &RowMap<K, R>,
        describe: fn(&R) -> RowDescription,
    ) {
        let changes = after.changes(before);
        for change in &changes {
            let Some(row) = change.after.map(describe) else { continue };
            match change.before {
                Some(old) => self.add_modified(&row, row.columns.since(&describe(old).columns)),
                None => self.add(of_row("Add", &row, row.name.clone(), row.columns.since(&Columns::default()))),
            }
        }
        for row in changes.iter().filter(|it| it.after.is_none()).filter_map(|it| it.before.map(describe)) {
            self.add(of_row("Remove", &row, row.condition.clone(), String::new()));
            self.records.push((Series::Deletions, row.deletion));
        }
    }

    fn compare_resources(&mut self, before: &Resources, after: &Resources) {
        for target in before.keys().filter(|key| !after.contains_key(*key)).chain(after.keys()) {
            let (verb, info) = match [before, after].map(|rows| rows.get(target).map(|row| resources::columns(row))) {
                [old, new] if old == new => continue,
                [None, Some(new)] => ("Add", new),
                [Some(_), Some(new)] => ("Modify", new),
                [_, None] => ("Remove", String::new()),
            };
            self.add(Transaction {
                action: format!("{verb} Resource"),
                target: target.clone(),
                info,
                ..Transaction::default()
            });
        }
    }

    fn add_modified(&mut self, row: &RowDescription, info: String) {
        if !info.is_empty() {
            self.add(of_row("Modify", row, format!("({})", row.condition), info));
        }
    }

    fn add(&mut self, transaction: Transaction) {
        let info = transaction.info[..transaction.info.floor_char_boundary(INFO_BYTES_MAX)].to_owned();
        let transaction = Transaction { actor: self.actor.clone(), info, ..transaction };
        self.records.push((self.series, About::Transaction(transaction)));
    }
}

fn of_row(verb: &str, row: &RowDescription, target: String, info: String) -> Transaction {
    let (action, account, user) = (format!("{verb} {}", row.entity), row.account.clone(), row.user.clone());
    Transaction { action, actor: String::new(), target, info, account, user }
}
