//! The other replicas: which of them answer, and which could lead.

use std::time::Duration;

use muster_proto::durable::{ControllerStatus, ReplicaRow};
use muster_proto::wire::{Need, Problem};
use muster_raft_store::Peer;

use super::replica::ReplicaContext;
use crate::services::health;

/// A leader calls every replica many times a second. One that does not answer for so long counts as unreachable.
pub(crate) const SILENCE: Duration = Duration::from_secs(2);
/// A replica that is so many entries behind catches up within one or two appends.
const SUCCESSOR_LAG_ENTRIES_MAX: u64 = 1_000;

/// A replica that could lead instead of this one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Successor {
    pub(crate) replica: u64,
    /// Its worst problem. `None`: it has not reported recently.
    pub(crate) worst: Option<Need>,
    matched: u64,
}

impl ReplicaContext {
    /// Whether `replica` answered the leader recently, and is trusted. Only the leader knows.
    pub(crate) fn answers(&self, replica: u64) -> bool {
        let answered = self.transport.silent_for(replica).is_some_and(|silence| silence <= SILENCE);
        answered && !self.is_distrusted(replica)
    }

    /// The controllers, for triggers. Only the leader knows.
    pub(crate) fn controller_status(&self) -> ControllerStatus {
        let own = self.local.identity.replica;
        let rows: Vec<_> = self.local.read(|cluster| cluster.replicas.iter().cloned().collect());
        let silent = rows.into_iter().filter(|row| !row.retired && row.replica != own && !self.answers(row.replica));
        ControllerStatus { leader: self.name_of(own), silent: silent.map(|row| row.name).collect() }
    }

    /// Whether `replica` lost entries that it had acknowledged. This leader then does not count its acknowledgements.
    pub(crate) fn is_distrusted(&self, replica: u64) -> bool {
        self.local.replica.distrusted().contains(&replica)
    }

    /// Empty: there is no such replica.
    pub(crate) fn name_of(&self, replica: u64) -> String {
        self.local.read(|cluster| cluster.replicas.get(&replica).map(|row| row.name.clone())).unwrap_or_default()
    }

    /// The other members.
    pub(crate) fn peers(&self) -> Vec<Peer> {
        let members = self.local.replica.members().into_iter().map(|member| member.peer);
        members.filter(|peer| peer.replica != self.local.identity.replica).collect()
    }

    /// The replicas that vote, and those of them that answer this leader.
    pub(crate) fn voters(&self) -> (Vec<u64>, Vec<u64>) {
        let members = self.local.replica.members();
        let voters: Vec<u64> = members.iter().filter(|it| it.voter).map(|it| it.peer.replica).collect();
        let own = self.local.identity.replica;
        let answering = voters.iter().copied().filter(|id| *id == own || self.answers(*id)).collect();
        (voters, answering)
    }

    /// Voters that answer this leader and are up to date, the healthiest first. Of equally healthy ones, those of
    /// `muster_non_leaders` come last, and then the one with the most log entries comes first.
    pub(crate) fn successors(&self) -> Vec<Successor> {
        let own = self.local.identity.replica;
        let metrics = self.local.replica.metrics();
        let voters = self.local.replica.members().into_iter().filter(|member| member.voter);
        let successor = |replica: u64| {
            let (_, matched) = *metrics.matched.iter().find(|(id, _)| *id == replica)?;
            let follows = matched + SUCCESSOR_LAG_ENTRIES_MAX >= metrics.last_index && self.answers(replica);
            let worst = self.peer_health.problems(replica).map(|problems| health::worst(&problems));
            follows.then_some(Successor { replica, worst, matched })
        };
        let others = voters.map(|member| member.peer.replica).filter(|replica| *replica != own);
        let mut successors: Vec<Successor> = others.filter_map(successor).collect();
        successors.sort_by_key(|next| {
            let health = (next.worst.is_none(), next.worst.map(health::severity));
            (health, self.should_not_lead(next.replica), std::cmp::Reverse(next.matched))
        });
        successors
    }

    /// The best successor whose worst problem is less severe than `own`.
    pub(crate) fn healthier_successor(&self, own: Need) -> Option<Successor> {
        let is_healthier = |theirs: Need| health::severity(theirs) < health::severity(own);
        self.successors().into_iter().find(|next| next.worst.is_some_and(is_healthier))
    }

    /// Whether `muster_non_leaders` names it.
    pub(crate) fn should_not_lead(&self, replica: u64) -> bool {
        self.config().is_some_and(|config| config.conf.non_leaders().contains(&self.name_of(replica)))
    }

    /// Another controller whose disk has all rows, as far as it knows.
    pub(crate) fn undamaged_peer(&self) -> Option<ReplicaRow> {
        let is_damage = |problem: &Problem| matches!(problem.need(), Need::History | Need::Store);
        let is_undamaged =
            |peer: &Peer| self.peer_health.problems(peer.replica).is_some_and(|it| !it.iter().any(is_damage));
        let leader = self.local.leadership().leader;
        let peer = leader.into_iter().chain(self.peers()).find(is_undamaged)?;
        self.local.read(|cluster| cluster.replicas.get(&peer.replica).cloned())
    }

    /// If this controller leads: hands leadership over to the best successor that accepts it. Returns which one.
    pub(crate) async fn hand_over(&self) -> Option<u64> {
        if !self.leads() {
            return None;
        }
        for next in self.successors() {
            if self.local.hand_over_to(next.replica).await.is_ok() {
                return Some(next.replica);
            }
        }
        None
    }
}
