//! Reads rows that are only on disk: blobs and the history.

use std::io;
use std::ops::ControlFlow;

use bytes::Bytes;
use muster_model::cluster::{BlobKey, Row, Table};
use muster_proto::durable::BlobRow;
use prost::Message;

use super::Replica;
use crate::errors::ReadError;
use crate::store::{CLOSED, KeyAndValue, RowFiles, failure};

/// Rows in one read.
const READ_ROWS_MAX: usize = 100_000;
/// Chunks of one blob. The largest has 64 MiB in chunks of 512 KiB, which is half of this.
const BLOB_CHUNKS_MAX: usize = 256;

/// Rows that one search looks at: a few milliseconds of work.
const SEARCHED_ROWS_MAX: usize = 4_096;

/// The result of [`Replica::find_rows`].
#[derive(Debug, Default, PartialEq, Eq)]
pub struct FoundRows {
    /// In the order of their keys.
    pub rows: Vec<KeyAndValue>,
    /// The key at which the search continues. `None`: the range has no more rows.
    pub next: Option<Vec<u8>>,
}

impl Replica {
    /// The bytes of a script or environment. `None`: unknown, or not complete yet. Any error ends the replica, because
    /// a leader must not fail a job that another controller can launch.
    pub fn blob(&self, key: &BlobKey) -> Result<Option<Bytes>, ReadError> {
        let key = key.bytes();
        let read = self.inner.state.rows.with(|rows| {
            let Some(row) = rows.get(Table::Blobs, key)? else { return Ok(None) };
            let row = BlobRow::decode(&row[..]).map_err(failure)?;
            let from = [key, &[0; 8]].concat();
            let past = [key, &[0xff; 8]].concat();
            let chunks = rows.range(Table::BlobBytes, &from, Some(&past), BLOB_CHUNKS_MAX)?;
            let bytes = Vec::from_iter(chunks.into_iter().map(|(_, chunk)| chunk)).concat();
            Ok((bytes.len() as u64 == row.size).then(|| bytes.into()))
        });
        read.map_err(|error| self.end_for(&error))
    }

    /// Rows with keys `from..to` in the order of their keys, at most `limit`. Without `to`, up to the end of the table.
    pub fn rows(
        &self,
        table: Table,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<KeyAndValue>, ReadError> {
        self.read_rows(|rows| rows.range(table, from, to, limit.min(READ_ROWS_MAX)))
    }

    /// The first rows with keys `from..to` whose value `is_wanted`, at most `limit`. A long search returns early, and says where
    /// it continues.
    pub fn find_rows(
        &self,
        table: Table,
        (from, to): (&[u8], &[u8]),
        limit: usize,
        is_wanted: &dyn Fn(&[u8]) -> bool,
    ) -> Result<FoundRows, ReadError> {
        self.read_rows(|rows| {
            let (mut found, mut searched) = (FoundRows::default(), 0);
            rows.visit(table, from, to, &mut |key, value| {
                if found.rows.len() == limit || searched == SEARCHED_ROWS_MAX {
                    found.next = Some(key.to_vec());
                    return ControlFlow::Break(());
                }
                searched += 1;
                if is_wanted(value) {
                    found.rows.push((key.to_vec(), value.to_vec()));
                }
                ControlFlow::Continue(())
            })?;
            Ok(found)
        })
    }

    /// The rows with these keys, which must be in ascending order.
    pub fn rows_with_keys(&self, table: Table, keys: &[&[u8]]) -> Result<Vec<Option<Vec<u8>>>, ReadError> {
        self.read_rows(|rows| rows.get_many(table, keys))
    }

    /// All rows of each prefix, for as many of the first prefixes as is cheap, and at most `limit` rows in all. The prefixes
    /// must have the same length, and be in ascending order.
    pub fn groups(&self, table: Table, prefixes: &[&[u8]], limit: usize) -> Result<Vec<Vec<KeyAndValue>>, ReadError> {
        self.read_rows(|rows| rows.groups(table, prefixes, limit.min(READ_ROWS_MAX)))
    }

    /// One row.
    pub fn row(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, ReadError> {
        self.read_rows(|rows| rows.get(table, key))
    }

    /// Only for benchmarks of reads: writes rows that are only on disk, without the log. The digest does not have
    /// them, so no other replica accepts a snapshot of this store.
    #[doc(hidden)]
    pub fn fill_for_benchmark(&self, rows: &[Row]) -> io::Result<()> {
        self.inner.state.rows.get().fill(rows)
    }

    /// Reads the rows in force. A wrong checksum fails only this read, and any other error ends the replica. If a
    /// snapshot has replaced the rows meanwhile, reads the new ones.
    fn read_rows<T>(&self, read: impl Fn(&dyn RowFiles) -> io::Result<T>) -> Result<T, ReadError> {
        match self.inner.state.rows.with(read) {
            Ok(found) => Ok(found),
            Err(error) if self.inner.fault.note_row_damage(&error) => Err(ReadError(error.to_string())),
            Err(error) => Err(self.end_for(&error)),
        }
    }

    fn end_for(&self, error: &io::Error) -> ReadError {
        let path = self.inner.state.store.path();
        // A closed store is not damaged: this replica was stopped.
        if error.kind() != CLOSED {
            self.inner.fault.set_error(&format!("rows cannot be read: {}", path.display()), error);
        }
        ReadError(format!("{}: {error}", path.display()))
    }
}
