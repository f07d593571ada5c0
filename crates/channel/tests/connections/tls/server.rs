//! A server that answers with the results of its peer checks, and a client for it.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::tls::{ExpectedPeer, Role, Tls, TlsNet};
use muster_channel::{Net, Peer, Platform, Tcp, dial, serve};
use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::controller_server::{Controller, ControllerServer};
use muster_proto::wire::{Pong, Reply, Signed, SnapshotPiece, Watched, reply};
use tokio_stream::wrappers::ReceiverStream;
use tonic::service::Routes;
use tonic::{Request, Response, Status};

struct Told;

#[tonic::async_trait]
impl Controller for Told {
    type WatchStream = ReceiverStream<Result<Watched, Status>>;
    type SaveSnapshotStream = ReceiverStream<Result<SnapshotPiece, Status>>;

    async fn watch(&self, _: Request<Signed>) -> Result<Response<Self::WatchStream>, Status> {
        Err(Status::unimplemented(""))
    }

    async fn save_snapshot(&self, _: Request<Signed>) -> Result<Response<Self::SaveSnapshotStream>, Status> {
        Err(Status::unimplemented(""))
    }

    /// Three lines: the results of the checks as node n1, as a replica and as a client.
    async fn call(&self, request: Request<Signed>) -> Result<Response<Reply>, Status> {
        let peer = Peer::of(&request).unwrap();
        let line = |checked: Result<String, String>| checked.unwrap_or_else(|why| why);
        let node = peer.check(Role::Node, Some("n1")).map(|()| "ok".to_owned()).map_err(|why| why.to_string());
        let replica = peer.check(Role::Replica, None).map(|()| "ok".to_owned()).map_err(|why| why.to_string());
        let client = peer.check_client().map(|user| user.unwrap_or("ok").to_owned()).map_err(|why| why.to_string());
        let version = [line(node), line(replica), line(client)].join("\n");
        let pong = Pong { version, ..Pong::default() };
        Ok(Response::new(Reply { body: Some(reply::Body::Pong(pong)), age: None }))
    }
}

/// Serves until the test ends. Returns the address.
pub(crate) async fn open(tls: Option<Arc<Tls>>) -> String {
    let listener = platform(tls).net.listen("127.0.0.1:0").await.unwrap();
    let address = listener.address().unwrap();
    tokio::spawn(serve(listener, Routes::new(ControllerServer::new(Told)), std::future::pending()));
    address
}

pub(crate) fn platform(tls: Option<Arc<Tls>>) -> Platform {
    let net: Arc<dyn Net> = match tls {
        Some(tls) => Arc::new(TlsNet::new(Arc::new(Tcp), tls)),
        None => Arc::new(Tcp),
    };
    Platform { net, ..Platform::real() }
}

/// The server's answer, or why there is none.
pub(crate) async fn ask(tls: Option<Arc<Tls>>, wanted: &ExpectedPeer, address: &str) -> Result<Vec<String>, String> {
    let channel = dial(&platform(tls).wanting(wanted), address, Duration::from_secs(10));
    let answer = ControllerClient::new(channel).call(Signed::default()).await;
    match answer.map_err(|status| status.message().to_owned())?.into_inner().body {
        Some(reply::Body::Pong(pong)) => Ok(pong.version.lines().map(str::to_owned).collect()),
        other => Err(format!("{other:?}")),
    }
}
