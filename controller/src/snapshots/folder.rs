//! The files of one controller: `CLUSTER-CONTROLLER-20261225T180000Z.snapshot`. Other files in the directory are left alone,
//! also those of an earlier cluster with the same names.
//!
//! May wait: the saver uses it only in its lanes.

use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;
use muster_proto::wire::SnapshotFile;
use muster_raft_store::{Room, StoreKind, snapshot_cluster_id};
use nix::fcntl::OFlag;
use tempfile::{NamedTempFile, TempPath};

const TIME_FORMAT: &str = "%Y%m%dT%H%M%SZ.snapshot";
/// Synced after this many bytes. If all were written back at once, the log on the same disk would have to wait.
const UNSYNCED_BYTES_MAX: usize = 8 << 20;

/// See the module.
pub(crate) struct Folder {
    pub(super) directory: PathBuf,
    /// `CLUSTER-CONTROLLER-`
    pub(super) prefix: String,
    pub(super) cluster_id: [u8; 16],
    /// Daily snapshots leave room for a second copy of this store.
    pub(super) gives_way_to: Option<StoreKind>,
}

/// A snapshot that is being written. It is deleted unless it is finished.
pub(super) struct PartFile {
    draft: NamedTempFile,
    unsynced: usize,
    /// Bytes that have to stay free for a second copy of the state.
    spared: u64,
}

impl Folder {
    /// Oldest first. Creates the directory.
    pub(super) fn list(&self) -> io::Result<Vec<SnapshotFile>> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.directory)?;
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.directory)? {
            let entry = entry?;
            if let Some(saved_s) = self.time_in(&entry.file_name().to_string_lossy())
                && self.is_of_this_cluster(&entry.path())
            {
                let (path, bytes) = (entry.path().to_string_lossy().into_owned(), entry.metadata()?.len());
                files.push(SnapshotFile { path, saved_s, bytes });
            }
        }
        files.sort_by_key(|file| file.saved_s);
        Ok(files)
    }

    fn time_in(&self, name: &str) -> Option<u64> {
        let time = DateTime::strptime(TIME_FORMAT, name.strip_prefix(&self.prefix)?).ok()?;
        u64::try_from(Offset::UTC.to_timestamp(time).ok()?.as_second()).ok()
    }

    /// A file that cannot be read may be the only backup of another cluster. A pipe in its place does not block.
    fn is_of_this_cluster(&self, path: &Path) -> bool {
        let file = File::options().read(true).custom_flags(OFlag::O_NONBLOCK.bits()).open(path);
        file.is_ok_and(|file| snapshot_cluster_id(file).is_ok_and(|id| id == self.cluster_id))
    }

    /// Only its owner may read it: it has all users' scripts and environments. A link in its place is not followed.
    pub(super) fn begin(&self) -> io::Result<PartFile> {
        let spared = self.spared_bytes()?;
        let path = self.directory.join(format!(".{}part", self.prefix));
        // A controller that was killed has left it.
        let _ = fs::remove_file(&path);
        let file = File::options().write(true).create_new(true).mode(0o600).open(&path)?;
        Ok(PartFile { draft: NamedTempFile::from_parts(file, TempPath::try_from_path(path)?), unsynced: 0, spared })
    }

    /// Deletes daily snapshots, the oldest first, while the disk lacks the room for a second copy of the state.
    pub(crate) fn give_way(&self) -> io::Result<()> {
        if self.gives_way_to.is_none() {
            return Ok(());
        }
        let spared = self.spared_bytes()?;
        for file in self.list()? {
            let room = Room::of_directory(&self.directory)?;
            if room.free_bytes >= room.low_bytes + spared {
                break;
            }
            fs::remove_file(&file.path)?;
            tracing::warn!(path = file.path, "a daily snapshot was deleted, because the disk fills up");
        }
        Ok(())
    }

    /// The room that the store would gain if these snapshots gave way.
    pub(crate) fn spare_bytes(&self) -> io::Result<u64> {
        let (Some(store), files) = (&self.gives_way_to, self.list()?) else { return Ok(0) };
        let is_same_disk = fs::metadata(store.path())?.dev() == fs::metadata(&self.directory)?.dev();
        Ok(if is_same_disk { files.iter().map(|file| file.bytes).sum() } else { 0 })
    }

    /// Deletes the oldest daily snapshot for the sake of a new one, unless it is the only one. Returns whether it has.
    pub(super) fn make_room(&self) -> io::Result<bool> {
        match &self.list()?[..] {
            [oldest, _, ..] if self.gives_way_to.is_some() => fs::remove_file(&oldest.path).map(|()| true),
            _ => Ok(false),
        }
    }

    fn spared_bytes(&self) -> io::Result<u64> {
        self.gives_way_to.as_ref().map_or(Ok(0), StoreKind::bytes)
    }

    /// Gives the file its name. Only then are the oldest ones deleted, so that `count` are left.
    pub(super) fn finish(&self, part: PartFile, saved_s: u64, count: usize) -> io::Result<PathBuf> {
        let time = Timestamp::from_second(saved_s.cast_signed()).map_err(io::Error::other)?;
        let path = self.directory.join(format!("{}{}", self.prefix, time.strftime(TIME_FORMAT)));
        if path.exists() && !self.is_of_this_cluster(&path) {
            let why = format!("{} exists, and is no snapshot of this cluster", path.display());
            return Err(io::Error::new(io::ErrorKind::AlreadyExists, why));
        }
        muster_channel::put_in_place(part.draft, &path)?;
        let others = self.list()?.into_iter().rev().filter(|file| Path::new(&file.path) != path);
        others.skip(count - 1).try_for_each(|file| fs::remove_file(file.path))?;
        Ok(path)
    }
}

impl PartFile {
    /// The disk may be that of the state. So twice as much stays free as controllers need to accept jobs.
    pub(super) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        let room = Room::of_directory(self.draft.path())?;
        let kept_free = room.low_bytes * 2 + self.spared;
        if room.free_bytes < kept_free + bytes.len() as u64 {
            let why = format!("less than {} MiB would be free: make room, or keep fewer snapshots", kept_free >> 20);
            return Err(io::Error::new(io::ErrorKind::StorageFull, why));
        }
        self.draft.as_file().write_all(bytes)?;
        self.unsynced += bytes.len();
        if self.unsynced >= UNSYNCED_BYTES_MAX {
            self.unsynced = 0;
            self.draft.as_file().sync_data()?;
        }
        Ok(())
    }
}
