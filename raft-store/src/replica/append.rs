//! Appends of the leader, and heartbeats that do not wait for a slow disk.
//!
//! Raft answers a heartbeat without waiting for the sync of later entries. But it handles no message at all while it waits
//! for the disk itself: when it truncates the log, or when the queue of the log or of the state machine is full. That could
//! cost the leader its quorum. So a heartbeat is answered early if the durable vote is that of its sender, and if it refers
//! to no entry beyond those that this replica has acknowledged to the same leader.

use std::pin::pin;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use openraft::raft::{AppendEntriesRequest, AppendResult};

use super::Replica;
use crate::raft::{LogId, Types, Vote};

/// How long a heartbeat waits for the disk.
const DISK_MS_MAX: u64 = 10;

/// The last entry that this replica has acknowledged, and the leader that received the acknowledgement.
#[derive(Default)]
pub(super) struct OwnAcknowledgements(Mutex<Option<(Vote, Option<LogId>)>>);

impl OwnAcknowledgements {
    fn covers(&self, leader: &Vote, previous: Option<LogId>) -> bool {
        let known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        previous.is_none() || known.as_ref().is_some_and(|(vote, up_to)| vote == leader && previous <= *up_to)
    }

    fn note(&self, leader: Vote, up_to: Option<LogId>) {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let before = known.as_ref().filter(|(vote, _)| *vote == leader).and_then(|(_, before)| *before);
        *known = Some((leader, before.max(up_to)));
    }
}

impl Replica {
    /// `is_deserted`: the sender has no quorum.
    pub(super) async fn append(
        &self,
        request: AppendEntriesRequest<Types>,
        is_deserted: bool,
    ) -> Result<AppendResult<Types>, String> {
        if !is_deserted && self.inner.log.vote().is_none_or(|vote| request.vote >= vote) {
            self.inner.on_append();
        }
        let (leader, previous) = (request.vote, request.prev_log_id);
        let early = request.entries.is_empty() && self.inner.own_acknowledgements.covers(&leader, previous);
        let mut answer = pin!(self.inner.raft.append_entries(request));
        if early {
            if let Ok(answer) = tokio::time::timeout(Duration::from_millis(DISK_MS_MAX), &mut answer).await {
                return answer.map_err(|error| error.to_string());
            }
            if self.inner.log.vote() == Some(leader) {
                return Ok(Ok(previous));
            }
        }
        let answer = answer.await.map_err(|error| error.to_string())?;
        if let Ok(last) = answer {
            self.inner.own_acknowledgements.note(leader, last);
        }
        Ok(answer)
    }
}
