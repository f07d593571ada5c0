//! The log and the vote in a RocksDB instance with a synced write-ahead log, and the watermark in a file beside it.
//!
//! When RocksDB opens, it drops an incomplete last record of its write-ahead log, and refuses any other damage. The
//! watermark shows whether the dropped record was acknowledged.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::{Arc, LazyLock, Mutex, PoisonError, RwLock};

use bytes::Bytes;
use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DBCompressionType, DBRecoveryMode, DBWithThreadMode, IteratorMode,
    MultiThreaded, Options, Range, ReadOptions, WriteBatch, WriteOptions,
};

use super::watermark::{SLOT_BYTES, decode_slot, encode_slot};
use super::{Fact, LogFiles, LogOp, Watermark, closed, failure};
use crate::errors::OpenError;
use crate::fault::WRONG_CHECKSUM;

/// A database that can get a column family while others read it.
pub(super) type Database = DBWithThreadMode<MultiThreaded>;

const ENTRY: u8 = b'e';
const FACT: u8 = b'f';
const MEMTABLE_BYTES: usize = 32 << 20;
/// RocksDB's property for the size of its tables in memory.
pub(super) const MEMTABLES: &str = "rocksdb.cur-size-all-mem-tables";
const INFO_LOGS_KEPT: usize = 4;
/// The newest version of table files that RocksDB 7.8 reads. Later releases of RocksDB write newer ones by default.
const TABLE_FILE_VERSION: i32 = 5;
/// A table file is synced in steps of this size while it grows. One large sync at its end would delay the syncs of the
/// log on the same file system.
pub(super) const BYTES_A_SYNC: u64 = 1 << 20;

/// Blocks of rows and of indexes in memory, for all tables and databases of this process together. Other blocks come from
/// the kernel's page cache.
const BLOCK_CACHE_BYTES_MAX: usize = 64 << 20;
/// The default of 4 KiB holds only a few jobs, so a scan of the history spends much of its time on opening blocks.
const BLOCK_BYTES: usize = 16 << 10;

static BLOCK_CACHE: LazyLock<Cache> = LazyLock::new(|| Cache::new_lru_cache(BLOCK_CACHE_BYTES_MAX));

pub(super) struct RocksLog {
    db: RwLock<Option<Arc<Database>>>,
    mark: Mutex<File>,
    /// The last entry of a purge that is not synced yet.
    purged: Mutex<Option<u64>>,
}

impl RocksLog {
    pub(super) fn open(directory: &Path, mark: &Path) -> Result<RocksLog, OpenError> {
        RocksLog::of(Database::open(&options(), directory).map_err(|error| open_error(directory, error))?, mark)
    }

    /// Opens the log without changing it. Writes fail.
    pub(super) fn open_read_only(directory: &Path, mark: &Path) -> Result<RocksLog, OpenError> {
        let db = Database::open_for_read_only(&options(), directory, false);
        RocksLog::of(db.map_err(|error| open_error(directory, error))?, mark)
    }

    fn of(db: Database, mark: &Path) -> Result<RocksLog, OpenError> {
        let mark_file = open_mark(mark).map_err(|error| OpenError::Io { path: mark.into(), why: error.to_string() })?;
        Ok(RocksLog { db: RwLock::new(Some(Arc::new(db))), mark: Mutex::new(mark_file), purged: Mutex::default() })
    }

    /// The database closes when its last reader ends.
    pub(super) fn close(&self) {
        self.db.write().unwrap_or_else(PoisonError::into_inner).take();
    }

    /// Bytes in memory that will be written to the disk.
    pub(super) fn unwritten(&self) -> io::Result<u64> {
        Ok(self.db()?.property_int_value(MEMTABLES).map_err(rocks_failure)?.unwrap_or(0))
    }

    fn db(&self) -> io::Result<Arc<Database>> {
        self.db.read().unwrap_or_else(PoisonError::into_inner).clone().ok_or_else(closed)
    }
}

