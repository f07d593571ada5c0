//! Sends one file to one node.

use std::fs::File;
use std::io::Read;
use std::time::Duration;

use muster_channel::CredentialError;
use muster_dialect::errno::SlurmError;
use muster_proto::wire::{BroadcastChunk, BroadcastDone, BroadcastStart, Signed, StepPlace};
use thiserror::Error;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use super::broadcast_request::BroadcastRequest;
use crate::connect::{Reach, os_error};

/// Pieces on their way to a node.
const PIECES_WAITING_MAX: usize = 4;
/// Longest time for the whole file to one node, unless `--timeout` is given.
const TIMEOUT: Duration = Duration::from_secs(600);

/// Why the file is not on the node.
#[derive(Debug, Error)]
pub(super) enum CopyError {
    #[error(transparent)]
    Credential(#[from] CredentialError),
    #[error("{1}")]
    Refused(u8, String),
    #[error("{}", .0.message())]
    Lost(#[from] tonic::Status),
    #[error("no answer after {0:?}")]
    Late(Duration),
}

impl CopyError {
    /// The exit code of sbcast: the low byte of the node's error number.
    pub(super) fn exit_code(&self) -> u8 {
        match self {
            CopyError::Refused(number, _) => (*number).max(1),
            CopyError::Credential(_) | CopyError::Lost(_) | CopyError::Late(_) => 1,
        }
    }
}

fn number(error: &std::io::Error) -> u8 {
    error.raw_os_error().map_or(1, |number| number as u8)
}

/// The file to copy, and its destination.
pub(super) struct Copy<'a> {
    pub(super) reach: &'a Reach,
    pub(super) request: &'a BroadcastRequest,
    pub(super) start: &'a BroadcastStart,
    pub(super) place: StepPlace,
}

impl Copy<'_> {
    /// Sends the file piece by piece, and hears what became of it.
    pub(super) async fn carry_out(&self) -> Result<(), CopyError> {
        let signed = self.reach.nodes().sign(&self.place.node, self.start).await?;
        let (pieces, waiting) = mpsc::channel(PIECES_WAITING_MAX);
        let mut client = self.reach.nodes().client(&self.place.node, &self.place.address);
        let request = self.request.clone();
        let reader = tokio::task::spawn_blocking(move || read(&request, signed, &pieces));
        let timeout = match self.request.timeout_s {
            0 => TIMEOUT,
            seconds => Duration::from_secs(seconds),
        };
        let sent = tokio::time::timeout(timeout, client.broadcast(ReceiverStream::new(waiting))).await;
        let done = sent.map_err(|_| CopyError::Late(timeout))??.into_inner();
        if let Ok(Err(error)) = reader.await {
            return Err(CopyError::Refused(number(&error), os_error(&error)));
        }
        judged(&done)
    }
}

/// Reads the file and sends it in pieces, the first one with the request. Ends early if the node closes the connection.
fn read(request: &BroadcastRequest, signed: Signed, pieces: &mpsc::Sender<BroadcastChunk>) -> std::io::Result<()> {
    let (mut file, piece_bytes) = (File::open(&request.source)?, request.piece_bytes);
    let mut start = Some(signed);
    loop {
        let mut data = Vec::new();
        file.by_ref().take(piece_bytes as u64).read_to_end(&mut data)?;
        let last = data.len() < piece_bytes;
        let smaller =
            request.compress.then(|| lz4_flex::block::compress(&data)).filter(|block| block.len() < data.len());
        let (compressed, data) = (smaller.is_some(), smaller.unwrap_or(data).into());
        let piece = BroadcastChunk { start: start.take(), data, last, compressed };
        if pieces.blocking_send(piece).is_err() || last {
            return Ok(());
        }
    }
}

fn judged(done: &BroadcastDone) -> Result<(), CopyError> {
    match (done.error, done.message.is_empty()) {
        (0, true) => Ok(()),
        (error, false) => Err(CopyError::Refused(error as u8, done.message.clone())),
        (error, true) => Err(CopyError::Refused(error as u8, SlurmError::new(error).text())),
    }
}
