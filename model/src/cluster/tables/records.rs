//! Transactions, events, reservations and deleted rows, for `sacctmgr list`. Each series keeps its newest records.

use std::collections::BTreeSet;

use muster_proto::durable::{RecordRow, ReservedTime, Series, record_row::About};

use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::rows::Rows;

/// Transactions, events of nodes, or deleted rows that are kept. They are in memory, with about 0.5 KiB each.
const SMALL_RECORDS_MAX: u64 = 50_000;
/// Records of reservations, or of the cluster's resources, that are kept. Each has a host list.
const LARGE_RECORDS_MAX: u64 = 10_000;
/// Old records that are examined when one is added. Those that are not over stay.
const EXAMINED_MAX: usize = 64;
/// Keys of a series.
const SERIES_KEYS: u64 = 1 << 56;

/// Rows by series, and in the order of their creation.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RecordTable {
    pub(super) rows: Rows<RecordRow>,
    /// Derived: the id of a reservation with each of its records.
    of_reservation: BTreeSet<(u32, u64)>,
}

impl RecordTable {
    pub(crate) fn get(&self, record: u64) -> Option<&RecordRow> {
        self.rows.get(&record)
    }

    /// The records of a series after one of them; 0: all.
    pub fn after(&self, series: Series, record: u64) -> impl DoubleEndedIterator<Item = &RecordRow> {
        self.rows.range(base(series).max(record) + 1..base(series) + SERIES_KEYS)
    }

    /// Since when no record of the series was dropped for the limit of their number; 0: none was.
    pub fn complete_since_ms(&self, series: Series) -> u64 {
        let newest = self.after(series, 0).next_back().map_or(0, |row| row.record);
        let last_dropped = newest.saturating_sub(kept(series));
        if last_dropped <= base(series) {
            return 0;
        }
        self.after(series, last_dropped).next().map_or(0, |row| row.start_ms)
    }

    /// The records of a reservation, the newest first.
    pub(crate) fn of_reservation(&self, id: u32) -> impl Iterator<Item = &RecordRow> {
        self.of_reservation.range((id, 0)..=(id, u64::MAX)).rev().filter_map(|(_, record)| self.get(*record))
    }

    /// Adds a record, and drops those that are too old. Returns its key.
    pub(crate) fn add(&mut self, series: Series, row: RecordRow, now_ms: u64, changed: &mut ChangedRows) -> u64 {
        let record = self.after(series, 0).next_back().map_or(base(series), |last| last.record) + 1;
        self.of_reservation.extend(reserved_time(&row).map(|it| (it.reservation, record)));
        self.rows.put(record, RecordRow { record, ..row }, changed);
        let first_kept = (record + 1).saturating_sub(kept(series)).max(base(series));
        let old = self.rows.range(base(series)..first_kept).rev().take(EXAMINED_MAX);
        let over: Vec<u64> = old.filter(|row| (1..=now_ms).contains(&row.end_ms)).map(|row| row.record).collect();
        over.into_iter().for_each(|old| self.remove(old, changed));
        record
    }

    /// Sets the end of a record. If that leaves it no time, it is removed.
    pub(crate) fn end(&mut self, record: u64, end_ms: u64, changed: &mut ChangedRows) {
        if self.rows.edit(&record, changed, |row| row.end_ms = end_ms).is_some_and(|row| row.start_ms >= end_ms) {
            self.remove(record, changed);
        }
    }

    /// Whether the record is older than the newest of its series. That one stays, because the next number follows from it.
    pub fn has_successor(&self, record: u64) -> bool {
        let end = (record | (SERIES_KEYS - 1)).max(record.saturating_add(1));
        self.rows.range(record.saturating_add(1)..end).next().is_some()
    }

    /// Removes a record by its age.
    pub(crate) fn purge(&mut self, record: u64, changed: &mut ChangedRows) {
        if self.has_successor(record) {
            self.remove(record, changed);
        }
    }

    /// Stores a purged record again. Returns whether it had its place.
    pub(crate) fn put_back(&mut self, row: RecordRow, changed: &mut ChangedRows) -> bool {
        let fits = row.end_ms != 0 && self.get(row.record).is_none() && self.has_successor(row.record);
        if fits {
            self.of_reservation.extend(reserved_time(&row).map(|it| (it.reservation, row.record)));
            self.rows.put(row.record, row, changed);
        }
        fits
    }

    fn remove(&mut self, record: u64, changed: &mut ChangedRows) {
        if let Some(time) = self.rows.remove(&record, changed).as_ref().and_then(reserved_time) {
            self.of_reservation.remove(&(time.reservation, record));
        }
    }

    pub(super) fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), String> {
        let row = self.rows.load(key, value)?;
        self.of_reservation.extend(reserved_time(row).map(|it| (it.reservation, row.record)));
        Ok(())
    }
}

/// `None`: the record is not of a reservation.
pub(crate) fn reserved_time(row: &RecordRow) -> Option<&ReservedTime> {
    if let Some(About::ReservedTime(time)) = &row.about { Some(time) } else { None }
}

/// The key before the first one of a series.
fn base(series: Series) -> u64 {
    series as u64 * SERIES_KEYS
}

fn kept(series: Series) -> u64 {
    match series {
        Series::Transactions | Series::UserTransactions | Series::NodeEvents | Series::Deletions => SMALL_RECORDS_MAX,
        Series::ClusterEvents | Series::Reservations => LARGE_RECORDS_MAX,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_series_keeps_its_newest_records_and_those_that_are_not_over() {
        let (mut table, mut changed) = (RecordTable::default(), ChangedRows::default());
        let mut add = |series, end_ms| table.add(series, RecordRow { end_ms, ..RecordRow::default() }, 5, &mut changed);
        let other = add(Series::NodeEvents, 1);
        let [open, over, future] = [0, 1, 9].map(|end_ms| add(Series::Reservations, end_ms));
        (0..LARGE_RECORDS_MAX + 100).for_each(|_| _ = add(Series::Reservations, 1));
        assert_eq!([other, open, over, future].map(|record| table.get(record).is_some()), [true, true, false, true]);
        assert_eq!(table.after(Series::Reservations, 0).count() as u64, LARGE_RECORDS_MAX + 2);
    }
}
