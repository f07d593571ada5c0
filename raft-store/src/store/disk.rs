//! The directory of one replica.
//!
//! ```text
//! lock         locked while a process uses the directory
//! format       the version of all this
//! identity     checksum and IdentityRecord, replaced atomically
//! log/         RocksDB: entries and vote
//! watermark    the last acknowledged entry and vote, in two slots
//! applying     index of the entry that is being applied, or 0
//! rows         the name of the rows-N in force
//! rows-N/      RocksDB: the replicated rows
//! reserve      space that a start may need
//! lost-entries the generation in which this store was found to lack acknowledged entries
//! set-aside/   the store that this one replaces, until this one votes
//! ```

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use muster_model::cluster::Table;
use muster_proto::format::{self, FORMAT, FORMAT_FILE};
use prost::Message;

use super::rocks_log::RocksLog;
use super::rocks_rows::RocksRows;
use super::{
    Compactions, LogFiles, ReplacedRows, Room, RowFiles, Store, failure, families, old_level, room, set_aside,
};
use crate::encoding::{IdentityRecord, MetaOutline, crc32c};
use crate::errors::OpenError;
use crate::identity::{Identity, StoreState};

/// The locked directory with its identity.
pub(super) struct StoreDirectory {
    path: PathBuf,
    lock: Mutex<Option<File>>,
    state: Mutex<StoreState>,
}

impl StoreDirectory {
    pub(super) fn open(directory: &Path) -> Result<StoreDirectory, OpenError> {
        fs::create_dir_all(directory).map_err(|error| io_error(directory, error))?;
        let lock = lock(&directory.join("lock"))?;
        set_aside::finish(directory).map_err(|error| io_error(directory, error))?;
        let found = format_of(directory)?;
        if found != FORMAT {
            return Err(OpenError::OtherFormat { path: directory.into(), found });
        }
        let path = directory.join("identity");
        let state = match fs::read(&path) {
            Ok(bytes) => decode_identity(&bytes).ok_or_else(|| damaged(&path, "its checksum does not match"))?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => new_identity(directory)?,
            Err(error) => return Err(io_error(&path, error)),
        };
        Ok(StoreDirectory { path: directory.into(), lock: Mutex::new(Some(lock)), state: Mutex::new(state) })
    }