fn options() -> Options {
    let mut options = Options::default();
    options.create_if_missing(true);
    options.set_wal_recovery_mode(DBRecoveryMode::TolerateCorruptedTailRecords);
    options.set_paranoid_checks(true);
    options.set_write_buffer_size(MEMTABLE_BYTES);
    set_file_format(&mut options);
    options.set_keep_log_file_num(INFO_LOGS_KEPT);
    options.set_bytes_per_sync(BYTES_A_SYNC);
    // RocksDB aborts the process if it cannot write its own log file because the disk is full. We get its errors
    // anyway.
    options.set_log_level(rocksdb::LogLevel::Fatal);
    options
}

/// Makes RocksDB write files that every build of Muster reads, whichever RocksDB it links, and whose indexes take little
/// memory.
pub(super) fn set_file_format(options: &mut Options) {
    let mut table = BlockBasedOptions::default();
    table.set_format_version(TABLE_FILE_VERSION);
    // RocksDB keeps a plain index in memory for each file. It reads the parts of this kind through the cache.
    table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    table.set_block_cache(&BLOCK_CACHE);
    table.set_block_size(BLOCK_BYTES);
    options.set_block_based_table_factory(&table);
    options.set_compression_type(DBCompressionType::Lz4);
}

pub(super) fn open_error(path: &Path, error: rocksdb::Error) -> OpenError {
    if is_wrong_checksum(&error) {
        return OpenError::Damaged { path: path.into(), why: name_the_log(path, error.into_string()) };
    }
    OpenError::Io { path: path.into(), why: error.into_string() }
}

pub(super) fn rocks_failure(error: rocksdb::Error) -> io::Error {
    if is_wrong_checksum(&error) { io::Error::new(WRONG_CHECKSUM, error.into_string()) } else { failure(error) }
}

/// RocksDB reports bytes that fail its checks as `Corruption`. It does the same for a file that it cannot read, and only
/// the text tells that apart.
fn is_wrong_checksum(error: &rocksdb::Error) -> bool {
    let is_unreadable = ["IO error", "Can't access", "No such file"].iter().any(|words| error.as_ref().contains(words));
    error.kind() == rocksdb::ErrorKind::Corruption && !is_unreadable
}

/// Adds the names of the write-ahead log's files, one or two, to an error that names no file.
fn name_the_log(path: &Path, why: String) -> String {
    let of_log = |name: &String| name.ends_with(".log") && !why.contains(name);
    let names = std::fs::read_dir(path).into_iter().flatten().flatten();
    let names = names.filter_map(|entry| entry.file_name().into_string().ok()).filter(of_log);
    let mut names: Vec<String> = names.collect();
    names.sort();
    if names.is_empty() || why.contains(".sst") || why.contains("MANIFEST") {
        return why;
    }
    format!("{why}, in {}", names.join(" or "))
}

/// The number of errors. If RocksDB stopped writing because of one, returns that error, which names the file and the
/// cause.
pub(super) fn background_errors(db: &Database) -> io::Result<u64> {
    let errors = db.property_int_value("rocksdb.background-errors").map_err(rocks_failure)?.unwrap_or(0);
    if errors > 0 {
        // An empty batch changes nothing. If RocksDB has stopped writing, it refuses even this one.
        let mut options = WriteOptions::default();
        options.disable_wal(true);
        db.write_opt(WriteBatch::default(), &options).map_err(rocks_failure)?;
    }
    Ok(errors)
}

fn open_mark(path: &Path) -> io::Result<File> {
    let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)?;
    if file.metadata()?.len() < 2 * SLOT_BYTES as u64 {
        file.write_all_at(&[0; 2 * SLOT_BYTES], 0)?;
        file.sync_all()?;
        File::open(path.parent().expect("a file has a parent"))?.sync_all()?;
    }
    Ok(file)
}

