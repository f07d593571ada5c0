//! A simulated network between replicas of one process.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures::channel::{mpsc, oneshot};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt, StreamExt};
use muster_raft_store::{Peer, PeerExchange, RaftKind, Replica, Transport, Unreachable};
use tokio::sync::watch;
use tokio::time::Instant;

/// Clones are the same network.
#[derive(Clone, Default)]
pub(crate) struct Network {
    links: Arc<Mutex<Links>>,
    /// The answers of these exchanges, by sender and receiver, stay on their way.
    held: watch::Sender<BTreeSet<(u64, u64)>>,
}

#[derive(Default)]
struct Links {
    replicas: BTreeMap<u64, Replica>,
    cut: BTreeSet<u64>,
    /// Added to the latency of each frame.
    round_trip: Duration,
    /// How long each chunk of a snapshot takes.
    chunk_time: Duration,
    /// Snapshots that have begun.
    copies: usize,
}

impl Network {
    /// Drops all frames from and to `replica`.
    pub(crate) fn cut_off(&self, replica: u64) {
        self.links.lock().unwrap().cut.insert(replica);
    }

    /// Appends of `from` reach `to`, but their answers arrive only after [`Network::release_answers`].
    pub(crate) fn hold_answers(&self, from: u64, to: u64) {
        self.held.send_if_modified(|held| held.insert((from, to)));
    }

    pub(crate) fn release_answers(&self, from: u64, to: u64) {
        self.held.send_if_modified(|held| held.remove(&(from, to)));
    }

    pub(crate) fn set_round_trip(&self, round_trip: Duration) {
        self.links.lock().unwrap().round_trip = round_trip;
    }

    /// It applies to the chunks that are sent from now on.
    pub(crate) fn set_chunk_time(&self, chunk_time: Duration) {
        self.links.lock().unwrap().chunk_time = chunk_time;
    }

    /// How many snapshots have begun.
    pub(crate) fn copies(&self) -> usize {
        self.links.lock().unwrap().copies
    }

    async fn carry(self, chunk: Bytes) -> Bytes {
        let chunk_time = self.links.lock().unwrap().chunk_time;
        if !chunk_time.is_zero() {
            tokio::time::sleep(chunk_time).await;
        }
        chunk
    }

    fn latency(&self) -> Duration {
        LATENCY + self.links.lock().unwrap().round_trip
    }

    pub(crate) fn heal(&self) {
        self.links.lock().unwrap().cut.clear();
    }

    pub(crate) fn connect(&self, replica: &Replica) {
        self.links.lock().unwrap().replicas.insert(replica.identity().replica, replica.clone());
    }

    pub(crate) fn disconnect(&self, replica: u64) {
        self.links.lock().unwrap().replicas.remove(&replica);
    }

    /// The replica `to`, if `from` can reach it.
    fn reach(&self, from: u64, to: u64) -> Result<Replica, Unreachable> {
        let links = self.links.lock().unwrap();
        if links.cut.contains(&from) || links.cut.contains(&to) {
            return Err(Unreachable("cut off".into()));
        }
        links.replicas.get(&to).cloned().ok_or_else(not_connected)
    }

    /// The transport of one replica.
    pub(crate) fn transport(&self, from: u64) -> Arc<dyn Transport> {
        Arc::new(NetworkTransport { network: self.clone(), from, exchanges: Mutex::default() })
    }
}

fn not_connected() -> Unreachable {
    Unreachable("not connected".into())
}

struct NetworkTransport {
    network: Network,
    from: u64,
    exchanges: Mutex<BTreeMap<u64, Arc<Exchange>>>,
}

/// A frame that was sent.
struct SentFrame {
    arrives: Instant,
    kind: RaftKind,
    body: Bytes,
    answer: oneshot::Sender<Result<Bytes, Unreachable>>,
}

/// Delivers frames in order.
struct Exchange {
    network: Network,
    frames: mpsc::UnboundedSender<SentFrame>,
}

/// The latency of a frame. Without it, virtual time would stand still between two answers.
const LATENCY: Duration = Duration::from_millis(1);

impl Exchange {
    fn open(network: Network, from: u64, to: u64) -> Exchange {
        let (frames, sent) = mpsc::unbounded::<SentFrame>();
        let exchange = Exchange { network: network.clone(), frames };
        tokio::spawn(async move {
            let arrived = sent.then(|frame| async move {
                tokio::time::sleep_until(frame.arrives).await;
                frame
            });
            let handled = arrived.map(|SentFrame { kind, body, answer, .. }| {
                let network = network.clone();
                async move {
                    let handled =
                        async { network.reach(from, to)?.handle(from, kind, body).await.map_err(Unreachable) };
                    let handled = handled.await;
                    let handled = network.reach(from, to).and(handled);
                    drop(network.held.subscribe().wait_for(|held| !held.contains(&(from, to))).await);
                    let _ = answer.send(handled);
                }
            });
            handled.buffer_unordered(64).collect::<()>().await;
        });
        exchange
    }
}

impl PeerExchange for Exchange {
    fn call(&self, kind: RaftKind, body: Bytes, _: Duration) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        let (answer, answered) = oneshot::channel();
        let _ = self.frames.unbounded_send(SentFrame {
            arrives: Instant::now() + self.network.latency(),
            kind,
            body,
            answer,
        });
        async move { answered.await.unwrap_or_else(|_| Err(not_connected())) }.boxed()
    }
}

impl Transport for NetworkTransport {
    fn exchange(&self, to: &Peer, _: Duration) -> BoxFuture<'static, Result<Arc<dyn PeerExchange>, Unreachable>> {
        let mut exchanges = self.exchanges.lock().unwrap();
        let open = || Arc::new(Exchange::open(self.network.clone(), self.from, to.replica));
        let exchange: Arc<dyn PeerExchange> = exchanges.entry(to.replica).or_insert_with(open).clone();
        std::future::ready(Ok(exchange)).boxed()
    }

    fn call(
        &self,
        to: &Peer,
        kind: RaftKind,
        body: Bytes,
        _: Duration,
    ) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        let (network, from, to) = (self.network.clone(), self.from, to.replica);
        async move {
            tokio::time::sleep(network.latency()).await;
            let answer = network.reach(from, to)?.handle(from, kind, body).await.map_err(Unreachable)?;
            network.reach(from, to).map(|_| answer)
        }
        .boxed()
    }

    fn stream(
        &self,
        to: &Peer,
        kind: RaftKind,
        chunks: BoxStream<'static, Bytes>,
    ) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        let (network, from, to) = (self.network.clone(), self.from, to.replica);
        network.links.lock().unwrap().copies += 1;
        let carrier = network.clone();
        let chunks = chunks.then(move |chunk| carrier.clone().carry(chunk)).boxed();
        async move { network.reach(from, to)?.handle_stream(from, kind, chunks).await.map_err(Unreachable) }.boxed()
    }
}
