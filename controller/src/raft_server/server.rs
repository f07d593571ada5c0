//! The service of the Raft port.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use futures::StreamExt;
use futures::stream::BoxStream;
use muster_channel::tls::Role;
use muster_channel::{Holder, Peer};
use muster_dialect::errno;
use muster_model::cluster::{Cluster, Feature};
use muster_proto::wire::replica_server::Replica;
use muster_proto::wire::{CallFenceAgents, Failure, HealthReport, OpenReplica, RaftFrame, ReplicaOpened, Signed};
use muster_raft_store::RaftKind;
use prost::Message;
use tokio::runtime::Handle;
use tonic::{Request, Response, Status, Streaming};

use super::fence::FenceCaller;
use super::generation::prove_newer;
use super::tokens::Tokens;
use crate::context::{ControllerContext, ReplicaContext};
use crate::raft_peers::{ADDRESS_BYTES_MAX, frame};
use crate::request::peer_of;
use crate::services::add_one;
use crate::services::health::StateStatus;

/// Frames of one exchange that are handled at once. Further ones wait in the network.
const FRAMES_AT_ONCE_MAX: usize = 64;

/// Serves the other replicas. Cheap to clone.
#[derive(Clone)]
pub(crate) struct RaftServer {
    controller: Arc<ControllerContext>,
    tokens: Arc<Tokens>,
    fence_caller: Arc<FenceCaller>,
    /// Receives snapshots and calls fence agents, so that Raft's own thread, which serves everything else here, does not.
    workers: Handle,
}

impl RaftServer {
    /// Slow work runs on the current runtime.
    pub(crate) fn new(controller: Arc<ControllerContext>) -> Self {
        let fence_caller = Arc::new(FenceCaller::new(controller.clone()));
        Self { controller, tokens: Arc::default(), fence_caller, workers: Handle::current() }
    }

    /// Authenticates another replica. Returns its token.
    async fn open_channel(&self, signed: &Signed, peer: &Peer) -> Result<Bytes, Failure> {
        check_certificate(peer, None)?;
        let member = self.controller.member().ok_or_else(|| refused("this controller belongs to no cluster yet"))?;
        let audience = frame::audience(member.local.identity.replica);
        let speaker = self.controller.auth.verify(signed, &audience).await.map_err(|why| refused(&why.to_string()))?;
        if !self.controller.auth.administrators.is_admin(speaker.uid) {
            return Err(refused("only root and SlurmUser may run a controller"));
        }
        let request = OpenReplica::decode(&signed.request[..]).map_err(|_| refused("not an OpenReplica message"))?;
        check_request(&member, &request)?;
        let name = member.local.read(|cluster| cluster.replicas.get(&request.from).map(|row| row.name.clone()));
        check_certificate(peer, name.as_deref())?;
        keep_connection(peer)?;
        if name.is_some() && (1..=ADDRESS_BYTES_MAX).contains(&request.address.len()) {
            member.transport.on_announced(request.from, &request.address);
        }
        Ok(self.tokens.issue(request.from, peer.name(), self.controller.platform.random.id()))
    }

    /// Checks that `frame` comes from the replica that it names, and is for this one.
    pub(crate) fn admit(&self, frame: &RaftFrame, peer: &Peer) -> Result<Arc<ReplicaContext>, Failure> {
        let member = self.controller.member().ok_or_else(|| refused("this controller belongs to no cluster yet"))?;
        let identity = &member.local.identity;
        if !self.tokens.is_valid(&frame.token, frame.from, peer.name()) {
            add_one(&self.controller.counters.refused_frames);
            return Err(refused("unknown token"));
        }
        let ours = frame.cluster_id[..] == identity.cluster_id && frame.generation == identity.generation;
        if !ours || frame.to != identity.replica {
            add_one(&self.controller.counters.refused_frames);
            return Err(refused("the message is for another controller, cluster or generation"));
        }
        if was_removed(&member, frame.from) {
            add_one(&self.controller.counters.refused_frames);
            return Err(refused("the sender was removed from the cluster"));
        }
        keep_connection(peer)?;
        Ok(member)
    }

