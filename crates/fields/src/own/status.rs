//! The replicas as the leader sees them, joined with what each controller answers itself.

use muster_proto::wire::{Need, Pong, Problem, ReplicaInfo, ReplicaList};
use schemars::JsonSchema;
use serde::Serialize;

use super::remarks::{self, Remark};

/// Within this time, the leader normally hears each follower several times, ms.
pub const QUIET_MS: u64 = 500;
/// The role of a controller whose store cannot be used.
const WITHOUT_STORE: &str = "without a store";

/// The controllers of a cluster. Without a leader, the id and the numbers are null.
#[derive(Serialize, JsonSchema)]
pub struct Status {
    cluster: String,
    cluster_id: Option<String>,
    /// Rises with each restore or forced recovery.
    generation: Option<u64>,
    /// Raft's term.
    term: Option<u64>,
    commit_index: Option<u64>,
    feature_level: Option<u32>,
    /// How far cluster time is ahead of the leader's clock.
    time_ahead_s: Option<u64>,
    pub replicas: Vec<Replica>,
    /// The remarks that need an operator.
    findings: Vec<String>,
    #[serde(skip)]
    pub remarks: Vec<Remark>,
}

/// One controller.
#[derive(Serialize, JsonSchema)]
pub struct Replica {
    pub name: String,
    /// Such as leader, follower, learner, unreachable or distrusted.
    pub role: String,
    pub leader: bool,
    /// The last entry of the log that it has.
    pub index: Option<u64>,
    /// Committed entries that it has not acknowledged yet.
    pub lag: Option<u64>,
    pub address: String,
    pub version: String,
    /// Time since its last answer to the leader.
    pub last_contact_ms: u64,
    /// Whether it has a vote. A majority of the voters is needed, whether they are reachable or not.
    #[serde(skip)]
    pub(super) votes: bool,
    /// 0: not known.
    pub(super) disk_free_bytes: u64,
    pub(super) disk_full: bool,
    /// Of the copy of the state that the leader sends to it. 0: there is none.
    pub(super) copy_sent_bytes: u64,
    /// The estimated part of that copy that was sent.
    pub(super) copy_percent: u32,
    /// Why that copy has failed; empty: it has not. Another one follows.
    pub(super) copy_failure: String,
    /// What keeps it from serving; empty: nothing.
    problems: String,
    /// The same as a sentence for operators.
    #[serde(skip)]
    pub(super) problems_told: Option<String>,
}

/// The answer of one controller to this host.
#[derive(Debug, Clone, PartialEq)]
pub enum Answer {
    Pong(Pong),
    /// It answers, but refuses the request with this text.
    Refused(String),
    /// It was not contacted, because this host cannot create a credential.
    NotAsked(String),
    /// It was not contacted, because this host cannot find its address.
    Unresolved(String),
    /// Its port accepts a connection, and then nothing answers.
    Hung,
    /// It does not answer the host `from`, but it runs: the controller `heard_by` hears it.
    Unreached {
        from: String,
        heard_by: String,
    },
    None,
}

impl Answer {
    pub fn pong(&self) -> Option<&Pong> {
        match self {
            Self::Pong(pong) => Some(pong),
            _ => None,
        }
    }

    /// Whether the controller runs without a vote, because its store cannot be used.
    pub fn lacks_store(&self) -> bool {
        self.pong().is_some_and(|pong| pong.problems.iter().any(|problem| problem.need() == Need::Store))
    }

    /// Whether this host has tried to reach the controller, and neither it nor a controller has heard from it.
    pub fn is_silence(&self) -> bool {
        matches!(self, Self::Hung | Self::None)
    }

    /// Why the controller `name` has not answered and what to do, if that is known and is not to start it.
    pub fn silence_explained(&self, name: &str) -> Option<String> {
        match self {
            Self::Unresolved(why) => {
                Some(format!("{name} was not asked: {why}. Check DNS and /etc/hosts on this host."))
            }
            Self::Hung => Some(format!(
                "{name} hangs: its port accepts connections, and nothing answers. Read its log, and restart it."
            )),
            Self::Pong(_) | Self::Refused(_) | Self::NotAsked(_) | Self::Unreached { .. } | Self::None => None,
        }
    }
}

