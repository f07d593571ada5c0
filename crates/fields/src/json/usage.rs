//! The member `accounting` of associations and workload keys: one item for each resource, for a whole period.

use std::collections::BTreeMap;

use muster_proto::durable::usage_subject::Kind;
use muster_proto::wire::UsageReport;
use serde_json::{Value as Json, json};

use super::database::cell;
use super::shape::tres;
use crate::records::AccountingLine;
use crate::value::Value;

const CELL: &str = "Accounting";

/// Whose usage a sum is.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Consumer {
    /// Without a user, the account with all below it.
    Association {
        account: String,
        user: String,
    },
    Wckey {
        name: String,
        user: String,
    },
}

/// Usage is not summed by partition. So of the associations of a user in one account, the first gets all of it.
pub fn add_usage(lines: &mut [AccountingLine], report: &UsageReport, start_s: u64) {
    let mut sums = sums(report);
    for line in lines {
        let (consumer, id) = consumer_and_id(line);
        let amounts = sums.remove(&consumer).unwrap_or_default();
        let mut items = Vec::new();
        for name in &report.tres {
            let Some(seconds) = amounts.get(name) else { continue };
            let resource = tres(&report.tres, [(name.as_str(), 0)].into_iter())[0].take();
            let allocated = json!({ "seconds": seconds });
            items.push(json!({ "allocated": allocated, "id": id, "id_alt": 0, "start": start_s, "TRES": resource }));
        }
        line.cells.push((CELL, Value::Tree(items.into())));
    }
}

/// The list that [`add_usage`] has added, or an empty one.
pub(super) fn usage_of(line: &AccountingLine) -> Json {
    match line.cells.iter().find(|(title, _)| *title == CELL) {
        Some((_, Value::Tree(items))) => items.clone(),
        _ => json!([]),
    }
}

fn consumer_and_id(line: &AccountingLine) -> (Consumer, Json) {
    if let Some(association) = &line.association {
        let row = &association.row;
        return (
            Consumer::Association { account: row.account.clone(), user: row.user.clone() },
            row.association.into(),
        );
    }
    let name = cell(line, "WCKey").as_str().unwrap_or_default().to_owned();
    let user = line.user.as_ref().map(|user| user.name.clone()).unwrap_or_default();
    (Consumer::Wckey { name, user }, cell(line, "ID"))
}

/// The seconds of each resource.
fn sums(report: &UsageReport) -> BTreeMap<Consumer, BTreeMap<&String, u64>> {
    let parents = BTreeMap::from_iter(report.accounts.iter().map(|it| (&it.name, &it.parent)));
    let mut sums: BTreeMap<Consumer, BTreeMap<&String, u64>> = BTreeMap::new();
    for total in &report.totals {
        let Some(subject) = &total.subject else { continue };
        if !matches!(subject.kind(), Kind::Allocated | Kind::Unused) {
            continue;
        }
        let mut consumers = Vec::new();
        for account in std::iter::successors(Some(&subject.account), |account| parents.get(account).copied()) {
            consumers.push(Consumer::Association { account: account.clone(), user: String::new() });
        }
        // The usage of an unknown account still counts for the root.
        if !parents.contains_key(&subject.account) {
            consumers.push(Consumer::Association { account: "root".to_owned(), user: String::new() });
        }
        if !subject.user.is_empty() {
            // A star marks a key that the job has got by default.
            let name = subject.wckey.trim_start_matches('*').to_owned();
            consumers.push(Consumer::Wckey { name, user: subject.user.clone() });
            consumers.push(Consumer::Association { account: subject.account.clone(), user: subject.user.clone() });
        }
        for consumer in consumers {
            let amounts = sums.entry(consumer).or_default();
            for (name, seconds) in &total.tres_seconds {
                let sum = amounts.entry(name).or_default();
                *sum = sum.saturating_add(*seconds);
            }
        }
    }
    sums
}
