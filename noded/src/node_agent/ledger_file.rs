//! Stores copies of the ledger of energy, of which the last one counts. An error stops neither jobs nor the counting.

use std::sync::Arc;

use muster_proto::durable::EnergyLedger;
use prost::Message;
use tracing::warn;

use crate::journal::JournalStore;

/// The file is replaced by its last record when it has so many bytes.
const COMPACT_BYTES: usize = 1024 * 1024;

pub(super) struct LedgerFile {
    store: Arc<dyn JournalStore>,
    bytes: usize,
    is_unsynced: bool,
    has_failed: bool,
}

impl LedgerFile {
    pub(super) fn new(store: Arc<dyn JournalStore>) -> Self {
        Self { store, bytes: COMPACT_BYTES, is_unsynced: true, has_failed: false }
    }

    pub(super) fn load(&self) -> Option<EnergyLedger> {
        let loaded = self.store.load().inspect_err(|e| warn!("cannot read the ledger of energy: {e}")).ok()?;
        EnergyLedger::decode(&loaded.records.last()?[..]).ok()
    }

    pub(super) fn write(&mut self, ledger: &EnergyLedger) {
        let records = [ledger.encode_to_vec()];
        // A failed write may have left a part of a record.
        let replaces = self.has_failed || self.bytes >= COMPACT_BYTES;
        let written = if replaces { self.store.replace(&records) } else { self.store.append(&records) };
        self.bytes = records[0].len() + if replaces { 0 } else { self.bytes };
        (self.has_failed, self.is_unsynced) = (self.is_error(written), !replaces);
    }

    /// A total that the leader has heard of must survive a power cut.
    pub(super) fn sync(&mut self) {
        if std::mem::take(&mut self.is_unsynced) {
            self.has_failed |= self.is_error(self.store.sync());
        }
    }

    fn is_error(&self, result: std::io::Result<()>) -> bool {
        if let (Err(e), false) = (&result, self.has_failed) {
            warn!("cannot store the ledger of energy: {e}");
        }
        result.is_err()
    }
}
