//! Storage: RocksDB on a disk, or the simulation's disk in memory. Nothing here knows Raft's rules.
//!
//! ```text
//! Store ─┬─ identity       the replica that may open it
//!        ├─ LogFiles       entries and vote: write, then sync; the watermark in a separate file
//!        └─ RowFiles       the replicated rows: not synced, but flushed together now and then
//! ```

#[cfg(test)]
mod contract;
mod disk;
mod families;
mod flush_gate;
mod memory;
mod old_level;
mod older_rocksdb;
mod older_store;
mod read_only;
mod rocks_log;
mod rocks_rows;
#[cfg(test)]
mod rocks_rows_tests;
mod room;
mod set_aside;
mod watermark;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use muster_model::cluster::{Row, Table};

use crate::encoding::AppliedRecord;
use crate::errors::OpenError;
use crate::identity::{Identity, StoreState};

pub use memory::MemoryDisk;
pub(crate) use old_level::first_unapplied;
pub(crate) use older_store::OlderStore;
pub(crate) use read_only::ReadOnlyStore;
pub use room::Room;
pub(crate) use watermark::Watermark;

/// One change of the log files. Several changes are written together.
#[derive(Clone, Debug)]
pub(crate) enum LogOp {
    /// An encoded `LogRecord`.
    Put { index: u64, record: Bytes },
    /// Deletes this index and all after it.
    TruncateFrom(u64),
    /// Deletes this index and all before it.
    PurgeTo(u64),
    /// A fact about the log as a whole.
    Set(Fact, Vec<u8>),
}

/// The key of a record that is stored beside the entries. Its number is stored, so it never changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub(crate) enum Fact {
    /// `VoteRecord`.
    Vote = 1,
    /// `Position` of the last purged entry.
    Purged = 2,
    /// `Position` of the last entry that was known to be committed. It may be old.
    Committed = 3,
    /// `SkipsRecord`. Absent if no entry was ever skipped.
    Skips = 4,
}

/// The log, the vote, and the watermark.
pub(crate) trait LogFiles: Send + Sync {
    /// Writes all of `ops` in order, or none. They can be read at once, and are durable after [`LogFiles::sync`].
    fn write(&self, ops: &[LogOp]) -> io::Result<()>;
    /// Makes everything durable that was written.
    fn sync(&self) -> io::Result<()>;
    /// Reads entries `from..to` up to `bytes_max`, but at least one if there is one.
    fn read(&self, from: u64, to: u64, bytes_max: usize) -> io::Result<Vec<Bytes>>;
    /// Reads all that the files have, also entries that are deleted: a compaction reads them too.
    fn read_files(&self) -> io::Result<()> {
        self.read(0, u64::MAX, usize::MAX).map(drop)
    }
    /// About how much of the disk the entries `from..to` take, bytes. Those that are still in memory may not count.
    fn bytes(&self, from: u64, to: u64) -> io::Result<u64>;
    /// The last entry.
    fn last(&self) -> io::Result<Option<Bytes>>;
    /// Reads the record of one fact.
    fn fact(&self, fact: Fact) -> io::Result<Option<Vec<u8>>>;
    /// Reads the watermark. `None`: it was never written.
    fn watermark(&self) -> io::Result<Option<Watermark>>;
    /// Writes the watermark durably.
    fn set_watermark(&self, mark: &Watermark) -> io::Result<()>;
    /// The number of errors in the background work of the database.
    fn background_errors(&self) -> io::Result<u64>;
    /// Deletes files that only have deleted entries.
    fn release_space(&self) -> io::Result<()> {
        Ok(())
    }
    /// How long each sync takes in the simulation.
    fn sync_pause(&self) -> Duration {
        Duration::ZERO
    }
}

