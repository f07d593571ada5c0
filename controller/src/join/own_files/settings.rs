//! slurm.conf and the files beside it count at the start, if they have changed.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_dialect::conf::extensions::{JOB_SUBMIT, is_only_filter};
use muster_dialect::conf::fingerprints;
use muster_dialect::errno;
use muster_fields::own::doctor::CHANGED_FILES_SUBJECT;
use muster_fields::own::same_files;
use muster_model::config::InForce;
use muster_proto::durable::{ConfigFiles, ConfigRow};
use muster_proto::wire::Reconfigure;
use tokio::time::{Instant, sleep};

use super::OwnFiles;
use super::age::AgeCheck;
use super::record::{Record, digest_of, written_ms};
use super::request::{LOOK_EVERY, NotApplied, Requester, cause_of};
use crate::config;
use crate::services::health::Witness;

static OWN_FILES: Lane = Lane::new("slurm.conf", 1);
/// The name of the record in the state directory.
const RECORD: &str = "seen-files";
/// The name of the record of [`AgeCheck`].
const AGE_RECORD: &str = "outdated-files";
/// Refused files are read so often, to notice that the operator has taken the change back.
const LOOK_AT_REFUSED_EVERY: Duration = Duration::from_secs(5);

/// One reading of this host's files.
struct Reading {
    /// With the sister files of the version in force that this host lacks.
    files: ConfigFiles,
    /// The digest of the host's own files alone.
    digest: String,
    written_ms: u64,
    is_in_force: bool,
}

struct Follower<'a> {
    requester: &'a Requester,
    path: &'a Path,
    record: Record,
    age: AgeCheck,
}

/// Never returns.
pub(super) async fn follow(requester: &Requester, own: &OwnFiles, state_dir: &Path) {
    let at_start = own.at_start.as_ref().map(digest_of_settings).unwrap_or_default();
    let record = Record::open(state_dir.join(RECORD), &at_start).await;
    let has_changed = !record.has(&at_start);
    let age = AgeCheck::open(state_dir.join(AGE_RECORD)).await;
    let mut follower = Follower { requester, path: &own.path, record, age };
    let mut result = Ok(());
    if has_changed {
        result = follower.activate().await.map_err(|why| follower.describe(&why));
    }
    let mut looked = (0, Instant::now());
    loop {
        if let Some(in_force) = requester.member.config() {
            let looks_again = result.is_err() && looked.1.elapsed() >= LOOK_AT_REFUSED_EVERY;
            if looks_again || in_force.version != looked.0 {
                looked = (in_force.version, Instant::now());
                if let Ok(reading) = read(&own.path, in_force).await {
                    if follower.settle(&reading).await {
                        result = Ok(());
                    } else {
                        // This records an edit that the new version has overtaken. The next start reports it.
                        let _ = follower.check_age(&reading, &requester.history()).await;
                    }
                }
            }
        }
        requester.controller.health.troubles.record(Witness::Controller, CHANGED_FILES_SUBJECT, result.clone());
        sleep(LOOK_EVERY).await;
    }
}

impl Follower<'_> {
    /// Returns when the files are in force, or turn out to be unchanged. The error is the cause of a refusal.
    async fn activate(&mut self) -> Result<(), String> {
        loop {
            let in_force = self.requester.in_force().await;
            let first = read(self.path, in_force.clone()).await;
            sleep(LOOK_EVERY).await;
            let second = read(self.path, in_force.clone()).await;
            if first.as_ref().map(|it| &it.files) != second.as_ref().map(|it| &it.files) {
                continue;
            }
            let reading = second?;
            if self.settle(&reading).await {
                return Ok(());
            }
            let history = self.requester.history();
            if history.last().map(|row| row.version) != Some(in_force.version) {
                continue;
            }
            self.check_age(&reading, &history).await?;
            match self.send(reading.files, in_force.version).await {
                Ok(()) => {
                    self.record.set(&reading.digest).await;
                    return Ok(());
                }
                Err(NotApplied::TryAgain) => {}
                Err(NotApplied::Refused(failure)) => return Err(cause_of(&failure)),
            }
        }
    }

    /// Returns whether nothing is left to send. Files that a command has put in force are recorded too, so that a later
    /// return to the former ones is a change.
    async fn settle(&mut self, reading: &Reading) -> bool {
        if reading.is_in_force {
            self.record.set(&reading.digest).await;
        }
        let is_settled = self.record.has(&reading.digest);
        if is_settled {
            self.age.forget().await;
        }
        is_settled
    }

    async fn check_age(&mut self, reading: &Reading, history: &[ConfigRow]) -> Result<(), String> {
        let newest = history.iter().rfind(|row| !is_only_filter(&row.source));
        self.age.check(&reading.digest, reading.written_ms, newest).await
    }

    async fn send(&self, files: ConfigFiles, base_version: u64) -> Result<(), NotApplied> {
        let own_fingerprints = fingerprints(files.iter());
        let request = Reconfigure {
            source: files.root().to_owned(),
            files: Some(files),
            base_version,
            why: format!("controller {} has found changed files", self.requester.controller.name()),
            ..Reconfigure::default()
        };
        match self.requester.send(request.clone()).await {
            Err(NotApplied::Refused(failure)) if failure.error == errno::ESLURM_TRANSITION_STATE_NO_UPDATE.code => {
                let same_files = same_files(self.requester.host_configs().await, &own_fingerprints);
                self.requester.send(Reconfigure { same_files, ..request }).await
            }
            sent => sent,
        }
    }

    fn describe(&self, cause: &str) -> String {
        format!(
            "{} has changed, and is not in force: {cause}. \"muster config diff\" and \"muster config apply\" on this \
             host say more",
            self.path.display()
        )
    }
}

/// Waits for as long as the file system hangs. The lane reports that. The error has the files' errors in one line.
async fn read(path: &Path, in_force: Arc<InForce>) -> Result<Reading, String> {
    let root = PathBuf::from(path);
    let work = move || {
        let parsed = config::read(&root);
        if parsed.config.is_none() {
            return Err(parsed.errors().join("; "));
        }
        let own: ConfigFiles = parsed.files.into_iter().collect();
        let files = config::with_sisters(&own, &in_force.files.texts())?;
        Ok(Reading {
            digest: digest_of_settings(&own),
            written_ms: own.iter().map(|(path, _)| written_ms(Path::new(path))).max().unwrap_or(0),
            is_in_force: digest_of_settings(&files) == digest_of_settings(&in_force.files),
            files,
        })
    };
    OWN_FILES.call(path.display(), Duration::MAX, work).await.map_err(|why| why.to_string())?
}

/// Comments do not count, because templates put dates there. job_submit.lua has a record of its own.
fn digest_of_settings(files: &ConfigFiles) -> String {
    let mut by_name = fingerprints(files.iter());
    by_name.remove(JOB_SUBMIT.name);
    let lines: Vec<String> = by_name.iter().map(|(name, hash)| format!("{name} {hash}")).collect();
    digest_of(&lines.join("\n"))
}
