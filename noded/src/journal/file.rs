//! The journal as a file: a magic line, then records, each after its length and checksum.
//!
//! May wait: the daemon uses it before its session begins, and then only on the spool's thread.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};

use rustix::fs::{FallocateFlags, fallocate, statvfs};
use tracing::warn;

use super::{JournalStore, Loaded};

const MAGIC: &[u8] = b"muster-node-journal 1\n";
const HEADER_BYTES: usize = 8;
/// Largest record, bytes: an attempt with its specification and reports.
const RECORD_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Disk space that is kept for records to come, bytes. The node daemon compacts its journal at 4 MiB.
const ROOM_BYTES: u64 = 8 * 1024 * 1024;
/// On a small disk it is one part of so many.
const ROOM_PARTS: u64 = 16;

/// An append-only file.
pub struct FileJournal {
    path: PathBuf,
    file: Mutex<File>,
    /// Disk space that this journal keeps behind its last record, bytes. The file for the next compaction has as much.
    room: u64,
}

impl FileJournal {
    /// Opens or creates the journal, and cuts off a torn last record.
    ///
    /// # Errors
    /// It cannot be opened, or is not a journal.
    pub fn open(path: &Path) -> io::Result<Self> {
        let mut file = open(path)?;
        let bytes = fs::read(path)?;
        if bytes.is_empty() {
            file.write_all(MAGIC)?;
            file.sync_all()?;
            sync_directory(path)?;
        } else if MAGIC.starts_with(&bytes) && bytes.len() < MAGIC.len() {
            file.set_len(0)?;
            file.write_all(MAGIC)?;
            file.sync_all()?;
        } else if !bytes.starts_with(MAGIC) {
            return Err(unreadable(path, &bytes));
        } else {
            let (_, end) = parse(&bytes);
            // Setting the same length would give up the room behind it.
            if end < bytes.len() {
                file.set_len(end as u64)?;
            }
        }
        Ok(Self { path: path.to_owned(), file: Mutex::new(file), room: 0 })
    }

    /// Reads a journal that a daemon may be writing, and changes nothing.
    pub(crate) fn read(path: &Path) -> io::Result<Loaded> {
        let bytes = fs::read(path)?;
        if !bytes.starts_with(MAGIC) && !MAGIC.starts_with(&bytes) {
            return Err(unreadable(path, &bytes));
        }
        Ok(parse(&bytes).0)
    }

    /// Keeps disk space for this journal from now on, so that it can be written and compacted while others fill the
    /// disk.
    #[must_use]
    pub fn with_room(self) -> Self {
        let disk_bytes = statvfs(&self.path).map_or(0, |about| about.f_blocks * about.f_frsize);
        let journal = Self { room: ROOM_BYTES.min(disk_bytes / ROOM_PARTS), ..self };
        journal.keep_room();
        journal
    }

    fn keep_room(&self) {
        if self.room == 0 {
            return;
        }
        let kept = allocate(&self.file(), self.room).and_then(|()| allocate(&open(&self.next())?, self.room));
        if let Err(e) = kept {
            warn!("cannot keep disk space for {}: {e}", self.path.display());
        }
    }

    /// Path of the file that replaces this one.
    fn next(&self) -> PathBuf {
        self.path.with_extension("new")
    }

    fn file(&self) -> MutexGuard<'_, File> {
        self.file.lock().expect("no holder of this lock panics")
    }
}

fn unreadable(path: &Path, bytes: &[u8]) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("{} {}", path.display(), what_it_is(bytes)))
}

/// Describes a file that does not begin with [`MAGIC`].
fn what_it_is(bytes: &[u8]) -> String {
    let first_line = String::from_utf8_lossy(bytes.split(|byte| *byte == b'\n').next().unwrap_or_default());
    match first_line.strip_prefix("muster-node-journal ").and_then(|version| version.parse::<u32>().ok()) {
        Some(version) => format!("is a journal of version {version}: use the newer version of Muster"),
        None => "is not a journal".to_owned(),
    }
}

fn open(path: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).append(true).create(true).mode(0o600).open(path)
}

/// Allocates disk space behind the end of the file, whose length does not change.
fn allocate(file: &File, bytes: u64) -> io::Result<()> {
    Ok(fallocate(file, FallocateFlags::KEEP_SIZE, file.metadata()?.len(), bytes)?)
}

impl JournalStore for FileJournal {
    fn load(&self) -> io::Result<Loaded> {
        Ok(parse(&fs::read(&self.path)?).0)
    }

    fn append(&self, records: &[Vec<u8>]) -> io::Result<()> {
        let mut bytes = Vec::new();
        encode(records, &mut bytes)?;
        self.file().write_all(&bytes)
    }

    fn sync(&self) -> io::Result<()> {
        self.file().sync_data()
    }

    fn replace(&self, records: &[Vec<u8>]) -> io::Result<()> {
        let mut bytes = MAGIC.to_vec();
        encode(records, &mut bytes)?;
        let (next, mut file) = (self.next(), open(&self.next())?);
        // A compaction that was interrupted may have left a part.
        if file.metadata()?.len() > 0 {
            file.set_len(0)?;
        }
        let written =
            file.write_all(&bytes).and_then(|()| file.sync_all()).and_then(|()| fs::rename(&next, &self.path));
        written.inspect_err(|_| drop(fs::remove_file(&next)))?;
        *self.file() = file;
        // The file was replaced, so this is never an error of a full disk.
        sync_directory(&self.path).map_err(io::Error::other)?;
        self.keep_room();
        Ok(())
    }
}