    async fn handle(&self, frame: RaftFrame, peer: &Peer) -> Result<Bytes, Failure> {
        let member = self.admit(&frame, peer)?;
        if frame.kind == frame::WALL_CLOCK {
            return Ok(Bytes::copy_from_slice(&member.proposer.vouched_ms().to_be_bytes()));
        }
        if frame.kind == frame::HEALTH {
            let (problems, wall_ms) = (self.controller.health.problems(), (self.controller.platform.wall_ms)());
            let is_state_unconfirmed = self.controller.health.state_check.status() != StateStatus::Current;
            let redirected_ms = member.redirects.recent_ms();
            let distrusted = to_be_repaired(&member).into_iter().collect();
            let report = HealthReport { problems, wall_ms, is_state_unconfirmed, redirected_ms, distrusted };
            return Ok(report.encode_to_vec().into());
        }
        if frame.kind == frame::MONOTONIC_CLOCK {
            return Ok(self.fence_caller.now().encode_to_vec().into());
        }
        if frame.kind == frame::FENCE {
            return self.handle_fence(member, frame.body).await;
        }
        let kind = RaftKind::from_number(frame.kind).ok_or_else(|| refused("a frame of an unknown kind"))?;
        member.local.replica.handle(frame.from, kind, frame.body).await.map_err(|why| refused(&why))
    }

    async fn handle_fence(&self, member: Arc<ReplicaContext>, body: Bytes) -> Result<Bytes, Failure> {
        let request = CallFenceAgents::decode(body).map_err(|_| refused("not a CallFenceAgents message"))?;
        let caller = self.fence_caller.clone();
        let called = self.workers.spawn(async move { caller.call(&member, &request).await }).await;
        Ok(called.map_err(|_| refused("stopping"))?.encode_to_vec().into())
    }

    async fn handle_snapshot(self, peer: Peer, mut frames: Streaming<RaftFrame>) -> Result<Bytes, Failure> {
        let first = frames.message().await.ok().flatten().ok_or_else(|| refused("no frame"))?;
        let member = self.admit(&first, &peer)?;
        let kind = RaftKind::from_number(first.kind).ok_or_else(|| refused("a frame of an unknown kind"))?;
        let (token, first_from) = (first.token.clone(), first.from);
        // A broken stream ends early. raft-store notices that by its checksums.
        let rest = frames.take_while(move |frame| {
            let same = frame.as_ref().is_ok_and(|frame| frame.token == token);
            async move { same }
        });
        let rest = rest.filter_map(|frame| async move { frame.ok().map(|frame| frame.body) });
        let chunks = futures::stream::once(async move { first.body }).chain(rest).boxed();
        member.local.replica.handle_stream(first_from, kind, chunks).await.map_err(|why| refused(&why))
    }
}

/// A stream of frames from one peer. Its end may be the first sign that the leader's process is gone.
struct Exchange {
    server: RaftServer,
    peer: Peer,
    /// The replica, once a frame of it was accepted.
    from: OnceLock<u64>,
}

impl Exchange {
    async fn handle(self: Arc<Self>, frame: RaftFrame) -> RaftFrame {
        let (request, from) = (frame.request, frame.from);
        let handled = self.server.handle(frame, &self.peer).await.inspect(|_| _ = self.from.set(from));
        RaftFrame { request, ..frame::answer(handled) }
    }
}

impl Drop for Exchange {
    fn drop(&mut self) {
        if let (Some(from), Some(member)) = (self.from.get(), self.server.controller.member()) {
            member.local.replica.on_connection_closed(*from);
        }
    }
}

/// The replicas that this leader distrusts, if the cluster works without them. They then give up their vote.
fn to_be_repaired(member: &ReplicaContext) -> Vec<(u64, u64)> {
    let distrusted = member.local.replica.losses();
    // The state is locked last: this runs on Raft's thread.
    let is_due = !distrusted.is_empty() && member.leads() && member.local.read(|cluster| cluster.has(Feature::Repairs));
    if is_due { distrusted } else { Vec::new() }
}

/// The id that the sender claims, for the log.
fn claimed_id(signed: &Signed) -> u64 {
    OpenReplica::decode(&signed.request[..]).map_or(0, |request| request.from)
}