/// Name, address, and what it answers this host.
pub type ControllerAnswer = (String, String, Answer);

pub(super) const REMOVED: &str = "its store was removed from the cluster, and is not admitted again";

/// Whether the leader says that the store of the controller `name` was removed, and that controller has no new one.
pub(super) fn was_removed(pinged: &[ControllerAnswer], name: &str) -> bool {
    let pongs = || pinged.iter().filter_map(|(of, _, answer)| Some((of, answer.pong()?)));
    let has_new_store = pongs().any(|(of, pong)| of == name && pong.cluster_id.is_empty());
    !has_new_store && pongs().any(|(_, pong)| pong.leader && pong.removed.iter().any(|removed| removed == name))
}

impl Status {
    /// `list`: the leader's answer, if there is one.
    pub fn new(cluster: &str, list: Option<&ReplicaList>, pongs: &[ControllerAnswer]) -> Self {
        let replicas = merge(list, pongs);
        let remarks = remarks::all(list, &replicas, pongs);
        let mut findings = if list.is_none() { remarks::without_leader(pongs) } else { Vec::new() };
        findings.extend(remarks.iter().filter(|remark| remark.alert.is_some()).cloned());
        Self {
            cluster: cluster.to_owned(),
            cluster_id: list.map(|list| hex::encode(&list.cluster_id)),
            generation: list.map(|list| list.generation),
            term: list.map(|list| list.term),
            commit_index: list.map(|list| list.commit_index),
            feature_level: list.map(|list| list.feature_level),
            time_ahead_s: list.map(|list| list.time_ahead_s),
            replicas,
            findings: findings.into_iter().map(|remark| remark.text).collect(),
            remarks,
        }
    }

    /// How many more voters may fail. `None`: fewer than a majority answer.
    pub fn margin(&self) -> Option<usize> {
        remarks::Votes::of(&self.replicas).margin()
    }
}

/// Says what the problems of the controller `name` mean. One that lacks only programs of the site still serves.
pub fn tell_problems(name: &str, problems: &[Problem]) -> Option<String> {
    if problems.is_empty() {
        return None;
    }
    let only = |need| problems.iter().all(|problem| problem.need() == need);
    let what = if only(Need::SitePrograms) {
        "cannot run a program or script of the site"
    } else if only(Need::History) {
        "has a damaged store"
    } else {
        "cannot serve"
    };
    Some(format!("{name} {what}: {}", reasons(problems)))
}

fn merge(list: Option<&ReplicaList>, pongs: &[ControllerAnswer]) -> Vec<Replica> {
    let mut lines: Vec<Replica> = list.iter().flat_map(|list| &list.replicas).map(of_replica).collect();
    for (name, address, answer) in pongs {
        let pong = answer.pong();
        if let Some(line) = lines.iter_mut().find(|line| line.name == *name) {
            let foreign = |pong: &Pong| list.is_some_and(|list| is_foreign(pong, list));
            if pong.is_some_and(foreign) {
                line.role = "of another cluster".to_owned();
            }
            add_own_view(line, answer);
            continue;
        }
        let role = match (pong, list) {
            (None, _) if matches!(answer, Answer::Refused(_)) => "refuses",
            (None, _) if matches!(answer, Answer::NotAsked(_) | Answer::Unresolved(_)) => "not asked",
            (None, _) => "unreachable",
            (Some(_), _) if answer.lacks_store() => WITHOUT_STORE,
            (Some(pong), _) if pong.cluster_id.is_empty() => "waits to be admitted",
            (Some(pong), Some(list)) if is_foreign(pong, list) => "of another cluster",
            // It keeps running until it learns that it was removed. Its vote does not count any more.
            (Some(_), Some(_)) => "removed",
            (Some(pong), None) if pong.leader => "leader",
            (Some(_), None) => "follower",
        };
        lines.push(Replica {
            name: name.clone(),
            role: role.to_owned(),
            leader: pong.is_some_and(|pong| pong.leader),
            index: None,
            address: address.clone(),
            version: pong.map(|pong| pong.version.clone()).unwrap_or_default(),
            lag: None,
            last_contact_ms: 0,
            votes: false,
            disk_free_bytes: 0,
            disk_full: false,
            copy_sent_bytes: 0,
            copy_percent: 0,
            copy_failure: String::new(),
            problems: pong.map(|pong| reasons(&pong.problems)).unwrap_or_default(),
            problems_told: pong.and_then(|pong| tell_problems(name, &pong.problems)),
        });
    }
    // As slurm.conf has them, others last.
    let place = |line: &Replica| pongs.iter().position(|(name, ..)| *name == line.name).unwrap_or(pongs.len());
    lines.sort_by_key(place);
    lines.into_iter().map(|line| Replica { lag: lag(&line, list), ..line }).collect()
}

