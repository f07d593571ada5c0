//! sbcast: receives a file in bounded chunks, which a writer writes as the job's user.

use std::time::Duration;

use muster_channel::Peer;
use muster_model::agent::AttemptKey;
use muster_proto::wire::{BroadcastChunk, BroadcastDone, BroadcastStart};
use tokio::sync::mpsc;
use tokio_stream::StreamExt;
use tonic::{Status, Streaming};

use super::context::{ACCESS_DENIED, ALREADY_DONE, INVALID_JOB, NodeApi, first_message};

/// Largest chunk, bytes.
const CHUNK_BYTES_MAX: usize = 512 * 1024;
/// A stream without a chunk for so long is closed. sbcast sends the next one as soon as the last was written.
const CHUNK_WAIT: Duration = Duration::from_secs(60);
/// Chunks that wait to be written.
const CHUNKS_WAITING_MAX: usize = 4;

impl NodeApi {
    pub(super) async fn broadcast_file(
        &self,
        peer: &Peer,
        mut up: Streaming<BroadcastChunk>,
    ) -> Result<BroadcastDone, Status> {
        let first = first_message(&mut up).await?;
        let signed =
            first.start.as_ref().ok_or_else(|| Status::invalid_argument("the first chunk must have a credential"))?;
        let (speaker, _open, start): (_, _, BroadcastStart) = self.open(peer, signed).await?;
        let attempt = AttemptKey { sluid: start.sluid, attempt: start.attempt };
        let Some(owner) = self.owner(attempt) else {
            return Ok(refused(INVALID_JOB, "Invalid job id specified"));
        };
        if owner.uid != speaker.uid && !self.is_admin(speaker.uid) {
            return Ok(refused(ACCESS_DENIED, "Access/permission denied"));
        }
        if !self.is_running(attempt) {
            return Ok(refused(ALREADY_DONE, "Job/step already completing or completed"));
        }
        let (data, chunks) = mpsc::channel(CHUNKS_WAITING_MAX);
        let mut writing = self.steps.broadcast(owner, start, chunks);
        tokio::select! {
            // The writer ends early if the job does.
            done = &mut writing => return Ok(done),
            () = feed(first, up, data) => {}
        }
        Ok(writing.await)
    }
}

/// Passes chunks on until the last one. A missing or too large chunk ends the data early, which the writer notices by the size.
async fn feed(first: BroadcastChunk, mut up: Streaming<BroadcastChunk>, data: mpsc::Sender<bytes::Bytes>) {
    let mut chunk = first;
    loop {
        let Some(content) = content(&chunk) else { return };
        if (!content.is_empty() && data.send(content).await.is_err()) || chunk.last {
            return;
        }
        match tokio::time::timeout(CHUNK_WAIT, up.next()).await {
            Ok(Some(Ok(next))) => chunk = next,
            _ => return,
        }
    }
}

/// `None`: it is too large, or no LZ4 block.
fn content(chunk: &BroadcastChunk) -> Option<bytes::Bytes> {
    let content = match chunk.compressed {
        true => lz4_flex::block::decompress(&chunk.data, CHUNK_BYTES_MAX).ok()?.into(),
        false => chunk.data.clone(),
    };
    (content.len() <= CHUNK_BYTES_MAX).then_some(content)
}

fn refused(error: u32, message: &str) -> BroadcastDone {
    BroadcastDone { error, message: message.into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_compressed_chunk_cannot_grow_beyond_the_limit() {
        let length = |bytes: usize| {
            let data = lz4_flex::block::compress(&vec![0; bytes]).into();
            content(&BroadcastChunk { data, compressed: true, ..BroadcastChunk::default() }).map(|it| it.len())
        };
        assert_eq!([CHUNK_BYTES_MAX, CHUNK_BYTES_MAX + 1].map(length), [Some(CHUNK_BYTES_MAX), None]);
    }
}
