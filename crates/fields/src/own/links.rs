//! Broken links to and between controllers, from what the controllers answer one host.
//!
//! A link is broken only if the controller at its end is known to run. Otherwise that controller is down.

use std::time::Duration;

use muster_proto::wire::{Pong, ReplicaList};

use super::alerts::Alert;
use super::doctor::{Advice, Check, Level};
use super::remarks::Remark;
use super::status::{Answer, ControllerAnswer};

/// The controllers check each other once a second. Until then, one that has just ended or started looks like a broken link.
/// So a caller asks again after this pause, while [`seem_broken`] holds.
pub const ASK_AGAIN_PAUSE: Duration = Duration::from_millis(250);
/// How often it asks again. Together the pauses cover two checks.
pub const ASK_AGAIN_MAX: usize = 8;

/// Several such faults together can end jobs, as when no two controllers reach each other.
pub(super) const HARMLESS_ALONE: &str = "This alone stops no running job.";

/// A finding that `muster status`, the doctor, the page and an alert tell in the same words.
pub(super) struct Fault {
    pub(super) alert: Alert,
    pub(super) check: Check,
    pub(super) level: Level,
    /// The controller under which the doctor lists it.
    pub(super) host: String,
    pub(super) what: String,
    pub(super) advice: Advice,
}

impl Fault {
    /// A broken link that ends no job.
    pub(super) fn of_link(alert: Alert, host: &str, what: String) -> Self {
        Self {
            alert,
            check: Check::Links,
            level: Level::Warning,
            host: host.to_owned(),
            what,
            advice: Advice::REPAIR_LINK,
        }
    }

    pub(super) fn remark(&self) -> Remark {
        if self.advice == Advice::NONE {
            return Remark::finding(self.alert, self.what.clone());
        }
        Remark::finding(self.alert, format!("{} To do: {}.", self.what, self.advice.text()))
    }
}

/// Whether the answers show a broken link.
pub fn seem_broken(pinged: &[ControllerAnswer]) -> bool {
    let is_unreached = |(name, _, answer): &ControllerAnswer| answer.is_silence() && hearer(pinged, name).is_some();
    pinged.iter().any(is_unreached) || members(pinged).any(|(_, pong)| !running_unheard(pinged, pong).is_empty())
}

/// Marks the controllers that are silent to the host `from`, and that another controller hears.
pub fn mark_unreached(pinged: &mut [ControllerAnswer], from: &str) {
    for index in 0..pinged.len() {
        let (name, _, answer) = &pinged[index];
        if answer.is_silence()
            && let Some(heard_by) = hearer(pinged, name).map(str::to_owned)
        {
            pinged[index].2 = Answer::Unreached { from: from.to_owned(), heard_by };
        }
    }
}

/// `list`: the leader's answer, if there is one.
pub(super) fn of_controllers(list: Option<&ReplicaList>, pinged: &[ControllerAnswer]) -> Vec<Fault> {
    let mut faults = Vec::new();
    for (name, address, answer) in pinged {
        if let Answer::Unreached { from, heard_by } = answer {
            let what = format!(
                "{from} does not reach {name} at {address}. {name} runs: {heard_by} hears it. {HARMLESS_ALONE}"
            );
            faults.push(Fault::of_link(Alert::CommandsAreRelayed, name, what));
        }
    }
    // The others refuse a controller that was removed.
    let is_listed = |name: &str| list.is_none_or(|list| list.replicas.iter().any(|replica| replica.name == name));
    for (name, pong) in members(pinged).filter(|(name, _)| is_listed(name)) {
        let unheard = running_unheard(pinged, pong);
        if unheard.is_empty() {
            continue;
        }
        faults.push(between_controllers(name, &unheard.join(", ")));
    }
    faults
}

pub(super) fn between_controllers(from: &str, to: &str) -> Fault {
    let what = format!("Controller {from} does not reach {to} at muster_replica_port. {HARMLESS_ALONE}");
    Fault::of_link(Alert::ControllerLinkFails, from, what)
}

pub(super) fn leader_of(list: &ReplicaList) -> Option<&str> {
    list.replicas.iter().find(|replica| replica.role == "leader").map(|replica| replica.name.as_str())
}

