//! The rows that one command purges.

use muster_model::cluster::tables::amendments;
use muster_model::cluster::{
    HistoryFilter, Row, Table, history_key, history_version, index_keys, is_key_of, run_of_key,
};
use muster_proto::durable::{AdvanceFeed, AuditRow, EditHistory, JobRow, MetaRow, PastJob, StoredRow, command::Body};
use muster_proto::wire::{PurgePosition, Purged};
use prost::Message;

use super::archive;
use super::disk::{Disk, feed_position};
use super::plan::{Plan, Sweep};
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Refusal, damage_text};

/// Rows of a sweep that are read for one part.
const EXAMINED_MAX: usize = 256;
/// A part takes no further run or step when it has so many rows. Apply needs a few milliseconds for them.
const ROWS_MAX: usize = 2_000;

/// The result of one part.
#[derive(Default)]
pub(crate) struct PurgedPart {
    pub(crate) purged: Purged,
    /// Names the first row that cannot be decoded. Such a row is neither archived nor deleted.
    pub(crate) damage: Option<String>,
}

/// Purges what `plan` takes of the next rows from `position` on. If it fails, it can be repeated.
pub(crate) async fn purge_part(
    controller: &ControllerContext,
    member: &ReplicaContext,
    plan: &Plan,
    position: PurgePosition,
) -> Result<PurgedPart, Refusal> {
    let Some(sweep) = plan.sweeps.get(position.sweep as usize) else { return Ok(PurgedPart::default()) };
    let mut part = Part { disk: Disk(member), rows: Vec::new(), damage: None };
    let meta = part.disk.caught_up().await?;
    let next = match part.fill(sweep, sweep.range.from.as_slice().max(&position.key[..])).await? {
        Some(key) => PurgePosition { key: key.into(), ..position },
        None => PurgePosition { sweep: position.sweep + 1, key: Default::default() },
    };
    let mut purged = Purged { next: Some(next), ..Purged::default() };
    if !part.rows.is_empty() {
        let archived = part.rows.iter().filter(|row| plan.archives(row.table, &row.key)).map(stored).collect();
        purged.archive = archive::append(controller, member, &plan.directory, archived).await?;
        purged.records = part.rows.iter().filter(|row| row.table != Table::HistoryIndex).count() as u32;
        part.disk.commit(deletion(&meta, sweep.range.table, &part.rows)).await?;
    }
    Ok(PurgedPart { purged, damage: part.damage })
}

struct Part<'m> {
    disk: Disk<'m>,
    rows: Vec<Row>,
    damage: Option<String>,
}