fn entry_key(index: u64) -> [u8; 9] {
    let mut key = [ENTRY; 9];
    key[1..].copy_from_slice(&index.to_be_bytes());
    key
}

fn fact_key(fact: Fact) -> [u8; 2] {
    [FACT, fact as u8]
}

/// A key after all entries.
const PAST_ENTRIES: [u8; 1] = [ENTRY + 1];

impl LogFiles for RocksLog {
    fn write(&self, ops: &[LogOp]) -> io::Result<()> {
        let db = self.db()?;
        let mut batch = WriteBatch::default();
        for op in ops {
            match op {
                LogOp::Put { index, record } => batch.put(entry_key(*index), record),
                LogOp::TruncateFrom(from) => batch.delete_range(&entry_key(*from)[..], &PAST_ENTRIES[..]),
                LogOp::PurgeTo(to) => batch.delete_range(entry_key(0), entry_key(to.saturating_add(1))),
                LogOp::Set(fact, value) => batch.put(fact_key(*fact), value),
            }
        }
        db.write_opt(batch, &WriteOptions::default()).map_err(rocks_failure)?;
        if let Some(LogOp::PurgeTo(to)) = ops.iter().rfind(|op| matches!(op, LogOp::PurgeTo(_))) {
            *self.purged.lock().unwrap_or_else(PoisonError::into_inner) = Some(*to);
        }
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        let (db, purged) = (self.db()?, self.purged.lock().unwrap_or_else(PoisonError::into_inner).take());
        db.flush_wal(true).map_err(rocks_failure)?;
        // Deleting files is durable at once. Before the sync, a power failure could leave neither entries nor their purge.
        purged.map_or(Ok(()), |to| db.delete_file_in_range(entry_key(0), entry_key(to)).map_err(rocks_failure))
    }

    fn read(&self, from: u64, to: u64, bytes_max: usize) -> io::Result<Vec<Bytes>> {
        let db = self.db()?;
        let mut records = Vec::new();
        let mut bytes = 0;
        let mut options = ReadOptions::default();
        options.set_iterate_upper_bound(entry_key(to));
        let mut rows = db.raw_iterator_opt(options);
        rows.seek(entry_key(from));
        while let Some(value) = rows.value() {
            if bytes > 0 && bytes + value.len() > bytes_max {
                break;
            }
            bytes += value.len();
            records.push(Bytes::copy_from_slice(value));
            rows.next();
        }
        rows.status().map_err(rocks_failure)?;
        Ok(records)
    }

    fn read_files(&self) -> io::Result<()> {
        let (db, mut options) = (self.db()?, ReadOptions::default());
        #[expect(deprecated, reason = "RocksDB's C interface has no other way to these entries")]
        options.set_ignore_range_deletions(true);
        let mut rows = db.raw_iterator_opt(options);
        rows.seek_to_first();
        while rows.valid() {
            rows.next();
        }
        rows.status().map_err(rocks_failure)
    }

    fn bytes(&self, from: u64, to: u64) -> io::Result<u64> {
        Ok(self.db()?.get_approximate_sizes(&[Range::new(&entry_key(from), &entry_key(to))]).iter().sum())
    }

    fn last(&self) -> io::Result<Option<Bytes>> {
        let db = self.db()?;
        let mode = IteratorMode::From(&PAST_ENTRIES, rocksdb::Direction::Reverse);
        match db.iterator(mode).next() {
            Some(Ok((key, value))) if key.first() == Some(&ENTRY) => Ok(Some(Bytes::from(value.into_vec()))),
            Some(Err(error)) => Err(rocks_failure(error)),
            _ => Ok(None),
        }
    }

    fn fact(&self, fact: Fact) -> io::Result<Option<Vec<u8>>> {
        self.db()?.get(fact_key(fact)).map_err(rocks_failure)
    }

