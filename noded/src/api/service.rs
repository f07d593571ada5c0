//! The service as gRPC has it. Each method has a file of its own.

use muster_channel::{MESSAGE_BYTES_MAX, Peer};
use muster_proto::durable::Profile;
use muster_proto::wire::node_server::{Node, NodeServer};
use muster_proto::wire::{
    BroadcastChunk, BroadcastDone, DaemonProgram, DaemonStatus, FilePart, FromRelay, FromTasks, PidList, Signed,
    Summoned, ToRelay, ToTasks,
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming};

use super::context::NodeApi;
use super::relay::relayed_for;

impl NodeApi {
    pub(crate) fn routes(self) -> Routes {
        let server = NodeServer::new(self)
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX);
        Routes::new(server)
    }
}

fn peer<T>(request: &Request<T>) -> Result<Peer, Status> {
    Peer::of(request).map_err(|why| Status::unauthenticated(why.to_string()))
}

#[tonic::async_trait]
impl Node for NodeApi {
    type AttachStream = ReceiverStream<Result<FromTasks, Status>>;
    type RelayStream = ReceiverStream<Result<FromRelay, Status>>;

    async fn attach(&self, request: Request<Streaming<ToTasks>>) -> Result<Response<Self::AttachStream>, Status> {
        self.attach_stream(&peer(&request)?, relayed_for(&request), request.into_inner()).await.map(Response::new)
    }

    async fn relay(&self, request: Request<Streaming<ToRelay>>) -> Result<Response<Self::RelayStream>, Status> {
        self.relay_stream(&peer(&request)?, request.into_inner()).await.map(Response::new)
    }

    async fn broadcast(&self, request: Request<Streaming<BroadcastChunk>>) -> Result<Response<BroadcastDone>, Status> {
        self.broadcast_file(&peer(&request)?, request.into_inner()).await.map(Response::new)
    }

    async fn vouch(&self, request: Request<Signed>) -> Result<Response<Signed>, Status> {
        self.vouch_for(&peer(&request)?, request.into_inner()).await.map(Response::new)
    }

    async fn summon(&self, request: Request<Signed>) -> Result<Response<Summoned>, Status> {
        self.summoned(&peer(&request)?, request.into_inner()).await.map(Response::new)
    }

    async fn describe(&self, request: Request<Signed>) -> Result<Response<DaemonStatus>, Status> {
        self.status(&peer(&request)?, request.into_inner()).await.map(Response::new)
    }

    async fn upgrade(&self, request: Request<Signed>) -> Result<Response<DaemonProgram>, Status> {
        self.upgrade_daemon(&peer(&request)?, request.into_inner()).await.map(Response::new)
    }

    async fn get_profile(&self, request: Request<Signed>) -> Result<Response<Profile>, Status> {
        self.profile(&peer(&request)?, request.into_inner()).await.map(Response::new)
    }

    async fn get_file_part(&self, request: Request<Signed>) -> Result<Response<FilePart>, Status> {
        self.file_part(&peer(&request)?, request.into_inner()).await.map(Response::new)
    }

    async fn list_pids(&self, request: Request<Signed>) -> Result<Response<PidList>, Status> {
        self.pids(&peer(&request)?, request.into_inner()).await.map(Response::new)
    }
}