/// The controllers that answer, and belong to a cluster.
fn members(pinged: &[ControllerAnswer]) -> impl Iterator<Item = (&str, &Pong)> {
    let with_store = pinged.iter().filter(|(_, _, answer)| !answer.lacks_store());
    let answered = with_store.filter_map(|(name, _, answer)| Some((name.as_str(), answer.pong()?)));
    answered.filter(|(_, pong)| !pong.cluster_id.is_empty())
}

fn hearer<'a>(pinged: &'a [ControllerAnswer], name: &str) -> Option<&'a str> {
    members(pinged).find(|(_, pong)| pong.heard.iter().any(|heard| heard == name)).map(|(hearer, _)| hearer)
}

/// The controllers that the sender of `pong` does not hear, although they run.
fn running_unheard<'a>(pinged: &[ControllerAnswer], pong: &'a Pong) -> Vec<&'a str> {
    let answers = |name: &str| members(pinged).any(|(other, its)| other == name && its.cluster_id == pong.cluster_id);
    pong.unheard.iter().map(String::as_str).filter(|name| answers(name) || hearer(pinged, name).is_some()).collect()
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::ReplicaInfo;

    use super::*;

    const NAMES: [&str; 3] = ["c1", "c2", "c3"];

    fn pong(heard: &[&str], unheard: &[&str]) -> Answer {
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        let cluster_id = vec![1; 16].into();
        Answer::Pong(Pong { cluster_id, heard: names(heard), unheard: names(unheard), ..Pong::default() })
    }

    /// The faults of a cluster in which c1 leads.
    fn told(answers: [Answer; 3]) -> Vec<String> {
        let role = |name| if name == "c1" { "leader" } else { "follower" }.to_owned();
        let info = |name: &'static str| ReplicaInfo { name: name.into(), role: role(name), ..ReplicaInfo::default() };
        let list = ReplicaList { replicas: NAMES.map(info).into(), ..ReplicaList::default() };
        let named = NAMES.into_iter().zip(answers);
        let mut pinged: Vec<_> = named.map(|(name, answer)| (name.to_owned(), format!("{name}:1"), answer)).collect();
        let seemed_broken = seem_broken(&pinged);
        mark_unreached(&mut pinged, "This host");
        let faults = of_controllers(Some(&list), &pinged);
        assert_eq!(seemed_broken, !faults.is_empty());
        faults.into_iter().map(|fault| fault.what.replace(HARMLESS_ALONE, "-")).collect()
    }

    #[test]
    fn a_controller_that_nobody_hears_is_no_broken_link() {
        assert_eq!(told([pong(&["c2"], &["c3"]), pong(&["c1"], &["c3"]), Answer::None]), [""; 0]);
        let waits_to_be_admitted = Answer::Pong(Pong::default());
        assert_eq!(told([pong(&["c2"], &["c3"]), pong(&["c1"], &["c3"]), waits_to_be_admitted]), [""; 0]);
    }

    #[test]
    fn a_silent_controller_that_another_one_hears_runs() {
        for silence in [Answer::None, Answer::Hung] {
            let told = told([silence, pong(&["c1", "c3"], &[]), pong(&["c1", "c2"], &[])]);
            assert_eq!(told, ["This host does not reach c1 at c1:1. c1 runs: c2 hears it. -"]);
        }
    }

    #[test]
    fn each_controller_names_those_that_it_does_not_reach() {
        let between_followers = told([pong(&["c2", "c3"], &[]), pong(&["c1"], &["c3"]), pong(&["c1", "c2"], &[])]);
        assert_eq!(between_followers, ["Controller c2 does not reach c3 at muster_replica_port. -"]);
        let isolated = told([pong(&["c2"], &["c3"]), pong(&["c1"], &["c3"]), pong(&[], &["c1", "c2"])]);
        assert_eq!(isolated[2], "Controller c3 does not reach c1, c2 at muster_replica_port. -");
        let in_a_chain = told([pong(&["c2"], &["c3"]), pong(&["c1", "c3"], &[]), pong(&["c2"], &["c1"])]);
        assert_eq!(in_a_chain[0], "Controller c1 does not reach c3 at muster_replica_port. -");
    }
}
