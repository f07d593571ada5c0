//! The credentials that a daemon has accepted. They are also kept in files, so that a restart allows no replay.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use super::signer::unavailable;
use crate::credentials::CredentialError;

/// A credential is valid for so long before and after the time at which it was made. munge has the same default.
pub(super) const VALID_S: u64 = 300;
/// Credentials of `auth/slurm` that a daemon accepts from one user for one minute. Each takes 8 bytes in /run.
const USER_CREDENTIALS_MAX: u32 = 1_000_000;
const FILE_PREFIX: &str = "accepted.";

/// The ids of accepted credentials that are still valid.
pub(super) struct Replays {
    folder: PathBuf,
    /// By the minute in which the credentials were made.
    minutes: BTreeMap<u64, Minute>,
}

struct Minute {
    ids: BTreeSet<u64>,
    counts: BTreeMap<u32, u32>,
    /// `None` after an error. A full /run must not stop the daemon.
    file: Option<File>,
}

impl Replays {
    pub(super) fn load(folder: &Path) -> Self {
        let names = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.file_name());
        let minutes = names.filter_map(|name| name.to_str()?.strip_prefix(FILE_PREFIX)?.parse().ok());
        Self {
            minutes: minutes.map(|it| (it, Minute::load(&path_of(folder, it)))).collect(),
            folder: folder.to_owned(),
        }
    }

    /// Succeeds once for each credential, and only while it is valid.
    pub(super) fn accept(&mut self, id: u64, uid: u32, made_s: u64, now_s: u64) -> Result<(), CredentialError> {
        if made_s.abs_diff(now_s) > VALID_S {
            return Err(CredentialError::Expired);
        }
        self.forget_before(now_s.saturating_sub(VALID_S) / 60);
        let minute = self.minutes.entry(made_s / 60);
        minute.or_insert_with_key(|it| Minute::load(&path_of(&self.folder, *it))).add(id, uid)
    }

    fn forget_before(&mut self, minute: u64) {
        while let Some(oldest) = self.minutes.first_entry().filter(|it| *it.key() < minute) {
            let _ = fs::remove_file(path_of(&self.folder, oldest.remove_entry().0));
        }
    }
}

impl Minute {
    fn load(path: &Path) -> Self {
        let ids = fs::read(path).unwrap_or_default().as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        let file = OpenOptions::new().append(true).create(true).mode(0o600).open(path);
        Self { ids, counts: BTreeMap::new(), file: file.inspect_err(warn_unrecorded).ok() }
    }

    fn add(&mut self, id: u64, uid: u32) -> Result<(), CredentialError> {
        let count = self.counts.entry(uid).or_default();
        if *count >= USER_CREDENTIALS_MAX {
            return Err(unavailable(format!("uid {uid} has sent too many credentials in this minute")));
        }
        if !self.ids.insert(id) {
            return Err(CredentialError::Replayed);
        }
        *count += 1;
        self.file.take_if(|file| file.write_all(&id.to_le_bytes()).inspect_err(warn_unrecorded).is_err());
        Ok(())
    }
}

fn path_of(folder: &Path, minute: u64) -> PathBuf {
    folder.join(format!("{FILE_PREFIX}{minute}"))
}

fn warn_unrecorded(why: &std::io::Error) {
    tracing::warn!("cannot record credentials in /run, so they could be used again after a restart: {why}");
}
