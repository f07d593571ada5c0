//! Remembers across restarts which files this host had, so that a change can be told from an old copy.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use muster_channel::outside::Lane;
use sha2::{Digest, Sha256};

static RECORDS: Lane = Lane::new("StateSaveLocation", 2).hangs_after(SYNC_MAX);
/// A disk that takes longer to store a record hangs.
const SYNC_MAX: Duration = Duration::from_secs(30);

/// A file in the state directory with one digest.
pub(super) struct Record {
    path: PathBuf,
    digest: String,
}

impl Record {
    /// A controller without a readable record cannot know whether its files are new, so it records `current` as old.
    pub(super) async fn open(path: PathBuf, current: &str) -> Self {
        let file = path.clone();
        let stored = RECORDS.io(path.display(), Duration::MAX, move || fs::read_to_string(file)).await;
        if let Ok(digest) = stored {
            return Self { path, digest };
        }
        let record = Self { path, digest: current.to_owned() };
        record.store().await;
        record
    }

    pub(super) fn has(&self, digest: &str) -> bool {
        self.digest == digest
    }

    pub(super) async fn set(&mut self, digest: &str) {
        if !self.has(digest) {
            digest.clone_into(&mut self.digest);
            self.store().await;
        }
    }

    async fn store(&self) {
        let (path, digest) = (self.path.clone(), self.digest.clone());
        if let Err(why) = RECORDS.io(self.path.display(), SYNC_MAX, move || replace(&path, &digest)).await {
            tracing::warn!(%why, "cannot write {}: the next start may miss a change of the files", self.path.display());
        }
    }
}

pub(super) fn digest_of(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}

/// When the file, or the link that leads to it, last changed on this host. Unlike the time of modification, `cp -a` and
/// rsync do not carry this one over. Returns 0 if the file is missing.
///
/// Blocks: it asks the file system.
pub(super) fn written_ms(path: &Path) -> u64 {
    let both = [fs::metadata(path), fs::symlink_metadata(path)].into_iter().flatten();
    let newest = both.map(|it| it.ctime() * 1_000 + it.ctime_nsec() / 1_000_000).max();
    newest.and_then(|ms| ms.try_into().ok()).unwrap_or(0)
}

/// Blocks: it writes the file.
fn replace(path: &Path, digest: &str) -> io::Result<()> {
    let fresh = path.with_extension("new");
    let mut file = File::create(&fresh)?;
    file.write_all(digest.as_bytes())?;
    file.sync_all()?;
    fs::rename(fresh, path)
}
