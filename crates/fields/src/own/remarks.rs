//! The lines below the table of `muster status`.
//!
//! Scripts search the table for the names of roles, so a remark should not contain one.

use std::collections::BTreeSet;

use muster_proto::wire::ReplicaList;

use super::alerts::Alert;
use super::doctor::Advice;
use super::outage::running_jobs_without_leader;
use super::status::{Answer, ControllerAnswer, REMOVED, Replica, was_removed};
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
        remarks.extend(pinged.iter().filter_map(|answer| of_answer(pinged, answer)));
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

/// The voters, and how many of them answer.
pub(super) struct Votes {
    voters: usize,
    answers: usize,
}

impl Votes {
    pub(super) fn of(lines: &[Replica]) -> Self {
        let answers = |line: &&Replica| line.votes && matches!(line.role.as_str(), "leader" | "follower");
        // A voter acknowledges no change before it has its copy of the state.
        let answers = lines.iter().filter(answers).filter(|line| copy(line).is_none()).count();
        Self { voters: lines.iter().filter(|line| line.votes).count(), answers }
    }

    pub(super) fn margin(&self) -> Option<usize> {
        self.answers.checked_sub(self.voters / 2 + 1)
    }
}

fn voters(lines: &[Replica]) -> Option<Remark> {
    let votes @ Votes { voters, answers } = Votes::of(lines);
    if voters == 0 {
        return None;
    }
    let (more, alert) = match votes.margin() {
        None => ("that is no majority, so nothing can be changed".to_owned(), Alert::NoMargin),
        Some(0) => ("no further controller may fail".to_owned(), Alert::NoMargin),
        Some(spare) => (format!("{spare} more may fail"), Alert::ControllerDown),
    };
    let text = format!("{answers} of {voters} voters answer: {more}.");
    Some(if answers < voters { Remark::finding(alert, text) } else { Remark::note(text) })
}

/// What only the controller's answer to this host shows, or the leader's answer about it.
fn of_answer(pinged: &[ControllerAnswer], (name, _, answer): &ControllerAnswer) -> Option<Remark> {
    if was_removed(pinged, name) {
        let text = format!("{name}: {REMOVED}. To do: {}.", Advice::REPLACE_STORE.text());
        return Some(Remark::finding(Alert::ControllerDown, text));
    }
    let Answer::Refused(why) = answer else { return None };
    Some(Remark::finding(Alert::ControllersRefuseEachOther, format!("{name} does not accept this host: {why}.")))
}

fn of_replica(line: &Replica) -> Vec<Remark> {
    let name = &line.name;
    let mut remarks = Vec::new();
    if line.role == "distrusted" {
        let text = format!(
            "{name} lacks entries that it had acknowledged, as after a reverted disk. If it does not repair itself, {}.",
            Advice::MEND_STORE.text()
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
