//! A changed `job_submit.lua` counts without any command, as in Slurm. The other files of the version stay as they are.

use std::path::{Path, PathBuf};
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_dialect::conf::directory_of;
use muster_dialect::conf::extensions::JOB_SUBMIT;
use muster_fields::own::doctor::CHANGED_FILTER_SUBJECT;
use muster_model::cluster::{Cluster, Feature};
use muster_proto::durable::{ConfigFiles, ConfigRow};
use muster_proto::wire::Reconfigure;
use tokio::time::sleep;

use super::age::AgeCheck;
use super::record::{Record, digest_of, written_ms};
use super::request::{LOOK_EVERY, NotApplied, Requester, cause_of};
use crate::services::health::Witness;

static OWN_FILTER: Lane = Lane::new(JOB_SUBMIT.name, 1);
/// The name of the record in the state directory.
const RECORD: &str = "seen-filter";
/// The name of the record of [`AgeCheck`].
const AGE_RECORD: &str = "outdated-filter";

/// This host's file.
#[derive(Clone, PartialEq, Eq)]
struct Script {
    text: String,
    written_ms: u64,
}

struct Follower<'a> {
    requester: &'a Requester,
    path: PathBuf,
    record: Record,
    age: AgeCheck,
}

/// Never returns. `conf_path` is that of slurm.conf.
pub(super) async fn follow(requester: &Requester, conf_path: &Path, state_dir: &Path) {
    let path = conf_path.with_file_name(JOB_SUBMIT.name);
    let mut previous = read(&path).await;
    let at_start = previous.as_ref().map(|script| digest_of(&script.text)).unwrap_or_default();
    let record = Record::open(state_dir.join(RECORD), &at_start).await;
    let age = AgeCheck::open(state_dir.join(AGE_RECORD)).await;
    let mut follower = Follower { requester, path, record, age };
    // The script and the version that `result` is about. A refused script is not sent again and again.
    let mut judged = None;
    let mut result = Ok(());
    loop {
        let in_force = requester.member.config().filter(|config| config.conf.uses(&JOB_SUBMIT));
        let script = if in_force.is_some() { read(&follower.path).await } else { None };
        let is_complete = script == previous;
        previous.clone_from(&script);
        match script.zip(in_force.map(|config| config.version)) {
            None => (judged, result) = (None, Ok(())),
            Some(found) if judged.as_ref() == Some(&found) => {}
            Some(found) if is_complete || follower.is_in_force(&found.0) => {
                if let Some(outcome) = follower.activate(&found.0).await {
                    result = outcome.map_err(|why| follower.describe(&why));
                    judged = Some(found);
                }
            }
            Some(_) => {}
        }
        requester.controller.health.troubles.record(Witness::Controller, CHANGED_FILTER_SUBJECT, result.clone());
        sleep(LOOK_EVERY).await;
    }
}

impl Follower<'_> {
    /// The error is the cause of a refusal. `None`: it has to be tried again.
    async fn activate(&mut self, script: &Script) -> Option<Result<(), String>> {
        let digest = digest_of(&script.text);
        if self.record.has(&digest) {
            self.age.forget().await;
            return Some(Ok(()));
        }
        let in_force = self.requester.in_force().await;
        if !in_force.conf.uses(&JOB_SUBMIT) || read(&self.path).await.as_ref() != Some(script) {
            return None;
        }
        if !self.is_in_force(script) {
            if let Err(why) = self.check(script).await {
                return Some(Err(why));
            }
            let request = Reconfigure {
                files: Some(with_script(&in_force.files, &script.text)),
                base_version: in_force.version,
                source: self.path.display().to_string(),
                why: format!("controller {} has found a changed script", self.requester.controller.name()),
                ..Reconfigure::default()
            };
            match self.requester.send(request).await {
                Ok(()) => {}
                Err(NotApplied::TryAgain) => return None,
                Err(NotApplied::Refused(failure)) => return Some(Err(cause_of(&failure))),
            }
        }
        self.record.set(&digest).await;
        self.age.forget().await;
        Some(Ok(()))
    }

    fn is_in_force(&self, script: &Script) -> bool {
        self.requester.member.config().is_some_and(|config| script_in(&config.files) == Some(script.text.as_str()))
    }

    /// Refuses a script that would undo a later change.
    async fn check(&mut self, script: &Script) -> Result<(), String> {
        let history = self.requester.history();
        let newest = history.last().and_then(script_of);
        let first_with_newest = history.iter().rev().take_while(|row| script_of(row) == newest).last();
        self.age.check(&digest_of(&script.text), script.written_ms, first_with_newest).await?;
        // A host that had the script in force may return to an earlier one. On any other host, that is an old copy.
        let had_newest = newest.is_some_and(|text| self.record.has(&digest_of(text)));
        if !had_newest && let Some(row) = history.iter().rfind(|row| script_of(row) == Some(script.text.as_str())) {
            return Err(format!("it is the script of version {}, which has been replaced", row.version));
        }
        // Without `FilterVersions`, a new configuration version would reset the changes made with `scontrol update`.
        let local = &self.requester.member.local;
        if !local.read(|cluster| cluster.has(Feature::FilterVersions))
            && let Some(change) = local.read(Cluster::runtime_changes).first()
        {
            return Err(format!("a new version would reset what scontrol has changed ({change})"));
        }
        Ok(())
    }

    fn describe(&self, cause: &str) -> String {
        format!("{} has changed, and the old script stays in force: {cause}", self.path.display())
    }
}

/// Returns `None` if the file is missing or SlurmUser cannot read it. Waits for as long as the file system hangs.
async fn read(path: &Path) -> Option<Script> {
    let file = path.to_owned();
    let work = move || {
        let text = muster_channel::read_configuration(&file).ok()?;
        Some(Script { text, written_ms: written_ms(&file) })
    };
    OWN_FILTER.call(path.display(), Duration::MAX, work).await.ok()?
}

fn path_in(files: &ConfigFiles) -> String {
    format!("{}{}", directory_of(files.root()), JOB_SUBMIT.name)
}

fn script_in(files: &ConfigFiles) -> Option<&str> {
    let wanted = path_in(files);
    files.iter().find(|(path, _)| *path == wanted).map(|(_, text)| text)
}

fn script_of(row: &ConfigRow) -> Option<&str> {
    script_in(row.files.as_ref()?)
}

fn with_script(files: &ConfigFiles, script: &str) -> ConfigFiles {
    let (wanted, mut texts) = (path_in(files), files.texts());
    match texts.iter_mut().find(|(path, _)| *path == wanted) {
        Some((_, text)) => script.clone_into(text),
        None => texts.push((wanted, script.to_owned())),
    }
    texts.into_iter().collect()
}
