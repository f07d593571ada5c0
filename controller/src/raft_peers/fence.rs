//! The leader's side of a fence call that another controller makes (docs/internals/failures.md#fencing).

use bytes::Bytes;
use muster_proto::wire::{CallFenceAgents, FenceResult, MonotonicTime};
use muster_raft_store::Peer;
use prost::Message;
use tokio::time::Instant;

use super::frame;
use super::transport::{OPEN, PeerTransport};

impl PeerTransport {
    /// A time on the peer's clock that is no later than `until`, however long the messages take: the peer has read its
    /// clock before the remaining time is measured here. `None`: the peer does not answer.
    pub(crate) async fn deadline_at(&self, peer: &Peer, until: Instant) -> Option<MonotonicTime> {
        let link = self.link(peer.replica, &peer.address);
        let body = self.call(peer.replica, &link, frame::MONOTONIC_CLOCK, Bytes::new(), OPEN).await.ok()?;
        let read = MonotonicTime::decode(body).ok()?;
        let left_ms = until.saturating_duration_since(Instant::now()).as_millis() as u64;
        Some(MonotonicTime { ms: read.ms.saturating_add(left_ms), ..read })
    }

    /// `None`: it is not known what the peer does. The caller limits the time. Agents are slow, so the wait for this
    /// answer does not count as silence of the connection.
    pub(crate) async fn call_fence_agents(&self, peer: &Peer, request: &CallFenceAgents) -> Option<FenceResult> {
        let link = self.link(peer.replica, &peer.address);
        let token = self.token(peer.replica, &link).await.ok()?;
        let frame = self.frame(peer.replica, frame::FENCE, token.clone(), request.encode_to_vec().into());
        let answer = link.client().raft(frame).await.ok()?.into_inner();
        FenceResult::decode(self.accept(&link, &token, answer).await.ok()?).ok()
    }
}