/// The rows. Each write includes the applied record.
pub(crate) trait RowFiles: Send + Sync {
    /// Writes all rows and the applied record, or none. They are durable after a flush.
    fn write(&self, rows: &[Row], applied: &AppliedRecord) -> io::Result<()>;
    /// Writes rows of a snapshot that is being received, without an applied record.
    fn fill(&self, rows: &[Row]) -> io::Result<()>;
    /// Reads one row.
    fn get(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>>;
    /// Reads the rows with these keys, which are in ascending order.
    fn get_many(&self, table: Table, keys: &[&[u8]]) -> io::Result<Vec<Option<Vec<u8>>>> {
        keys.iter().map(|key| self.get(table, key)).collect()
    }
    /// Reads all rows of each prefix, for as many of the first prefixes as is cheap, and at most `limit` rows in all.
    /// The prefixes have the same length, and are in ascending order.
    fn groups(&self, table: Table, prefixes: &[&[u8]], mut limit: usize) -> io::Result<Vec<Vec<KeyAndValue>>> {
        let mut groups = Vec::new();
        for prefix in prefixes {
            let group = self.range(table, prefix, Some(&end_of_prefix(prefix)), limit + 1)?;
            let Some(left) = limit.checked_sub(group.len()) else { break };
            limit = left;
            groups.push(group);
        }
        Ok(groups)
    }
    /// Reads rows `from..to` in the order of their keys, at most `limit`.
    fn range(&self, table: Table, from: &[u8], to: Option<&[u8]>, limit: usize) -> io::Result<Vec<KeyAndValue>>;
    /// Shows `visit` the rows `from..to` in the order of their keys, until it breaks. No row is copied.
    fn visit(&self, table: Table, from: &[u8], to: &[u8], visit: &mut RowVisitor<'_>) -> io::Result<()>;
    /// The applied record, flushed or not.
    fn applied(&self) -> io::Result<Option<AppliedRecord>>;
    /// Flushes all tables together. Returns the applied record that would be left after a power failure.
    fn persist(&self) -> io::Result<Option<AppliedRecord>>;
    /// A view of all tables as they are now. Later writes do not change it.
    fn view(&self) -> io::Result<Arc<dyn RowView>>;
    /// The number of errors in the background work of the database.
    fn background_errors(&self) -> io::Result<u64>;
    /// The number of these rows in the store. Each snapshot that is received gets a new one.
    fn place(&self) -> u64;
}

/// A key above all keys with this prefix.
fn end_of_prefix(prefix: &[u8]) -> Vec<u8> {
    [prefix, &[u8::MAX; 32]].concat()
}

/// Key and value of a row.
pub type KeyAndValue = (Vec<u8>, Vec<u8>);

/// Gets the key and the value of each row.
pub(crate) type RowVisitor<'a> = dyn FnMut(&[u8], &[u8]) -> std::ops::ControlFlow<()> + 'a;

/// A consistent view of the rows.
pub(crate) trait RowView: Send + Sync {
    /// The applied record of this view.
    fn applied(&self) -> io::Result<Option<AppliedRecord>>;
    /// Reads rows after the key `after` up to `bytes_max`, but at least one if there is one.
    fn scan(&self, table: Table, after: Option<&[u8]>, bytes_max: usize) -> io::Result<Vec<KeyAndValue>>;
    /// An estimate that reads no row.
    fn size(&self) -> io::Result<RowsSize>;
}

/// The size of all tables together.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RowsSize {
    pub(crate) rows: u64,
    /// What they take on the disk.
    pub(crate) bytes: u64,
}

/// All stored data of one replica.
pub(crate) trait Store: Send + Sync {
    /// The path for error messages.
    fn path(&self) -> PathBuf;
    /// The identity in the store.
    fn state(&self) -> StoreState;
    /// Stores the identity durably.
    fn set_identity(&self, identity: &Identity) -> io::Result<()>;
    /// The log.
    fn log(&self) -> Arc<dyn LogFiles>;
    /// The rows in force.
    fn rows(&self) -> Arc<dyn RowFiles>;
    /// Empty rows, for a snapshot.
    fn fresh_rows(&self) -> io::Result<Arc<dyn RowFiles>>;
    /// Deletes the fresh rows that are not in force: `only` these, or whichever there are.
    fn discard_rows(&self, only: Option<&dyn RowFiles>) -> io::Result<()>;
    /// Puts `fresh` in force in one atomic step. `fresh` must be flushed before.
    fn switch_rows(&self, fresh: Arc<dyn RowFiles>) -> io::Result<ReplacedRows>;
    /// The free space on its disk.
    fn room(&self) -> io::Result<Room>;
    /// Reserves disk space for the next start, if there is enough.
    fn make_reserve(&self) -> io::Result<()> {
        Ok(())
    }
    /// Notes that entry `index` is being applied; 0: none. The note survives this process, but not a power failure.
    fn note_applying(&self, index: u64) -> io::Result<()>;
    /// The last note of [`Store::note_applying`].
    fn noted_applying(&self) -> io::Result<u64>;
    /// Whether its calls block. They then run on threads of their own.
    fn blocks(&self) -> bool;
    /// Whether a view still keeps files of a closed store open.
    fn has_readers(&self) -> bool {
        false
    }
    /// Closes the store: all later calls fail, and it can be opened again.
    fn close(&self);
}

/// Rows that are no longer in force. Other threads can use them until this is dropped, which deletes them.
pub(crate) type ReplacedRows = Box<dyn Send>;

/// Where a replica stores its data.
#[derive(Clone, Debug)]
pub enum StoreKind {
    /// A directory that only this replica uses (`StateSaveLocation/CLUSTER/REPLICA`).
    Disk(PathBuf),
    /// A disk of the simulation. It outlives the [`crate::Replica`], and loses unsynced data when it crashes.
    Memory(MemoryDisk),
}

impl StoreKind {
    /// For messages.
    pub fn path(&self) -> PathBuf {
        match self {
            StoreKind::Disk(directory) => directory.clone(),
            StoreKind::Memory(_) => PathBuf::from("memory"),
        }
    }
}

/// Whether RocksDB rewrites the files of the rows. It stops all writes when it meets a wrong checksum there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compactions {
    /// The usual case.
    On,
    /// Lets a replica with a damaged history go on. Its reads get slower with each flush.
    Off,
}

