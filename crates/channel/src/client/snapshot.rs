//! The whole state as the bytes of a file, from the first controller that answers. If that one disconnects, another one starts from the
//! beginning: parts of two controllers do not fit together, because each ends at its own log entry.

use std::time::Duration;

use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::{Failure, SaveSnapshot, SnapshotPiece, request};
use tokio::time::{Instant, timeout};
use tonic::{Code, Streaming};

use super::dial::dial;
use super::outcome::CallError;
use super::refusals::is_about_credential;
use super::retries::Client;
use super::transport::{CONNECT, PAUSE_FIRST};
use crate::REPLY_BYTES_MAX;

/// Controllers that may disconnect before the snapshot is given up.
const BEGINNINGS_MAX: usize = 5;
/// Longest wait for the next piece. The controller may have to pass over millions of purged rows. Pings notice much sooner
/// that it is gone.
const SILENCE_MAX: Duration = Duration::from_secs(300);

/// A snapshot on its way.
pub struct Saving {
    client: Client,
    pieces: Streaming<SnapshotPiece>,
    /// Number of the controller that sends it.
    turn: usize,
    beginnings: usize,
    /// What the last controller with a damaged store has said.
    damage: Option<String>,
}

impl Client {
    /// Asks one controller after the other until one starts. During an election none does.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn save_snapshot(&self) -> Result<Saving, CallError> {
        let (pieces, turn) = self.begin_snapshot(0).await?;
        Ok(Saving { client: self.clone(), pieces, turn, beginnings: 1, damage: None })
    }

    /// Starts with the controller of turn `first`.
    async fn begin_snapshot(&self, first: usize) -> Result<(Streaming<SnapshotPiece>, usize), CallError> {
        let (started, mut pause) = (Instant::now(), PAUSE_FIRST);
        let mut tried = 0;
        loop {
            let turn = first + tried;
            if let Some(pieces) = self.open_snapshot(turn, started).await? {
                return Ok((pieces, turn));
            }
            if started.elapsed() >= self.transport.options.give_up {
                return Err(CallError::Unreachable);
            }
            self.transport.back_off(&mut pause, tried, started).await;
            tried += 1;
        }
    }

    async fn open_snapshot(
        &self,
        turn: usize,
        started: Instant,
    ) -> Result<Option<Streaming<SnapshotPiece>>, CallError> {
        let transport = &self.transport;
        let request = transport.encode(request::Body::SaveSnapshot(SaveSnapshot {}), |_| ());
        let address = transport.nth(turn, started);
        self.learn_name(&address).await;
        let signed = transport.sign(&address, &request).await?;
        let channel = dial(&transport.platform, &address, CONNECT);
        let mut grpc = ControllerClient::new(channel).max_decoding_message_size(REPLY_BYTES_MAX);
        let opened = timeout(transport.options.one_try, grpc.save_snapshot(signed)).await;
        let opened = opened.ok().and_then(Result::ok).map(tonic::Response::into_inner);
        if opened.is_none() {
            transport.names.forget(&address);
        }
        Ok(opened)
    }
}

impl Saving {
    /// The next piece. The last one is marked. A stream that ends without it is incomplete.
    ///
    /// # Errors
    /// [`CallError::Refused`], or [`CallError::Unreachable`] if the controller disconnected.
    pub async fn next(&mut self) -> Result<SnapshotPiece, CallError> {
        loop {
            let failure = match timeout(SILENCE_MAX, self.pieces.message()).await {
                Ok(Ok(Some(SnapshotPiece { failure: Some(failure), .. }))) => failure,
                Ok(Ok(Some(piece))) => return Ok(piece),
                Ok(Err(status)) if status.code() == Code::DataLoss => {
                    self.damage = Some(status.message().to_owned());
                    return Err(CallError::Unreachable);
                }
                _ => return Err(CallError::Unreachable),
            };
            // A refusal is the first message, so the next controller can take over unnoticed.
            if !is_about_credential(&failure) || self.turn + 1 >= self.client.controllers().len() {
                return Err(CallError::Refused(failure));
            }
            (self.pieces, self.turn) = self.client.begin_snapshot(self.turn + 1).await?;
        }
    }

    /// Starts another snapshot at the next controller, after one disconnected. Earlier pieces are of no use then.
    ///
    /// # Errors
    /// See [`CallError`]. [`CallError::Unreachable`] also if too many controllers disconnected, and none named a damage.
    pub async fn again(&mut self) -> Result<(), CallError> {
        if self.beginnings >= BEGINNINGS_MAX {
            let refusal = |message| {
                CallError::Refused(Failure {
                    error: muster_dialect::errno::SLURM_ERROR.code,
                    message,
                    ..Failure::default()
                })
            };
            return Err(self.damage.take().map_or(CallError::Unreachable, refusal));
        }
        self.beginnings += 1;
        (self.pieces, self.turn) = self.client.begin_snapshot(self.turn + 1).await?;
        Ok(())
    }
}
