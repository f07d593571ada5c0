//! The follower's part of a relay.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::StreamExt;
use futures::future::ready;
use futures::stream::{self, BoxStream};
use muster_channel::tls::ExpectedPeer;
use muster_channel::{Holder, Peer, RELAY_MESSAGE_BYTES_MAX, RelayFrames, Share, Shares, dial_for_relays};
use muster_proto::durable::ReplicaRow;
use muster_proto::wire::relay_end_client::RelayEndClient;
use muster_proto::wire::relay_frame::Body;
use muster_proto::wire::relay_server::Relay;
use muster_proto::wire::{NotLeader, Padding, RelayAccepted, RelayFrame, RelayTarget};
use tokio::time::timeout;
use tonic::transport::Channel;
use tonic::{Request, Response, Status, Streaming};

use crate::context::{ControllerContext, ReplicaContext};
use crate::request::peer_of;

/// Relays in which the leader has seen no valid credential yet. One address gets at most half of them.
const UNPROVEN_RELAYS_MAX: usize = 4_096;
/// How long a relay waits for the result of an election: about as long as one takes.
const ELECTION: Duration = Duration::from_millis(600);
/// Longest wait for the connection to the leader, and for the leader to accept a relay.
const OPEN_MAX: Duration = Duration::from_secs(2);

/// The service `Relay` of the client port.
pub(crate) struct RelayService {
    controller: Arc<ControllerContext>,
    unproven: Shares,
    /// The connection that has all relays, with the address of the leader's Raft port.
    connection: Mutex<Option<(String, Channel)>>,
}

#[tonic::async_trait]
impl Relay for RelayService {
    type OpenStream = BoxStream<'static, Result<RelayFrame, Status>>;

    async fn open(&self, request: Request<Streaming<RelayFrame>>) -> Result<Response<Self::OpenStream>, Status> {
        let peer = peer_of(&request)?;
        let share = self.unproven.take(peer.holder(), 1);
        let share = share.ok_or_else(|| Status::unavailable("this host has too many relayed connections"))?;
        let mut from_host = request.into_inner();
        let Some(Body::Target(target)) = from_host.message().await?.and_then(|frame| frame.body) else {
            return Err(Status::invalid_argument("the first frame names no controller"));
        };
        let to_host = match self.relay(&target, &peer, from_host).await {
            Some(from_leader) => pass_back(from_leader, peer, share).after(Body::Accepted(RelayAccepted {})),
            None => RelayFrames::new(stream::empty()).after(Body::Refused(self.hint(&target))),
        };
        Ok(Response::new(to_host.map(Ok).boxed()))
    }

    async fn probe(&self, request: Request<Padding>) -> Result<Response<Padding>, Status> {
        Ok(Response::new(request.into_inner()))
    }
}

impl RelayService {
    pub(crate) fn new(controller: Arc<ControllerContext>) -> Self {
        Self { controller, unproven: Shares::new(UNPROVEN_RELAYS_MAX, 0), connection: Mutex::default() }
    }

    /// Sends the host's frames to the leader, and returns the leader's. `None`: `target` does not lead, or does not answer.
    async fn relay(
        &self,
        target: &RelayTarget,
        peer: &Peer,
        from_host: Streaming<RelayFrame>,
    ) -> Option<Streaming<RelayFrame>> {
        let member = self.controller.member()?;
        member.until_led(ELECTION).await;
        let leader = self.controller.other_leader()?;
        if !is_target(&leader, target) {
            return None;
        }
        let mut leadership = member.local.leadership_changes();
        let replaced = leadership.wait_for(|now| now.leader.as_ref().is_some_and(|it| it.replica != leader.replica));
        let opened = tokio::select! {
            biased;
            opened = timeout(OPEN_MAX, self.open_at(&member, &leader, peer, from_host)) => opened,
            _ = replaced => return None,
        };
        if opened.is_err() {
            // The connection may hang. The relays that it has keep it until they end.
            *self.connection() = None;
        }
        opened.ok()?
    }

    async fn open_at(
        &self,
        member: &ReplicaContext,
        leader: &ReplicaRow,
        peer: &Peer,
        from_host: Streaming<RelayFrame>,
    ) -> Option<Streaming<RelayFrame>> {
        let (address, origin) = member.transport.relay_opening(leader, &peer.address).await?;
        let mut client = RelayEndClient::new(self.channel(leader, address));
        client = client.max_decoding_message_size(RELAY_MESSAGE_BYTES_MAX);
        let frames = RelayFrames::new(from_host.scan((), |(), frame| ready(frame.ok())));
        match client.open(frames.after(Body::Origin(origin))).await {
            Ok(opened) => Some(opened.into_inner()),
            Err(status) => {
                tracing::debug!(leader = leader.name, why = status.message(), "a connection was not relayed");
                None
            }
        }
    }

    fn channel(&self, leader: &ReplicaRow, address: String) -> Channel {
        let mut connection = self.connection();
        if let Some((known, channel)) = &*connection
            && *known == address
        {
            return channel.clone();
        }
        let platform = self.controller.platform.wanting(&ExpectedPeer::replica(&leader.name));
        let channel = dial_for_relays(&platform, &address, OPEN_MAX);
        *connection = Some((address, channel.clone()));
        channel
    }

    fn connection(&self) -> MutexGuard<'_, Option<(String, Channel)>> {
        self.connection.lock().expect("no holder of this lock panics")
    }

    /// Names the leader, if the host takes another controller for it.
    fn hint(&self, target: &RelayTarget) -> NotLeader {
        match self.controller.member().and_then(|member| member.leader()) {
            Some(leader) if !is_target(&leader, target) => {
                NotLeader { leader_address: leader.client_address, leader_name: leader.name, ..NotLeader::default() }
            }
            _ => NotLeader::default(),
        }
    }
}

fn is_target(leader: &ReplicaRow, target: &RelayTarget) -> bool {
    leader.name == target.name || leader.client_address == target.address
}

/// The leader's frames for the host. When the leader says whose connection it is, the host's connection counts as proven here too.
/// So the limits for a user, and for a host without a credential, are those of a direct connection.
fn pass_back(from_leader: Streaming<RelayFrame>, peer: Peer, unproven: Share) -> RelayFrames {
    RelayFrames::new(from_leader.scan(Some(unproven), move |unproven, frame| {
        let Ok(frame) = frame else { return ready(None) };
        if let Some(Body::Holder(holder)) = &frame.body {
            *unproven = None;
            if !peer.proved(holder.uid.map_or(Holder::Trusted, Holder::User)) {
                return ready(None);
            }
        }
        ready(Some(frame))
    }))
}
