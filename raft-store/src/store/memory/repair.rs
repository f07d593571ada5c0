//! Damage and reverts of the disk, and what a repair does with it.

use std::io;

use muster_model::cluster::Table;

use super::disk::{MemoryDisk, TOTAL_BYTES};
use crate::identity::Identity;
use crate::splitmix64;
use crate::store::{Room, failure};

impl MemoryDisk {
    /// Each read of this table fails with a wrong checksum, until a copy of the state replaces the rows.
    pub fn damage(&self, table: Table) {
        self.spoil(Some((table, crate::fault::WRONG_CHECKSUM)));
    }

    /// Each read of this table fails with an I/O error. `None` ends that, and any damage.
    pub fn fail_reads(&self, table: Option<Table>) {
        self.spoil(table.map(|table| (table, io::ErrorKind::Other)));
    }

    /// Whether the reads of a table fail.
    pub fn is_spoiled(&self) -> bool {
        let contents = self.contents();
        contents.places.get(&contents.current).is_some_and(|rows| rows.written.fault.is_some())
    }

    /// A copy of what a power failure would leave now.
    pub fn image(&self) -> MemoryDisk {
        let image = MemoryDisk::new(0);
        *image.contents() = self.contents().clone();
        image.crash();
        image
    }

    /// Puts an [`MemoryDisk::image`] back. Handles of the disk stop working.
    pub fn revert(&self, image: &MemoryDisk) {
        let contents = &mut *self.contents();
        let (epoch, sync_ms) = (contents.epoch + 1, contents.sync_ms);
        *contents = image.contents().clone();
        (contents.epoch, contents.sync_ms) = (epoch, sync_ms);
    }

    /// The identity of the store that was set aside.
    pub fn predecessor(&self) -> Option<Identity> {
        self.contents().predecessor.clone()
    }

    pub(in crate::store) fn set_aside(&self) -> io::Result<()> {
        let old = self.contents().clone();
        if old.open {
            return Err(failure("the store is in use"));
        }
        let seed = old.state.store_id.iter().fold(0, |seed, byte| splitmix64::mix(seed ^ u64::from(*byte)));
        self.replace(seed);
        let contents = &mut *self.contents();
        (contents.sync_ms, contents.free_bytes) = (old.sync_ms, old.free_bytes);
        (contents.failing, contents.failing_syncs) = (old.failing, old.failing_syncs);
        contents.predecessor = old.state.identity;
        Ok(())
    }

    pub(in crate::store) fn delete_predecessor(&self) {
        self.contents().predecessor = None;
    }

    pub(in crate::store) fn mark_lost_entries(&self, generation: u64) {
        self.contents().generation_of_loss = Some(generation);
    }

    pub(in crate::store) fn generation_of_loss(&self) -> Option<u64> {
        self.contents().generation_of_loss
    }

    pub(in crate::store) fn room(&self) -> Room {
        Room::new(self.contents().free_bytes, TOTAL_BYTES)
    }

    fn spoil(&self, fault: Option<(Table, io::ErrorKind)>) {
        let contents = &mut *self.contents();
        if let Some(rows) = contents.places.get_mut(&contents.current) {
            (rows.written.fault, rows.flushed.fault) = (fault, fault);
        }
    }
}
