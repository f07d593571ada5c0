//! Associations, QOS and shares, the limits of a user, and the usage of accounts over time.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::own::{AccountTree, AssociationRows, LimitSources, QosRows, ShareRows, UserLimit};
use muster_proto::durable::usage_subject::Kind;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{
    AccountingList, AccountingPart, ListAccounting, ListPartitions, ListShares, ReportUsage, UsageReport,
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::query::{names, number, wrong};
use crate::services::period_starts;

/// Hours or days in an answer without `since`.
const PERIODS: u64 = 30;
/// Hours or days of usage in one answer. Each is a request to the cluster.
const PERIODS_MAX: usize = 100;

/// The limits of a user's associations, of the accounts above them, and of the QOS of the user and of the partitions.
#[derive(Serialize, JsonSchema)]
pub(super) struct UserLimits {
    user: String,
    limits: Vec<UserLimit>,
}

/// Usage as sreport counts it: that of jobs and of idle reservations, in the hours that are over.
#[derive(Serialize, JsonSchema)]
pub(super) struct UsageOverTime {
    tres: String,
    /// The values that the parameter `tres` can have.
    tracked_tres: Vec<String>,
    /// The beginning of each period, seconds since the epoch. Days are those of the controller's time zone.
    starts_s: Vec<u64>,
    /// The end of the last period.
    end_s: u64,
    /// Only accounts with usage, the largest first.
    accounts: Vec<AccountUsage>,
}

/// The amount of the resource times seconds, without the accounts below.
#[derive(Serialize, JsonSchema)]
struct AccountUsage {
    account: String,
    parent: Option<String>,
    /// The account, its parent, and so on up to the root.
    lineage: Vec<String>,
    total_s: u64,
    /// One number for each period.
    used_s: Vec<u64>,
}

pub(super) async fn associations(call: &mut RestCall) -> Result<Answer, Problem> {
    let list = accounting(call, false, None).await?;
    call.in_background(move || Answer::own(&AssociationRows::from(list))).await
}

pub(super) async fn qos(call: &mut RestCall) -> Result<Answer, Problem> {
    Ok(Answer::own(&QosRows::from(accounting(call, false, Some(AccountingPart::default())).await?)))
}

pub(super) async fn shares(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = ListShares { users: names(call, "users"), ..ListShares::default() };
    let Reply::Shares(list) = call.ask(Body::ListShares(question), "Unable to query shares").await? else {
        return Err(unexpected());
    };
    call.in_background(move || Answer::own(&ShareRows::from(list))).await
}

async fn accounting(call: &RestCall, with_use: bool, part: Option<AccountingPart>) -> Result<AccountingList, Problem> {
    let question = ListAccounting { with_deleted: false, with_use, part };
    match call.ask(Body::ListAccounting(question), "Unable to query limits").await? {
        Reply::Accounting(list) => Ok(list),
        _ => Err(unexpected()),
    }
}

pub(super) async fn limits(call: &mut RestCall) -> Result<Answer, Problem> {
    let user = call.whole_parameters("user").last().filter(|name| !name.is_empty()).unwrap_or(&call.user);
    let part = AccountingPart { users: vec![user.to_owned()], ..AccountingPart::default() };
    let (list, failed) = (accounting(call, true, Some(part)).await?, "Unable to query limits");
    let partitions = match call.ask(Body::ListPartitions(ListPartitions::default()), failed).await {
        Ok(Reply::Partitions(list)) => list.partitions,
        Err(private) if private.error == errno::ESLURM_ACCESS_DENIED => Vec::new(),
        other => return Err(other.err().unwrap_or_else(unexpected)),
    };
    let config = call.controller.member().and_then(|member| member.config());
    let is_private = config.is_none_or(|it| it.conf.private_data.iter().any(|word| word == "usage"));
    let sources =
        LimitSources { user, list: &list, partitions: &partitions, private_to: is_private.then_some(&call.user) };
    Ok(Answer::own(&UserLimits { user: user.to_owned(), limits: sources.limits() }))
}

pub(super) async fn usage(call: &mut RestCall) -> Result<Answer, Problem> {
    let tres = call.whole_parameters("tres").last().unwrap_or("cpu").to_owned();
    let (wanted, (starts_s, end_s)) = (BTreeSet::from_iter(call.parameters("accounts")), periods(call)?);
    let (mut series, mut last) = (BTreeMap::new(), UsageReport::default());
    for (at, start_s) in starts_s.iter().enumerate() {
        last = report(call, *start_s, starts_s.get(at + 1).copied().unwrap_or(end_s), &tres).await?;
        for (account, seconds) in amounts(&last, &tres).filter(|(name, _)| wanted.is_empty() || wanted.contains(name)) {
            let sums = series.entry(account.to_owned()).or_insert_with(|| vec![0; starts_s.len()]);
            sums[at] = seconds.saturating_add(sums[at]);
        }
    }
    let accounts = largest_first(series, &last);
    Ok(Answer::own(&UsageOverTime { tres, tracked_tres: last.tres, starts_s, end_s, accounts }))
}

/// The starts of the whole periods that cover the time from `since` to `until`, and the end of the last one.
fn periods(call: &RestCall) -> Result<(Vec<u64>, u64), Problem> {
    // A week is seven days from the first one on.
    let (are_days, units) = match call.whole_parameters("period").last() {
        None | Some("day") => (true, 1),
        Some("week") => (true, 7),
        Some("hour") => (false, 1),
        Some(_) => return Err(wrong("period", "Expected hour, day or week")),
    };
    let length_s = units as u64 * if are_days { 86_400 } else { 3_600 };
    let until_s = number::<u32>(call, "until")?.map_or(call.now_ms() / 1_000, u64::from);
    let since_s = number::<u32>(call, "since")?.map_or(until_s.saturating_sub((PERIODS - 1) * length_s + 1), u64::from);
    let mut starts_s: Vec<u64> =
        period_starts(since_s, are_days, &muster_channel::time_zone()).take(PERIODS_MAX * units + 1).collect();
    let count = starts_s.iter().position(|start_s| *start_s >= until_s).filter(|_| since_s < until_s);
    let count = count.ok_or_else(|| wrong("since", format!("Expected 1 to {PERIODS_MAX} periods before \"until\"")))?;
    let end_s = starts_s[count];
    starts_s.truncate(count);
    Ok((starts_s.into_iter().step_by(units).collect(), end_s))
}

pub(super) async fn report(call: &RestCall, start_s: u64, end_s: u64, tres: &String) -> Result<UsageReport, Problem> {
    let question = ReportUsage { start_s, end_s, ..ReportUsage::default() };
    match call.ask(Body::ReportUsage(question), "Unable to query usage").await? {
        Reply::UsageReport(report) if report.tres.contains(tres) => Ok(report),
        Reply::UsageReport(report) => Err(wrong("tres", format!("Expected one of {}", report.tres.join(", ")))),
        _ => Err(unexpected()),
    }
}

pub(super) async fn account_tree(call: &RestCall) -> Result<AccountTree, Problem> {
    match call.ask(Body::ReportUsage(AccountTree::question()), "Unable to query accounts").await? {
        Reply::UsageReport(report) => Ok(AccountTree::of(&report.accounts)),
        _ => Err(unexpected()),
    }
}

/// The account and the seconds of each sum that has this resource.
fn amounts<'a>(report: &'a UsageReport, tres: &str) -> impl Iterator<Item = (&'a str, u64)> {
    report.totals.iter().filter_map(move |total| {
        let subject = total.subject.as_ref().filter(|it| matches!(it.kind(), Kind::Allocated | Kind::Unused))?;
        Some((subject.account.as_str(), *total.tres_seconds.get(tres)?))
    })
}

fn largest_first(series: BTreeMap<String, Vec<u64>>, report: &UsageReport) -> Vec<AccountUsage> {
    let tree = AccountTree::of(&report.accounts);
    let usage = |(account, used_s): (String, Vec<u64>)| {
        let lineage: Vec<String> = tree.lineage(&account).map(str::to_owned).collect();
        let total_s = used_s.iter().copied().fold(0, u64::saturating_add);
        AccountUsage { account, parent: lineage.get(1).cloned(), lineage, total_s, used_s }
    };
    let mut accounts: Vec<_> = series.into_iter().map(usage).collect();
    accounts.sort_by_key(|it| Reverse(it.total_s));
    accounts
}