    pub(super) fn state(&self) -> StoreState {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// The format of a locked store. Nothing is changed.
pub(super) fn format_of(directory: &Path) -> Result<u32, OpenError> {
    match fs::read(directory.join(FORMAT_FILE)) {
        Ok(text) => format::parse_marker(&text).map_err(|why| OpenError::Io { path: directory.into(), why }),
        Err(error) if error.kind() == io::ErrorKind::NotFound => unmarked_format(directory),
        Err(error) => Err(io_error(&directory.join(FORMAT_FILE), error)),
    }
}

/// The rows tell the format. If none was ever flushed, the tables do: format 1 has none for steps.
fn unmarked_format(directory: &Path) -> Result<u32, OpenError> {
    let identity = fs::read(directory.join("identity")).ok().and_then(|bytes| decode_identity(&bytes)?.identity);
    if identity.is_none() || !directory.join("rows").exists() {
        return Ok(FORMAT);
    }
    let place = current_place(directory)?;
    let path = place_path(directory, place);
    if !path.exists() {
        return Ok(FORMAT);
    }
    let rows = RocksRows::open_read_only(&path, place)?;
    let unreadable = |error: io::Error| damaged(&path, &error.to_string());
    Ok(match rows.get(Table::Meta, &[]).map_err(unreadable)? {
        Some(meta) => MetaOutline::unmarked_format(&meta),
        None if rows.has(Table::Steps).map_err(unreadable)? => FORMAT,
        None => 1,
    })
}

/// Records that the store has this program's format.
pub(super) fn mark_format(directory: &Path) -> io::Result<()> {
    let path = directory.join(FORMAT_FILE);
    if path.exists() { Ok(()) } else { write_atomically(&path, format::marker().as_bytes()) }
}

/// Generates the store id of an empty directory. Fails if there is data without an identity.
fn new_identity(directory: &Path) -> Result<StoreState, OpenError> {
    if directory.join("log").exists() {
        return Err(damaged(&directory.join("identity"), "it is missing beside a log"));
    }
    let state = StoreState { store_id: rand::random(), identity: None };
    write_atomically(&directory.join("identity"), &encode_identity(&state))
        .map_err(|error| io_error(directory, error))?;
    Ok(state)
}

/// Tries to take the lock: for two seconds. A child of a killed controller holds it until that child reaches exec.
const LOCK_TRIES_MAX: u32 = 40;
const LOCK_PAUSE: std::time::Duration = std::time::Duration::from_millis(50);

pub(super) fn lock(path: &Path) -> Result<File, OpenError> {
    let file = OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .open(path)
        .map_err(|error| io_error(path, error))?;
    for _ in 0..LOCK_TRIES_MAX {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(fs::TryLockError::WouldBlock) => std::thread::sleep(LOCK_PAUSE),
            Err(fs::TryLockError::Error(error)) => return Err(io_error(path, error)),
        }
    }
    Err(OpenError::Locked { path: path.into() })
}

fn io_error(path: &Path, error: io::Error) -> OpenError {
    OpenError::Io { path: path.into(), why: error.to_string() }
}

fn damaged(path: &Path, why: &str) -> OpenError {
    OpenError::Damaged { path: path.into(), why: why.into() }
}

/// Writes and syncs a temporary file, renames it, and syncs the directory.
pub(super) fn write_atomically(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = path.with_extension("new");
    let mut file = File::create(&temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(&temporary, path)?;
    sync_directory(path.parent().expect("a file has a parent"))
}

pub(super) fn sync_directory(directory: &Path) -> io::Result<()> {
    File::open(directory)?.sync_all()
}

fn encode_identity(state: &StoreState) -> Vec<u8> {
    let identity = state.identity.as_ref();
    let record = IdentityRecord {
        store_id: state.store_id.to_vec(),
        cluster_id: identity.map(|identity| identity.cluster_id.to_vec()).unwrap_or_default(),
        generation: identity.map_or(0, |identity| identity.generation),
        replica: identity.map_or(0, |identity| identity.replica),
        name: identity.map(|identity| identity.name.clone()).unwrap_or_default(),
    };
    let body = record.encode_to_vec();
    [&crc32c(&body).to_le_bytes()[..], &body].concat()
}

pub(super) fn decode_identity(bytes: &[u8]) -> Option<StoreState> {
    let (checksum, body) = bytes.split_first_chunk::<4>()?;
    if crc32c(body) != u32::from_le_bytes(*checksum) {
        return None;
    }
    let record = IdentityRecord::decode(body).ok()?;
    let store_id = record.store_id.try_into().ok()?;
    let identity = match record.cluster_id.try_into() {
        Ok(cluster_id) => Some(Identity {
            cluster_id,
            generation: record.generation,
            replica: record.replica,
            store_id,
            name: record.name,
        }),
        Err(_) => None,
    };
    Some(StoreState { store_id, identity })
}

/// The directory of a replica with open databases.
pub(super) struct DiskStore {
    directory: StoreDirectory,
    log: Arc<RocksLog>,
    rows: Mutex<Places>,
    /// Eight bytes, little endian.
    applying: File,
}

struct Places {
    current: Arc<RocksRows>,
    fresh: Option<Arc<RocksRows>>,
    next: u64,
}

impl DiskStore {
    pub(super) fn open(directory: &Path, compactions: Compactions) -> Result<DiskStore, OpenError> {
        let locked = StoreDirectory::open(directory)?;
        if let Some(found) = old_level::find(directory)? {
            return Err(OpenError::TooOld { path: directory.into(), found });
        }
        DiskStore::open_databases(directory, locked, compactions)
    }

    /// Opening a database for writing changes its files.
    pub(super) fn open_databases(
        directory: &Path,
        locked: StoreDirectory,
        compactions: Compactions,
    ) -> Result<DiskStore, OpenError> {
        room::use_reserve(directory).map_err(|error| io_error(directory, error))?;
        mark_format(directory).map_err(|error| io_error(directory, error))?;
        let log = RocksLog::open(&directory.join("log"), &directory.join("watermark"))?;
        let place = current_place(directory)?;
        drop_other_places(directory, place).map_err(|error| io_error(directory, error))?;
        let current =
            RocksRows::open_with(&place_path(directory, place), place, &families::created_at_start(), compactions)?;
        sync_directory(directory).map_err(|error| io_error(directory, error))?;
        let places = Places { current: Arc::new(current), fresh: None, next: place + 1 };
        let path = directory.join("applying");
        let applying = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(&path);
        let applying = applying.map_err(|error| io_error(&path, error))?;
        Ok(DiskStore { directory: locked, log: Arc::new(log), rows: Mutex::new(places), applying })
    }
}

pub(super) fn place_path(directory: &Path, place: u64) -> PathBuf {
    directory.join(format!("rows-{place}"))
}

pub(super) fn current_place(directory: &Path) -> Result<u64, OpenError> {
    const FIRST: u64 = 1;
    let path = directory.join("rows");
    match fs::read_to_string(&path) {
        Ok(text) => {
            let place = text.trim_end().strip_prefix("rows-").and_then(|number| number.parse().ok());
            place.ok_or_else(|| damaged(&path, "it names no rows"))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            set_current_place(directory, FIRST).map_err(|error| io_error(&path, error))?;
            Ok(FIRST)
        }
        Err(error) => Err(io_error(&path, error)),
    }
}

pub(super) fn set_current_place(directory: &Path, place: u64) -> io::Result<()> {
    write_atomically(&directory.join("rows"), format!("rows-{place}\n").as_bytes())
}

/// Deletes rows that are not in force: those of a snapshot that was never installed, and those that one replaced.
pub(super) fn drop_other_places(directory: &Path, current: u64) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        if name.starts_with("rows-") && path != place_path(directory, current) {
            fs::remove_dir_all(&path)?;
        }
    }
    Ok(())
}

