//! A store that is opened only to be checked. Nothing in it is changed.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::Arc;

use rustix::fs::{Advice, fadvise};

use super::disk::{StoreDirectory, current_place, place_path};
use super::old_level::is_database;
use super::rocks_log::RocksLog;
use super::rocks_rows::RocksRows;
use super::set_aside::data_files;
use super::{LogFiles, RowFiles, Store, StoreKind};
use crate::errors::OpenError;

/// The store is locked until this is dropped.
pub(crate) struct ReadOnlyStore {
    /// `None`: there is no such database.
    pub(crate) log: Option<Arc<dyn LogFiles>>,
    pub(crate) rows: Option<Arc<dyn RowFiles>>,
    _lock: Box<dyn Send>,
}

struct ClosedOnDrop(Box<dyn Store>);

impl Drop for ClosedOnDrop {
    fn drop(&mut self) {
        self.0.close();
    }
}

impl ReadOnlyStore {
    pub(crate) fn open(kind: &StoreKind) -> Result<Self, OpenError> {
        let directory = match kind {
            StoreKind::Disk(directory) => directory,
            StoreKind::Memory(disk) => {
                let store = disk.open()?;
                let (log, rows) = (Some(store.log()), Some(store.rows()));
                return Ok(Self { log, rows, _lock: Box::new(ClosedOnDrop(Box::new(store))) });
            }
        };
        let mut store = Self { log: None, rows: None, _lock: Box::new(StoreDirectory::open(directory)?) };
        if is_database(&directory.join("log")) {
            store.log = Some(Arc::new(RocksLog::open_read_only(&directory.join("log"), &directory.join("watermark"))?));
        }
        if directory.join("rows").exists() {
            let place = current_place(directory)?;
            let path = place_path(directory, place);
            if is_database(&path) {
                store.rows = Some(Arc::new(RocksRows::open_read_only(&path, place)?));
            }
        }
        Ok(store)
    }
}

impl StoreKind {
    /// Drops the store's files from the page cache, so that the next read shows what the disk has.
    pub(crate) fn forget_cached_pages(&self) -> io::Result<()> {
        let StoreKind::Disk(directory) = self else { return Ok(()) };
        data_files(directory)?.iter().try_for_each(|path| forget_file(path))
    }

    /// The size of the log and the rows, bytes.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn bytes(&self) -> io::Result<u64> {
        let StoreKind::Disk(directory) = self else { return Ok(0) };
        // RocksDB may delete a file meanwhile.
        Ok(data_files(directory)?.iter().flat_map(fs::metadata).map(|metadata| metadata.len()).sum())
    }
}

fn forget_file(path: &Path) -> io::Result<()> {
    match File::open(path) {
        Ok(file) => Ok(fadvise(file, 0, None, Advice::DontNeed)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}
