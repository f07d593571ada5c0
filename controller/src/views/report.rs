//! What was used in a time, for `sreport`. Reads sums of hours, days and months, never jobs.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_model::accounting::Accounting;
use muster_model::cluster::Table;
use muster_proto::durable::{Series, UsageSubject, usage_subject::Kind};
use muster_proto::wire::{AccountPlace, ReportUsage, UsageReport, UsageTotal};
use muster_raft_store::{KeyAndValue, ReadError};

use super::account_places::AccountPlaces;
use super::records::selected;
use super::usage_sums::UsageSums;
use crate::context::ReplicaContext;
use crate::request::{Refusal, Visibility, damaged_row};
use crate::services::limits::ReservedMemory;
use crate::services::spans;

/// Rows read at once.
const CHUNK_ROWS: usize = 10_000;
/// The tables with sums, and the bytes that their keys have after the subject.
const TABLES: [(Table, usize); 2] = [(Table::UsageReports, 0), (Table::ImportedReports, size_of::<u64>())];

/// Returns the sums, and the report without them. The sums are counted in `memory`.
pub(crate) async fn report(
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ReportUsage,
    memory: &mut ReservedMemory,
) -> Result<(impl Iterator<Item = UsageTotal> + use<>, UsageReport), Refusal> {
    let (accounting, inventory) = member.local.read(|cluster| (cluster.accounting.clone(), cluster.inventory()));
    let places = AccountPlaces::read(member, &accounting);
    let reservations = selected(member, Series::Reservations, |row| Some(row.record)).collect();
    let grouping = Grouping { request, visibility, places: &places, reservations };
    let sums = sums(member, &grouping, memory).await?;
    let accounts = match visibility {
        Visibility::All => places.all(),
        Visibility::Own(_) => visible_accounts(&places, visibility, &accounting, &sums),
    };
    let tres = inventory.tracked_tres.iter().map(ToString::to_string).collect();
    Ok((sums.totals(), UsageReport { totals: Vec::new(), accounts, tres }))
}

/// Returns the accounts that the caller coordinates, belongs to or has usage in, and the accounts above these.
fn visible_accounts(
    places: &AccountPlaces,
    visibility: &Visibility,
    accounting: &Accounting,
    sums: &UsageSums,
) -> Vec<AccountPlace> {
    let mut own: BTreeSet<String> = sums.subjects().map(|it| it.account).collect();
    for association in accounting.associations.values() {
        if visibility.shows_member(&association.row.account, &association.row.user) {
            own.insert(association.row.account.clone());
        }
    }
    places.leading_to(|account| own.contains(account) || places.shows(visibility, account, ""))
}

/// Decides to which sum of the answer a stored row belongs.
struct Grouping<'a> {
    request: &'a ReportUsage,
    visibility: &'a Visibility,
    places: &'a AccountPlaces,
    /// The records of reservations that are still kept. No report can show the others, so they share one sum.
    reservations: BTreeSet<u64>,
}

impl Grouping<'_> {
    /// Removes the details that were not asked for. Returns `false` if `PrivateData=usage` hides the subject.
    fn reduce(&self, subject: &mut UsageSubject) -> bool {
        if !self.request.by_wckey {
            subject.wckey.clear();
        }
        if !self.request.by_qos {
            subject.qos.clear();
        }
        if !self.request.by_size {
            subject.cpus = 0;
        }
        if !self.reservations.contains(&subject.record) {
            subject.record = 0;
        }
        let is_of_member = matches!(subject.kind(), Kind::Allocated | Kind::Unused);
        !is_of_member || self.places.shows(self.visibility, &subject.account, &subject.user)
    }
}

/// Of the hours that are closed. Reservations are reported up to now, as in Slurm.
async fn sums(
    member: &ReplicaContext,
    grouping: &Grouping<'_>,
    memory: &mut ReservedMemory,
) -> Result<UsageSums, Refusal> {
    let (start_s, end_s) = (grouping.request.start_s, grouping.request.end_s);
    let (horizon, open) = member.local.read(|it| (it.report_horizon(), it.periods.reserved_use(start_s, end_s)));
    let mut sums = UsageSums::default();
    let mut add = |table: Table, rows: Vec<KeyAndValue>, suffix: usize| {
        let mut bytes = 0;
        for (key, value) in &rows {
            let added = sums.add(&key[..key.len().saturating_sub(suffix)], value, |subject| grouping.reduce(subject));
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
                next = rows.last().filter(|_| rows.len() == CHUNK_ROWS).map(|(last, _)| [&last[..], &[0]].concat());
                add(table, rows, suffix)?;
                tokio::task::yield_now().await;
            }
        }
    }
    Ok(sums)
}
