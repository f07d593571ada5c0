//! `muster snapshot save`: streams the state of this replica as a file. Apply continues during that time.

use std::time::Duration;

use futures::StreamExt;
use muster_channel::Peer;
use muster_dialect::errno;
use muster_proto::wire::{Signed, SnapshotPiece, reply, request};
use muster_raft_store::SavedSnapshot;
use tokio::sync::{Semaphore, SemaphorePermit, mpsc};
use tokio::time::{Instant, sleep};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::call::{ApiResult, Call};
use super::route::not_a_member;
use super::server::ApiServer;
use crate::context::AdminHosts;
use crate::request::Refusal;

/// Snapshots that are sent at once.
const SNAPSHOTS_AT_ONCE_MAX: usize = 2;
/// Pieces of a snapshot that wait for the network.
const PIECES_WAITING_MAX: usize = 4;

/// After each piece there is a pause of so many times its duration. Without pauses, reading a million jobs would take disk and
/// processors from other requests.
const PAUSE_TIMES: u32 = 3;
/// Longest pause, for clients that read slowly.
const PAUSE_MAX: Duration = Duration::from_millis(100);

static PLACES: Semaphore = Semaphore::const_new(SNAPSHOTS_AT_ONCE_MAX);

type Message = Result<SnapshotPiece, Status>;

impl Call<'_> {
    /// Those of this controller, also without a majority: that is when they are needed.
    pub(super) fn list_snapshots(&self) -> ApiResult {
        self.caller.require_admin()?;
        Ok(reply::Body::Snapshots(self.controller.snapshots.borrow().clone()))
    }
}

impl ApiServer {
    /// If the request is refused, the refusal is the only message.
    pub(crate) async fn save_snapshot(&self, signed: Signed, peer: &Peer) -> Result<ReceiverStream<Message>, Status> {
        let (out, messages) = mpsc::channel(PIECES_WAITING_MAX);
        match self.take(&signed, peer).await {
            Ok((snapshot, room)) => {
                // Reading all rows takes seconds of processor time, so other threads than those of requests do it.
                let runtime = self.controller.settings.listing_handle();
                runtime.spawn(send(snapshot, room, out));
            }
            Err(Refusal::Failed(failure)) => {
                let refused = SnapshotPiece { failure: Some(failure), ..SnapshotPiece::default() };
                out.try_send(Ok(refused)).expect("a new channel has room");
            }
            Err(Refusal::Redirect(_)) => return Err(Status::unavailable("ask another controller")),
            Err(Refusal::OutcomeUnknown(why)) => return Err(Status::unavailable(why)),
        }
        Ok(ReceiverStream::new(messages))
    }

    async fn take(&self, signed: &Signed, peer: &Peer) -> Result<(SavedSnapshot, SemaphorePermit<'static>), Refusal> {
        let (caller, body) = self.authenticate(signed, peer).await?;
        caller.require_admin()?;
        caller.require_private(self.controller.name())?;
        let request::Body::SaveSnapshot(_) = body else {
            return Err(Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR));
        };
        let member = self.controller.member().ok_or_else(|| not_a_member(&self.controller))?;
        AdminHosts::of(&self.controller, &member).require(&caller)?;
        let room = PLACES.try_acquire().map_err(|_| Refusal::busy("two snapshots are being taken already"))?;
        // The snapshot has everything that was acknowledged before this request.
        member.local.replica.read_index().await?;
        let taken = member.local.replica.save_snapshot().await;
        Ok((taken.map_err(|why| Refusal::with(errno::SLURM_ERROR, why.to_string()))?, room))
    }
}

async fn send(mut snapshot: SavedSnapshot, _room: SemaphorePermit<'static>, out: mpsc::Sender<Message>) {
    loop {
        let began = Instant::now();
        let Some(data) = snapshot.bytes.next().await else { break };
        let piece = SnapshotPiece { data, ..SnapshotPiece::default() };
        if out.send(Ok(piece)).await.is_err() {
            return;
        }
        sleep((began.elapsed() * PAUSE_TIMES).min(PAUSE_MAX)).await;
    }
    let end = match snapshot.read_error() {
        // No refusal, so the command asks another controller.
        Some(why) => Err(Status::data_loss(format!("the state cannot be read: {why}"))),
        None => Ok(SnapshotPiece { index: snapshot.index, ends: true, ..SnapshotPiece::default() }),
    };
    let _ = out.send(end).await;
}
