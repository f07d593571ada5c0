//! Appends of the leader, and heartbeats that do not wait for a slow disk.
//!
//! Raft answers an append only after it has synced everything before it. A heartbeat has nothing to sync. If it waited
//! all the same, one large entry that is slow on every disk could cost the leader its quorum. So a heartbeat is
//! answered early if Raft has processed it, and if it refers to no entry beyond those that this replica has
//! acknowledged to the same leader.

use std::pin::pin;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse};

use super::Replica;
use crate::raft::{LogId, Types, Vote};

/// How long a heartbeat waits for the disk. The leader waits 50 ms for the answer.
const DISK_MS_MAX: u64 = 10;

/// The last entry that this replica has acknowledged, and the leader that received the acknowledgement.
#[derive(Default)]
pub(super) struct OwnAcknowledgements(Mutex<Option<(Vote, Option<LogId>)>>);

impl OwnAcknowledgements {
    fn covers(&self, leader: &Vote, previous: Option<LogId>) -> bool {
        let known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.as_ref().is_some_and(|(vote, up_to)| vote == leader && previous <= *up_to)
    }

    fn note(&self, leader: Vote, up_to: Option<LogId>) {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let before = known.as_ref().filter(|(vote, _)| *vote == leader).and_then(|(_, before)| *before);
        *known = Some((leader, before.max(up_to)));
    }
}

impl Replica {
    pub(super) async fn append(
        &self,
        request: AppendEntriesRequest<Types>,
    ) -> Result<AppendEntriesResponse<Types>, String> {
        let arrived = tokio::time::Instant::now();
        let answer = self.answer_append(request).await?;
        if !matches!(answer, AppendEntriesResponse::HigherVote(_)) {
            self.inner.leader_contact.note(arrived);
        }
        Ok(answer)
    }

    async fn answer_append(
        &self,
        request: AppendEntriesRequest<Types>,
    ) -> Result<AppendEntriesResponse<Types>, String> {
        let (leader, previous) = (request.vote, request.prev_log_id);
        let last = request.entries.last().map_or(previous, |entry| Some(entry.log_id));
        let early = request.entries.is_empty() && self.inner.own_acknowledgements.covers(&leader, previous);
        let mut answer = pin!(self.inner.raft.append_entries(request));
        if early {
            if let Ok(answer) = tokio::time::timeout(Duration::from_millis(DISK_MS_MAX), &mut answer).await {
                return answer.map_err(|error| error.to_string());
            }
            // Raft processes messages in order. So when it answers this one, it has processed the heartbeat.
            let follows = self.inner.raft.with_raft_state(move |state| *state.vote_ref() == leader).await;
            if follows.map_err(|error| error.to_string())? {
                return Ok(AppendEntriesResponse::Success);
            }
        }
        let answer = answer.await.map_err(|error| error.to_string())?;
        if matches!(answer, AppendEntriesResponse::Success) {
            self.inner.own_acknowledgements.note(leader, last);
        }
        Ok(answer)
    }
}
