//! One channel to each of the other replicas. It connects when it is first used, and is opened with a credential. Frequent Raft frames
//! use a stream that stays open ([`super::exchange`]), all others single calls. A snapshot has a channel of its own.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, Either, select};
use futures::stream::BoxStream;
use futures::{FutureExt, StreamExt};
use muster_channel::tls::ExpectedPeer;
use muster_channel::{Credentials, Platform, dial, dial_for_copy, seal};
use muster_proto::durable::ReplicaRow;
use muster_proto::wire::replica_client::ReplicaClient;
use muster_proto::wire::{Claim, HealthReport, OpenReplica, RaftFrame, Signed};
use muster_raft_store::{Identity, Peer, Unreachable};
use prost::Message;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;

use super::addresses::{PeerAddress, PeerAddresses};
use super::backoff::SharedBackoff;
use super::connection::PeerNet;
use super::frame;
use super::link::{CurrentChannel, PeerLink, unreachable};
use super::liveness::ConnectionLiveness;

/// Longest wait for a token.
pub(super) const OPEN: Duration = Duration::from_secs(2);
/// Pause after a failed attempt to get a token: Raft asks many times a second.
const OPEN_PAUSE: Duration = Duration::from_millis(50);
/// Frames of a snapshot that wait for the network.
const FRAMES_AHEAD_MAX: usize = 4;
/// Longest wait for the connection of a snapshot.
const COPY_CONNECT: Duration = Duration::from_secs(10);
/// Longest wait for a peer's clock.
const CLOCK: Duration = Duration::from_millis(500);

/// Sends frames to the Raft ports of the other replicas.
pub(crate) struct PeerTransport {
    platform: Platform,
    credentials: Arc<dyn Credentials>,
    cluster: String,
    identity: Identity,
    /// The runtime of connections: Raft's own, so that no other thread lies between it and its peers. `None`: the current one.
    raft: Option<Handle>,
    links: Mutex<BTreeMap<u64, Arc<PeerLink>>>,
    addresses: Mutex<PeerAddresses>,
    /// `host:port` of the own Raft port.
    own_address: String,
    /// A replica has refused this one, which may have been removed, or belong to an older generation.
    refused: AtomicBool,
    /// The last claim of a peer that the cluster has a newer generation. Its credential is not checked yet.
    pub(crate) newer_generation: watch::Sender<Signed>,
}

impl PeerTransport {
    /// `configured`: the Raft ports of the configuration, by name.
    pub(crate) fn new(
        platform: Platform,
        credentials: Arc<dyn Credentials>,
        cluster: String,
        identity: Identity,
        raft: Option<Handle>,
        own_address: String,
        configured: BTreeMap<String, String>,
    ) -> Arc<Self> {
        let (links, addresses) = (Mutex::default(), Mutex::new(PeerAddresses { configured, ..Default::default() }));
        let (refused, newer_generation) = Default::default();
        Arc::new(Self {
            platform,
            credentials,
            cluster,
            identity,
            raft,
            links,
            addresses,
            own_address,
            refused,
            newer_generation,
        })
    }

    /// The wall clock of a peer, if it answers quickly.
    pub(crate) async fn wall_clock(&self, peer: &Peer) -> Option<u64> {
        let link = self.link(peer.replica, &peer.address);
        let body = self.call(peer.replica, &link, frame::WALL_CLOCK, Bytes::new(), CLOCK).await.ok()?;
        frame::wall_ms(&body)
    }

    /// The report of a peer, if it answers, and how far its clock is ahead of this host's, if that is known.
    pub(crate) async fn health(&self, peer: &Peer) -> Option<(HealthReport, Option<i64>)> {
        let report = self.health_report(peer).await?;
        let ahead_ms = report.wall_ms.checked_signed_diff((self.platform.wall_ms)()).filter(|_| report.wall_ms != 0);
        Some((report, ahead_ms))
    }

    /// `None`: the peer does not answer.
    pub(crate) async fn health_report(&self, peer: &Peer) -> Option<HealthReport> {
        let link = self.link(peer.replica, &peer.address);
        let body = self.call(peer.replica, &link, frame::HEALTH, Bytes::new(), OPEN).await.ok()?;
        HealthReport::decode(body).ok()
    }

    /// The address at which `leader` answers, and the frame that opens a relay for the host at `origin` there.
    pub(crate) async fn relay_opening(&self, leader: &ReplicaRow, origin: &str) -> Option<(String, RaftFrame)> {
        let link = self.link(leader.replica, &leader.address);
        let token = self.token(leader.replica, &link).await.ok()?;
        Some((link.address.clone(), self.frame(leader.replica, frame::RELAY, token, origin.to_owned().into())))
    }

    /// Whether a replica refused this one since the last call of this function.
    pub(crate) fn take_refused(&self) -> bool {
        self.refused.swap(false, Ordering::Relaxed)
    }

