//! The rows in a RocksDB instance. Each table is a column family. The applied record is in the default family.
//!
//! There is no write-ahead log, because the Raft log can bring the rows back. All families must be flushed together, or
//! the applied record could be newer than the rows. With `atomic_flush`, RocksDB does so when a memtable is full. But a
//! flush through its C interface ignores this option, and flushes only one family. A checkpoint flushes all of them,
//! and has the files that would be left after a power failure. `flush_gate` keeps writes out of its start.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock, Weak};

use muster_model::cluster::{Row, Table};
use prost::Message;
use rocksdb::checkpoint::Checkpoint;
use rocksdb::{
    DBRawIteratorWithThreadMode, ErrorKind, Options, ReadOptions, SnapshotWithThreadMode, WriteBatch, WriteOptions,
};

use super::families::{self, family, family_for_writing};
use super::flush_gate::FlushGate;
use super::rocks_log::{BYTES_A_SYNC, Database, MEMTABLES, background_errors, open_error, rocks_failure};
use super::{Compactions, KeyAndValue, RowFiles, RowView, RowVisitor, RowsSize, closed, end_of_prefix, failure};
use crate::encoding::AppliedRecord;
use crate::errors::OpenError;

const APPLIED: &[u8] = b"applied";
const INFO_LOGS_KEPT: usize = 4;
/// A seek costs about as much as so many steps to the next row.
const STEPS_BEFORE_SEEK: usize = 12;
/// A read of several groups ends where more deleted rows than these follow one of them.
const DELETED_ROWS_MAX: u64 = 1_000;

type Snapshot<'a> = SnapshotWithThreadMode<'a, Database>;
type DBRawIterator<'a> = DBRawIteratorWithThreadMode<'a, Database>;

pub(super) struct RocksRows {
    directory: PathBuf,
    place: u64,
    db: RwLock<Option<Arc<Database>>>,
    /// Views keep the database open after [`RocksRows::close`].
    readers: Weak<Database>,
    /// Makes the reads of those views fail, so that they end.
    is_closing: Arc<AtomicBool>,
    /// Held during a flush, because two flushes would use the same checkpoint directory.
    flushing: Mutex<()>,
    gate: FlushGate,
}

impl RocksRows {
    pub(super) fn open(directory: &Path, place: u64) -> Result<RocksRows, OpenError> {
        RocksRows::open_with(directory, place, &families::created_at_start(), Compactions::On)
    }

    /// Creates `tables`. The others are created with their first row.
    pub(super) fn open_with(
        directory: &Path,
        place: u64,
        tables: &[Table],
        compactions: Compactions,
    ) -> Result<RocksRows, OpenError> {
        let families = families::descriptors(directory, tables, compactions);
        RocksRows::of(
            directory,
            place,
            families.and_then(|all| Database::open_cf_descriptors(&options(), directory, all)),
        )
    }

    /// Opens the rows without changing any file. Writes fail.
    pub(super) fn open_read_only(directory: &Path, place: u64) -> Result<RocksRows, OpenError> {
        let open = |names| Database::open_cf_for_read_only(&options(), directory, names, false);
        RocksRows::of(directory, place, families::existing(directory).and_then(open))
    }

    fn of(directory: &Path, place: u64, db: Result<Database, rocksdb::Error>) -> Result<RocksRows, OpenError> {
        let db = Arc::new(db.map_err(|error| open_error(directory, error))?);
        let (readers, db) = (Arc::downgrade(&db), RwLock::new(Some(db)));
        Ok(RocksRows {
            directory: directory.into(),
            place,
            db,
            readers,
            is_closing: Arc::default(),
            flushing: Mutex::new(()),
            gate: FlushGate::default(),
        })
    }

    /// Whether the table has a column family.
    pub(super) fn has(&self, table: Table) -> io::Result<bool> {
        Ok(family(&*self.db()?, table).is_some())
    }

    /// Flushes and syncs all families together, and links their files into the directory `to`.
    pub(super) fn checkpoint(&self, to: &Path) -> io::Result<()> {
        let db = self.db()?;
        let _closed = self.gate.close(|| write_applied_again(&db))?;
        Checkpoint::new(&*db).and_then(|checkpoint| checkpoint.create_checkpoint(to)).map_err(rocks_failure)
    }

