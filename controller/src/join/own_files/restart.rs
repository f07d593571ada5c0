//! Sends the files that have changed before this start, or says why they wait.

use std::time::Duration;

use muster_fields::own::doctor::CHANGED_FILES_SUBJECT;
use muster_model::config::InForce;
use muster_proto::durable::ConfigFiles;
use muster_proto::wire::Reconfigure;
use tokio::time::{Instant, timeout};

use super::OwnFiles;
use super::additions::check_additions;
use super::edits::{Edits, Obstacle, Record, text_of};
use super::majority::has_majority;
use super::record::{read_own, update};
use super::request::{Requester, Sent};
use crate::services::health::Witness;

/// A tool may copy the version in force to this host without a restart. The next edit builds on that.
const LOOK_AT_FILES_EVERY: Duration = Duration::from_secs(60);
/// Files that wait are judged so often. Other hosts may have got them, or the operator may have taken the change back.
const LOOK_AT_WAITING_EVERY: Duration = Duration::from_secs(3);
/// The audit has a line for each request. So the pause after a refusal of the leader doubles, up to this time.
const REFUSAL_PAUSE_MAX: Duration = Duration::from_secs(600);

/// Never returns.
pub(super) async fn follow(requester: &Requester, own: &OwnFiles) {
    let controller = &requester.controller;
    update(controller, &own.at_start, requester.in_force().await, requester.history().await).await;
    controller.own_files.path.get_or_init(|| own.path.clone());
    let mut result = activate(requester, &own.at_start).await;
    tracing::info!("the files beside {} are compared with the version in force", own.path.display());
    let started = Instant::now();
    let mut not_before = started;
    loop {
        controller.health.troubles.record(Witness::Controller, CHANGED_FILES_SUBJECT, explained(&result));
        let pause = if result.is_ok() { LOOK_AT_FILES_EVERY } else { LOOK_AT_WAITING_EVERY };
        let _ = timeout(pause, controller.own_files.new_version.notified()).await;
        let files = read_own(controller).await;
        let Some(in_force) = requester.known() else { continue };
        let record = update(controller, &files, in_force.clone(), Vec::new()).await;
        let edited = record.edits(&files, &in_force.files).paths;
        // An edit after the start counts only at the next start.
        let are_of_start = edited.iter().all(|path| text_of(&files, path) == text_of(&own.at_start, path));
        if edited.is_empty() {
            result = Ok(());
        } else if are_of_start && may_still_count(&result, &edited) && Instant::now() >= not_before {
            result = activate(requester, &files).await;
            if matches!(result, Err(Obstacle::Refused(_))) {
                not_before = Instant::now() + started.elapsed().min(REFUSAL_PAUSE_MAX);
            }
        }
    }
}

/// An edit of an outdated text stays outdated. Otherwise a rollback to that text would be replaced at once.
fn may_still_count(result: &Result<(), Obstacle>, edited: &[String]) -> bool {
    match result {
        Ok(()) => false,
        Err(Obstacle::OtherBase(path)) => !edited.contains(path),
        Err(_) => true,
    }
}

fn explained(result: &Result<(), Obstacle>) -> Result<(), String> {
    let Err(why) = result else { return Ok(()) };
    Err(format!(
        "changed files are not in force: {why}. On that host, check them with \"muster config diff\", and then run \
         \"muster config apply\" or take the change back"
    ))
}

/// Returns when no change is left.
async fn activate(requester: &Requester, own: &ConfigFiles) -> Result<(), Obstacle> {
    loop {
        let in_force = requester.in_force().await;
        let record = update(&requester.controller, own, in_force.clone(), requester.history().await).await;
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
    let (files, doubt) = edits.judge(record, &requester.history().await)?;
    check_additions(&files, &in_force.files).await.map_err(Obstacle::Invalid)?;
    if let Some(doubt) = doubt
        && !has_majority(&requester.files_of_controllers().await, own, &edits.paths, &files, in_force)
    {
        return Err(Obstacle::NoMajority(doubt));
    }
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