/// Opens a store with its databases.
pub(crate) fn open(kind: &StoreKind) -> Result<Arc<dyn Store>, OpenError> {
    open_with(kind, Compactions::On)
}

pub(crate) fn open_with(kind: &StoreKind, compactions: Compactions) -> Result<Arc<dyn Store>, OpenError> {
    match kind {
        StoreKind::Disk(path) => Ok(Arc::new(disk::DiskStore::open(path, compactions)?)),
        StoreKind::Memory(disk) => Ok(Arc::new(disk.open()?)),
    }
}

/// Opens a store below the oldest feature level, if all its entries are applied. `None`: it is not below that level.
pub(crate) fn open_to_lift(directory: &Path) -> Result<Option<Box<dyn Store>>, OpenError> {
    let locked = disk::StoreDirectory::open(directory)?;
    let Some(found) = old_level::find(directory)? else { return Ok(None) };
    if found.unapplied.is_some() {
        return Err(OpenError::TooOld { path: directory.into(), found });
    }
    Ok(Some(Box::new(disk::DiskStore::open_databases(directory, locked, Compactions::On)?)))
}

/// Reads the identity without opening the databases. An empty store gets its store id.
pub fn peek(kind: &StoreKind) -> Result<StoreState, OpenError> {
    match kind {
        StoreKind::Disk(path) => Ok(disk::StoreDirectory::open(path)?.state()),
        StoreKind::Memory(disk) => Ok(disk.state()),
    }
}

/// An I/O error with this text.
pub(crate) fn failure(why: impl ToString) -> io::Error {
    io::Error::other(why.to_string())
}

/// The kind of the error [`closed`].
pub(crate) const CLOSED: io::ErrorKind = io::ErrorKind::NotConnected;

/// The error of a store that was closed, and of rows that a snapshot replaced.
pub(crate) fn closed() -> io::Error {
    io::Error::new(CLOSED, "the store is closed")
}