    pub(super) fn directory(&self) -> &Path {
        &self.directory
    }

    /// The database closes when its last reader ends. This waits for a flush, which runs on another thread.
    pub(super) fn close(&self) {
        let _no_flush = self.flushing.lock().unwrap_or_else(PoisonError::into_inner);
        self.db.write().unwrap_or_else(PoisonError::into_inner).take();
    }

    pub(super) fn end_views(&self) {
        self.is_closing.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_closed(&self) -> bool {
        self.readers.strong_count() == 0
    }

    /// Bytes in memory that will be written to the disk.
    pub(super) fn unwritten(&self) -> io::Result<u64> {
        sum_of_tables(&*self.db()?, MEMTABLES)
    }

    fn db(&self) -> io::Result<Arc<Database>> {
        self.db.read().unwrap_or_else(PoisonError::into_inner).clone().ok_or_else(closed)
    }
}

fn options() -> Options {
    let mut options = Options::default();
    options.create_if_missing(true);
    options.create_missing_column_families(true);
    options.set_atomic_flush(true);
    options.set_paranoid_checks(true);
    options.set_keep_log_file_num(INFO_LOGS_KEPT);
    options.set_bytes_per_sync(BYTES_A_SYNC);
    // RocksDB aborts the process if it cannot write its own log file because the disk is full. We get its errors
    // anyway.
    options.set_log_level(rocksdb::LogLevel::Fatal);
    options
}

fn sum_of_tables(db: &Database, property: &str) -> io::Result<u64> {
    let of = |family| Ok(db.property_int_value_cf(&family, property).map_err(rocks_failure)?.unwrap_or(0));
    Table::ALL.into_iter().filter_map(|table| family(db, table)).map(of).sum()
}

fn batch_of(db: &Database, rows: &[Row]) -> io::Result<WriteBatch> {
    let mut batch = WriteBatch::default();
    for row in rows {
        let family = family_for_writing(db, row.table)?;
        match &row.value {
            Some(value) => batch.put_cf(&family, &row.key, value),
            None => batch.delete_cf(&family, &row.key),
        }
    }
    Ok(batch)
}

fn write(db: &Database, batch: WriteBatch) -> io::Result<()> {
    let mut options = WriteOptions::default();
    options.disable_wal(true);
    db.write_opt(batch, &options).map_err(rocks_failure)
}

/// Puts an entry into the memtable of the default family, and changes no value.
fn write_applied_again(db: &Database) -> io::Result<()> {
    let mut batch = WriteBatch::default();
    match db.get(APPLIED).map_err(rocks_failure)? {
        Some(applied) => batch.put(APPLIED, applied),
        None => batch.delete(APPLIED),
    }
    write(db, batch)
}

/// Whether a flush has replaced the memtables since [`write_applied_again`].
fn has_new_memtables(db: &Database) -> io::Result<bool> {
    Ok(db.property_int_value("rocksdb.num-entries-active-mem-table").map_err(rocks_failure)? == Some(0))
}

/// Reads the applied record of rows that are not open.
fn read_applied(directory: &Path) -> io::Result<Option<AppliedRecord>> {
    let names = std::iter::once(rocksdb::DEFAULT_COLUMN_FAMILY_NAME);
    let db = Database::open_cf_for_read_only(&Options::default(), directory, names, false).map_err(rocks_failure)?;
    decode_applied(db.get(APPLIED).map_err(rocks_failure)?)
}

fn drop_directory(path: &Path) -> io::Result<()> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn decode_applied(bytes: Option<Vec<u8>>) -> io::Result<Option<AppliedRecord>> {
    bytes.map(|bytes| AppliedRecord::decode(&bytes[..])).transpose().map_err(failure)
}

/// Reads at most `limit` rows from the iterator's position on, as long as `wanted` returns true.
fn collect(
    mut rows: DBRawIterator<'_>,
    limit: usize,
    mut wanted: impl FnMut(&[u8], &[u8]) -> bool,
) -> io::Result<Vec<KeyAndValue>> {
    let mut found = Vec::new();
    while let Some((key, value)) = rows.item() {
        if limit == 0 || !wanted(key, value) {
            break;
        }
        found.push((key.to_vec(), value.to_vec()));
        // One more step would pass over all deleted rows that follow.
        if found.len() == limit {
            break;
        }
        rows.next();
    }
    rows.status().map_err(rocks_failure)?;
    Ok(found)
}

/// A long scan reads each block once, and would push all others out of the cache.
fn scan_options(to: &[u8]) -> ReadOptions {
    let mut options = ReadOptions::default();
    options.set_iterate_upper_bound(to);
    options.fill_cache(false);
    options
}

/// Moves forward to the first row from this key on.
fn move_to(rows: &mut DBRawIterator<'_>, key: &[u8]) {
    let mut steps = 0;
    while rows.key().is_some_and(|found| found < key) {
        if steps == STEPS_BEFORE_SEEK {
            rows.seek(key);
        } else {
            rows.next();
        }
        steps += 1;
    }
}

/// Moves forward to the row with this key, and returns its value.
fn next_value(rows: &mut DBRawIterator<'_>, key: &[u8]) -> Option<Vec<u8>> {
    move_to(rows, key);
    rows.item().filter(|(found, _)| *found == key).map(|(_, value)| value.to_vec())
}

/// Moves forward to the rows with this prefix, and returns them. `None`: they are more than `limit`, or the iterator has given up.
fn next_group(rows: &mut DBRawIterator<'_>, prefix: &[u8], limit: usize) -> io::Result<Option<Vec<KeyAndValue>>> {
    move_to(rows, prefix);
    let mut group = Vec::new();
    while let Some((key, value)) = rows.item().filter(|(key, _)| key.starts_with(prefix)) {
        if group.len() == limit {
            return Ok(None);
        }
        group.push((key.to_vec(), value.to_vec()));
        rows.next();
    }
    match rows.status() {
        Ok(()) => Ok(Some(group)),
        Err(error) if error.kind() == ErrorKind::Incomplete => Ok(None),
        Err(error) => Err(rocks_failure(error)),
    }
}

impl RowFiles for RocksRows {
    fn write(&self, rows: &[Row], applied: &AppliedRecord) -> io::Result<()> {
        let db = self.db()?;
        let _turn = self.gate.pass(|| has_new_memtables(&db))?;
        let mut batch = batch_of(&db, rows)?;
        batch.put(APPLIED, applied.encode_to_vec());
        write(&db, batch)
    }

