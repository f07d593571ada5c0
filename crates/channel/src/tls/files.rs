//! Reads certificates and keys, and checks that only root or the daemon's own user can have written them.
//!
//! May wait: its callers run before a daemon serves, or in a lane.

use std::fs::File;
use std::io::{self, Read};
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use rustix::fs::{CWD, Mode, OFlags, openat};
use thiserror::Error;

/// Largest certificate file, bytes. It may have the certificates of several authorities.
const FILE_BYTES_MAX: u64 = 256 * 1024;
const OTHERS_WRITE: u32 = 0o022;
const OTHERS_ANYTHING: u32 = 0o077;
/// In a sticky directory such as /tmp, users cannot replace files of others.
const STICKY: u32 = 0o1000;

/// Who may read a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secrecy {
    /// A private key: only its owner.
    Secret,
    /// A certificate: everybody.
    Public,
}

/// Why a file is not used.
#[derive(Debug, Error)]
pub enum FileError {
    /// It does not exist, or this user cannot read it.
    #[error("{path}: {why}")]
    Io {
        /// Path of the file.
        path: String,
        /// The system's error.
        why: io::Error,
    },
    /// Another user could have written or read it.
    #[error("{path}: {why}")]
    Unsafe {
        /// Path of the file.
        path: String,
        /// The problem, and how to fix it.
        why: String,
    },
}

/// Identifies the content of a file: it changes whenever the file does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(super) struct Stamp {
    file: (u64, u64),
    length: u64,
    changed: (i64, i64),
    written: (i64, i64),
}

impl Stamp {
    /// The stamp of the file at `path`. The default if there is none.
    pub(super) fn now(path: &Path) -> Self {
        std::fs::symlink_metadata(path).map_or_else(|_| Self::default(), |metadata| Self::of(&metadata))
    }

    fn of(metadata: &std::fs::Metadata) -> Self {
        Self {
            file: (metadata.dev(), metadata.ino()),
            length: metadata.len(),
            changed: (metadata.ctime(), metadata.ctime_nsec()),
            written: (metadata.mtime(), metadata.mtime_nsec()),
        }
    }
}

/// Decides when files that belong together are read again.
pub(super) struct Reloads<const N: usize> {
    in_use: [Stamp; N],
    last_refused: Option<[Stamp; N]>,
}

impl<const N: usize> Reloads<N> {
    pub(super) const fn new(in_use: [Stamp; N]) -> Self {
        Self { in_use, last_refused: None }
    }

    /// Calls `load` unless the files are those in use. Refused files are thus tried again, because the cause may lie outside
    /// them, for example in their folder's mode. Their error is returned only the first time.
    pub(super) fn load_if_changed<T, E>(
        &mut self,
        now: [Stamp; N],
        load: impl FnOnce() -> Result<T, E>,
    ) -> Option<Result<T, E>> {
        if now == self.in_use {
            return None;
        }
        let loaded = load();
        if loaded.is_ok() {
            self.in_use = now;
        } else if self.last_refused.replace(now) == Some(now) {
            return None;
        }
        Some(loaded)
    }
}

/// Reads a file of at most 256 KiB that belongs to one of `owners`, in a directory where other users cannot replace it. The file itself
/// must not be a symbolic link.
///
/// # Errors
/// See [`FileError`].
pub fn read_guarded(path: &Path, secrecy: Secrecy, owners: &[u32]) -> Result<Vec<u8>, FileError> {
    let io = |why: io::Error| FileError::Io { path: path.display().to_string(), why };
    let refused = |why: String| FileError::Unsafe { path: path.display().to_string(), why };
    let name = path.file_name().ok_or_else(|| io(io::ErrorKind::InvalidInput.into()))?;
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let flags = OFlags::RDONLY | OFlags::CLOEXEC;
    let directory = openat(CWD, parent, flags | OFlags::DIRECTORY, Mode::empty()).map_err(|why| io(why.into()))?;
    // NONBLOCK: a pipe in place of the file must not block the daemon.
    let file = openat(&directory, name, flags | OFlags::NOFOLLOW | OFlags::NONBLOCK, Mode::empty());
    let file = match file {
        Err(rustix::io::Errno::LOOP) => return Err(refused("a symbolic link, which is not followed".to_owned())),
        other => other.map_err(|why| io(why.into()))?,
    };
    check_directory(directory, owners).map_err(refused)?;
    let mut file = File::from(file);
    let metadata = file.metadata().map_err(io)?;
    check_file(&metadata, secrecy, owners).map_err(refused)?;
    let mut bytes = Vec::new();
    file.by_ref().take(FILE_BYTES_MAX).read_to_end(&mut bytes).map_err(io)?;
    Ok(bytes)
}

fn check_directory(directory: OwnedFd, owners: &[u32]) -> Result<(), String> {
    let metadata = File::from(directory).metadata().map_err(|why| why.to_string())?;
    if !owners.contains(&metadata.uid()) {
        return Err(format!("its directory belongs to uid {}, not to root or this user", metadata.uid()));
    }
    if metadata.mode() & OTHERS_WRITE != 0 && metadata.mode() & STICKY == 0 {
        return Err("others may write in its directory (chmod go-w)".to_owned());
    }
    Ok(())
}

fn check_file(metadata: &std::fs::Metadata, secrecy: Secrecy, owners: &[u32]) -> Result<(), String> {
    if !metadata.is_file() {
        return Err("not a regular file".to_owned());
    }
    if metadata.len() > FILE_BYTES_MAX {
        return Err(format!("larger than {FILE_BYTES_MAX} bytes"));
    }
    if !owners.contains(&metadata.uid()) {
        return Err(format!("belongs to uid {}, not to root or this user", metadata.uid()));
    }
    match secrecy {
        Secrecy::Secret if metadata.mode() & OTHERS_ANYTHING != 0 => {
            Err("a private key that others may read (chmod 600)".to_owned())
        }
        Secrecy::Public if metadata.mode() & OTHERS_WRITE != 0 => Err("others may write it (chmod go-w)".to_owned()),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    fn own() -> [u32; 2] {
        [0, rustix::process::geteuid().as_raw()]
    }

    #[test]
    fn a_key_that_others_may_read_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("key");
        fs::write(&path, "k").unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
        let why = read_guarded(&path, Secrecy::Secret, &own()).unwrap_err().to_string();
        assert!(why.ends_with("a private key that others may read (chmod 600)"), "{why}");
        assert_eq!(read_guarded(&path, Secrecy::Public, &own()).unwrap(), b"k");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o666)).unwrap();
        assert!(read_guarded(&path, Secrecy::Public, &own()).is_err());
    }

    #[test]
    fn a_link_a_directory_and_another_owner_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        let (path, link) = (dir.path().join("key"), dir.path().join("link"));
        fs::write(&path, "k").unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        symlink(&path, &link).unwrap();
        assert!(read_guarded(&path, Secrecy::Secret, &own()).is_ok());
        let why = |path: &Path, owners: &[u32]| read_guarded(path, Secrecy::Secret, owners).unwrap_err().to_string();
        assert!(why(&link, &own()).contains("symbolic link"));
        assert!(why(dir.path(), &own()).contains("not a regular file"));
        assert!(why(&path, &[own()[1] + 1]).contains("belongs to uid"));
        fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o777)).unwrap();
        assert!(why(&path, &own()).contains("its directory"));
    }
}
