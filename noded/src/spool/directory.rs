//! The spool directory: locked by one daemon, with a random identity and private secrets.

use std::fs::{self, DirBuilder, File, OpenOptions, Permissions};
use std::io::{self, Read};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use thiserror::Error;

use super::lock::Lock;
use super::{format, step_directory};

pub(super) const JOURNAL: &str = "journal";
const ID_BYTES: usize = 16;
const KEY_BYTES: usize = 32;

/// Why a spool cannot be used.
#[derive(Debug, Error)]
pub enum SpoolError {
    /// Another daemon uses it.
    #[error("{0} is in use by another node daemon")]
    Locked(PathBuf),
    /// Other users may write in it.
    #[error("{path} belongs to uid {owner} and has mode {mode:04o}: {what}", what = advice(.owner))]
    Open { path: PathBuf, owner: u32, mode: u32 },
    /// The disk failed, or the spool has another format.
    #[error("{0}: {1}")]
    Io(PathBuf, io::Error),
}

/// How to mend the rights.
fn advice(owner: &u32) -> String {
    match rustix::process::geteuid().as_raw() {
        own if own == *owner => "no other user may write in it (chmod go-w)".to_owned(),
        own => format!("it must belong to uid {own}, as which this daemon runs (chown)"),
    }
}

/// An open spool, locked by this process.
pub struct Spool {
    /// Absolute path.
    pub path: PathBuf,
    /// Random, made with the spool.
    pub id: Vec<u8>,
    /// Secret, made with the spool.
    pub key: Vec<u8>,
    /// It did not exist before this start.
    pub fresh: bool,
    _lock: Lock,
}

impl Spool {
    /// Opens the spool at `path`, or makes it.
    ///
    /// # Errors
    /// See [`SpoolError`].
    pub fn open(path: &Path, random: &muster_channel::Random) -> Result<Self, SpoolError> {
        let io_error = |e| SpoolError::Io(path.to_owned(), e);
        DirBuilder::new().recursive(true).mode(0o755).create(path).map_err(io_error)?;
        let path = &fs::canonicalize(path).map_err(io_error)?;
        check_owner(path)?;
        let lock = path.join("lock");
        let lock =
            OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).open(lock).map_err(io_error)?;
        let lock = Lock::take_when_free(&lock).ok_or_else(|| SpoolError::Locked(path.clone()))?;
        let boot_id = crate::host::read_boot_id().map_err(io_error)?;
        format::check(path, &path.join(JOURNAL), &boot_id).map_err(io_error)?;
        let fresh = !path.join("spool_id").try_exists().map_err(io_error)?;
        let id = read_or_make(&path.join("spool_id"), ID_BYTES, random).map_err(io_error)?;
        let key = read_or_make(&path.join("node_key"), KEY_BYTES, random).map_err(io_error)?;
        private_directory(&path.join("steps")).map_err(io_error)?;
        // The journal, which is opened next, may need the room.
        step_directory::shrink_ended(path);
        Ok(Self { path: path.clone(), id, key, fresh, _lock: lock })
    }

    /// Path of the journal.
    #[must_use]
    pub fn journal(&self) -> PathBuf {
        self.path.join(JOURNAL)
    }

    /// Path of the ledger of energy.
    #[must_use]
    pub fn energy(&self) -> PathBuf {
        self.path.join("energy")
    }

    /// Path of the configuration that leaders hand over.
    #[must_use]
    pub fn config(&self) -> PathBuf {
        Self::config_in(&self.path)
    }

    /// The same for a spool that is not open.
    #[must_use]
    pub fn config_in(spool: &Path) -> PathBuf {
        spool.join("config")
    }
}

fn check_owner(path: &Path) -> Result<(), SpoolError> {
    let about = fs::metadata(path).map_err(|e| SpoolError::Io(path.to_owned(), e))?;
    if about.uid() != rustix::process::geteuid().as_raw() || about.mode() & 0o022 != 0 {
        let (owner, mode) = (about.uid(), about.mode() & 0o7777);
        return Err(SpoolError::Open { path: path.to_owned(), owner, mode });
    }
    Ok(())
}

fn private_directory(path: &Path) -> io::Result<()> {
    match DirBuilder::new().mode(0o700).create(path) {
        Err(e) if e.kind() == io::ErrorKind::AlreadyExists => fs::set_permissions(path, Permissions::from_mode(0o700)),
        made => made,
    }
}

/// The content of a file of random bytes, which is made and synced if there is none.
fn read_or_make(path: &Path, length: usize, random: &muster_channel::Random) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    match File::open(path) {
        Ok(file) => {
            file.take(length as u64).read_to_end(&mut bytes)?;
        }
        Err(e) if e.kind() == io::ErrorKind::NotFound => {}
        Err(e) => return Err(e),
    }
    if bytes.len() == length {
        return Ok(bytes);
    }
    let bytes: Vec<u8> = std::iter::repeat_with(|| random.id()).flatten().take(length).collect();
    muster_channel::replace_file(path, &bytes, 0o600, None)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_daemon_opens_a_spool_and_its_identity_is_kept() {
        let dir = tempfile::tempdir().unwrap();
        let random = muster_channel::Random::from_seed(1);
        let path = dir.path().join("spool");
        let spool = Spool::open(&path, &random).unwrap();
        assert!(spool.fresh);
        assert!(matches!(Spool::open(&path, &random), Err(SpoolError::Locked(_))));
        let id = spool.id.clone();
        drop(spool);
        let again = Spool::open(&path, &random).unwrap();
        assert_eq!((again.id, again.fresh), (id, false));
    }
}