    fn fill(&self, rows: &[Row]) -> io::Result<()> {
        let db = self.db()?;
        let _turn = self.gate.pass(|| has_new_memtables(&db))?;
        write(&db, batch_of(&db, rows)?)
    }

    fn get(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        let db = self.db()?;
        family(&db, table).map_or(Ok(None), |family| db.get_cf(&family, key).map_err(rocks_failure))
    }

    /// One iterator is several times as fast as a lookup for each key, which has to search every level of the table.
    fn get_many(&self, table: Table, keys: &[&[u8]]) -> io::Result<Vec<Option<Vec<u8>>>> {
        let db = self.db()?;
        let (Some(family), [first, .., last]) = (family(&db, table), keys) else {
            return keys.iter().map(|key| self.get(table, key)).collect();
        };
        let mut rows = db.raw_iterator_cf_opt(&family, scan_options(&[last, &[0][..]].concat()));
        rows.seek(first);
        let values = keys.iter().map(|key| next_value(&mut rows, key)).collect();
        rows.status().map_err(rocks_failure)?;
        Ok(values)
    }

    /// A new iterator costs more than the few rows of a group.
    fn groups(&self, table: Table, prefixes: &[&[u8]], mut limit: usize) -> io::Result<Vec<Vec<KeyAndValue>>> {
        let db = self.db()?;
        let (Some(family), Some((first, last))) = (family(&db, table), prefixes.first().zip(prefixes.last())) else {
            return Ok(vec![Vec::new(); prefixes.len()]);
        };
        let mut options = ReadOptions::default();
        options.set_iterate_upper_bound(end_of_prefix(last));
        options.set_max_skippable_internal_keys(DELETED_ROWS_MAX);
        let mut rows = db.raw_iterator_cf_opt(&family, options);
        rows.seek(first);
        let mut groups = Vec::new();
        for prefix in prefixes {
            let Some(group) = next_group(&mut rows, prefix, limit)? else { break };
            limit -= group.len();
            groups.push(group);
        }
        Ok(groups)
    }