impl Part<'_> {
    /// Returns the key with which the sweep continues. `None`: it is over.
    async fn fill(&mut self, sweep: &Sweep, from: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
        let table = sweep.range.table;
        let read = self.disk.rows(table, from, &sweep.range.to, EXAMINED_MAX)?;
        let next = read.last().filter(|_| read.len() == EXAMINED_MAX).map(|(last, _)| [&last[..], &[0]].concat());
        let mut found = Vec::new();
        for (key, value) in read {
            match sweep.takes(&key, &value) {
                Ok(true) if self.may_go(table, &key) => found.push((key, value)),
                Ok(_) => {}
                Err(_) => self.leave_damaged(table, &key),
            }
        }
        if !matches!(table, Table::History | Table::HistoryIndex) {
            found.into_iter().for_each(|(key, value)| self.take(table, key, value));
            return Ok(next);
        }
        // The steps of these runs may have left the memory only now.
        self.disk.caught_up().await?;
        for (key, _) in found {
            if self.rows.len() >= ROWS_MAX || !self.take_run(history_key(&key))? {
                return Ok(Some(key));
            }
        }
        Ok(next)
    }

    fn may_go(&self, table: Table, key: &[u8]) -> bool {
        self.disk.0.local.read(|cluster| match table {
            Table::History | Table::HistoryIndex => {
                run_of_key(key).is_some_and(|(it, run)| cluster.is_past_run(it, run))
            }
            Table::Records => key.try_into().is_ok_and(|key| cluster.records.has_successor(u64::from_be_bytes(key))),
            _ => true,
        })
    }

    /// Takes a run with all that belongs to it. `false`: it has so many steps that only some of them were taken.
    fn take_run(&mut self, key: &[u8]) -> Result<bool, Refusal> {
        let (Some((sluid, attempt)), Some(value)) = (run_of_key(key), self.disk.row(Table::History, key)?) else {
            return Ok(true);
        };
        // Only the row itself says which rows of the index belong to it.
        let Ok(job) = JobRow::decode(&value[..]) else {
            self.leave_damaged(Table::History, key);
            return Ok(true);
        };
        if !self.take_all(Table::StepHistory, &[&sluid.to_be_bytes()[..], &attempt.to_be_bytes()].concat())? {
            return Ok(false);
        }
        let amended = amendments::prefix(PastJob { sluid, uid: job.spec.as_ref().map_or(0, |spec| spec.identity.uid) });
        let has_amendments = !self.disk.rows_of(Table::JobAmendments, &amended, 1)?.is_empty();
        if has_amendments && self.is_last_run(&job, key)? && !self.take_all(Table::JobAmendments, &amended)? {
            return Ok(false);
        }
        for index_key in index_keys(&job, key) {
            if let Some(value) = self.disk.row(Table::HistoryIndex, &index_key)? {
                self.take(Table::HistoryIndex, index_key, value);
            }
        }
        self.take(Table::History, key.to_vec(), value);
        Ok(true)
    }

    /// Whether no other run of the job stays. Amendments are of all its runs.
    fn is_last_run(&self, job: &JobRow, key: &[u8]) -> Result<bool, Refusal> {
        let is_taken = |key: &[u8]| self.rows.iter().any(|row| row.table == Table::History && row.key == key);
        for range in HistoryFilter::Job(job.job_id).ranges(0, 0) {
            let runs = self.disk.rows(range.table, &range.from, &range.to, usize::MAX)?;
            let mut own = runs.iter().map(|(other, _)| history_key(other)).filter(|other| is_key_of(other, job.sluid));
            if own.any(|other| other != key && !is_taken(other)) {
                return Ok(false);
            }
        }
        Ok(self.disk.0.local.read(|cluster| cluster.jobs.get(job.sluid).is_none()))
    }

    /// Takes rows whose keys begin with `prefix`. Returns whether these were all.
    fn take_all(&mut self, table: Table, prefix: &[u8]) -> Result<bool, Refusal> {
        let rows = self.disk.rows_of(table, prefix, ROWS_MAX)?;
        let are_all = rows.len() < ROWS_MAX;
        rows.into_iter().for_each(|(key, value)| self.take(table, key, value));
        Ok(are_all)
    }

    fn leave_damaged(&mut self, table: Table, key: &[u8]) {
        self.damage.get_or_insert_with(|| damage_text(table, key));
    }

    fn take(&mut self, table: Table, key: Vec<u8>, value: Vec<u8>) {
        self.rows.push(Row { table, key, value: Some(value) });
    }
}

fn stored(row: &Row) -> StoredRow {
    StoredRow { value: row.value.clone().unwrap_or_default().into(), ..without_value(row) }
}

fn without_value(row: &Row) -> StoredRow {
    StoredRow { table: row.table as u32, key: row.key.clone().into(), ..StoredRow::default() }
}

/// `meta` was read before the rows, which a sweep over `table` has found.
fn deletion(meta: &MetaRow, table: Table, rows: &[Row]) -> Body {
    if table != Table::Feed {
        return Body::EditHistory(EditHistory { version: history_version(meta), ..edit_of(rows) });
    }
    let dropped = rows.iter().filter_map(|row| feed_position(&row.key)).collect();
    Body::AdvanceFeed(AdvanceFeed { removed: meta.feed.unwrap_or_default().removed, dropped, ..AdvanceFeed::default() })
}

fn edit_of(rows: &[Row]) -> EditHistory {
    let sum = rows.iter().filter(|row| row.table.is_history()).fold(0u128, |sum, row| sum.wrapping_add(row.digest()));
    let (audit, others): (Vec<&Row>, Vec<&Row>) = rows.iter().partition(|row| row.table == Table::Audit);
    EditHistory {
        deleted: others.into_iter().map(without_value).collect(),
        deleted_sum: sum.to_be_bytes().to_vec().into(),
        blanked: audit.into_iter().map(blanked).collect(),
        ..EditHistory::default()
    }
}

/// The audit has no gaps. So the entry stays, with its number and its time.
fn blanked(row: &Row) -> StoredRow {
    let AuditRow { number, time_ms, .. } =
        AuditRow::decode(row.value.as_deref().unwrap_or_default()).unwrap_or_default();
    let entry = AuditRow { number, time_ms, action: "erased".to_owned(), ..AuditRow::default() };
    StoredRow { value: entry.encode_to_vec().into(), ..without_value(row) }
}