/// A controller of another cluster answers at the address of one of ours.
fn is_foreign(pong: &Pong, list: &ReplicaList) -> bool {
    !pong.cluster_id.is_empty() && !list.cluster_id.is_empty() && pong.cluster_id != list.cluster_id
}

/// Adds the replica's own answer to this host to what the cluster reported about it.
fn add_own_view(line: &mut Replica, answer: &Answer) {
    match answer.pong() {
        Some(pong) if answer.lacks_store() => {
            line.role = WITHOUT_STORE.to_owned();
            (line.problems, line.problems_told) = (reasons(&pong.problems), tell_problems(&line.name, &pong.problems));
        }
        // Its store was deleted recently, and the leader still reports the old replica.
        Some(pong) if pong.cluster_id.is_empty() => line.role = "waits to be admitted".to_owned(),
        Some(pong) if line.version.is_empty() => line.version = pong.version.clone(),
        Some(_) => {}
        // The leader notices it later. A host that cannot reach a healthy replica must not report it as failed.
        None if answer.is_silence() && !line.leader && line.last_contact_ms >= QUIET_MS => {
            line.role = "unreachable".to_owned()
        }
        None => {}
    }
}

fn reasons(problems: &[Problem]) -> String {
    problems.iter().map(|problem| problem.why.as_str()).collect::<Vec<_>>().join("; ")
}

fn of_replica(info: &ReplicaInfo) -> Replica {
    Replica {
        name: info.name.clone(),
        role: info.role.clone(),
        leader: info.role == "leader",
        // A new leader has 0 for a replica until that has answered an append.
        index: info.matched_index.filter(|index| *index > 0).or((info.applied_index > 0).then_some(info.applied_index)),
        address: info.address.clone(),
        version: info.version.clone(),
        lag: None,
        last_contact_ms: info.last_contact_ms,
        votes: info.voter,
        disk_free_bytes: info.disk_free_bytes,
        disk_full: info.disk_full,
        copy_sent_bytes: info.copy_sent_bytes,
        copy_percent: info.copy_percent,
        copy_failure: info.copy_failure.clone(),
        problems: reasons(&info.problems),
        problems_told: tell_problems(&info.name, &info.problems),
    }
}

