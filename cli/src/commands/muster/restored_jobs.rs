//! `muster snapshot adopted`, `release` and `resume`: the jobs after a restore.

use std::collections::BTreeSet;

use futures::{StreamExt, stream};
use muster_proto::durable::{AdoptionRow, EndAdoption, JobField, JobTarget, UpdateJob, adoption_row::Outcome};
use muster_proto::wire::{AdoptionList, ListAdoptions, reply, request};

use super::snapshot_lists::{heading, refused};
use super::table::aligned;
use super::{REPORTER, print, told};
use crate::connect::{Reach, local};

/// Releases that are sent at the same time, so that they share entries of the log.
const RELEASES_AT_ONCE_MAX: usize = 64;

pub(super) async fn adopted(reach: &Reach) -> u8 {
    match list(reach).await {
        Ok(list) => print(&adoptions(&list)),
        Err(why) => told(&why),
    }
}

/// Does for each listed job what `scontrol release` does. One list may not have all of them.
pub(super) async fn release(reach: &Reach) -> u8 {
    let mut tried = BTreeSet::new();
    loop {
        let list = match list(reach).await {
            Ok(list) => list,
            Err(why) => return told(&why),
        };
        if list.held.is_empty() {
            return print(&format!("Jobs released: {}\n{}", tried.len(), silent_nodes(&list)));
        }
        let untried: Vec<&AdoptionRow> = list.held.iter().filter(|row| !tried.contains(&row.sluid)).collect();
        if untried.is_empty() {
            return told("some jobs are still held: \"muster snapshot adopted\" lists them");
        }
        tried.extend(untried.iter().map(|row| row.sluid));
        stream::iter(untried).for_each_concurrent(RELEASES_AT_ONCE_MAX, |row| release_one(reach, row)).await;
    }
}

pub(super) async fn resume(reach: &Reach, why: &str) -> u8 {
    match reach.client.call(request::Body::EndAdoption(EndAdoption { why: why.to_owned() })).await {
        Ok(reply::Body::Done(_)) => print("Jobs from before the restore may start, unless they are held.\n"),
        other => told(&refused(other)),
    }
}

async fn list(reach: &Reach) -> Result<AdoptionList, String> {
    match reach.client.call(request::Body::ListAdoptions(ListAdoptions {})).await {
        Ok(reply::Body::Adoptions(list)) => Ok(list),
        other => Err(refused(other)),
    }
}

async fn release_one(reach: &Reach, row: &AdoptionRow) {
    let target = JobTarget { sluid: row.sluid, ..JobTarget::default() };
    let update = UpdateJob::of(target).with(JobField::Hold, |spec| spec.policy.hold = false);
    let answer = reach.client.call(request::Body::UpdateJob(update)).await;
    if answer.is_err() {
        REPORTER.error(&format!("job {}: {}", row.job, refused(answer)));
    }
}

fn adoptions(list: &AdoptionList) -> String {
    let Some(adoption) = list.adoption else { return "This cluster was never restored.\n".to_owned() };
    let held: BTreeSet<u64> = list.held.iter().map(|row| row.sluid).collect();
    let found = list.jobs.iter().filter(|row| !held.contains(&row.sluid));
    let mut rows = vec![heading(&["JOBID", "USER", "START", "NODES", "RESULT"])];
    rows.extend(found.map(|row| job_row(row, result(row))));
    rows.extend(list.held.iter().map(|row| job_row(row, "held after the restore".to_owned())));

    let mut text = format!("Restored to the state of {}.\n{}", local(adoption.restored_ms), aligned(&rows));
    if !held.is_empty() {
        text += "Cancel the jobs that must not run. Then \"muster snapshot release\" releases those held after the restore.\n";
    }
    if list.unreported.is_empty() {
        text += "All nodes have reported.\n";
    }
    text + &silent_nodes(list)
}

/// Empty if all nodes have reported.
fn silent_nodes(list: &AdoptionList) -> String {
    let nodes = &list.unreported;
    if nodes.is_empty() {
        return String::new();
    }
    if !list.adoption.is_some_and(|adoption| adoption.waits) {
        return format!("These nodes have not reported: {nodes}. No job waits for them.\n");
    }
    format!(
        "These nodes have not reported: {nodes}. Jobs from before the restore do not start, because they may run there.\n\
         Start the nodes, or use \"muster node confirm-dead\". \"muster snapshot resume --why TEXT\" takes the risk.\n"
    )
}

fn result(row: &AdoptionRow) -> String {
    match row.outcome() {
        Outcome::Adopted => "adopted".to_owned(),
        Outcome::Refused => format!("ended: {}", row.why),
        Outcome::Held => "held: it has run since".to_owned(),
        Outcome::Vanished => "NODE_FAIL: it has ended since, and its result is lost".to_owned(),
    }
}

fn job_row(row: &AdoptionRow, result: String) -> Vec<String> {
    let start = if row.start_ms == 0 { String::new() } else { local(row.start_ms) };
    let cells = [row.job.clone(), row.user.clone(), start, row.nodes.clone(), result];
    cells.map(|cell| if cell.is_empty() { "-".to_owned() } else { cell.escape_debug().to_string() }).into()
}
