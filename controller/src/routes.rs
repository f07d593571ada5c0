//! The services on each port. The client port has the API, the sessions of nodes and the HTTP pages. The Raft port has
//! the services for other controllers. A relay enters at a follower's client port, and ends at the leader's Raft port.

use std::sync::Arc;

use futures::stream::BoxStream;
use muster_channel::{Handover, MESSAGE_BYTES_MAX, RELAY_MESSAGE_BYTES_MAX, REPLY_BYTES_MAX};
use muster_proto::wire::controller_server::{Controller, ControllerServer};
use muster_proto::wire::discovery_server::DiscoveryServer;
use muster_proto::wire::node_sessions_server::{NodeSessions, NodeSessionsServer};
use muster_proto::wire::relay_end_server::RelayEndServer;
use muster_proto::wire::relay_server::RelayServer;
use muster_proto::wire::replica_server::ReplicaServer;
use muster_proto::wire::{FromNode, Reply, Signed, SnapshotPiece, ToNode};
use tokio_stream::wrappers::ReceiverStream;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming};

use crate::api::{ApiServer, DiscoveryService, Messages};
use crate::context::ControllerContext;
use crate::http::add_pages;
use crate::listing::ListingService;
use crate::nodes;
use crate::raft_server::RaftServer;
use crate::relay::{RelayEndService, RelayService};
use crate::request::peer_of;

/// The gRPC service of clients.
struct ControllerService(ApiServer);

#[tonic::async_trait]
impl Controller for ControllerService {
    async fn call(&self, request: Request<Signed>) -> Result<Response<Reply>, Status> {
        let peer = peer_of(&request)?;
        self.0.call(request.into_inner(), &peer).await
    }

    type SaveSnapshotStream = ReceiverStream<Result<SnapshotPiece, Status>>;

    async fn save_snapshot(&self, request: Request<Signed>) -> Result<Response<Self::SaveSnapshotStream>, Status> {
        let peer = peer_of(&request)?;
        self.0.save_snapshot(request.into_inner(), &peer).await.map(Response::new)
    }

    type WatchStream = Messages;

    async fn watch(&self, request: Request<Signed>) -> Result<Response<Self::WatchStream>, Status> {
        let peer = peer_of(&request)?;
        self.0.watch(request.into_inner(), &peer).await.map(Response::new)
    }
}

/// The gRPC service of nodes.
struct NodeSessionsService(Arc<ControllerContext>);

#[tonic::async_trait]
impl NodeSessions for NodeSessionsService {
    type OpenStream = BoxStream<'static, Result<ToNode, Status>>;

    async fn open(&self, request: Request<Streaming<FromNode>>) -> Result<Response<Self::OpenStream>, Status> {
        let peer = peer_of(&request)?;
        let mut response = Response::new(nodes::open(self.0.clone(), peer, request.into_inner()));
        if let Some(member) = self.0.member() {
            let wait_ms = crate::node_sessions::Pace::wait_ms(member.node_count());
            response.metadata_mut().insert(muster_channel::WAIT_MS_HEADER, wait_ms.into());
        }
        Ok(response)
    }
}

/// The client port.
pub(crate) fn client_routes(controller: Arc<ControllerContext>) -> Routes {
    let service = ControllerService(ApiServer::new(controller.clone()));
    let sessions =
        NodeSessionsServer::new(NodeSessionsService(controller.clone())).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let answers = controller.limits.answers.clone();
    let inner = ControllerServer::new(service)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(REPLY_BYTES_MAX);
    let discovery = DiscoveryServer::new(DiscoveryService::new(controller.clone()));
    let routes = Routes::new(ListingService { inner, answers }).add_service(sessions).add_service(discovery);
    let relay =
        RelayServer::new(RelayService::new(controller.clone())).max_decoding_message_size(RELAY_MESSAGE_BYTES_MAX);
    add_pages(routes.add_service(relay), controller)
}

/// The Raft port.
pub(crate) fn raft_routes(raft: RaftServer) -> Routes {
    let server = ReplicaServer::new(raft)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    Routes::new(server)
}

/// The connections of the Raft port that carry relays. The relayed connections go to `client_port`.
pub(crate) fn relay_routes(raft: RaftServer, client_port: Handover) -> Routes {
    let server = RelayEndServer::new(RelayEndService { raft, client_port });
    Routes::new(server.max_decoding_message_size(RELAY_MESSAGE_BYTES_MAX))
}
