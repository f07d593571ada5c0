//! What was used in a time, for `sreport`. Reads sums of hours, days and months, never jobs.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use muster_dialect::errno;
use muster_model::accounting::{Accounting, Period, ROOT};
use muster_model::cluster::Table;
use muster_proto::durable::{UsageRow, UsageSubject, usage_subject::Kind};
use muster_proto::wire::{AccountPlace, ReportUsage, UsageReport, UsageTotal};
use muster_raft_store::ReadError;
use prost::Message;

use crate::context::ReplicaContext;
use crate::request::{Refusal, Visibility};
use crate::services::spans;

/// Sums that are read for one report: a year of 10,000 users has about 4 million in days.
const SUMS_MAX: usize = 10_000_000;
/// Rows read at once.
const CHUNK_ROWS: usize = 10_000;

/// Amounts by resource.
type Amounts = BTreeMap<String, u64>;

/// Returns the sums, and the report without them. `PrivateData=usage` leaves a user only its own usage.
pub(crate) async fn report(
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ReportUsage,
) -> Result<(impl Iterator<Item = UsageTotal>, UsageReport), Refusal> {
    let shows = |subject: &UsageSubject| {
        subject.kind() != Kind::Allocated || visibility.shows_member(&subject.account, &subject.user)
    };
    let (accounting, inventory, open_day) =
        member.local.read(|cluster| (cluster.accounting.clone(), cluster.inventory(), cluster.meta().report_day));
    let sums = sums(member, request, open_day).await?;
    let total = |(subject, tres_seconds): (Vec<u8>, _)| Some((UsageSubject::decode(&subject[..]).ok()?, tres_seconds));
    let totals = sums.into_iter().filter_map(total).filter(move |(subject, _)| shows(subject));
    let totals = totals.map(|(subject, tres_seconds)| UsageTotal { subject: Some(subject), tres_seconds });
    let mut accounts = Vec::new();
    add_accounts(&accounting, ROOT, &mut accounts);
    let tres = inventory.tracked_tres.iter().map(ToString::to_string).collect();
    Ok((totals, UsageReport { totals: Vec::new(), accounts, tres }))
}

/// By subject, in the form of keys.
async fn sums(
    member: &ReplicaContext,
    request: &ReportUsage,
    open_day: u64,
) -> Result<BTreeMap<Vec<u8>, Amounts>, Refusal> {
    let mut sums: BTreeMap<Vec<u8>, Amounts> = BTreeMap::new();
    let mut left = SUMS_MAX;
    for (from, to) in spans(request.start_s, request.end_s, open_day, &TimeZone::system()) {
        let (mut next, end) = (Some(from.prefix()), to.prefix());
        while let Some(from) = next {
            let rows = member.local.replica.rows(Table::UsageReports, &from, Some(&end), CHUNK_ROWS);
            let rows = rows.map_err(|why: ReadError| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))?;
            left = left.checked_sub(rows.len()).ok_or_else(|| Refusal::slurm(errno::ESLURM_RESULT_TOO_LARGE))?;
            next = rows.last().filter(|_| rows.len() == CHUNK_ROWS).map(|(last, _)| [&last[..], &[0]].concat());
            for (key, value) in rows {
                let own = sums.entry(Period::subject_bytes(&key).to_vec()).or_default();
                for (name, amount) in UsageRow::decode(&value[..]).unwrap_or_default().tres_seconds {
                    let sum = own.entry(name).or_default();
                    *sum = sum.saturating_add(amount);
                }
            }
            tokio::task::yield_now().await;
        }
    }
    Ok(sums)
}

fn add_accounts(accounting: &Accounting, name: &str, accounts: &mut Vec<AccountPlace>) {
    let parent = accounting.association(name, "", "").map(|it| it.row.parent.clone()).unwrap_or_default();
    accounts.push(AccountPlace { name: name.to_owned(), parent });
    accounting.accounts_below(name).for_each(|below| add_accounts(accounting, below, accounts));
}
