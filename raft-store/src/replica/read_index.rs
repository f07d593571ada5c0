//! Linearizable reads on any replica, with Raft's ReadIndex: the leader confirms that a quorum still follows it, and
//! returns its committed index. The reader waits until it has applied that index.

use std::time::Duration;

use openraft::raft::linearizable_read::LinearizerOption;
use prost::Message;

use super::Replica;
use crate::encoding::{ReadIndexReply, ReadIndexRequest};
use crate::errors::ReadIndexError;
use crate::identity::Peer;
use crate::status::Role;
use crate::transport::RaftKind;

/// Pause after a failed request, in milliseconds.
const RETRY_PAUSE_MS: u64 = 10;

impl Replica {
    /// Waits until this replica has applied everything that was acknowledged before this call. After that, a read of
    /// [`Replica::state`] is linearizable. Returns the index.
    pub async fn read_index(&self) -> Result<u64, ReadIndexError> {
        let limit = Duration::from_millis(self.inner.timers.read_index_ms_max);
        let mut last = ReadIndexError::NoLeader;
        let reached = tokio::time::timeout(limit, async {
            loop {
                match self.inner.own_reads.get(self.request_index()).await {
                    Ok(index) => {
                        last = ReadIndexError::Unavailable("applying is late".into());
                        return self.wait_applied(index).await;
                    }
                    Err(error) => last = error,
                }
                tokio::time::sleep(Duration::from_millis(RETRY_PAUSE_MS)).await;
            }
        });
        match reached.await {
            Ok(reached) => reached,
            Err(_) => Err(last),
        }
    }

    async fn request_index(&self) -> Result<u64, ReadIndexError> {
        if let Some(why) = self.inner.fault.why() {
            return Err(ReadIndexError::Unavailable(why));
        }
        let (role, leader) = {
            let leadership = self.inner.leadership.borrow();
            (leadership.role, leadership.leader.clone())
        };
        if role == Role::Leader {
            return self.confirm_committed().await.map_err(ReadIndexError::Unavailable);
        }
        let (leader, mut leadership) = (leader.ok_or(ReadIndexError::NoLeader)?, self.leadership());
        let replaced = async { drop(leadership.wait_for(|now| now.leader.as_ref() != Some(&leader)).await) };
        tokio::select! {
            biased;
            index = self.request_index_of(&leader) => index,
            () = replaced => Err(ReadIndexError::NoLeader),
        }
    }

    async fn request_index_of(&self, leader: &Peer) -> Result<u64, ReadIndexError> {
        // The leader may need one time-out for its quorum, and may be busy with an earlier request.
        let limit = self.inner.patience.time_out() * 3;
        let body = ReadIndexRequest {}.encode_to_vec().into();
        let answer = self.inner.transport.call(leader, RaftKind::ReadIndex, body, limit);
        let answer = tokio::time::timeout(limit, answer).await;
        let unavailable = |why: String| ReadIndexError::Unavailable(format!("replica {}: {why}", leader.replica));
        let answer = answer.map_err(|_| unavailable("no answer".into()))?.map_err(|error| unavailable(error.0))?;
        let reply = ReadIndexReply::decode(answer).map_err(|error| unavailable(error.to_string()))?;
        match reply.index {
            0 if reply.not_leader => Err(ReadIndexError::NoLeader),
            0 => Err(unavailable(reply.refused)),
            index => Ok(index),
        }
    }

    /// Confirms that a quorum follows this leader, and returns its committed index.
    pub(super) async fn confirm_committed(&self) -> Result<u64, String> {
        let option =
            LinearizerOption::new(Some(Duration::ZERO), true).with_wait_timeout(self.inner.patience.time_out());
        *self.inner.last_heartbeat() = Some(tokio::time::Instant::now());
        let linearizer = self.inner.raft.get_read_linearizer(option).await;
        linearizer.map(|linearizer| linearizer.read_log_id().index()).map_err(|error| error.to_string())
    }

    async fn wait_applied(&self, index: u64) -> Result<u64, ReadIndexError> {
        let mut applied = self.applied();
        let reached = applied.wait_for(|applied| applied.index >= index).await;
        reached.map(|_| index).map_err(|_| ReadIndexError::Unavailable("stopped".into()))
    }
}