    fn watermark(&self) -> io::Result<Option<Watermark>> {
        let mut slots = [0; 2 * SLOT_BYTES];
        self.mark.lock().unwrap_or_else(PoisonError::into_inner).read_exact_at(&mut slots, 0)?;
        let marks = slots.chunks(SLOT_BYTES).filter_map(decode_slot);
        Ok(marks.max_by_key(|mark| mark.sequence))
    }

    fn set_watermark(&self, mark: &Watermark) -> io::Result<()> {
        let file = self.mark.lock().unwrap_or_else(PoisonError::into_inner);
        file.write_all_at(&encode_slot(mark), (mark.sequence % 2) * SLOT_BYTES as u64)?;
        file.sync_data()
    }

    fn release_space(&self) -> io::Result<()> {
        self.db()?.flush().map_err(rocks_failure)
    }

    fn background_errors(&self) -> io::Result<u64> {
        let db = self.db()?;
        background_errors(&db)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_index_of_a_file_stays_on_disk() {
        let folder = tempfile::tempdir().unwrap();
        let log = RocksLog::open(&folder.path().join("log"), &folder.path().join("mark")).unwrap();
        let record = Bytes::from(vec![0; 4_096]);
        log.write(&Vec::from_iter((0..5_000).map(|index| LogOp::Put { index, record: record.clone() }))).unwrap();
        log.release_space().unwrap();
        let in_memory = log.db().unwrap().property_int_value("rocksdb.estimate-table-readers-mem").unwrap().unwrap();
        assert!(in_memory < 10_000, "{in_memory} bytes for 5,000 blocks");
    }

    #[test]
    fn the_size_of_entries_is_that_of_their_part_of_the_files() {
        let folder = tempfile::tempdir().unwrap();
        let log = RocksLog::open(&folder.path().join("log"), &folder.path().join("mark")).unwrap();
        let random = || Bytes::from_iter((0..10_000).map(|_| rand::random::<u8>()));
        log.write(&Vec::from_iter((0..100).map(|index| LogOp::Put { index, record: random() }))).unwrap();
        log.release_space().unwrap();
        let bytes = log.bytes(20, 50).unwrap();
        assert!((280_000..320_000).contains(&bytes), "{bytes}");
    }

    #[test]
    fn damage_in_purged_entries_is_found() {
        let folder = tempfile::tempdir().unwrap();
        let (directory, mark) = (folder.path().join("log"), folder.path().join("mark"));
        let log = RocksLog::open(&directory, &mark).unwrap();
        let random = || Bytes::from_iter((0..10_000).map(|_| rand::random::<u8>()));
        log.write(&Vec::from_iter((0..100).map(|index| LogOp::Put { index, record: random() }))).unwrap();
        log.db().unwrap().flush().unwrap();
        log.write(&[LogOp::PurgeTo(89)]).unwrap();
        log.sync().unwrap();
        let file = directory.join(log.db().unwrap().live_files().unwrap()[0].name.trim_start_matches('/'));
        log.close();
        File::options().write(true).open(file).unwrap().write_all_at(b"DAMAGED!", 400_000).unwrap();

        let log = RocksLog::open_read_only(&directory, &mark).unwrap();
        assert_eq!(log.read(90, u64::MAX, usize::MAX).unwrap().len(), 10);
        assert_eq!(log.read_files().unwrap_err().kind(), WRONG_CHECKSUM);
    }

    #[test]
    fn purged_entries_keep_their_files_until_the_purge_is_synced() {
        let folder = tempfile::tempdir().unwrap();
        let log = RocksLog::open(&folder.path().join("log"), &folder.path().join("mark")).unwrap();
        let db = log.db().unwrap();
        log.write(&[1, 2].map(|index| LogOp::Put { index, record: Bytes::from_static(b"entry") })).unwrap();
        db.compact_range(None::<&[u8]>, None::<&[u8]>);

        log.write(&[LogOp::PurgeTo(9)]).unwrap();
        assert_eq!(db.live_files().unwrap().len(), 1);
        log.sync().unwrap();
        assert_eq!(db.live_files().unwrap().len(), 0);
    }
}
