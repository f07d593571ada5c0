//! The transport that raft-store uses to reach the other replicas.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use muster_raft_store::{Peer, PeerExchange, RaftKind, Transport, Unreachable};
use tokio::time::timeout;

use super::exchange::Exchange;
use super::link::{PeerLink, unreachable};
use super::pending::PendingAnswers;
use super::transport::{OPEN, PeerTransport};

/// Its futures own what they use.
pub(crate) struct RaftTransport(pub(crate) Arc<PeerTransport>);

impl Transport for RaftTransport {
    fn exchange(&self, to: &Peer, limit: Duration) -> BoxFuture<'static, Result<Arc<dyn PeerExchange>, Unreachable>> {
        open_exchange(self.0.clone(), to.replica, self.0.link(to.replica, &to.address), limit).boxed()
    }

    fn call(
        &self,
        to: &Peer,
        kind: RaftKind,
        body: Bytes,
        limit: Duration,
    ) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        let (transport, link, to) = (self.0.clone(), self.0.link(to.replica, &to.address), to.replica);
        async move { transport.call(to, &link, kind as u32, body, limit).await }.boxed()
    }

    fn stream(
        &self,
        to: &Peer,
        kind: RaftKind,
        chunks: BoxStream<'static, Bytes>,
    ) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        let (transport, link, to) = (self.0.clone(), self.0.link(to.replica, &to.address), to.replica);
        transport.call_stream(to, link, kind as u32, chunks).boxed()
    }
}

/// The exchange that is open, or a new one.
async fn open_exchange(
    transport: Arc<PeerTransport>,
    to: u64,
    link: Arc<PeerLink>,
    limit: Duration,
) -> Result<Arc<dyn PeerExchange>, Unreachable> {
    let mut exchange = link.exchange.lock().await;
    if let Some(open) = exchange.as_ref().filter(|_| !link.is_broken()) {
        return Ok(open.clone());
    }
    *exchange = None;
    let pending = PendingAnswers::default();
    *link.pending.lock().expect("no holder of this lock panics") = Some(pending.clone());
    let opening = Exchange::open(transport.clone(), to, link.clone(), pending.clone());
    let opened = tokio::select! {
        opened = timeout(limit.min(OPEN), opening) => opened,
        () = pending.broken() => return Err(unreachable("the connection broke")),
    };
    let Ok(opened) = opened else {
        transport.reconnect(&link);
        return Err(unreachable("no answer in time"));
    };
    let opened: Arc<dyn PeerExchange> = opened?;
    *exchange = Some(opened.clone());
    Ok(opened)
}
