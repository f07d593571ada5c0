//! Writes the journal on the spool's thread, one batch at a time, and compacts it.

use std::io;
use std::sync::Arc;

use muster_model::agent::Record;
use prost::Message;
use tokio::sync::oneshot;
use tracing::warn;

use crate::journal::JournalStore;
use crate::supervisors::Steps;

/// The journal is compacted when it has this many bytes: some thousand records, or few of a job with long texts.
const COMPACT_BYTES: usize = 4 * 1024 * 1024;

pub(super) struct JournalWriter {
    steps: Arc<dyn Steps>,
    store: Arc<dyn JournalStore>,
    bytes: usize,
    compact_at: usize,
    /// Records were written and not synced yet.
    is_unsynced: bool,
    /// The result of the write that has begun.
    writing: Option<oneshot::Receiver<io::Result<Compaction>>>,
}

/// What has to be durable when a write has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Survives {
    DeathOfDaemon,
    PowerCut,
}

enum Compaction {
    NotDue,
    NoRoom,
    Done { bytes: usize },
}

impl JournalWriter {
    /// `records` are those that `store` has.
    pub(super) fn new(steps: Arc<dyn Steps>, store: Arc<dyn JournalStore>, records: &[Vec<u8>]) -> Self {
        Self { steps, store, bytes: bytes_of(records), compact_at: COMPACT_BYTES, is_unsynced: false, writing: None }
    }

    /// Begins a write. `snapshot` gives the state after `records`, and replaces a long journal.
    pub(super) fn begin(&mut self, records: Vec<Vec<u8>>, survives: Survives, snapshot: impl FnOnce() -> Vec<Record>) {
        assert!(self.writing.is_none(), "one write at a time");
        self.bytes += bytes_of(&records);
        self.is_unsynced |= !records.is_empty();
        let syncs = self.is_unsynced && survives == Survives::PowerCut;
        self.is_unsynced &= !syncs;
        let is_long = self.bytes >= self.compact_at;
        let snapshot: Option<Vec<_>> = is_long.then(|| snapshot().iter().map(Message::encode_to_vec).collect());
        let (result, writing) = oneshot::channel();
        self.writing = Some(writing);
        let store = self.store.clone();
        // May wait: it runs on the spool's thread.
        self.steps.use_spool(Box::new(move || drop(result.send(write_batch(&*store, &records, syncs, snapshot)))));
    }

    /// Returns when the write has ended, and never if none has begun. Nothing is lost if this is cancelled.
    pub(super) async fn ended(&mut self) -> io::Result<()> {
        let Some(writing) = &mut self.writing else { return std::future::pending().await };
        let result = writing.await;
        self.writing = None;
        match result.map_err(|_| io::Error::other("the thread of the spool has ended"))?? {
            Compaction::NotDue => {}
            Compaction::NoRoom => self.compact_at = self.bytes + COMPACT_BYTES / 4,
            Compaction::Done { bytes } => {
                self.bytes = bytes;
                self.compact_at = COMPACT_BYTES.max(2 * bytes);
            }
        }
        Ok(())
    }
}

/// Blocks: it writes into the spool.
fn write_batch(
    store: &dyn JournalStore,
    records: &[Vec<u8>],
    syncs: bool,
    snapshot: Option<Vec<Vec<u8>>>,
) -> io::Result<Compaction> {
    if !records.is_empty() {
        store.append(records)?;
    }
    if syncs {
        store.sync()?;
    }
    let Some(snapshot) = snapshot else { return Ok(Compaction::NotDue) };
    match store.replace(&snapshot) {
        Ok(()) => Ok(Compaction::Done { bytes: bytes_of(&snapshot) }),
        Err(e) if matches!(e.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) => {
            warn!("the journal cannot be compacted now: {e}");
            Ok(Compaction::NoRoom)
        }
        Err(e) => Err(e),
    }
}

fn bytes_of(records: &[Vec<u8>]) -> usize {
    records.iter().map(Vec::len).sum()
}
