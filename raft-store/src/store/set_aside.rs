//! Sets a store aside in its own directory, so that an empty one can take its place.
//!
//! The directory may be a mount point, so its contents move one by one into `set-aside.part`, which then becomes
//! `set-aside`. If a crash interrupts the move, the next process completes it before it opens the store.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use muster_proto::format::FORMAT_FILE;

use super::disk::{StoreDirectory, decode_identity, sync_directory, write_atomically};
use super::{Room, StoreKind, failure};
use crate::identity::Identity;

const SET_ASIDE: &str = "set-aside";
const MOVING: &str = "set-aside.part";
const DELETING: &str = "set-aside.deleted";
const LOST_ENTRIES: &str = "lost-entries";

impl StoreKind {
    /// Whether the directory has a file of a store. It has none while its disk is not mounted.
    pub fn has_files(&self) -> bool {
        let StoreKind::Disk(directory) = self else { return true };
        let names = fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.file_name());
        names.filter_map(|name| name.into_string().ok()).any(|name| is_of_store(&name) || name.starts_with(SET_ASIDE))
    }

    /// Whether the store's directory has lost its identity file. A replica runs on with its open files, until it stops.
    pub fn is_deleted(&self) -> bool {
        matches!(self, StoreKind::Disk(directory) if matches!(directory.join("identity").try_exists(), Ok(false)))
    }

    /// The bytes that the disk lacks for a second store of this size.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn missing_room(&self) -> io::Result<u64> {
        let room = match self {
            StoreKind::Disk(directory) => Room::of_directory(directory)?,
            StoreKind::Memory(disk) => disk.room(),
        };
        Ok((room.low_bytes + self.bytes()?).saturating_sub(room.free_bytes))
    }

    /// Moves the closed store out of the way. The next one that is opened here is empty.
    ///
    /// # Errors
    /// The store is in use, an earlier one is still set aside, or the disk fails.
    pub fn set_aside(&self) -> io::Result<()> {
        if self.predecessor()?.is_some() {
            return Err(failure("an earlier store is still set aside"));
        }
        match self {
            StoreKind::Memory(disk) => disk.set_aside(),
            StoreKind::Disk(directory) => {
                let _locked = StoreDirectory::open(directory).map_err(failure)?;
                fs::create_dir(directory.join(MOVING))?;
                sync_directory(directory)?;
                finish(directory)
            }
        }
    }

    /// The identity of the store that was set aside here, until it is deleted.
    ///
    /// # Errors
    /// It cannot be read.
    pub fn predecessor(&self) -> io::Result<Option<Identity>> {
        let path = match self {
            StoreKind::Disk(directory) => directory.join(SET_ASIDE).join("identity"),
            StoreKind::Memory(disk) => return Ok(disk.predecessor()),
        };
        let Some(bytes) = read_if_present(&path)? else { return Ok(None) };
        let identity = decode_identity(&bytes).and_then(|state| state.identity);
        identity.map(Some).ok_or_else(|| failure(format!("{}: its checksum does not match", path.display())))
    }

    /// Deletes the store that was set aside, if there is one.
    ///
    /// # Errors
    /// The disk fails.
    pub fn delete_predecessor(&self) -> io::Result<()> {
        let directory = match self {
            StoreKind::Disk(directory) => directory,
            StoreKind::Memory(disk) => {
                disk.delete_predecessor();
                return Ok(());
            }
        };
        let deleting = directory.join(DELETING);
        if deleting.exists() {
            fs::remove_dir_all(&deleting)?;
        }
        if directory.join(SET_ASIDE).exists() {
            fs::rename(directory.join(SET_ASIDE), &deleting)?;
            fs::remove_dir_all(&deleting)?;
        }
        Ok(())
    }

    /// Records that the store lacks entries which it has acknowledged in this generation.
    ///
    /// # Errors
    /// The disk fails.
    pub fn mark_lost_entries(&self, generation: u64) -> io::Result<()> {
        match self {
            StoreKind::Disk(directory) => {
                write_atomically(&directory.join(LOST_ENTRIES), generation.to_string().as_bytes())
            }
            StoreKind::Memory(disk) => {
                disk.mark_lost_entries(generation);
                Ok(())
            }
        }
    }

    /// Whether the store has that record. A forced recovery accepts the loss, and begins another generation.
    ///
    /// # Errors
    /// The disk fails.
    pub fn has_lost_entries(&self, generation: u64) -> io::Result<bool> {
        Ok(match self {
            StoreKind::Disk(directory) => {
                read_if_present(&directory.join(LOST_ENTRIES))? == Some(generation.to_string().into())
            }
            StoreKind::Memory(disk) => disk.generation_of_loss() == Some(generation),
        })
    }
}

/// Completes a move, if one has begun. The caller has locked the directory.
pub(super) fn finish(directory: &Path) -> io::Result<()> {
    let moving = directory.join(MOVING);
    if !moving.exists() {
        return Ok(());
    }
    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name();
        if name.to_str().is_some_and(is_of_store) {
            fs::rename(directory.join(&name), moving.join(&name))?;
        }
    }
    sync_directory(&moving)?;
    sync_directory(directory)?;
    fs::rename(moving, directory.join(SET_ASIDE))?;
    sync_directory(directory)
}

/// The files of the log and of the rows.
pub(super) fn data_files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_name().to_str().is_some_and(is_database_name) {
            // The replica may delete a directory meanwhile.
            files.extend(fs::read_dir(entry.path()).into_iter().flatten().flatten().map(|file| file.path()));
        }
    }
    Ok(files)
}

fn is_of_store(name: &str) -> bool {
    is_database_name(name) || ["identity", "watermark", "applying", "rows", FORMAT_FILE, LOST_ENTRIES].contains(&name)
}

fn is_database_name(name: &str) -> bool {
    name == "log" || name.starts_with("rows-")
}

fn read_if_present(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        bytes => bytes.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_files_do_not_make_a_mount_point_a_store() {
        let directory = tempfile::tempdir().unwrap();
        let store = StoreKind::Disk(directory.path().into());
        fs::write(directory.path().join("had_tls"), "").unwrap();
        assert!(!store.has_files());
        fs::write(directory.path().join("identity"), "").unwrap();
        assert!(store.has_files());
    }
}
