//! Stores copies of the ledger of energy, of which the last one counts. An error stops neither jobs nor the counting.

use std::sync::{Arc, Mutex, PoisonError};

use muster_model::energy::Ledger;
use muster_proto::durable::{EnergyLedger, EnergyReading};
use prost::Message;
use tokio::sync::watch;
use tracing::warn;

use crate::journal::JournalStore;
use crate::supervisors::{NewestWrite, Steps};

/// The file is replaced by its last record when it has so many bytes.
const COMPACT_BYTES: usize = 1024 * 1024;

/// Its calls do not wait for the spool. What they store comes before each later write of the journal.
pub(super) struct LedgerFile {
    steps: Arc<dyn Steps>,
    /// Only the spool's thread takes this lock.
    writer: Arc<Mutex<Writer>>,
    waiting: NewestWrite<Write>,
    synced: watch::Receiver<Option<EnergyReading>>,
}

struct Write {
    ledger: Ledger,
    syncs: bool,
}

struct Writer {
    store: Arc<dyn JournalStore>,
    written: Option<Ledger>,
    bytes: usize,
    is_unsynced: bool,
    has_failed: bool,
    synced: watch::Sender<Option<EnergyReading>>,
}

impl LedgerFile {
    /// Also returns the stored ledger. To be called before the session begins.
    pub(super) fn open(steps: Arc<dyn Steps>, store: Arc<dyn JournalStore>) -> (Self, Option<EnergyLedger>) {
        let loaded = store.load().inspect_err(|e| warn!("cannot read the ledger of energy: {e}")).unwrap_or_default();
        let ledger = loaded.records.last().and_then(|bytes| EnergyLedger::decode(&bytes[..]).ok());
        let (sender, synced) = watch::channel(None);
        let writer =
            Writer { store, written: None, bytes: COMPACT_BYTES, is_unsynced: true, has_failed: false, synced: sender };
        (Self { steps, writer: Arc::new(Mutex::new(writer)), waiting: NewestWrite::default(), synced }, ledger)
    }

    pub(super) fn write(&self, ledger: &Ledger) {
        self.put(ledger, false);
    }

    /// A total that the leader has heard of must survive a power cut.
    pub(super) fn sync(&self, ledger: &Ledger) {
        self.put(ledger, true);
    }

    /// The reading of the ledger that was synced last.
    pub(super) fn synced_reading(&self) -> Option<EnergyReading> {
        self.synced.borrow().clone()
    }

    fn put(&self, ledger: &Ledger, syncs: bool) {
        let merge = |waiting: Option<Write>| {
            let syncs = syncs || waiting.is_some_and(|waiting| waiting.syncs);
            Write { ledger: ledger.clone(), syncs }
        };
        let writer = self.writer.clone();
        let store = move |write| writer.lock().unwrap_or_else(PoisonError::into_inner).store(write);
        self.waiting.put(merge, store, |work| self.steps.use_spool(work));
    }
}

impl Writer {
    fn store(&mut self, Write { ledger, syncs }: Write) {
        if self.written.as_ref() != Some(&ledger) {
            self.write(&ledger.0);
        }
        if syncs {
            self.sync();
            self.synced.send_replace(ledger.reading(None));
        }
        self.written = Some(ledger);
    }

    fn write(&mut self, ledger: &EnergyLedger) {
        let records = [ledger.encode_to_vec()];
        // A failed write may have left a part of a record.
        let replaces = self.has_failed || self.bytes >= COMPACT_BYTES;
        let written = if replaces { self.store.replace(&records) } else { self.store.append(&records) };
        self.bytes = records[0].len() + if replaces { 0 } else { self.bytes };
        (self.has_failed, self.is_unsynced) = (self.is_error(written), !replaces);
    }

    fn sync(&mut self) {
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
