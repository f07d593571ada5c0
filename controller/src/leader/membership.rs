//! Membership: makes Raft's members follow the replicas in the state.
//!
//! An admitted replica first follows. It gets a vote when its log is nearly complete and the configuration names it. A replica is retired
//! if a newer one of the same name has replaced it (its store was emptied), or by `muster replica remove`. Retired replicas are removed.
//! Deleting a `SlurmctldHost` line removes no replica (docs/internals/log.md#membership).

use std::collections::BTreeSet;

use muster_model::cluster::Event;
use muster_proto::durable::{ReplicaRow, RetireReplica, command};
use muster_raft_store::{MemberError, MemberState, Peer};

use super::term::Term;
use super::wake::Wake;

/// One change of the members.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Step {
    /// Completes a change that the previous leader began.
    Complete,
    Retire(u64),
    Remove(u64),
    Learn(Peer),
    Promote(u64),
}

pub(super) async fn run(term: Term) {
    let mut wake = Wake::new(term.member.local.replica.events(), term.controller.settings.timers.look_again);
    loop {
        while let Some(step) = next(&term) {
            if !take(&term, step).await {
                break;
            }
        }
        wake.next(|event| matches!(event, Event::ReplicasChanged | Event::ConfigChanged { .. })).await;
    }
}

fn next(term: &Term) -> Option<Step> {
    if term.member.local.replica.changing() {
        return Some(Step::Complete);
    }
    let rows: Vec<ReplicaRow> = term.member.local.read(|cluster| cluster.replicas.iter().cloned().collect());
    let names: BTreeSet<String> = term.member.config().map_or_else(BTreeSet::new, |config| {
        config.conf.slurmctld_hosts.iter().map(|host| host.name.clone()).collect()
    });
    let replica = &term.member.local.replica;
    plan(&rows, &replica.members(), &names, &replica.metrics().matched)
}

/// The next step. Removals come first, so that a dead voter does not block other changes. `matched` has the last log
/// entry of each member.
fn plan(
    rows: &[ReplicaRow],
    members: &[MemberState],
    names: &BTreeSet<String>,
    matched: &[(u64, u64)],
) -> Option<Step> {
    let newest_of =
        |name: &str| rows.iter().filter(|row| row.name == name && !row.retired).map(|row| row.replica).max();
    let member = |id: u64| members.iter().find(|member| member.peer.replica == id);
    for row in rows.iter().filter(|row| !row.retired) {
        if newest_of(&row.name) != Some(row.replica) {
            return Some(Step::Retire(row.replica));
        }
    }
    for row in rows.iter().filter(|row| row.retired) {
        if member(row.replica).is_some() {
            return Some(Step::Remove(row.replica));
        }
    }
    let mut learners = Vec::new();
    for row in rows.iter().filter(|row| !row.retired) {
        let peer = Peer { replica: row.replica, address: row.address.clone() };
        match member(row.replica) {
            None => return Some(Step::Learn(peer)),
            Some(known) if known.peer != peer => return Some(Step::Learn(peer)),
            Some(known) if !known.voter && names.contains(&row.name) => learners.push(row.replica),
            Some(_) => {}
        }
    }
    // A learner whose copy of the state takes hours, or fails, must not keep another one waiting.
    let last_entry = |id: &u64| matched.iter().find(|(replica, _)| replica == id).map(|(_, index)| *index);
    learners.into_iter().max_by_key(last_entry).map(Step::Promote)
}

/// Returns whether the step succeeded.
async fn take(term: &Term, step: Step) -> bool {
    tracing::info!(?step, "changing the members");
    let replica = &term.member.local.replica;
    let taken = match step.clone() {
        Step::Retire(id) => {
            let retire = command::Body::RetireReplica(RetireReplica { replica: id });
            return term.member.proposer.propose_as_leader(retire).await.is_ok();
        }
        Step::Complete => replica.complete_change().await,
        Step::Remove(id) => replica.remove(id).await,
        Step::Learn(peer) => add_learner(term, peer).await,
        Step::Promote(id) => replica.promote(id).await,
    };
    if let Err(why) = &taken {
        tracing::warn!(?step, %why, "the members could not be changed yet");
    }
    taken.is_ok()
}

/// If another release has applied a part of the log, this one may compute other rows from it, or refuse its level.
/// So a new controller of an upgraded cluster starts from a snapshot.
async fn add_learner(term: &Term, peer: Peer) -> Result<(), MemberError> {
    let replica = &term.member.local.replica;
    let is_upgraded = term.member.local.read(|cluster| cluster.meta().founded_level < cluster.understands());
    if is_upgraded && !replica.is_member(peer.replica) {
        replica.purge_log_start().await?;
    }
    replica.add_learner(peer).await
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(replica: u64, name: &str, retired: bool) -> ReplicaRow {
        ReplicaRow { replica, name: name.into(), address: format!("{name}:1"), retired, ..ReplicaRow::default() }
    }

    fn member(replica: u64, name: &str, voter: bool) -> MemberState {
        MemberState { peer: Peer { replica, address: format!("{name}:1") }, voter }
    }

    #[test]
    fn an_admitted_replica_follows_and_then_votes_if_the_configuration_names_it() {
        let names = BTreeSet::from(["a".to_owned(), "b".to_owned()]);
        let rows = [row(1, "a", false), row(2, "b", false), row(3, "c", false)];
        let mut members = vec![member(1, "a", true)];
        assert!(matches!(plan(&rows, &members, &names, &[]), Some(Step::Learn(peer)) if peer.replica == 2));
        members.push(member(2, "b", false));
        assert!(matches!(plan(&rows, &members, &names, &[]), Some(Step::Learn(peer)) if peer.replica == 3));
        members.push(member(3, "c", false));
        assert_eq!(plan(&rows, &members, &names, &[]), Some(Step::Promote(2)));
        members[1].voter = true;
        assert_eq!(plan(&rows, &members, &names, &[]), None);
    }

    #[test]
    fn the_learner_with_the_longest_log_gets_its_vote_first() {
        let names = BTreeSet::from(["a", "b", "c"].map(str::to_owned));
        let rows = [row(1, "a", false), row(2, "b", false), row(3, "c", false)];
        let members = [member(1, "a", true), member(2, "b", false), member(3, "c", false)];
        assert_eq!(plan(&rows, &members, &names, &[(2, 0), (3, 9)]), Some(Step::Promote(3)));
        assert_eq!(plan(&rows, &members, &names, &[(2, 9), (3, 0)]), Some(Step::Promote(2)));
    }

    #[test]
    fn a_replaced_store_of_the_same_name_is_retired_and_removed_before_the_new_one_votes() {
        let names = BTreeSet::from(["a".to_owned(), "b".to_owned()]);
        let members = [member(1, "a", true), member(2, "b", true)];
        let rows = [row(1, "a", false), row(2, "b", false), row(3, "b", false)];
        assert_eq!(plan(&rows, &members, &names, &[]), Some(Step::Retire(2)));
        let rows = [row(1, "a", false), row(2, "b", true), row(3, "b", false)];
        assert_eq!(plan(&rows, &members, &names, &[]), Some(Step::Remove(2)));
        assert!(matches!(plan(&rows, &members[..1], &names, &[]), Some(Step::Learn(peer)) if peer.replica == 3));
    }
}
