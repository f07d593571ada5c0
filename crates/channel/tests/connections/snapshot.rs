//! If the controller of a snapshot disconnects, another one starts again, a few times.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use muster_channel::{CallError, Client, ClientOptions, NoAuth, Platform, serve};
use muster_proto::wire::controller_server::{Controller, ControllerServer};
use muster_proto::wire::{Reply, Signed, SnapshotPiece, Watched};
use tokio_stream::{Stream, StreamExt};
use tonic::service::Routes;
use tonic::{Request, Response, Status};

type Pieces<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

/// A piece with this text comes later than a client with `SHORT_TRY` waits for the answer to a request.
const LATE: &str = "late";
const SHORT_TRY: Duration = Duration::from_millis(300);

/// The pieces that it sends to each client, and how many clients it refuses before.
#[derive(Clone)]
struct Door {
    pieces: Vec<Result<SnapshotPiece, Status>>,
    unready: Arc<AtomicUsize>,
}

#[tonic::async_trait]
impl Controller for Door {
    type SaveSnapshotStream = Pieces<SnapshotPiece>;
    type WatchStream = Pieces<Watched>;

    async fn save_snapshot(&self, _: Request<Signed>) -> Result<Response<Self::SaveSnapshotStream>, Status> {
        let one_less = |left: usize| left.checked_sub(1);
        if self.unready.try_update(Ordering::SeqCst, Ordering::SeqCst, one_less).is_ok() {
            return Err(Status::unavailable("an election"));
        }
        let pieces = tokio_stream::iter(self.pieces.clone()).then(|piece| async {
            if piece.as_ref().is_ok_and(|piece| piece.data == LATE) {
                tokio::time::sleep(SHORT_TRY * 2).await;
            }
            piece
        });
        Ok(Response::new(Box::pin(pieces)))
    }

    async fn call(&self, _: Request<Signed>) -> Result<Response<Reply>, Status> {
        Err(Status::unimplemented("snapshots only"))
    }

    async fn watch(&self, _: Request<Signed>) -> Result<Response<Self::WatchStream>, Status> {
        Err(Status::unimplemented("snapshots only"))
    }
}

async fn open(pieces: Vec<Result<SnapshotPiece, Status>>, unready: usize) -> String {
    let listener = Platform::real().net.listen("127.0.0.1:0").await.expect("a port");
    let address = listener.address().expect("it has one");
    let server = Door { pieces, unready: Arc::new(unready.into()) };
    tokio::spawn(serve(listener, Routes::new(ControllerServer::new(server)), std::future::pending()));
    address
}

fn client(controllers: Vec<String>) -> Client {
    client_with(controllers, Duration::from_secs(20))
}

fn client_with(controllers: Vec<String>, one_try: Duration) -> Client {
    let (cluster, host, program) = ("c".to_owned(), "here".to_owned(), "test".to_owned());
    let options = ClientOptions { cluster, controllers, host, program, one_try, give_up: Duration::from_secs(20) };
    Client::new(Platform::real(), Arc::new(NoAuth::new(0, 0)), options)
}

fn piece(data: &'static str, ends: bool) -> Result<SnapshotPiece, Status> {
    Ok(SnapshotPiece { data: data.as_bytes().into(), ends, ..SnapshotPiece::default() })
}

#[tokio::test]
async fn an_incomplete_snapshot_is_completed_by_another_controller() {
    let killed = open(vec![piece("half", false), Err(Status::unavailable("killed"))], 0).await;
    let other = open(vec![piece("all", false), piece("", true)], 1).await;
    let client = client(vec![killed, other]);
    let mut saving = client.save_snapshot().await.expect("it begins");
    assert_eq!(saving.next().await.expect("a piece").data, "half".as_bytes());
    assert!(matches!(saving.next().await, Err(CallError::Unreachable)));
    saving.again().await.expect("it begins anew");
    // The first controller that is ready after the election may be the one that disconnects.
    let mut data = saving.next().await.expect("a piece").data;
    if data == "half".as_bytes() {
        saving.again().await.expect("it begins anew");
        data = saving.next().await.expect("a piece").data;
    }
    assert_eq!(data, "all".as_bytes());
    assert!(saving.next().await.expect("the end").ends);
}

#[tokio::test]
async fn a_snapshot_is_given_up_after_some_tries() {
    let client = client(vec![open(vec![piece("half", false)], 0).await]);
    let mut saving = client.save_snapshot().await.expect("it begins");
    let mut begun = 1;
    while saving.again().await.is_ok() {
        begun += 1;
    }
    assert_eq!(begun, 5);
}

#[tokio::test]
async fn a_piece_may_take_longer_than_the_answer_to_a_request() {
    let client = client_with(vec![open(vec![piece(LATE, true)], 0).await], SHORT_TRY);
    let mut saving = client.save_snapshot().await.expect("it begins");
    assert!(saving.next().await.expect("the piece").ends);
}