fn lag(line: &Replica, list: Option<&ReplicaList>) -> Option<u64> {
    Some(list?.commit_index.saturating_sub(line.index?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remarks(list: Option<&ReplicaList>, lines: &[Replica]) -> Vec<String> {
        remarks::all(list, lines, &[]).into_iter().map(|remark| remark.text).collect()
    }

    /// Whether the controller belongs to a cluster.
    fn of_cluster() -> Pong {
        Pong { cluster_id: vec![1; 16].into(), ..Pong::default() }
    }

    #[test]
    fn a_follower_that_neither_the_leader_nor_this_host_hears_is_unreachable() {
        let follower = |contact_ms| {
            let info = ReplicaInfo {
                name: "a".into(),
                role: "follower".into(),
                last_contact_ms: contact_ms,
                ..ReplicaInfo::default()
            };
            ReplicaList { replicas: vec![info], ..ReplicaList::default() }
        };
        let role = |contact_ms, pong| {
            merge(Some(&follower(contact_ms)), &[("a".to_owned(), "h:1".to_owned(), pong)])[0].role.clone()
        };
        assert_eq!(role(900, Answer::None), "unreachable");
        assert_eq!(role(20, Answer::None), "follower");
        assert_eq!(role(900, Answer::Pong(of_cluster())), "follower");
    }

    #[test]
    fn a_controller_of_another_cluster_is_called_so() {
        let info = ReplicaInfo { name: "a".into(), role: "follower".into(), ..ReplicaInfo::default() };
        let list = ReplicaList { replicas: vec![info], cluster_id: vec![2; 16].into(), ..ReplicaList::default() };
        let lines = merge(Some(&list), &[("a".to_owned(), "h:1".to_owned(), Answer::Pong(of_cluster()))]);
        assert_eq!(lines[0].role, "of another cluster");
    }

    #[test]
    fn controllers_that_are_no_replicas_are_listed_too() {
        let leader = ReplicaInfo { name: "a".into(), role: "leader".into(), voter: true, ..ReplicaInfo::default() };
        let list =
            ReplicaList { replicas: vec![leader], cluster_id: vec![1; 16].into(), term: 3, ..ReplicaList::default() };
        let pongs = [
            ("a".to_owned(), "h:1".to_owned(), Answer::Pong(of_cluster())),
            ("b".to_owned(), "h:2".to_owned(), Answer::Pong(Pong::default())),
            ("c".to_owned(), "h:3".to_owned(), Answer::None),
            ("d".to_owned(), "h:4".to_owned(), Answer::Pong(of_cluster())),
        ];
        let lines = merge(Some(&list), &pongs);
        let told: Vec<_> = lines.iter().map(|line| (line.name.as_str(), line.role.as_str(), line.leader)).collect();
        assert_eq!(told[..2], [("a", "leader", true), ("b", "waits to be admitted", false)]);
        assert_eq!(told[2..], [("c", "unreachable", false), ("d", "removed", false)]);
        assert_eq!(remarks(Some(&list), &lines), ["1 of 1 voters answer: no further controller may fail."]);
    }

    #[test]
    fn a_voter_whose_store_was_emptied_does_not_answer() {
        let info = |name: &str| ReplicaInfo {
            name: name.into(),
            role: "follower".into(),
            voter: true,
            ..ReplicaInfo::default()
        };
        let list = ReplicaList { replicas: vec![info("a"), info("b"), info("c")], ..ReplicaList::default() };
        let lines = merge(Some(&list), &[("a".to_owned(), "h:1".to_owned(), Answer::Pong(Pong::default()))]);
        assert_eq!(remarks(Some(&list), &lines), ["2 of 3 voters answer: no further controller may fail."]);
    }

    #[test]
    fn a_voter_that_waits_for_its_copy_is_not_counted_and_the_remark_has_the_progress() {
        let voter = |name: &str, copy_sent_bytes, copy_failure: &str| ReplicaInfo {
            name: name.into(),
            role: "follower".into(),
            voter: true,
            copy_sent_bytes,
            copy_percent: 40,
            copy_failure: copy_failure.into(),
            ..ReplicaInfo::default()
        };
        let replicas = vec![voter("a", 0, ""), voter("b", 3 << 20, ""), voter("c", 0, "no room")];
        let list = ReplicaList { replicas, ..ReplicaList::default() };
        let lines: Vec<Replica> = list.replicas.iter().map(of_replica).collect();
        let expected = [
            "1 of 3 voters answer: that is no majority, so nothing can be changed.",
            "b receives a copy of the state: 3 MiB are sent, about 40 %.",
            "c needs a copy of the state, and the last try has failed: no room.",
        ];
        assert_eq!(remarks(Some(&list), &lines), expected);
    }

    #[test]
    fn a_voter_that_lost_what_it_had_synced_is_not_counted_and_the_remark_says_what_to_do() {
        let info = |name: &str, role: &str| ReplicaInfo {
            name: name.into(),
            role: role.into(),
            voter: true,
            ..ReplicaInfo::default()
        };
        let replicas = vec![info("a", "leader"), info("b", "follower"), info("c", "distrusted")];
        let list = ReplicaList { replicas, ..ReplicaList::default() };
        let lines: Vec<Replica> = list.replicas.iter().map(of_replica).collect();
        let told = remarks(Some(&list), &lines);
        assert_eq!(told[0], "2 of 3 voters answer: no further controller may fail.");
        assert!(told[1].starts_with("c lacks entries that it had acknowledged"), "{told:?}");
    }
}
