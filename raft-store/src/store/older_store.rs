//! A store of an older format, whose rows are replaced by converted ones.
//!
//! Until [`OlderStore::replace_rows`] switches the rows, the store is a valid one of its old format. So an interrupted
//! conversion loses nothing, and can be repeated.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use prost::Message;

use super::disk::{self, current_place, place_path};
use super::rocks_log::RocksLog;
use super::rocks_rows::RocksRows;
use super::{Fact, LogFiles, LogOp, RowFiles, failure};
use crate::encoding::AppliedRecord;
use crate::errors::OpenError;

/// The locked store. Its log and its old rows are open for reading only.
pub(crate) struct OlderStore {
    directory: PathBuf,
    format: u32,
    log: RocksLog,
    old_rows: RocksRows,
    new_rows: RocksRows,
    _lock: File,
}

impl OlderStore {
    /// `Ok(Err(format))`: the store does not have the format `expected`, and was not opened.
    pub(crate) fn open(directory: &Path, expected: u32) -> Result<Result<OlderStore, u32>, OpenError> {
        let lock = disk::lock(&directory.join("lock"))?;
        let format = disk::format_of(directory)?;
        if format != expected {
            return Ok(Err(format));
        }
        let place = current_place(directory)?;
        let log = RocksLog::open_read_only(&directory.join("log"), &directory.join("watermark"))?;
        let old_rows = RocksRows::open_read_only(&place_path(directory, place), place)?;
        let dropped = disk::drop_other_places(directory, place);
        dropped.map_err(|error| OpenError::Io { path: directory.into(), why: error.to_string() })?;
        let new_rows = RocksRows::open(&place_path(directory, place + 1), place + 1)?;
        Ok(Ok(OlderStore { directory: directory.into(), format, log, old_rows, new_rows, _lock: lock }))
    }

    pub(crate) fn log(&self) -> &dyn LogFiles {
        &self.log
    }

    pub(crate) fn old_rows(&self) -> &dyn RowFiles {
        &self.old_rows
    }

    pub(crate) fn new_rows(&self) -> &dyn RowFiles {
        &self.new_rows
    }

    /// Deletes the new rows. The store is as it was.
    pub(crate) fn abandon(self) -> io::Result<()> {
        self.new_rows.close();
        disk::drop_other_places(&self.directory, self.old_rows.place())
    }

    /// Copies the store into a folder within it, whose path is returned. Then drops the log entries up to `applied`,
    /// which no newer program can read, and puts the new rows in force.
    pub(crate) fn replace_rows(self, applied: &AppliedRecord) -> io::Result<PathBuf> {
        self.new_rows.write(&[], applied)?;
        if self.new_rows.persist()?.as_ref() != Some(applied) {
            return Err(failure("the rows were not flushed"));
        }
        self.new_rows.close();
        self.old_rows.close();
        self.log.close();
        let copy = self.keep_copy()?;
        let log = RocksLog::open(&self.directory.join("log"), &self.directory.join("watermark")).map_err(failure)?;
        log.write(&[LogOp::Set(Fact::Purged, applied.at.encode_to_vec()), LogOp::PurgeTo(applied.at.index)])?;
        log.sync()?;
        disk::sync_directory(self.new_rows.directory())?;
        disk::set_current_place(&self.directory, self.new_rows.place())?;
        disk::mark_format(&self.directory)?;
        disk::drop_other_places(&self.directory, self.new_rows.place())?;
        Ok(copy)
    }

    fn keep_copy(&self) -> io::Result<PathBuf> {
        let copy = self.directory.join(format!("format-{}", self.format));
        if copy.exists() {
            // An interrupted conversion has left it. The store itself is still whole.
            fs::remove_dir_all(&copy)?;
        }
        fs::create_dir(&copy)?;
        let rows = format!("rows-{}", self.old_rows.place());
        for name in ["identity", "watermark", "rows", "log", &rows] {
            copy_durably(&self.directory.join(name), &copy.join(name))?;
        }
        disk::sync_directory(&copy)?;
        disk::sync_directory(&self.directory).map(|()| copy)
    }
}

/// RocksDB never changes a table file, so those are linked and take no space.
fn copy_durably(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_dir() {
        fs::create_dir(to)?;
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name();
            copy_durably(&from.join(&name), &to.join(&name))?;
        }
    } else if from.extension().is_none_or(|extension| extension != "sst") || fs::hard_link(from, to).is_err() {
        fs::copy(from, to)?;
    }
    File::open(to)?.sync_all()
}
