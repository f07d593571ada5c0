//! The lines below the table of `muster status`.
//!
//! Scripts search the table for the names of roles, so a remark should not contain one.

use std::collections::BTreeSet;

use muster_proto::wire::ReplicaList;

use super::alerts::Alert;
use super::outage::running_jobs_without_leader;
use super::status::{ControllerAnswer, Replica};
use super::{automation, links, node_findings};

/// The first finding of a cluster without a leader.
pub const NO_LEADER: &str = "No leader answers: nothing can be changed.";

/// One or more sentences for the operator.
#[derive(Clone, Debug)]
pub struct Remark {
    /// The line as it is shown.
    pub text: String,
    /// The alert that fires for it. `None`: the line is only information.
    pub(super) alert: Option<Alert>,
}

impl Remark {
    /// Something that needs an operator.
    pub(super) fn finding(alert: Alert, text: String) -> Self {
        Self { text, alert: Some(alert) }
    }

    /// Information that needs no action.
    pub(super) fn note(text: String) -> Self {
        Self { text, alert: None }
    }
}

pub(super) fn all(list: Option<&ReplicaList>, lines: &[Replica], pinged: &[ControllerAnswer]) -> Vec<Remark> {
    let mut remarks = Vec::new();
    if list.is_some() {
        remarks.extend(voters(lines));
    }
    remarks.extend(lines.iter().flat_map(of_replica));
    if let Some(ahead_s @ 1..) = list.map(|list| list.time_ahead_s) {
        let text = format!("Cluster time is {ahead_s} s ahead. If the clocks are right, run: muster clock correct");
        remarks.push(Remark::finding(Alert::TimeAhead, text));
    }
    remarks.extend(versions(lines));
    remarks.extend(links::of_controllers(list, pinged).iter().map(links::Fault::remark));
    if let Some(list) = list {
        remarks.extend(node_findings::faults(list).iter().map(links::Fault::remark));
        remarks.extend(automation::remarks(list));
    }
    remarks.extend(pinged.iter().flat_map(troubles));
    remarks
}

pub(super) fn without_leader(pinged: &[ControllerAnswer]) -> Vec<Remark> {
    let texts = std::iter::once(NO_LEADER.to_owned()).chain(running_jobs_without_leader(pinged));
    texts.map(|text| Remark::finding(Alert::NoLeader, text)).collect()
}

fn voters(lines: &[Replica]) -> Option<Remark> {
    let voters = lines.iter().filter(|line| line.votes).count();
    if voters == 0 {
        return None;
    }
    let answers = |line: &&Replica| line.votes && matches!(line.role.as_str(), "leader" | "follower");
    // A voter acknowledges no change before it has its copy of the state.
    let answers = lines.iter().filter(answers).filter(|line| copy(line).is_none()).count();
    let more = match answers.checked_sub(voters / 2 + 1) {
        None => "that is no majority, so nothing can be changed".to_owned(),
        Some(0) => "no further controller may fail".to_owned(),
        Some(spare) => format!("{spare} more may fail"),
    };
    let text = format!("{answers} of {voters} voters answer: {more}.");
    Some(if answers < voters { Remark::finding(Alert::ControllerDown, text) } else { Remark::note(text) })
}

fn of_replica(line: &Replica) -> Vec<Remark> {
    let name = &line.name;
    let mut remarks = Vec::new();
    if line.role == "distrusted" {
        let text = format!(
            "{name} has lost data that it had synced, so its disk is unreliable. Replace the disk, and run: muster replica replace {name}"
        );
        remarks.push(Remark::finding(Alert::ReplicaLostData, text));
    }
    if line.disk_full {
        let mib = line.disk_free_bytes >> 20;
        let text = format!(
            "{name}: the disk for its state is full, {mib} MiB are left. Jobs are taken while a majority has room."
        );
        remarks.push(Remark::finding(Alert::DiskFillsUp, text));
    }
    remarks.extend(copy(line));
    if let Some(told) = &line.problems_told {
        remarks.push(Remark::finding(Alert::ControllerCannotServe, format!("{told}.")));
    }
    remarks
}

fn copy(line: &Replica) -> Option<Remark> {
    let Replica { name, copy_sent_bytes, copy_percent, copy_failure, .. } = line;
    let text = if !copy_failure.is_empty() {
        format!("{name} needs a copy of the state, and the last try has failed: {copy_failure}.")
    } else if *copy_sent_bytes > 0 {
        format!("{name} receives a copy of the state: {} MiB are sent, about {copy_percent} %.", copy_sent_bytes >> 20)
    } else {
        return None;
    };
    Some(Remark::note(text))
}

fn versions(lines: &[Replica]) -> Option<Remark> {
    let versions: BTreeSet<&str> = lines.iter().map(|line| line.version.as_str()).filter(|it| !it.is_empty()).collect();
    if versions.len() < 2 {
        return None;
    }
    let text = format!("Versions differ: {}.", Vec::from_iter(versions).join(", "));
    Some(Remark::finding(Alert::VersionsDiffer, text))
}

/// One line for each thing that hangs or keeps failing at a controller.
fn troubles((name, _, answer): &ControllerAnswer) -> Vec<Remark> {
    let troubles = answer.pong().into_iter().flat_map(|pong| &pong.troubles);
    let texts = troubles.map(|it| format!("{name}, for {} s: {}: {}", it.lasted_s, it.subject, it.why));
    texts.map(|text| Remark::finding(Alert::DutyFails, text)).collect()
}
