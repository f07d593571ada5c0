//! Keeps the [`Record`] of this host's files in the state directory, with a line for each file.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_dialect::conf::extensions::JOB_SUBMIT;
use muster_dialect::conf::fingerprints;
use muster_model::config::InForce;
use muster_proto::durable::{ConfigFiles, ConfigRow};
use muster_raft_store::StoreKind;
use sha2::{Digest, Sha256};

use super::edits::Record;
use crate::config;
use crate::context::ControllerContext;

static OWN_FILES: Lane = Lane::new("slurm.conf", 1);
/// It has one thread, so two changes of the record never overlap.
static RECORD: Lane = Lane::new("StateSaveLocation", 1).hangs_after(SYNC_MAX);
/// A disk that takes longer to store the record hangs.
const SYNC_MAX: Duration = Duration::from_secs(30);
/// Stands in place of the digest, on a second line for each path of [`Record::returned`].
const RETURNED: &str = "returned";

/// Reads this host's files, and records those that are as in force. Returns the paths of the edits that were not sent.
pub(crate) async fn edited_files(controller: &ControllerContext, in_force: Arc<InForce>) -> Vec<String> {
    let own = read_own(controller).await;
    let record = update(controller, &own, in_force.clone(), Vec::new()).await;
    record.edits(&own, &in_force.files).paths
}

/// Returns no files until those of the start are recorded. It waits for as long as a file system hangs.
pub(super) async fn read_own(controller: &ControllerContext) -> ConfigFiles {
    let Some(path) = controller.own_files.path.get().cloned() else { return ConfigFiles::default() };
    let target = path.display().to_string();
    let read = OWN_FILES.call(target, Duration::MAX, move || config::read(&path).files).await;
    read.into_iter().flatten().collect()
}

/// Lets the stored record [follow](Record::follow) the files of `own`, and returns it.
pub(super) async fn update(
    controller: &ControllerContext,
    own: &ConfigFiles,
    in_force: Arc<InForce>,
    history: Vec<ConfigRow>,
) -> Record {
    let StoreKind::Disk(directory) = &controller.settings.store else { return Record::of(own) };
    if own.files.is_empty() {
        return Record::default();
    }
    let (path, files) = (directory.join("own-files"), own.clone());
    let target = path.display().to_string();
    let work = move || {
        let stored = load(&path);
        let mut record = stored.clone().unwrap_or_else(|| first_record(&path, &files));
        record.follow(&files, &in_force.files, &history);
        if stored.as_ref() != Some(&record)
            && let Err(why) = store(&path, &record)
        {
            tracing::warn!(%why, "cannot write {}: the next start may miss a change of the files", path.display());
        }
        record
    };
    RECORD.call(target, Duration::MAX, work).await.unwrap_or_else(|_| Record::of(own))
}

/// Without a record, no file is known to be new. But 0.4.0 has left one digest of all files, which shows that some are.
///
/// Blocks: it reads that digest.
fn first_record(path: &Path, own: &ConfigFiles) -> Record {
    let mut by_name = fingerprints(own.iter());
    by_name.remove(JOB_SUBMIT.name);
    let lines: Vec<String> = by_name.iter().map(|(name, hash)| format!("{name} {hash}")).collect();
    let digest = hex::encode(Sha256::digest(lines.join("\n")));
    let mut record = Record::of(own);
    if fs::read_to_string(path.with_file_name("seen-files")).is_ok_and(|earlier| earlier != digest) {
        own.iter().for_each(|(file, _)| record.mark_outdated(file));
    }
    record
}

/// Blocks: it reads the file.
fn load(path: &Path) -> Option<Record> {
    let mut record = Record::default();
    for line in fs::read_to_string(path).ok()?.lines() {
        let (digest, file) = line.split_once(' ')?;
        if digest == RETURNED {
            record.returned.insert(file.to_owned());
        } else {
            record.bases.insert(file.to_owned(), digest.to_owned());
        }
    }
    if record.bases.is_empty() { None } else { Some(record) }
}

/// Blocks: it writes the file.
fn store(path: &Path, record: &Record) -> io::Result<()> {
    let mut text = String::new();
    for (name, digest) in &record.bases {
        text += &format!("{digest} {name}\n");
    }
    for name in &record.returned {
        text += &format!("{RETURNED} {name}\n");
    }
    muster_channel::replace_file(path, text, 0o600, None).map(drop)
}
