//! Runs Raft's timer only while an election may be due.
//!
//! openraft wakes five times in each heartbeat interval, which is most of the processor time of an idle controller. It
//! does two things then: a leader sends its heartbeat, and a follower checks its election time-out. This task sends the
//! heartbeats itself, and starts the timer when the leader has been silent for the shortest election time-out.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use super::Inner;
use crate::status::Role;

/// When the last append arrived from a leader that this replica follows.
#[derive(Default)]
pub(super) struct LeaderContact(Mutex<Option<Instant>>);

impl LeaderContact {
    pub(super) fn note(&self, arrived: Instant) {
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        *last = last.max(Some(arrived));
    }

    fn last(&self) -> Option<Instant> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs for as long as the replica does.
pub(super) async fn drive_ticks(replica: Arc<Inner>) {
    let heartbeat = Duration::from_millis(replica.timers.heartbeat_ms);
    let election_min = Duration::from_millis(replica.timers.election_min_ms);
    let mut leadership = replica.leadership.clone();
    loop {
        let (role, now) = (leadership.borrow_and_update().role, Instant::now());
        let no_election_before = replica.leader_contact.last().map(|last| last + election_min).filter(|at| *at > now);
        replica.raft.runtime_config().tick(role != Role::Leader && no_election_before.is_none());
        let next = match role {
            Role::Leader if replica.raft.trigger().heartbeat().await.is_err() => return,
            Role::Leader => now + heartbeat,
            Role::Follower | Role::Candidate | Role::Learner => no_election_before.unwrap_or(now + heartbeat),
        };
        if let Ok(Err(_)) = tokio::time::timeout_at(next, leadership.wait_for(|changed| changed.role != role)).await {
            return;
        }
    }
}
