//! The contents of the disk, and its faults.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::log::LogImage;
use super::rows::RowsImage;
use super::store::MemoryStore;
use crate::errors::OpenError;
use crate::identity::{Identity, StoreState};
use crate::splitmix64;
use crate::store::{Fact, LogOp, Watermark, closed, failure};

/// A disk of the simulation. Clones are the same disk. It outlives the replicas that open it. To crash a host, call
/// [`MemoryDisk::crash`] too: until then the dead process still locks the disk.
#[derive(Clone)]
pub struct MemoryDisk {
    contents: Arc<Mutex<Contents>>,
}

impl std::fmt::Debug for MemoryDisk {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("MemoryDisk").finish_non_exhaustive()
    }
}

#[derive(Clone)]
pub(super) struct Contents {
    /// It grows with each crash and each start. A handle works only in the epoch in which it was opened.
    pub(super) epoch: u64,
    pub(super) open: bool,
    pub(super) state: StoreState,
    pub(super) written: LogImage,
    pub(super) synced: LogImage,
    pub(super) unsynced: Vec<LogOp>,
    pub(super) watermark: Option<Watermark>,
    pub(super) places: BTreeMap<u64, RowsImage>,
    pub(super) current: u64,
    pub(super) next_place: u64,
    pub(super) sync_ms: u64,
    pub(super) applying: u64,
    pub(super) free_bytes: u64,
    pub(super) failing: Option<String>,
    pub(super) failing_syncs: Option<String>,
    pub(super) predecessor: Option<Identity>,
    pub(super) generation_of_loss: Option<u64>,
}

/// The size of the disk for [`crate::Room`]. Writes do not use up its space.
pub(super) const TOTAL_BYTES: u64 = 100 << 30;
/// The number of the first rows.
const FIRST_PLACE: u64 = 1;

impl MemoryDisk {
    /// An empty disk. The seed determines its store id.
    pub fn new(seed: u64) -> MemoryDisk {
        let mut store_id = [0; 16];
        store_id[..8].copy_from_slice(&seed.to_be_bytes());
        store_id[8..].copy_from_slice(&splitmix64::mix(seed).to_be_bytes());
        let contents = Contents {
            epoch: 0,
            open: false,
            state: StoreState { store_id, identity: None },
            written: LogImage::default(),
            synced: LogImage::default(),
            unsynced: Vec::new(),
            watermark: None,
            places: BTreeMap::from([(FIRST_PLACE, RowsImage::default())]),
            current: FIRST_PLACE,
            next_place: FIRST_PLACE + 1,
            sync_ms: 0,
            applying: 0,
            free_bytes: TOTAL_BYTES,
            failing: None,
            failing_syncs: None,
            predecessor: None,
            generation_of_loss: None,
        };
        MemoryDisk { contents: Arc::new(Mutex::new(contents)) }
    }

    pub(super) fn contents(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A power failure: unsynced data is lost, handles stop working, and the disk can be opened again.
    pub fn crash(&self) {
        let _ = self.crash_keeping(0);
    }

    /// A power failure during a write: the disk keeps the first `kept` of the unsynced log operations. Returns how many
    /// are lost.
    pub fn crash_keeping(&self, kept: usize) -> usize {
        let contents = &mut *self.contents();
        let lost = contents.unsynced.len().saturating_sub(kept);
        let mut torn: Vec<LogOp> = contents.unsynced.drain(..).take(kept).collect();
        // A purge is written together with the fact that records it, and RocksDB keeps both or neither.
        let lost = lost + usize::from(torn.pop_if(|op| lost > 0 && matches!(op, LogOp::PurgeTo(_))).is_some());
        torn.iter().for_each(|op| contents.synced.write(op));
        contents.written = contents.synced.clone();
        let current = contents.current;
        contents.places.retain(|place, _| *place == current);
        contents.places.values_mut().for_each(|rows| rows.written = rows.flushed.clone());
        contents.epoch += 1;
        contents.open = false;
        contents.failing = None;
        contents.failing_syncs = None;
        lost
    }

    /// Replaces the disk by an empty one. The seed determines the new store id. Handles of the old disk stop working.
    pub fn replace(&self, seed: u64) {
        let fresh = MemoryDisk::new(seed);
        let contents = &mut *self.contents();
        let epoch = contents.epoch + 1;
        std::mem::swap(contents, &mut fresh.contents());
        contents.epoch = epoch;
    }

    /// Loses the last `entries` of the log although they were synced, so that the watermark shows it. Returns false,
    /// and loses nothing, if the watermark does not include the first of them yet.
    pub fn lose_synced_entries(&self, entries: usize) -> bool {
        self.lose(entries, true)
    }

    /// Loses the last `entries` of the log although they were synced, so that the watermark does not show it. Returns
    /// false, and loses nothing, if the watermark includes the first of them.
    pub fn lose_synced_entries_unnoticed(&self, entries: usize) -> bool {
        self.lose(entries, false)
    }

    fn lose(&self, entries: usize, seen: bool) -> bool {
        let contents = &mut *self.contents();
        let newest = contents.synced.entries.keys().rev();
        let Some(from) = newest.take(entries).last().copied() else { return false };
        if contents.watermark.and_then(|mark| mark.last).is_some_and(|mark| mark.index >= from) != seen {
            return false;
        }
        contents.synced.entries.split_off(&from);
        contents.written = contents.synced.clone();
        true
    }

    /// Loses the vote although it was synced.
    pub fn lose_vote(&self) {
        let contents = &mut *self.contents();
        contents.synced.facts.remove(&Fact::Vote);
        contents.written = contents.synced.clone();
    }

    /// Makes all writes and syncs fail with this error until the next crash.
    pub fn fail(&self, why: &str) {
        self.contents().failing = Some(why.into());
    }

    /// Makes all syncs fail with this error until the next crash. Writes succeed.
    pub fn fail_syncs(&self, why: &str) {
        self.contents().failing_syncs = Some(why.into());
    }

    /// Sets the free space.
    pub fn set_free_bytes(&self, free_bytes: u64) {
        self.contents().free_bytes = free_bytes;
    }

    /// Sets how long each sync takes.
    pub fn set_sync_ms(&self, sync_ms: u64) {
        self.contents().sync_ms = sync_ms;
    }

    pub(crate) fn state(&self) -> StoreState {
        self.contents().state.clone()
    }

    pub(in crate::store) fn open(&self) -> Result<MemoryStore, OpenError> {
        let mut contents = self.contents();
        if contents.open {
            return Err(OpenError::Locked { path: PathBuf::from("memory") });
        }
        contents.open = true;
        contents.epoch += 1;
        Ok(MemoryStore { handle: Handle { disk: self.clone(), epoch: contents.epoch } })
    }
}

/// The disk as one process sees it. It stops working at the end of its epoch.
#[derive(Clone)]
pub(super) struct Handle {
    pub(super) disk: MemoryDisk,
    pub(super) epoch: u64,
}

impl Handle {
    pub(super) fn read<T>(&self, read: impl FnOnce(&Contents) -> T) -> io::Result<T> {
        let contents = self.disk.contents();
        if contents.epoch != self.epoch || !contents.open {
            return Err(closed());
        }
        Ok(read(&contents))
    }

    pub(super) fn write<T>(&self, write: impl FnOnce(&mut Contents) -> T) -> io::Result<T> {
        let mut contents = self.disk.contents();
        if contents.epoch != self.epoch || !contents.open {
            return Err(closed());
        }
        match &contents.failing {
            Some(why) => Err(failure(why)),
            None => Ok(write(&mut contents)),
        }
    }
}
