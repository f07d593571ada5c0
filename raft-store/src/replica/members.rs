//! The members of the cluster. All changes are idempotent: a change that is already in force succeeds.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::type_config::alias::ChangeMembershipErrorOf;
use openraft::{ChangeMembers, RaftMetrics};

use super::{Inner, Replica};
use crate::errors::MemberError;
use crate::identity::Peer;
use crate::raft::{Member, Types};
use crate::status::MemberState;

/// How many entries a learner may be behind when it gets its vote. One or two appends bring them.
const PROMOTE_LAG_ENTRIES_MAX: u64 = 1_000;
/// Pause before a change is tried again because another one is in progress, in milliseconds.
const BUSY_PAUSE_MS: u64 = 20;

type Change = ChangeMembers<u64, Member>;

impl Replica {
    /// The members, by replica id.
    pub fn members(&self) -> Vec<MemberState> {
        self.inner.members()
    }

    /// Whether `replica` is a voter or a learner.
    pub fn is_member(&self, replica: u64) -> bool {
        self.inner.raft.metrics().borrow_watched().membership_config.membership().get_node(&replica).is_some()
    }

    /// Adds `peer` as a learner. If it is already a member, changes its address.
    pub async fn add_learner(&self, peer: Peer) -> Result<(), MemberError> {
        let known = self.members().into_iter().find(|member| member.peer.replica == peer.replica);
        let node = BTreeMap::from([(peer.replica, Member { address: peer.address.clone() })]);
        match known {
            Some(known) if known.peer == peer => Ok(()),
            Some(_) => self.change(Change::SetNodes(node), true).await,
            None => self.change(Change::AddNodes(node), true).await,
        }
    }

    /// Removes the first entries of the log. A new learner then gets a snapshot of the rows, and does not compute them
    /// again from the log.
    pub async fn purge_log_start(&self) -> Result<(), MemberError> {
        let raft = &self.inner.raft;
        let purge = async {
            while raft.metrics().borrow_watched().purged.is_none() {
                // openraft purges only entries that a snapshot covers.
                let has_snapshot = raft.metrics().borrow_watched().snapshot.is_some();
                let queued =
                    if has_snapshot { raft.trigger().purge_log(1).await } else { raft.trigger().snapshot().await };
                queued.map_err(|why| MemberError::Unavailable(why.to_string()))?;
                tokio::time::sleep(Duration::from_millis(BUSY_PAUSE_MS)).await;
            }
            Ok(())
        };
        let purged = tokio::time::timeout(self.membership_limit(), purge).await;
        purged.unwrap_or_else(|_| Err(MemberError::Unavailable("the rows are not flushed yet".to_owned())))
    }

    /// Waits until a learner has caught up, and makes it a voter.
    pub async fn promote(&self, replica: u64) -> Result<(), MemberError> {
        match self.members().into_iter().find(|member| member.peer.replica == replica) {
            None => return Err(MemberError::Refused(format!("replica {replica} is not a learner"))),
            Some(member) if member.voter => return Ok(()),
            Some(_) => {}
        }
        self.wait_caught_up(replica).await?;
        self.change(Change::AddVoterIds(BTreeSet::from([replica])), true).await
    }

    /// Removes a learner or a voter. A leader that removes itself hands over when the change is committed.
    pub async fn remove(&self, replica: u64) -> Result<(), MemberError> {
        if !self.is_member(replica) {
            return Ok(());
        }
        let ids = BTreeSet::from([replica]);
        let voters: BTreeSet<u64> =
            self.inner.raft.metrics().borrow_watched().membership_config.membership().voter_ids().collect();
        if !voters.contains(&replica) {
            return self.change(Change::RemoveNodes(ids), true).await;
        }
        if voters.len() == 1 {
            return Err(MemberError::Refused("the last voter cannot be removed".into()));
        }
        self.change(Change::RemoveVoters(ids), false).await
    }

    /// Whether a membership change is incomplete, because its leader died between the two steps. Until it is completed,
    /// the cluster needs a majority of the old voters and one of the new voters. Only earlier releases need two steps.
    pub fn changing(&self) -> bool {
        let metrics = self.inner.raft.metrics();
        metrics.borrow_watched().membership_config.membership().get_joint_config().len() > 1
    }

    /// Completes such a change.
    pub async fn complete_change(&self) -> Result<(), MemberError> {
        self.change(Change::AddVoterIds(BTreeSet::new()), false).await
    }

