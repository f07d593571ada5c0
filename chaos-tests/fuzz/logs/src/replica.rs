//! The state machine of this checkout, with the rows that a controller would have stored.

use std::collections::BTreeMap;

use muster_model::cluster::{Changes, Cluster, Outcome, Row, Table};
use muster_proto::durable::Batch;

/// A controller restarts for its upgrade while the others run on. So this replica loads its rows again from time to
/// time, and the release does not.
const ENTRIES_BETWEEN_RESTARTS: u64 = 150;

/// What one entry of the log has done.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Effect {
    pub(crate) digest: u128,
    /// The rows that have another value now, in the order of their keys. The digest does not cover those of the audit.
    pub(crate) rows: Vec<Row>,
}

/// All stored rows, by table and key.
#[derive(Default)]
pub(crate) struct Store(pub(crate) BTreeMap<(Table, Vec<u8>), Vec<u8>>);

#[derive(Default)]
pub(crate) struct Replica {
    pub(crate) cluster: Cluster,
    pub(crate) store: Store,
    pub(crate) applied_index: u64,
}

impl Effect {
    /// Returns a short hash of the digest and the rows.
    pub(crate) fn checksum(&self) -> u32 {
        self.rows.iter().map(Row::digest).fold(self.digest.rotate_left(64), u128::wrapping_add) as u32
    }
}

impl Store {
    /// Stores the rows, and returns those that have changed. A version may write a row again with the same value.
    pub(crate) fn write(&mut self, rows: Vec<Row>) -> Vec<Row> {
        let mut newest = BTreeMap::new();
        newest.extend(rows.into_iter().map(|row| ((row.table, row.key.clone()), row)));
        let mut changed = Vec::new();
        for (key, row) in newest {
            let before = match &row.value {
                Some(value) => self.0.insert(key, value.clone()),
                None => self.0.remove(&key),
            };
            if before != row.value {
                changed.push(row);
            }
        }
        changed
    }
}

impl Replica {
    /// Applies an entry with one command.
    pub(crate) fn apply(&mut self, batch: &Batch) -> (Outcome, Effect) {
        self.applied_index += 1;
        if self.applied_index.is_multiple_of(ENTRIES_BETWEEN_RESTARTS) {
            self.restart();
        }
        let mut changes = Changes::default();
        let outcome = self.cluster.apply(self.applied_index, batch, &mut changes).remove(0);
        (outcome, Effect { digest: self.cluster.digest(), rows: self.store.write(changes.rows) })
    }

    pub(crate) fn restart(&mut self) {
        self.cluster = Cluster::new();
        for ((table, key), value) in self.store.0.iter().filter(|((table, _), _)| table.in_memory()) {
            let row = Row { table: *table, key: key.clone(), value: Some(value.clone()) };
            self.cluster.load(row).expect("a stored row loads");
        }
        self.cluster.loaded().expect("stored rows fit together");
    }
}
