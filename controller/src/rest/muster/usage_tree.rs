//! The usage of each account and of its users in one period, as `sreport cluster AccountUtilizationByUser` counts it.

use std::collections::BTreeMap;

use muster_fields::Problem;
use muster_fields::own::AccountTree;
use muster_proto::durable::usage_subject::Kind;
use muster_proto::wire::UsageReport;
use schemars::JsonSchema;
use serde::Serialize;

use super::accounts::report;
use crate::rest::answer::Answer;
use crate::rest::call::RestCall;
use crate::rest::query::{account_names, number, wrong};

/// The period without `since`.
const PERIOD_S: u64 = 30 * 86_400;

/// Only hours that are over count.
#[derive(Serialize, JsonSchema)]
pub(super) struct UsageTree {
    tres: String,
    /// The values that the parameter `tres` can have.
    tracked_tres: Vec<String>,
    since_s: u64,
    until_s: u64,
    /// The accounts that were asked for.
    accounts: Vec<String>,
    /// Each account with usage is followed by its users, and then by the accounts below it.
    rows: Vec<UsageRow>,
}

/// An account with all accounts below it, or a user in one account.
#[derive(Debug, PartialEq, Serialize, JsonSchema)]
struct UsageRow {
    account: String,
    user: Option<String>,
    /// The number of accounts above it.
    depth: usize,
    /// The amount of the resource times seconds.
    used_s: u64,
}

pub(super) async fn tree(call: &mut RestCall) -> Result<Answer, Problem> {
    let tres = call.whole_parameters("tres").last().unwrap_or("cpu").to_owned();
    let until_s = number::<u32>(call, "until")?.map_or(call.now_ms() / 1_000, u64::from);
    let since_s = number::<u32>(call, "since")?.map_or(until_s.saturating_sub(PERIOD_S), u64::from);
    if since_s >= until_s {
        return Err(wrong("since", "Expected a time before \"until\""));
    }
    let report = report(call, since_s, until_s, &tres).await?;
    let (accounts, tree) = (account_names(call), AccountTree::of(&report.accounts));
    let mut rows = rows(&report, &tres);
    rows.retain(|row| accounts.is_empty() || tree.is_within(&row.account, &accounts));
    Ok(Answer::own(&UsageTree { tres, tracked_tres: report.tres, since_s, until_s, accounts, rows }))
}

fn rows(report: &UsageReport, tres: &str) -> Vec<UsageRow> {
    let tree = AccountTree::of(&report.accounts);
    // A key is the path from the root. The empty name sorts users before the accounts below.
    let mut sums: BTreeMap<Vec<&str>, u64> = BTreeMap::new();
    for total in &report.totals {
        let subject = total.subject.as_ref().filter(|it| matches!(it.kind(), Kind::Allocated | Kind::Unused));
        let Some((subject, seconds)) = subject.zip(total.tres_seconds.get(tres)) else { continue };
        let mut path: Vec<&str> = tree.lineage(&subject.account).collect();
        path.reverse();
        let of_user = (!subject.user.is_empty()).then(|| [&path[..], &["", &subject.user]].concat());
        for key in (1..=path.len()).map(|length| path[..length].to_vec()).chain(of_user) {
            let sum = sums.entry(key).or_default();
            *sum = sum.saturating_add(*seconds);
        }
    }
    let row = |(key, used_s): (Vec<&str>, u64)| match key[..] {
        [ref above @ .., account, "", user] => {
            UsageRow { account: account.to_owned(), user: Some(user.to_owned()), depth: above.len() + 1, used_s }
        }
        _ => UsageRow { account: key[key.len() - 1].to_owned(), user: None, depth: key.len() - 1, used_s },
    };
    sums.into_iter().filter(|(_, used_s)| *used_s != 0).map(row).collect()
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::UsageSubject;
    use muster_proto::wire::{AccountPlace, UsageTotal};

    use super::*;

    #[test]
    fn an_account_includes_the_accounts_below_it() {
        let place = |(name, parent): (&str, &str)| AccountPlace { name: name.to_owned(), parent: parent.to_owned() };
        let total = |(account, user, seconds): (&str, &str, u64)| {
            let kind = Kind::Allocated.into();
            let subject =
                UsageSubject { kind, account: account.to_owned(), user: user.to_owned(), ..Default::default() };
            UsageTotal { subject: Some(subject), tres_seconds: [("cpu".to_owned(), seconds)].into() }
        };
        let report = UsageReport {
            accounts: [("root", ""), ("physics", "root"), ("lattice", "physics")].map(place).into(),
            totals: [("lattice", "bob", 30), ("physics", "zoe", 5), ("lattice", "bob", 10)].map(total).into(),
            tres: Vec::new(),
        };
        let text = |it: UsageRow| format!("{} {} {} {}", it.depth, it.account, it.user.unwrap_or_default(), it.used_s);
        let lines: Vec<String> = rows(&report, "cpu").into_iter().map(text).collect();
        assert_eq!(lines, ["0 root  45", "1 physics  45", "2 physics zoe 5", "2 lattice  40", "3 lattice bob 40"]);
    }
}
