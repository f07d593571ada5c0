//! What was used in a time, for `sreport`. Reads sums of hours, days and months, never jobs.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_model::accounting::{Accounting, ROOT};
use muster_model::cluster::Table;
use muster_proto::durable::{UsageSubject, usage_subject::Kind};
use muster_proto::wire::{AccountPlace, ReportUsage, UsageReport, UsageTotal};
use muster_raft_store::{KeyAndValue, ReadError};

use super::usage_sums::UsageSums;
use crate::context::ReplicaContext;
use crate::request::{Refusal, Visibility, damaged_row};
use crate::services::limits::ReservedMemory;
use crate::services::spans;

/// Sums that are read for one report: a year of 10,000 users has about 4 million in days.
const SUMS_MAX: usize = 10_000_000;
/// Rows read at once.
const CHUNK_ROWS: usize = 10_000;
/// The tables with sums, and the bytes that their keys have after the subject.
const TABLES: [(Table, usize); 2] = [(Table::UsageReports, 0), (Table::ImportedReports, size_of::<u64>())];

/// Returns the sums, and the report without them. The sums are counted in `memory`.
pub(crate) async fn report<'a>(
    member: &ReplicaContext,
    visibility: &'a Visibility,
    request: &'a ReportUsage,
    memory: &mut ReservedMemory,
) -> Result<(impl Iterator<Item = UsageTotal> + use<'a>, UsageReport), Refusal> {
    let totals = sums(member, request, memory).await?.totals(|subject| group(subject, visibility, request));
    let (accounting, inventory) = member.local.read(|cluster| (cluster.accounting.clone(), cluster.inventory()));
    let mut accounts = Vec::new();
    add_accounts(&accounting, ROOT, &mut accounts);
    if *visibility != Visibility::All {
        let own = accounting.associations.values().filter(|it| visibility.shows_member(&it.row.account, &it.row.user));
        let above: BTreeSet<&str> = own.flat_map(|it| accounting.lineage(it)).map(|it| &*it.row.account).collect();
        accounts.retain(|it| it.name == ROOT || above.contains(&*it.name));
    }
    let tres = inventory.tracked_tres.iter().map(ToString::to_string).collect();
    Ok((totals, UsageReport { totals: Vec::new(), accounts, tres }))
}

/// The subject without the details that were not asked for. `None`: `PrivateData=usage` hides it.
fn group(subject: UsageSubject, visibility: &Visibility, request: &ReportUsage) -> Option<UsageSubject> {
    let is_of_member = matches!(subject.kind(), Kind::Allocated | Kind::Unused);
    (!is_of_member || visibility.shows_member(&subject.account, &subject.user)).then(|| UsageSubject {
        wckey: if request.by_wckey { subject.wckey } else { String::new() },
        qos: if request.by_qos { subject.qos } else { String::new() },
        cpus: if request.by_size { subject.cpus } else { 0 },
        ..subject
    })
}

/// Of the hours that are closed. Reservations are reported up to now, as in Slurm.
async fn sums(
    member: &ReplicaContext,
    request: &ReportUsage,
    memory: &mut ReservedMemory,
) -> Result<UsageSums, Refusal> {
    let (start_s, end_s) = (request.start_s, request.end_s);
    let (horizon, open) = member.local.read(|it| (it.report_horizon(), it.periods.reserved_use(start_s, end_s)));
    let (mut sums, mut left) = (UsageSums::default(), SUMS_MAX);
    let mut add = |table: Table, rows: Vec<KeyAndValue>, suffix: usize| {
        let mut bytes = 0;
        for (key, value) in &rows {
            let added = sums.add(&key[..key.len().saturating_sub(suffix)], value);
            bytes += added.ok_or_else(|| damaged_row(table, key))?;
        }
        memory.take(bytes)
    };
    add(Table::UsageReports, open, 0)?;
    for (from, to) in spans(start_s, end_s.min(horizon.hour_s).max(start_s), horizon.day, &muster_channel::time_zone())
    {
        for (table, suffix) in TABLES {
            let (mut next, end) = (Some(from.prefix()), to.prefix());
            while let Some(from) = next {
                let rows = member.local.replica.rows(table, &from, Some(&end), CHUNK_ROWS);
                let rows = rows.map_err(|why: ReadError| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))?;
                left = left.checked_sub(rows.len()).ok_or_else(|| Refusal::slurm(errno::ESLURM_RESULT_TOO_LARGE))?;
                next = rows.last().filter(|_| rows.len() == CHUNK_ROWS).map(|(last, _)| [&last[..], &[0]].concat());
                add(table, rows, suffix)?;
                tokio::task::yield_now().await;
            }
        }
    }
    Ok(sums)
}

fn add_accounts(accounting: &Accounting, name: &str, accounts: &mut Vec<AccountPlace>) {
    let parent = accounting.association(name, "", "").map(|it| it.row.parent.clone()).unwrap_or_default();
    accounts.push(AccountPlace { name: name.to_owned(), parent });
    accounting.accounts_below(name).for_each(|below| add_accounts(accounting, below, accounts));
}