fn encode(records: &[Vec<u8>], into: &mut Vec<u8>) -> io::Result<()> {
    for record in records {
        let length = u32::try_from(record.len()).ok().filter(|_| record.len() <= RECORD_BYTES_MAX);
        let length = length.ok_or_else(|| io::Error::other("a journal record that is too large"))?;
        into.extend_from_slice(&length.to_le_bytes());
        into.extend_from_slice(&crc32fast::hash(record).to_le_bytes());
        into.extend_from_slice(record);
    }
    Ok(())
}

/// The records, and the position after the last good one.
fn parse(bytes: &[u8]) -> (Loaded, usize) {
    let mut loaded = Loaded::default();
    let mut at = MAGIC.len();
    while bytes.len() > at {
        let Some(record) = record_at(bytes, at) else {
            // The last record may be incomplete. If there is more after it, it is damage.
            loaded.damaged = claims_to_end_before(bytes, at);
            break;
        };
        at += HEADER_BYTES + record.len();
        loaded.records.push(record.to_vec());
    }
    (loaded, at)
}

fn record_at(bytes: &[u8], at: usize) -> Option<&[u8]> {
    let header = bytes.get(at..at + HEADER_BYTES)?;
    let length = u32::from_le_bytes(header[..4].try_into().expect("four bytes")) as usize;
    let checksum = u32::from_le_bytes(header[4..].try_into().expect("four bytes"));
    let start = at + HEADER_BYTES;
    let record = bytes.get(start..start.checked_add(length)?)?;
    (length <= RECORD_BYTES_MAX && crc32fast::hash(record) == checksum).then_some(record)
}

fn claims_to_end_before(bytes: &[u8], at: usize) -> bool {
    let Some(header) = bytes.get(at..at + HEADER_BYTES) else { return false };
    let length = u32::from_le_bytes(header[..4].try_into().expect("four bytes")) as usize;
    at + HEADER_BYTES + length < bytes.len()
}

fn sync_directory(path: &Path) -> io::Result<()> {
    let parent = path.parent().unwrap_or(Path::new("."));
    File::open(parent)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checksum_of_a_record_is_the_crc_32_of_zlib() {
        let mut bytes = Vec::new();
        encode(&[b"123456789".to_vec()], &mut bytes).unwrap();
        assert_eq!(bytes[4..8], 0xcbf4_3926_u32.to_le_bytes());
    }

    fn records(texts: &[&str]) -> Vec<Vec<u8>> {
        texts.iter().map(|text| text.as_bytes().to_vec()).collect()
    }

    #[test]
    fn appended_records_are_loaded_again() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        let journal = FileJournal::open(&path).unwrap();
        journal.append(&records(&["one", "two"])).unwrap();
        journal.append(&records(&["three"])).unwrap();
        drop(journal);
        let loaded = FileJournal::open(&path).unwrap().load().unwrap();
        assert_eq!(loaded, Loaded { records: records(&["one", "two", "three"]), damaged: false });
    }

    #[test]
    fn the_format_does_not_change() {
        let mut bytes = MAGIC.to_vec();
        encode(&records(&["one", "2"]), &mut bytes).unwrap();
        let expected: &[u8] = b"muster-node-journal 1\n\x03\0\0\0\xf1\x86\x6czone\x01\0\0\0\x0d\xbe\xd5\x1a2";
        assert_eq!(bytes, expected);
    }

    #[test]
    fn a_torn_record_is_cut_off_at_any_position() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        FileJournal::open(&path).unwrap().append(&records(&["one", "twotwo"])).unwrap();
        let whole = fs::read(&path).unwrap();
        let one = MAGIC.len() + HEADER_BYTES + 3;
        for end in one..whole.len() {
            fs::write(&path, &whole[..end]).unwrap();
            let journal = FileJournal::open(&path).unwrap();
            assert_eq!(journal.load().unwrap(), Loaded { records: records(&["one"]), damaged: false }, "cut at {end}");
            journal.append(&records(&["next"])).unwrap();
            assert_eq!(journal.load().unwrap().records, records(&["one", "next"]));
        }
    }

    #[test]
    fn a_flipped_bit_in_the_middle_is_damage() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        FileJournal::open(&path).unwrap().append(&records(&["one", "two"])).unwrap();
        let mut bytes = fs::read(&path).unwrap();
        bytes[MAGIC.len() + HEADER_BYTES] ^= 1;
        let (loaded, _) = parse(&bytes);
        assert_eq!(loaded, Loaded { records: vec![], damaged: true });
    }

    /// Otherwise a user who fills the disk could end the node daemon.
    #[test]
    fn records_to_come_have_disk_space_already() {
        use std::os::unix::fs::MetadataExt;
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        let journal = FileJournal::open(&path).unwrap().with_room();
        let allocated = |name: &str| fs::metadata(dir.path().join(name)).unwrap().blocks() * 512;
        let has_room = || allocated("journal") >= journal.room && allocated("journal.new") >= journal.room;
        assert!(journal.room > 0 && has_room());
        journal.append(&records(&["one", "two"])).unwrap();
        journal.replace(&records(&["both"])).unwrap();
        assert!(has_room(), "after a compaction too");
        assert_eq!(FileJournal::open(&path).unwrap().load().unwrap().records, records(&["both"]));
        assert!(has_room(), "opening does not give it up");
    }

    #[test]
    fn replacing_keeps_only_the_new_records() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        let journal = FileJournal::open(&path).unwrap();
        journal.append(&records(&["one", "two"])).unwrap();
        journal.replace(&records(&["both"])).unwrap();
        journal.append(&records(&["three"])).unwrap();
        assert_eq!(FileJournal::open(&path).unwrap().load().unwrap().records, records(&["both", "three"]));
    }
}
