//! A journal in memory, for the simulation. A power cut loses what was not synced.

use std::io;
use std::sync::{Arc, Mutex};

use super::{JournalStore, Loaded};

/// Clones share the records, like restarts of one node.
#[derive(Clone, Default)]
pub struct MemoryJournal(Arc<Mutex<Contents>>);

#[derive(Default)]
struct Contents {
    durable: Vec<Vec<u8>>,
    /// Not synced yet. [`MemoryJournal::power_cut`] removes them.
    unsynced: Vec<Vec<u8>>,
    fails: bool,
}

impl MemoryJournal {
    /// Loses what was not synced.
    pub fn power_cut(&self) {
        self.contents().unsynced.clear();
    }

    /// Makes writing fail, as on a full disk.
    pub fn make_fail(&self, fails: bool) {
        self.contents().fails = fails;
    }

    fn contents(&self) -> std::sync::MutexGuard<'_, Contents> {
        self.0.lock().expect("no holder of this lock panics")
    }
}

impl JournalStore for MemoryJournal {
    fn load(&self) -> io::Result<Loaded> {
        let contents = self.contents();
        let records = contents.durable.iter().chain(&contents.unsynced).cloned().collect();
        Ok(Loaded { records, damaged: false })
    }

    fn append(&self, records: &[Vec<u8>]) -> io::Result<()> {
        let mut contents = self.contents();
        if contents.fails {
            return Err(io::Error::from(io::ErrorKind::StorageFull));
        }
        contents.unsynced.extend_from_slice(records);
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        let mut contents = self.contents();
        if contents.fails {
            return Err(io::Error::from(io::ErrorKind::StorageFull));
        }
        let mut unsynced = std::mem::take(&mut contents.unsynced);
        contents.durable.append(&mut unsynced);
        Ok(())
    }

    fn replace(&self, records: &[Vec<u8>]) -> io::Result<()> {
        let mut contents = self.contents();
        if contents.fails {
            return Err(io::Error::from(io::ErrorKind::StorageFull));
        }
        contents.durable = records.to_vec();
        contents.unsynced.clear();
        Ok(())
    }
}
