//! Replicas request each other's status: the applied index, and the free space and speed of the disk.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use prost::Message;

use super::{Inner, Replica};
use crate::encoding::{StatusReply, StatusRequest};
use crate::identity::Peer;
use crate::transport::RaftKind;

/// The number of voters, including this replica, and the status of each other voter that answers.
pub(super) async fn voters_status(replica: &Inner) -> (usize, Vec<(u64, StatusReply)>) {
    let voters = replica.voters();
    let others = voters.iter().filter(|voter| voter.replica != replica.identity.replica);
    let requests = others.map(|voter| async move { Some((voter.replica, request_status(replica, voter).await?)) });
    let answers = join_all(requests).await.into_iter().flatten().collect();
    (voters.len(), answers)
}

pub(super) async fn request_status(replica: &Inner, peer: &Peer) -> Option<StatusReply> {
    let limit = replica.patience.time_out();
    let body = StatusRequest {}.encode_to_vec().into();
    let answer = replica.transport.call(peer, RaftKind::Status, body, limit);
    let answer = tokio::time::timeout(limit, answer).await.ok()?.ok()?;
    StatusReply::decode(answer).ok()
}

impl Inner {
    /// The longest of the recent writes of the log and of the rows.
    pub(super) fn slowest_write(&self) -> Duration {
        self.log.appender().stall().slowest().max(self.state.stall.slowest())
    }
}

impl Replica {
    pub(super) fn answer_status(&self) -> StatusReply {
        let applied = self.inner.state.applied.borrow().index;
        let (free_bytes, low_bytes) = self.room().map_or((0, 0), |room| (room.free_bytes, room.low_bytes));
        let slowest_write_ms = u64::try_from(self.inner.slowest_write().as_millis()).unwrap_or(u64::MAX);
        let is_receiving = Some(Arc::strong_count(&self.inner.receiving) > 1);
        StatusReply { applied, free_bytes, low_bytes, slowest_write_ms, is_receiving }
    }
}
