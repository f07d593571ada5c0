//! Sends the files that have changed before this start, or says why they wait.

use std::time::Duration;

use muster_dialect::conf::fingerprints;
use muster_fields::own::doctor::CHANGED_FILES_SUBJECT;
use muster_model::cluster::Feature;
use muster_model::config::InForce;
use muster_proto::durable::ConfigFiles;
use muster_proto::wire::{HostConfig, Reconfigure};
use tokio::time::timeout;

use super::OwnFiles;
use super::edits::{Edits, Obstacle, Record, removed_kind};
use super::record::{edited_files, update};
use super::request::{Requester, Sent};
use crate::config;
use crate::services::health::Witness;

/// A tool may copy the version in force to this host without a restart. The next edit builds on that.
const LOOK_AT_FILES_EVERY: Duration = Duration::from_secs(60);
/// Files that wait are read so often, to notice that the operator has taken the change back.
const LOOK_AT_WAITING_EVERY: Duration = Duration::from_secs(5);

/// Never returns.
pub(super) async fn follow(requester: &Requester, own: &OwnFiles) {
    let controller = &requester.controller;
    let mut result = activate(requester, &own.at_start).await.map_err(|why| {
        format!(
            "changed files are not in force: {why}. On that host, check them with \"muster config diff\", and then \
             run \"muster config apply\" or take the change back"
        )
    });
    controller.own_files.path.get_or_init(|| own.path.clone());
    tracing::info!("the files beside {} are compared with the version in force", own.path.display());
    loop {
        controller.health.troubles.record(Witness::Controller, CHANGED_FILES_SUBJECT, result.clone());
        let pause = if result.is_ok() { LOOK_AT_FILES_EVERY } else { LOOK_AT_WAITING_EVERY };
        let _ = timeout(pause, controller.own_files.new_version.notified()).await;
        if let Some(in_force) = requester.member.config()
            && edited_files(controller, in_force).await.is_empty()
        {
            result = Ok(());
        }
    }
}

/// Returns when no change is left.
async fn activate(requester: &Requester, own: &ConfigFiles) -> Result<(), Obstacle> {
    loop {
        let in_force = requester.in_force().await;
        let record = update(&requester.controller, own, in_force.clone(), requester.history()).await;
        let edits = record.edits(own, &in_force.files);
        if edits.paths.is_empty() {
            return Ok(());
        }
        let outcome = send(requester, own, &record, &edits, &in_force).await;
        // Another controller may have sent the same files meanwhile.
        if requester.in_force().await.version == in_force.version && outcome? == Sent::Done {
            return Ok(());
        }
    }
}

async fn send(
    requester: &Requester,
    own: &ConfigFiles,
    record: &Record,
    edits: &Edits<'_>,
    in_force: &InForce,
) -> Result<Sent, Obstacle> {
    edits.check(record, &requester.history())?;
    let parsed = edits.new_version();
    let Some(new) = &parsed.config else { return Err(Obstacle::Refused(parsed.errors().join("; "))) };
    let files: ConfigFiles = parsed.files.iter().cloned().collect();
    if let Some(old) = config::parse(&in_force.files).config
        && let Some(kind) = removed_kind(&old, new)?
        && !has_majority(requester, own, &files, &in_force.files).await
    {
        return Err(Obstacle::NoMajority(kind));
    }
    requester.check_changes_stay(Feature::RestartKeepsChanges)?;
    // A later command on this host may undo what came from its files. So a version with other texts does not name them.
    let has_own_texts = Record::of(&files).edits(own, &files).paths.is_empty();
    let request = Reconfigure {
        source: if has_own_texts { own.root().to_owned() } else { String::new() },
        files: Some(files),
        base_version: in_force.version,
        why: format!("controller {} has found changed files", requester.controller.name()),
        is_of_restart: true,
        ..Reconfigure::default()
    };
    requester.send(request).await
}

/// Whether most controllers have on their disks what `new` changes. A fingerprint covers the included files too, so it may be
/// that of the new version, or that of this host's `own` files.
async fn has_majority(requester: &Requester, own: &ConfigFiles, new: &ConfigFiles, old: &ConfigFiles) -> bool {
    let (old, mut changed) = (fingerprints(old.iter()), fingerprints(new.iter()));
    changed.retain(|name, hash| old.get(name) != Some(hash));
    let own = fingerprints(own.iter());
    let has_all = |host: &&HostConfig| {
        changed
            .iter()
            .all(|(name, hash)| host.fingerprints.get(name).is_some_and(|it| it == hash || Some(it) == own.get(name)))
    };
    let hosts = requester.files_of_controllers().await;
    hosts.iter().flatten().filter(has_all).count() > hosts.len() / 2
}