    fn range(&self, table: Table, from: &[u8], to: Option<&[u8]>, limit: usize) -> io::Result<Vec<KeyAndValue>> {
        let db = self.db()?;
        let Some(family) = family(&db, table) else { return Ok(Vec::new()) };
        let mut options = ReadOptions::default();
        // Without the bound, RocksDB passes over all deleted rows behind the range to find the first row outside of it.
        if let Some(to) = to {
            options.set_iterate_upper_bound(to);
        }
        let mut rows = db.raw_iterator_cf_opt(&family, options);
        rows.seek(from);
        collect(rows, limit, |_, _| true)
    }

    fn visit(&self, table: Table, from: &[u8], to: &[u8], visit: &mut RowVisitor<'_>) -> io::Result<()> {
        let db = self.db()?;
        let Some(family) = family(&db, table) else { return Ok(()) };
        let mut rows = db.raw_iterator_cf_opt(&family, scan_options(to));
        rows.seek(from);
        while rows.item().is_some_and(|(key, value)| visit(key, value).is_continue()) {
            rows.next();
        }
        rows.status().map_err(rocks_failure)
    }

    fn applied(&self) -> io::Result<Option<AppliedRecord>> {
        decode_applied(self.db()?.get(APPLIED).map_err(rocks_failure)?)
    }

    fn persist(&self) -> io::Result<Option<AppliedRecord>> {
        let _one_at_a_time = self.flushing.lock().unwrap_or_else(PoisonError::into_inner);
        // If the process is killed here, the next start deletes this directory with all rows that are not in force.
        let flushed = self.directory.with_extension("flushed");
        drop_directory(&flushed)?;
        let applied = self.checkpoint(&flushed).and_then(|()| read_applied(&flushed));
        drop_directory(&flushed)?;
        applied
    }

    fn view(&self) -> io::Result<Arc<dyn RowView>> {
        Ok(Arc::new(RocksView::new(self.db()?, self.is_closing.clone())))
    }

    fn background_errors(&self) -> io::Result<u64> {
        let db = self.db()?;
        background_errors(&db)
    }

    fn place(&self) -> u64 {
        self.place
    }
}

/// A RocksDB snapshot with its database.
struct RocksView {
    // The order matters: fields are dropped in this order, and the snapshot must go before its database.
    snapshot: Snapshot<'static>,
    db: Arc<Database>,
    is_closing: Arc<AtomicBool>,
}

impl RocksView {
    fn new(db: Arc<Database>, is_closing: Arc<AtomicBool>) -> RocksView {
        let snapshot = db.snapshot();
        // SAFETY: the snapshot borrows the `Database` inside the `Arc`, which does not move, and which `db` keeps alive until
        // after the snapshot was dropped (field order). Nothing hands the snapshot out with the longer lifetime.
        let snapshot = unsafe { std::mem::transmute::<Snapshot<'_>, Snapshot<'static>>(snapshot) };
        RocksView { snapshot, db, is_closing }
    }
}

impl RowView for RocksView {
    fn applied(&self) -> io::Result<Option<AppliedRecord>> {
        decode_applied(self.snapshot.get(APPLIED).map_err(rocks_failure)?)
    }

    fn scan(&self, table: Table, after: Option<&[u8]>, bytes_max: usize) -> io::Result<Vec<KeyAndValue>> {
        if self.is_closing.load(Ordering::Relaxed) {
            return Err(closed());
        }
        let Some(family) = family(&self.db, table) else { return Ok(Vec::new()) };
        let mut options = ReadOptions::default();
        // A snapshot reads each block once, and would push those of the listings out of the cache.
        options.fill_cache(false);
        let mut rows = self.snapshot.raw_iterator_cf_opt(&family, options);
        match after {
            Some(after) => {
                rows.seek(after);
                if rows.key() == Some(after) {
                    rows.next();
                }
            }
            None => rows.seek_to_first(),
        }
        let mut bytes = 0;
        collect(rows, usize::MAX, |key, value| {
            let size = key.len() + value.len();
            let wanted = bytes == 0 || bytes + size <= bytes_max;
            bytes += size;
            wanted
        })
    }

    fn size(&self) -> io::Result<RowsSize> {
        let rows = sum_of_tables(&self.db, "rocksdb.estimate-num-keys")?;
        Ok(RowsSize { rows, bytes: sum_of_tables(&self.db, "rocksdb.estimate-live-data-size")? })
    }
}
