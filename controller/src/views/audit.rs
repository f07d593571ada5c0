//! `muster audit`: merges the series of the audit, the newest entry first.

use std::ops::Range;

use muster_dialect::errno;
use muster_model::cluster::tables::audit::AuditSeries;
use muster_model::resources::array;
use muster_proto::durable::AuditRow;
use muster_proto::wire::{AuditList, ListAudit};
use muster_raft_store::ReadError;

use crate::request::Refusal;
use crate::state::LocalReplica;

/// Entries of the audit in one answer. The command asks again for more.
const ROWS_MAX: usize = 1_000;
/// Entries of the audit that one request examines.
const EXAMINED_MAX: usize = 100_000;
/// Entries that are read from the disk at once.
const PART_ROWS: u64 = 512;

/// `only`: the caller sees no entries of others.
pub(crate) async fn audit(local: &LocalReplica, only: Option<u32>, request: &ListAudit) -> Result<AuditList, Refusal> {
    search(local, only, request).await.map_err(|why| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))
}

async fn search(local: &LocalReplica, only: Option<u32>, request: &ListAudit) -> Result<AuditList, ReadError> {
    let readers = AuditSeries::ALL.into_iter().map(|series| Reader::open(local, series, request));
    let mut readers = readers.collect::<Result<Vec<_>, _>>()?;
    let (mut list, most) = (AuditList::default(), (request.max_rows as usize).clamp(1, ROWS_MAX));
    for examined in 1..=EXAMINED_MAX {
        let Some(row) = newest(&mut readers)?.filter(|row| row.time_ms >= request.start_ms) else {
            return Ok(AuditList { continue_before: 0, ..list });
        };
        if matches(&row, only, request) {
            if list.entries.len() == most {
                return Ok(AuditList { continue_before: row.number + 1, ..list });
            }
            list.entries.push(row.clone());
        }
        list.continue_before = row.number;
        if examined.is_multiple_of(PART_ROWS as usize) {
            tokio::task::yield_now().await;
        }
    }
    Ok(list)
}

/// The lists of the request are sorted.
fn matches(row: &AuditRow, only: Option<u32>, request: &ListAudit) -> bool {
    let is_named = row.uid().is_some_and(|uid| request.users.binary_search(&uid).is_ok());
    (only.is_none() || only == row.uid())
        && row.is_among(&request.kinds)
        && (request.users.is_empty() || is_named)
        && (request.jobs.is_empty() || request.jobs.iter().any(|id| array::contains(&row.jobs, *id)))
}

fn newest(readers: &mut [Reader<'_>]) -> Result<Option<AuditRow>, ReadError> {
    readers.iter_mut().try_for_each(Reader::fill)?;
    let reader = readers.iter_mut().max_by_key(|reader| reader.rows.last().map(|row| row.number));
    Ok(reader.and_then(|reader| reader.rows.pop()))
}

/// Reads one series backwards.
struct Reader<'a> {
    local: &'a LocalReplica,
    series: AuditSeries,
    unread: Range<u64>,
    rows: Vec<AuditRow>,
}

impl<'a> Reader<'a> {
    /// At the newest entry that is old enough. Numbers and times rise with the position.
    fn open(local: &'a LocalReplica, series: AuditSeries, request: &ListAudit) -> Result<Self, ReadError> {
        let is_too_new = |row: &AuditRow| {
            (request.before != 0 && row.number >= request.before)
                || (request.end_ms != 0 && row.time_ms > request.end_ms)
        };
        let kept = local.read(|cluster| cluster.audit_positions(series));
        let (mut low, mut high) = (kept.start, kept.end);
        while low < high {
            let middle = low.midpoint(high);
            // An entry that was dropped meanwhile gives way to the next one. One that is not written yet is too new.
            let found = local.first_of_audit(series, middle)?;
            (low, high) = if found.as_ref().is_none_or(is_too_new) { (low, middle) } else { (middle + 1, high) };
        }
        Ok(Self { local, series, unread: kept.start..low, rows: Vec::new() })
    }

    fn fill(&mut self) -> Result<(), ReadError> {
        while self.rows.is_empty() && !self.unread.is_empty() {
            let from = self.unread.end.saturating_sub(PART_ROWS).max(self.unread.start);
            self.rows = self.local.audit(self.series, from..self.unread.end)?;
            self.unread.end = from;
        }
        Ok(())
    }
}