struct DeletedOnDrop(Arc<RocksRows>);

impl Drop for DeletedOnDrop {
    fn drop(&mut self) {
        self.0.close();
        // A reader may still use the old database. Its files are then deleted at the next start.
        if let Err(error) = fs::remove_dir_all(self.0.directory()) {
            tracing::warn!(path = %self.0.directory().display(), %error, "old rows stay until the next start");
        }
    }
}

impl Store for DiskStore {
    fn path(&self) -> PathBuf {
        self.directory.path.clone()
    }

    fn state(&self) -> StoreState {
        self.directory.state()
    }

    fn set_identity(&self, identity: &Identity) -> io::Result<()> {
        let mut state = self.directory.state.lock().unwrap_or_else(PoisonError::into_inner);
        let next = StoreState { store_id: state.store_id, identity: Some(identity.clone()) };
        write_atomically(&self.directory.path.join("identity"), &encode_identity(&next))?;
        *state = next;
        Ok(())
    }

    fn log(&self) -> Arc<dyn LogFiles> {
        self.log.clone()
    }

    fn rows(&self) -> Arc<dyn RowFiles> {
        self.rows.lock().unwrap_or_else(PoisonError::into_inner).current.clone()
    }

    fn fresh_rows(&self) -> io::Result<Arc<dyn RowFiles>> {
        let mut places = self.rows.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(abandoned) = places.fresh.take() {
            abandoned.close();
            fs::remove_dir_all(abandoned.directory())?;
        }
        let place = places.next;
        places.next += 1;
        let path = place_path(&self.directory.path, place);
        let fresh = Arc::new(RocksRows::open(&path, place).map_err(failure)?);
        places.fresh = Some(fresh.clone());
        Ok(fresh)
    }

    fn discard_rows(&self, only: Option<&dyn RowFiles>) -> io::Result<()> {
        let mut places = self.rows.lock().unwrap_or_else(PoisonError::into_inner);
        let discarded = places.fresh.take_if(|next| only.is_none_or(|only| only.place() == next.place()));
        // Deleting many files takes long, so it happens without the lock.
        drop(places);
        drop(discarded.map(DeletedOnDrop));
        Ok(())
    }

    fn switch_rows(&self, fresh: Arc<dyn RowFiles>) -> io::Result<ReplacedRows> {
        let mut places = self.rows.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(next) = places.fresh.take_if(|next| next.place() == fresh.place()) else {
            return Err(failure("another snapshot came in between"));
        };
        sync_directory(next.directory())?;
        set_current_place(&self.directory.path, next.place())?;
        Ok(Box::new(DeletedOnDrop(std::mem::replace(&mut places.current, next))))
    }

    fn room(&self) -> io::Result<Room> {
        let (free, total) = room::free_and_total(&self.directory.path)?;
        let places = self.rows.lock().unwrap_or_else(PoisonError::into_inner);
        let mut unwritten = self.log.unwritten()? + places.current.unwritten()?;
        if let Some(fresh) = &places.fresh {
            unwritten += fresh.unwritten()?;
        }
        Ok(Room::new(free.saturating_sub(unwritten), total))
    }

    fn make_reserve(&self) -> io::Result<()> {
        room::make_reserve(&self.directory.path)
    }

    fn note_applying(&self, index: u64) -> io::Result<()> {
        self.applying.write_all_at(&index.to_le_bytes(), 0)
    }

    fn noted_applying(&self) -> io::Result<u64> {
        let mut index = [0; 8];
        match self.applying.read_exact_at(&mut index, 0) {
            Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => Err(error),
            _ => Ok(u64::from_le_bytes(index)),
        }
    }

    fn blocks(&self) -> bool {
        true
    }

    fn has_readers(&self) -> bool {
        !self.rows.lock().unwrap_or_else(PoisonError::into_inner).current.is_closed()
    }

    fn close(&self) {
        self.log.close();
        let mut places = self.rows.lock().unwrap_or_else(PoisonError::into_inner);
        places.current.end_views();
        places.current.close();
        if let Some(fresh) = places.fresh.take() {
            fresh.close();
        }
        self.directory.lock.lock().unwrap_or_else(PoisonError::into_inner).take();
    }
}