    /// How long ago a peer answered. `None`: never since this process started or the peer's address changed.
    pub(crate) fn silent_for(&self, replica: u64) -> Option<Duration> {
        let link = self.links.lock().expect("no holder of this lock panics").get(&replica).cloned()?;
        link.liveness().answered.map(|at| at.elapsed())
    }

    /// How often a peer refused this replica, was refused by it, or closed a connection before it answered.
    pub(crate) fn refusals(&self, replica: u64) -> u64 {
        let links = self.links.lock().expect("no holder of this lock panics");
        links.get(&replica).map_or(0, |link| link.backoff.refusals())
    }

    /// Sets the addresses that the state has now.
    pub(crate) fn set_addresses(&self, addresses: BTreeMap<u64, PeerAddress>) {
        // Followers need each other when the leader fails, and the name service may fail together with it.
        for peer in addresses.values() {
            self.platform.net.look_up_ahead(&peer.address);
        }
        self.addresses().stored = addresses;
    }

    /// An authenticated replica says where it listens. That address is tried next.
    pub(crate) fn on_announced(&self, replica: u64, address: &str) {
        self.addresses().announced.insert(replica, address.to_owned());
        let mut links = self.links.lock().expect("no holder of this lock panics");
        links.retain(|to, link| *to != replica || link.address == address);
    }