    /// Asks `to` to start an election now, and waits until this replica no longer leads.
    pub async fn transfer_leader(&self, to: u64) -> Result<(), MemberError> {
        let voter = self.members().iter().any(|member| member.voter && member.peer.replica == to);
        if !voter {
            return Err(MemberError::Refused(format!("replica {to} has no vote")));
        }
        if to == self.inner.identity.replica {
            return Ok(());
        }
        self.inner
            .raft
            .trigger()
            .transfer_leader(to)
            .await
            .map_err(|error| MemberError::Unavailable(error.to_string()))?;
        // Candidate and voters write one after the other, and each may have to finish another write before.
        let limit = self.inner.patience.time_out() * 2 + self.inner.slowest_write() * 8;
        let mut leadership = self.leadership();
        let own = self.inner.identity.replica;
        let other = leadership.wait_for(|now| now.leader.as_ref().is_some_and(|leader| leader.replica != own));
        match tokio::time::timeout(limit, other).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(MemberError::Unavailable(format!("replica {to} did not take over"))),
        }
    }

    async fn wait_caught_up(&self, replica: u64) -> Result<(), MemberError> {
        let caught_up = |metrics: &RaftMetrics<Types>| match metrics.replication.as_ref() {
            None => Some(false),
            Some(followers) => {
                let matched = followers.get(&replica).cloned().flatten().map(|matched| matched.index)?;
                let last = metrics.last_log_index.unwrap_or(0);
                (matched + PROMOTE_LAG_ENTRIES_MAX >= last).then_some(true)
            }
        };
        let mut metrics = self.inner.raft.metrics();
        let wait = async {
            loop {
                if let Some(done) = caught_up(&metrics.borrow_and_update()) {
                    return done;
                }
                if metrics.changed().await.is_err() {
                    return false;
                }
            }
        };
        match tokio::time::timeout(self.membership_limit(), wait).await {
            Ok(true) => Ok(()),
            Ok(false) => Err(MemberError::NotLeader { leader: self.leader() }),
            Err(_) => Err(MemberError::Unavailable(format!("replica {replica} did not catch up"))),
        }
    }

    fn membership_limit(&self) -> Duration {
        Duration::from_millis(self.inner.timers.membership_ms_max)
    }

    async fn change(&self, change: Change, retain: bool) -> Result<(), MemberError> {
        if self.is_deserted() {
            return Err(MemberError::NotLeader { leader: None });
        }
        let changed = async {
            loop {
                match self.inner.raft.change_membership(change.clone(), retain).await {
                    Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(error))) if is_busy(&error) => {
                        if let ChangeMembershipError::InProgress(other) = error {
                            self.until_applied(other.membership_log_id.map_or(0, |entry| entry.index)).await;
                        }
                        tokio::time::sleep(Duration::from_millis(BUSY_PAUSE_MS)).await;
                    }
                    answer => return answer,
                }
            }
        };
        match tokio::time::timeout(self.membership_limit(), changed).await {
            Ok(Ok(written)) => {
                self.until_shown(written.log_id.index).await;
                Ok(())
            }
            Ok(Err(RaftError::APIError(error))) => Err(self.member_error(error)),
            Ok(Err(RaftError::Fatal(error))) => Err(MemberError::Unavailable(error.to_string())),
            Err(_) => Err(MemberError::Unavailable("the change was not committed in time".into())),
        }
    }

    /// Waits until [`Replica::members`] shows the change. It reads the metrics, which Raft updates after it has
    /// answered.
    async fn until_shown(&self, index: u64) {
        let mut metrics = self.inner.raft.metrics();
        let shown = |metrics: &RaftMetrics<Types>| {
            metrics.membership_config.log_id().as_ref().is_some_and(|shown| shown.index >= index)
        };
        let wait = async {
            while !shown(&metrics.borrow_and_update()) {
                if metrics.changed().await.is_err() {
                    return;
                }
            }
        };
        // After a time-out the change is committed all the same.
        let _late = tokio::time::timeout(self.membership_limit(), wait).await;
    }

    /// Waits until another change at `index` is applied. Until then, openraft logs an error for each new attempt.
    async fn until_applied(&self, index: u64) {
        let mut metrics = self.inner.raft.metrics();
        let applied = |metrics: &RaftMetrics<Types>| metrics.last_applied.as_ref().map_or(0, |applied| applied.index);
        while applied(&metrics.borrow_and_update()) < index && metrics.changed().await.is_ok() {}
    }

    fn member_error(&self, error: ClientWriteError<Types>) -> MemberError {
        match error {
            ClientWriteError::ForwardToLeader(_) => MemberError::NotLeader { leader: self.leader() },
            ClientWriteError::LogEntryDiscarded(_) => MemberError::Unavailable("the leader changed".into()),
            ClientWriteError::ChangeMembershipError(error) => MemberError::Refused(error.to_string()),
            ClientWriteError::PreconditionFailed(error) => MemberError::Unavailable(error.to_string()),
        }
    }
}

/// Whether another change, or the first entry of a new leader, is not committed yet.
fn is_busy(error: &ChangeMembershipErrorOf<Types>) -> bool {
    matches!(error, ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_))
}

impl Inner {
    fn members(&self) -> Vec<MemberState> {
        let metrics = self.raft.metrics();
        let metrics: &RaftMetrics<Types> = &metrics.borrow_watched();
        let membership = metrics.membership_config.membership();
        // During a change there are two sets of voters, and each needs a majority.
        let votes = |replica: &u64| membership.get_joint_config().iter().all(|voters| voters.contains(replica));
        let state = |(replica, member): (&u64, &Member)| MemberState {
            peer: Peer { replica: *replica, address: member.address.clone() },
            voter: votes(replica),
        };
        membership.nodes().map(state).collect()
    }

    pub(super) fn voters(&self) -> Vec<Peer> {
        self.members().into_iter().filter(|member| member.voter).map(|member| member.peer).collect()
    }
}