fn check_request(member: &ReplicaContext, request: &OpenReplica) -> Result<(), Failure> {
    let identity = &member.local.identity;
    if request.cluster_id[..] != identity.cluster_id {
        return Err(refused("the sender is a controller of another cluster"));
    }
    if request.generation != identity.generation {
        return Err(refused(&format!("generation {}, here it is {}", request.generation, identity.generation)));
    }
    if request.to != identity.replica {
        return Err(refused("the connection is meant for another controller"));
    }
    member.local.read(|cluster| match cluster.replicas.get(&request.from) {
        Some(row) if row.retired => Err(refused("the sender was removed from the cluster")),
        Some(row) if row.store_id != request.store_id => Err(refused("its store is not the one that was admitted")),
        Some(_) => Ok(()),
        // It may have been admitted by entries that this replica has not received yet.
        None if request.from >= cluster.meta().next_replica => Ok(()),
        None => Err(refused("the sender is not a controller of this cluster")),
    })
}

/// Whether `replica` is retired and no longer a member. Its token may still be valid. Before that, its vote may be needed.
fn was_removed(member: &ReplicaContext, replica: u64) -> bool {
    let retired = |cluster: &Cluster| cluster.replicas.get(&replica).is_some_and(|row| row.retired);
    !member.local.replica.is_member(replica) && member.local.read(retired)
}

/// Where the site has certificates, the peer's must be that of a replica, and have this name.
fn check_certificate(peer: &Peer, name: Option<&str>) -> Result<(), Failure> {
    peer.check(Role::Replica, name).map_err(|why| refused(&why.to_string()))
}

/// The peer is authenticated, so its connection may stay.
fn keep_connection(peer: &Peer) -> Result<(), Failure> {
    let has_place = peer.proved(Holder::Trusted);
    if has_place { Ok(()) } else { Err(refused("this controller has no place for another connection")) }
}

fn refused(why: &str) -> Failure {
    Failure { error: errno::SLURM_COMMUNICATIONS_REJECTED.code, message: why.to_owned(), ..Failure::default() }
}

#[tonic::async_trait]
impl Replica for RaftServer {
    async fn open(&self, request: Request<Signed>) -> Result<Response<ReplicaOpened>, Status> {
        let peer = peer_of(&request)?;
        let opened = match self.open_channel(request.get_ref(), &peer).await {
            Ok(token) => ReplicaOpened { token, ..ReplicaOpened::default() },
            Err(failure) => {
                // A leader that has just admitted this controller may call before the controller knows that it is a member.
                let replica = claimed_id(request.get_ref());
                match self.controller.member() {
                    Some(_) => {
                        tracing::warn!(
                            replica,
                            address = peer.address,
                            why = failure.message,
                            "a controller was refused"
                        )
                    }
                    None => tracing::debug!(replica, why = failure.message, "a controller was refused"),
                }
                let newer_generation = prove_newer(&self.controller, request.get_ref(), &peer).await;
                ReplicaOpened { token: Bytes::new(), failure: Some(failure), newer_generation }
            }
        };
        Ok(Response::new(opened))
    }

    async fn raft(&self, request: Request<RaftFrame>) -> Result<Response<RaftFrame>, Status> {
        let peer = peer_of(&request)?;
        Ok(Response::new(frame::answer(self.handle(request.into_inner(), &peer).await)))
    }

    type ConverseStream = BoxStream<'static, Result<RaftFrame, Status>>;

    /// Frames reach Raft in the order of their arrival. The exchange ends with the first one that is refused.
    async fn converse(&self, request: Request<Streaming<RaftFrame>>) -> Result<Response<Self::ConverseStream>, Status> {
        let exchange = Arc::new(Exchange { server: self.clone(), peer: peer_of(&request)?, from: OnceLock::new() });
        let frames = request.into_inner().scan((), |(), frame| std::future::ready(frame.ok()));
        let answers = frames.map(move |frame| exchange.clone().handle(frame)).buffer_unordered(FRAMES_AT_ONCE_MAX);
        let answers = answers.scan(false, |ended, answer| {
            let is_sent = !std::mem::replace(ended, answer.failure.is_some());
            std::future::ready(is_sent.then_some(Ok(answer)))
        });
        Ok(Response::new(answers.boxed()))
    }

    async fn snapshot(&self, request: Request<Streaming<RaftFrame>>) -> Result<Response<RaftFrame>, Status> {
        let peer = peer_of(&request)?;
        let handled = self.workers.spawn(self.clone().handle_snapshot(peer, request.into_inner())).await;
        let handled = handled.unwrap_or_else(|_| Err(refused("stopping")));
        Ok(Response::new(frame::answer(handled)))
    }
}
