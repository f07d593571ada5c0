//! The rows that a batch changed, and the digest of all rows.
//!
//! The digest is the sum, modulo 2^128, of a hash of each row (table, key, canonical value), so a change costs one
//! subtraction and one addition. Data that is only on disk is included through rows in memory: blobs through the hash
//! in their row, the history through a sum in the meta row, the audit through its counts there.

use std::collections::{BTreeMap, BTreeSet};

use sha2::{Digest as _, Sha256};

use crate::cluster::tables::changes::{Row, Table};

/// Table and key of a row.
pub(crate) type RowKey = (Table, Vec<u8>);

/// The hash of each row. Tables with many rows (jobs, steps, requests) have short keys of a fixed length.
#[derive(Clone, Debug, Default)]
struct Hashes {
    jobs: BTreeMap<[u8; 8], u128>,
    requests: BTreeMap<[u8; 20], u128>,
    steps: BTreeMap<(Table, [u8; 16]), u128>,
    rest: BTreeMap<RowKey, u128>,
}

impl Hashes {
    /// Replaces a hash, and returns the previous one.
    fn put(&mut self, table: Table, key: &[u8], new: Option<u128>) -> Option<u128> {
        match table {
            Table::Jobs if key.len() == 8 => put(&mut self.jobs, key.try_into().ok()?, new),
            Table::Requests if key.len() == 20 => put(&mut self.requests, key.try_into().ok()?, new),
            Table::Steps | Table::StepProgress if key.len() == 16 => {
                put(&mut self.steps, (table, key.try_into().ok()?), new)
            }
            _ => put(&mut self.rest, (table, key.to_vec()), new),
        }
    }
}

fn put<K: Ord>(map: &mut BTreeMap<K, u128>, key: K, new: Option<u128>) -> Option<u128> {
    match new {
        Some(new) => map.insert(key, new),
        None => map.remove(&key),
    }
}

/// See the module.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChangedRows {
    sum: u128,
    hashes: Hashes,
    /// Rows changed by the current batch.
    dirty: BTreeSet<RowKey>,
    /// Changed rows of tables that are only on disk, in order.
    disk_rows: Vec<Row>,
    /// Sum of the history rows while loading; `None`: already loaded, or there were none.
    history_seen: Option<u128>,
}

impl ChangedRows {
    pub(crate) fn touch(&mut self, table: Table, key: Vec<u8>) {
        self.dirty.insert((table, key));
    }

    pub(crate) fn write_to_disk(&mut self, row: Row) {
        self.disk_rows.push(row);
    }

    pub(crate) fn take_dirty(&mut self) -> BTreeSet<RowKey> {
        std::mem::take(&mut self.dirty)
    }

    pub(crate) fn take_disk_rows(&mut self) -> Vec<Row> {
        std::mem::take(&mut self.disk_rows)
    }

    /// Updates the digest with the current value of a row.
    pub(crate) fn record(&mut self, row: &Row) {
        let new = row.value.as_ref().map(|value| hash(row.table, &row.key, value));
        let old = self.hashes.put(row.table, &row.key, new);
        self.sum = self.sum.wrapping_add(new.unwrap_or(0)).wrapping_sub(old.unwrap_or(0));
    }

    pub(crate) fn digest(&self) -> u128 {
        self.sum
    }

    /// Adds a history row that is being loaded. It is not kept in memory.
    pub(super) fn see_history(&mut self, row: &Row, value: &[u8]) {
        let sum = self.history_seen.unwrap_or(0);
        self.history_seen = Some(sum.wrapping_add(hash(row.table, &row.key, value)));
    }

    pub(super) fn take_history_seen(&mut self) -> Option<u128> {
        self.history_seen.take()
    }
}

impl Row {
    /// The hash that this row adds to the digest of the state, or to that of the history.
    pub fn digest(&self) -> u128 {
        hash(self.table, &self.key, self.value.as_deref().unwrap_or_default())
    }
}

/// The hash of one row.
fn hash(table: Table, key: &[u8], value: &[u8]) -> u128 {
    let mut hasher = Sha256::new();
    hasher.update([table as u8]);
    hasher.update((key.len() as u64).to_be_bytes());
    hasher.update(key);
    hasher.update(value);
    let bytes = hasher.finalize();
    let mut first = [0u8; 16];
    first.copy_from_slice(&bytes[..16]);
    u128::from_be_bytes(first)
}
