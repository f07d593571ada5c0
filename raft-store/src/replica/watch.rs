//! Watches the leader, the quorum and the store while Raft runs.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::{Instant, RaftMetrics, ServerState};
use tokio::sync::watch;

use super::{Inner, Replica};
use crate::apply_progress::LOGGED_AFTER;
use crate::identity::Peer;
use crate::raft::{LogId, Raft, Types};
use crate::status::{CopyProgress, Leadership, Metrics, Role};

/// Pause between two checks of RocksDB's background errors, in milliseconds.
const STORE_CHECK_MS: u64 = 1_000;

/// The leadership as Raft sees it now.
pub(super) fn leadership_now(raft: &Raft, lease: Duration) -> Leadership {
    leadership(&raft.metrics().borrow_watched(), lease)
}

/// Announces changes of the leadership. A leader also checks when its quorum is due to end, because Raft does not
/// announce that.
pub(super) async fn watch_leadership(replica: Arc<Inner>, sender: watch::Sender<Leadership>) {
    let mut metrics = replica.raft.metrics();
    loop {
        let lease = replica.patience.time_out();
        let (now, quorum_left) = {
            let metrics = metrics.borrow_and_update();
            if let Err(error) = &metrics.running_state {
                replica.fault.set(format!("raft: {error}"));
            }
            let quorum_left = quorum_acked_ago(&metrics).and_then(|ago| lease.checked_sub(ago));
            (leadership(&metrics, lease), quorum_left.filter(|left| !left.is_zero()))
        };
        sender.send_if_modified(|before| {
            let changed = *before != now;
            *before = now;
            changed
        });
        if let Ok(Err(_)) = tokio::time::timeout(quorum_left.unwrap_or(lease), metrics.changed()).await {
            return;
        }
    }
}

/// Logs an entry that takes too long to apply, and ends the replica after a background error of the store.
pub(super) async fn watch_store(replica: Arc<Inner>) {
    let mut logged = false;
    loop {
        tokio::time::sleep(Duration::from_millis(STORE_CHECK_MS)).await;
        let slow = replica.state.progress.slower_than(LOGGED_AFTER);
        if let Some(why) = slow.as_ref().filter(|_| !logged) {
            tracing::error!("{why}");
        }
        logged = slow.is_some();
        let of_rows = replica.state.rows.with(|rows| rows.background_errors());
        match replica.log.background_errors().and_then(|errors| Ok(errors + of_rows?)) {
            Ok(0) => {}
            Ok(errors) => return replica.fault.set(format!("RocksDB counts {errors} background errors")),
            Err(error) => return replica.fault.set_error("store", &error),
        }
    }
}

fn role(state: ServerState) -> Role {
    match state {
        ServerState::Learner | ServerState::Shutdown => Role::Learner,
        ServerState::Follower => Role::Follower,
        ServerState::Candidate => Role::Candidate,
        ServerState::Leader => Role::Leader,
    }
}

/// The only voter is its own quorum. It gets no acknowledgements, so the time of the last one never changes.
fn quorum_acked_ago(metrics: &RaftMetrics<Types>) -> Option<Duration> {
    let leads_alone = metrics.state == ServerState::Leader && metrics.membership_config.voter_ids().eq([metrics.id]);
    if leads_alone { Some(Duration::ZERO) } else { metrics.last_quorum_acked.as_ref().map(|acked| acked.elapsed()) }
}

fn leadership(metrics: &RaftMetrics<Types>, lease: Duration) -> Leadership {
    let address =
        |replica: u64| metrics.membership_config.membership().get_node(&replica).map(|node| node.address.clone());
    let leader = metrics.current_leader.and_then(|replica| Some(Peer { replica, address: address(replica)? }));
    let role = role(metrics.state);
    let quorum = role == Role::Leader && quorum_acked_ago(metrics).is_some_and(|ago| ago < lease);
    Leadership { role, term: metrics.current_term, leader, quorum }
}

impl Inner {
    /// On a leader: how long ago it sent the newest message that a majority has answered.
    pub(super) fn quorum_acked_ago(&self) -> Option<Duration> {
        quorum_acked_ago(&self.raft.metrics().borrow_watched())
    }
}

impl Replica {
    /// On a leader: the members that lost log entries which they had acknowledged to it. They do not count for a
    /// majority.
    pub fn distrusted(&self) -> Vec<u64> {
        self.losses().into_iter().map(|(replica, _)| replica).collect()
    }

    /// The same members, each with the index of the last entry that it had acknowledged.
    pub fn losses(&self) -> Vec<(u64, u64)> {
        let now = self.inner.leadership.borrow();
        match now.role {
            Role::Leader => self.inner.peer_acknowledgements.distrusted(now.term),
            Role::Learner | Role::Follower | Role::Candidate => Vec::new(),
        }
    }

    /// On a leader: the copy of the state that it sends to this member, if there is one.
    pub fn copy_progress(&self, replica: u64) -> Option<CopyProgress> {
        self.inner.copies.progress(replica)
    }

    /// Numbers for `sdiag` and metrics.
    pub fn metrics(&self) -> Metrics {
        let metrics = self.inner.raft.metrics();
        let metrics = metrics.borrow_watched();
        let sync_times = self.inner.log.appender().times().times();
        let ms = |ago: Duration| u64::try_from(ago.as_millis()).unwrap_or(u64::MAX);
        let index = |id: &Option<LogId>| id.as_ref().map_or(0, |id| id.index);
        let matched = metrics.replication.iter().flatten().map(|(replica, matched)| (*replica, index(matched)));
        Metrics {
            term: metrics.current_term,
            role: role(metrics.state),
            last_index: metrics.last_log_index.unwrap_or(0),
            committed_index: index(&metrics.cluster_committed).max(index(&metrics.local_committed)),
            applied_index: self.inner.state.applied.borrow().index,
            snapshot_index: index(&metrics.snapshot),
            purged_index: index(&metrics.purged),
            matched: matched.collect(),
            quorum_acked_ms_ago: quorum_acked_ago(&metrics).map(ms),
            syncs: sync_times.count,
            sync_times,
            apply_times: self.inner.state.times.times(),
            room: self.room(),
            flushed_ms_ago: self.inner.state.rows.flushed_ago().map(ms),
        }
    }
}
