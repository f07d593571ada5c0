//! The leader's part of a relay. It checks the follower, and gives the connection to the services of the client port.

use std::net::SocketAddr;

use futures::StreamExt;
use futures::stream::{self, BoxStream};
use muster_channel::{Handover, Holder, Peer, Tunnel};
use muster_proto::wire::relay_end_server::RelayEnd;
use muster_proto::wire::relay_frame::Body;
use muster_proto::wire::{RelayFrame, RelayHolder};
use tokio::sync::watch;
use tonic::{Request, Response, Status, Streaming};

use crate::raft_server::RaftServer;
use crate::request::peer_of;

/// The service `RelayEnd` of the Raft port.
pub(crate) struct RelayEndService {
    /// It has the tokens of the followers.
    pub(crate) raft: RaftServer,
    pub(crate) client_port: Handover,
}

#[tonic::async_trait]
impl RelayEnd for RelayEndService {
    type OpenStream = BoxStream<'static, Result<RelayFrame, Status>>;

    async fn open(&self, request: Request<Streaming<RelayFrame>>) -> Result<Response<Self::OpenStream>, Status> {
        let follower = peer_of(&request)?;
        let mut from_host = request.into_inner();
        let Some(Body::Origin(opening)) = from_host.message().await?.and_then(|frame| frame.body) else {
            return Err(Status::invalid_argument("the first frame names no origin"));
        };
        let member = self.raft.admit(&opening, &follower).map_err(|why| Status::permission_denied(why.message))?;
        let address = origin(&opening.body, &follower.address);
        let address = address.ok_or_else(|| Status::invalid_argument("the origin is not an address"))?;
        let (peer, holder) = Peer::relayed(address, member.name_of(opening.from));
        let Tunnel { stream, outgoing, incoming } = Tunnel::open();
        incoming.read_from(from_host);
        self.client_port.hand(stream, peer);
        let proof = stream::once(holder_frame(holder)).filter_map(std::future::ready);
        Ok(Response::new(stream::select(outgoing, proof).map(Ok).boxed()))
    }
}

/// `ip:port` of the host. The follower's loopback address would mean another host here, so the follower's address replaces it.
fn origin(reported: &[u8], follower: &str) -> Option<String> {
    let mut origin: SocketAddr = str::from_utf8(reported).ok()?.parse().ok()?;
    if origin.ip().to_canonical().is_loopback() {
        origin.set_ip(follower.parse::<SocketAddr>().ok()?.ip());
    }
    Some(origin.to_string())
}

/// Waits until a request has proven whose connection it is. `None`: the connection has ended before.
async fn holder_frame(mut holder: watch::Receiver<Option<Holder>>) -> Option<RelayFrame> {
    let holder = (*holder.wait_for(Option::is_some).await.ok()?)?;
    let uid = match holder {
        Holder::Trusted => None,
        Holder::User(uid) => Some(uid),
        Holder::Address(_) => return None,
    };
    Some(RelayFrame { body: Some(Body::Holder(RelayHolder { uid })) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_origin_is_the_reported_address_unless_that_is_the_followers_loopback() {
        let origin = |reported: &str| origin(reported.as_bytes(), "10.0.0.2:4000");
        assert_eq!(origin("10.0.0.9:5").as_deref(), Some("10.0.0.9:5"));
        assert_eq!(origin("127.0.0.1:5").as_deref(), Some("10.0.0.2:5"));
        assert_eq!(origin("[::ffff:127.0.0.1]:5").as_deref(), Some("10.0.0.2:5"));
        assert_eq!(origin("login"), None);
    }
}