    fn addresses(&self) -> MutexGuard<'_, PeerAddresses> {
        self.addresses.lock().expect("no holder of this lock panics")
    }

    pub(super) fn link(&self, replica: u64, of_raft: &str) -> Arc<PeerLink> {
        let mut links = self.links.lock().expect("no holder of this lock panics");
        let tried = links.get(&replica).map(|link| (&link.address[..], link.liveness().has_failed()));
        let name = self.addresses().name(replica);
        let address = &self.addresses().choose(replica, of_raft, tried);
        if let Some(link) = links.get(&replica).filter(|link| link.address == *address && link.name == name) {
            return link.clone();
        }
        let (backoff, liveness) = (SharedBackoff::new(replica), ConnectionLiveness::default());
        let link = Arc::new(PeerLink {
            address: address.to_owned(),
            liveness: Mutex::new(liveness),
            channel: Mutex::new(self.dial(address, name.as_deref(), &backoff, liveness.connect_limit())),
            backoff,
            name,
            token: tokio::sync::Mutex::default(),
            exchange: tokio::sync::Mutex::default(),
            pending: Mutex::default(),
        });
        links.insert(replica, link.clone());
        link
    }

    fn dial(&self, address: &str, name: Option<&str>, backoff: &SharedBackoff, limit: Duration) -> CurrentChannel {
        let _runtime = self.raft.as_ref().map(Handle::enter);
        let (platform, alive) = (self.platform_for(name), Arc::new(()));
        let net = PeerNet { inner: platform.net.clone(), backoff: backoff.clone(), alive: Arc::downgrade(&alive) };
        let channel = dial(&Platform { net: Arc::new(net), ..platform }, address, limit);
        CurrentChannel { channel, _alive: alive }
    }

    /// Its connections accept only the certificate of the replica `name`.
    fn platform_for(&self, name: Option<&str>) -> Platform {
        self.platform.wanting(&name.map_or_else(ExpectedPeer::any_replica, ExpectedPeer::replica))
    }

    /// Sends one frame, and waits for its answer.
    pub(super) async fn call(
        &self,
        to: u64,
        link: &PeerLink,
        kind: u32,
        body: Bytes,
        limit: Duration,
    ) -> Result<Bytes, Unreachable> {
        // A call that takes long does not show a connection that hangs: a vote waits for the disk.
        if link.liveness().is_silent(Instant::now()) {
            tracing::debug!(replica = to, "a connection is silent: opening another one");
            self.reconnect(link);
        }
        link.liveness().call_sent(Instant::now());
        let call = async {
            let token = self.token(to, link).await?;
            let sent = link.client().raft(self.frame(to, kind, token.clone(), body)).await;
            let answer = sent.map_err(|status| unreachable(status.message()))?.into_inner();
            self.accept(link, &token, answer).await
        };
        timeout(limit, call).await.unwrap_or_else(|_| Err(unreachable("no answer in time")))
    }

    /// Sends many frames, and waits for one answer. They have a connection of their own, so that no heartbeat waits behind them.
    pub(super) async fn call_stream(
        self: Arc<Self>,
        to: u64,
        link: Arc<PeerLink>,
        kind: u32,
        chunks: BoxStream<'static, Bytes>,
    ) -> Result<Bytes, Unreachable> {
        // These futures are boxed and own what they use, or the compiler could not prove that they are Send beside a boxed stream.
        let token = self.clone().owned_token(to, link.clone()).await?;
        let template = self.frame(to, kind, token.clone(), Bytes::new());
        let channel = dial_for_copy(&self.platform_for(link.name.as_deref()), &link.address, COPY_CONNECT);
        let sent = send_all(ReplicaClient::new(channel), template, chunks).await;
        let answer = sent.map_err(|status| unreachable(status.message()))?.into_inner();
        self.owned_accept(link, token, answer).await
    }

    fn owned_token(self: Arc<Self>, to: u64, link: Arc<PeerLink>) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        async move { self.token(to, &link).await }.boxed()
    }

    fn owned_accept(
        self: Arc<Self>,
        link: Arc<PeerLink>,
        token: Bytes,
        answer: RaftFrame,
    ) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        async move { self.accept(&link, &token, answer).await }.boxed()
    }

    /// The body of an answer, or the peer's refusal.
    pub(super) async fn accept(&self, link: &PeerLink, token: &Bytes, answer: RaftFrame) -> Result<Bytes, Unreachable> {
        let Some(failure) = answer.failure else {
            link.liveness().answer_received(Instant::now());
            link.backoff.accepted();
            return Ok(answer.body);
        };
        // The peer has restarted or dropped the token: the next call gets a new one.
        let mut held = link.token.lock().await;
        if held.value.as_ref() == Some(token) {
            held.value = None;
        }
        Err(unreachable(&failure.message))
    }

    pub(super) fn frame(&self, to: u64, kind: u32, token: Bytes, body: Bytes) -> RaftFrame {
        RaftFrame {
            token,
            kind,
            body,
            failure: None,
            cluster_id: Bytes::copy_from_slice(&self.identity.cluster_id),
            generation: self.identity.generation,
            from: self.identity.replica,
            to,
            request: 0,
        }
    }

    /// The token for this peer. Asks for one if there is none.
    pub(super) async fn token(&self, to: u64, link: &PeerLink) -> Result<Bytes, Unreachable> {
        if let Some(why) = link.backoff.pauses() {
            return Err(unreachable(&why));
        }
        let mut held = link.token.lock().await;
        if let Some(token) = &held.value {
            return Ok(token.clone());
        }
        if held.not_before.is_some_and(|at| Instant::now() < at) {
            return Err(unreachable("it did not answer a moment ago"));
        }
        // Set first, so that a caller that gives up counts as a failure.
        held.not_before = Some(Instant::now() + OPEN_PAUSE);
        let token = timeout(OPEN, self.open(to, link)).await.map_err(|_| unreachable("no answer in time"))??;
        held.value = Some(token.clone());
        Ok(token)
    }

    async fn open(&self, to: u64, link: &PeerLink) -> Result<Bytes, Unreachable> {
        let identity = &self.identity;
        let request = OpenReplica {
            cluster_id: Bytes::copy_from_slice(&identity.cluster_id),
            generation: identity.generation,
            from: identity.replica,
            to,
            store_id: Bytes::copy_from_slice(&identity.store_id),
            address: self.own_address.clone(),
        };
        let claim = Claim {
            cluster: self.cluster.clone(),
            cluster_id: request.cluster_id.clone(),
            request_id: self.platform.random.id().to_vec().into(),
            audience: frame::audience(to),
            sender: frame::audience(identity.replica),
            ..Claim::default()
        };
        let signed = seal(&self.credentials, request.encode_to_vec(), claim).await;
        let signed = signed.map_err(|why| unreachable(&why.to_string()))?;
        let opened = link.client().open(signed).await.map_err(|status| unreachable(status.message()))?.into_inner();
        if let Some(claim) = opened.newer_generation {
            self.newer_generation.send_replace(claim);
        }
        match opened.failure {
            Some(failure) => {
                link.backoff.refused_by_answer(&failure.message);
                self.refused.store(true, Ordering::Relaxed);
                Err(unreachable(&failure.message))
            }
            None => {
                link.backoff.accepted();
                Ok(opened.token)
            }
        }
    }

    /// Replaces the connection. Calls on the old one fail.
    pub(super) fn reconnect(&self, link: &PeerLink) {
        link.liveness().reconnected();
        let limit = link.liveness().connect_limit();
        let channel = self.dial(&link.address, link.name.as_deref(), &link.backoff, limit);
        *link.channel.lock().expect("no holder of this lock panics") = channel;
        if let Some(pending) = link.pending.lock().expect("no holder of this lock panics").take() {
            pending.fail_all();
        }
    }
}

/// Sends the chunks through a channel. With a boxed stream inside the call the compiler could not prove that the future is Send.
fn send_all(
    mut client: ReplicaClient<Channel>,
    template: RaftFrame,
    mut chunks: BoxStream<'static, Bytes>,
) -> BoxFuture<'static, Result<tonic::Response<RaftFrame>, tonic::Status>> {
    let (put, frames) = mpsc::channel(FRAMES_AHEAD_MAX);
    let feed = async move {
        while let Some(body) = chunks.next().await {
            if put.send(RaftFrame { body, ..template.clone() }).await.is_err() {
                return;
            }
        }
    };
    let call = async move { client.snapshot(ReceiverStream::new(frames)).await }.boxed();
    // A refusal comes before the last chunk.
    select(call, feed.boxed())
        .then(|first| match first {
            Either::Left((answer, _)) => std::future::ready(answer).boxed(),
            Either::Right(((), call)) => call,
        })
        .boxed()
}
