//! A stream to one peer that stays open: frames leave in order, and answers are matched by number.
//!
//! ```text
//! call ─► numbered frame ─► one gRPC stream ─► the peer's Raft port ─► Raft
//!  ▲                                                                    │
//!  └── the call with that number ◄── reader ◄───────────────────────────┘
//! ```
//!
//! Any error breaks the whole exchange, and the next call opens another one. If one frame were lost and later ones arrived, Raft would
//! take that for a log that lost entries.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use muster_proto::wire::RaftFrame;
use muster_raft_store::{PeerExchange, RaftKind, Unreachable};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use super::link::{PeerLink, unreachable};
use super::pending::{NO_FRAME, PendingAnswers, PendingCall};
use super::transport::PeerTransport;

/// Frames that wait for the network. Raft itself has fewer in flight.
const FRAMES_WAITING_MAX: usize = 256;

/// See the module.
pub(super) struct Exchange {
    // Weak, because they own this exchange.
    transport: Weak<PeerTransport>,
    link: Weak<PeerLink>,
    /// Has the sender, the receiver and the token.
    template: RaftFrame,
    out: mpsc::Sender<RaftFrame>,
    number: AtomicU64,
    pending: PendingAnswers,
}

/// A frame that was sent.
struct SentFrame {
    call: PendingCall,
    answered: oneshot::Receiver<RaftFrame>,
    transport: Arc<PeerTransport>,
    link: Arc<PeerLink>,
}

impl Exchange {
    /// Authenticates this controller, if the peer does not know it yet, and opens the stream.
    pub(super) async fn open(
        transport: Arc<PeerTransport>,
        to: u64,
        link: Arc<PeerLink>,
        pending: PendingAnswers,
    ) -> Result<Arc<Self>, Unreachable> {
        let token = transport.token(to, &link).await?;
        let template = transport.frame(to, RaftKind::Append as u32, token, Bytes::new());
        let (out, frames) = mpsc::channel(FRAMES_WAITING_MAX);
        let opened = link.client().converse(ReceiverStream::new(frames)).await;
        let answers = opened.map_err(|status| unreachable(status.message()))?.into_inner();
        muster_channel::spawn(read_answers(answers, pending.clone()));
        let (transport, link) = (Arc::downgrade(&transport), Arc::downgrade(&link));
        Ok(Arc::new(Self { transport, link, template, out, number: AtomicU64::new(NO_FRAME + 1), pending }))
    }

    fn send(&self, kind: RaftKind, body: Bytes) -> Option<SentFrame> {
        let number = self.number.fetch_add(1, Ordering::Relaxed);
        let answered = self.pending.wait_for(number)?;
        let call = PendingCall { pending: self.pending.clone(), number };
        let frame = RaftFrame { request: number, kind: kind as u32, body, ..self.template.clone() };
        self.out.try_send(frame).ok()?;
        Some(SentFrame { call, answered, transport: self.transport.upgrade()?, link: self.link.upgrade()? })
    }
}

/// Passes answers to their calls until the stream ends.
async fn read_answers(mut answers: Streaming<RaftFrame>, pending: PendingAnswers) {
    while let Ok(Some(answer)) = answers.message().await {
        if let Some(call) = pending.take(answer.request) {
            // The caller may have given up.
            let _ = call.send(answer);
        }
    }
    pending.fail_all();
}

impl PeerExchange for Exchange {
    fn call(&self, kind: RaftKind, body: Bytes, limit: Duration) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        let Some(SentFrame { call, answered, transport, link }) = self.send(kind, body) else {
            self.pending.fail_all();
            return std::future::ready(Err(unreachable("the connection broke"))).boxed();
        };
        let token = self.template.token.clone();
        async move {
            match timeout(limit, answered).await {
                Ok(Ok(answer)) => {
                    let body = transport.accept(&link, &token, answer).await;
                    body.inspect_err(|_| call.pending.fail_all())
                }
                Ok(Err(_)) => Err(unreachable("the connection broke")),
                Err(_) => {
                    // The connection may hang for good: the next exchange uses another one.
                    call.pending.fail_all();
                    transport.reconnect(&link);
                    Err(unreachable("no answer in time"))
                }
            }
        }
        .boxed()
    }
}
