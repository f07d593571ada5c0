//! Sends a copy of the state to a peer. Only the time without progress is limited
//! (docs/internals/log.md#copies-of-the-state).

use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt};
use openraft::errors::RPCError;
use prost::Message;
use tokio::sync::watch;

use super::super::convert::decode_snapshot_reply;
use super::super::copies::RunningCopy;
use super::super::snapshot::{Sender, SnapshotView};
use super::super::{Types, Vote};
use super::{HEARTBEAT_ANSWER_MS_MAX, Link, unreachable};
use crate::background::run_in_background;
use crate::encoding::StatusReply;
use crate::status::CopyProgress;
use crate::transport::RaftKind;

/// Pause after the first failed copy. It doubles with each further one.
const PAUSE_FIRST: Duration = Duration::from_millis(250);
/// Longest such pause. An operator who has removed the cause waits so long at most.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Pause between two questions whether the peer still receives the copy.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// So many answers that it does not. They take longer than the transport needs to connect.
const DENIALS_MAX: u32 = 3;

/// Why a copy is abandoned.
const LOG_TOO_LARGE: &str =
    "the log entries since its beginning take more than a quarter of the free space on the sender's disk";

impl Link {
    /// Returns the vote of the peer. A copy that fails returns after a pause.
    pub(super) async fn copy(&mut self, view: SnapshotView, vote: &Vote) -> Result<Vote, RPCError<Types>> {
        // A peer that is away is no failed copy: the majority may need it as soon as it returns.
        self.status().await?;
        let copy = self.network.copies.begin(self.to.replica, view.applied.at.index);
        match self.send(view, vote, &copy).await {
            Ok(answered) => {
                self.network.copies.begin_catch_up(self.to.replica, &copy);
                Ok(answered)
            }
            Err(why) => {
                self.log_failed_copy(&why);
                copy.progress.send_modify(|progress| progress.failure = Some(why.clone()));
                self.copy_pause = (self.copy_pause * 2).clamp(PAUSE_FIRST, PAUSE_MAX);
                tokio::time::sleep(self.copy_pause).await;
                Err(unreachable(why))
            }
        }
    }

    fn log_failed_copy(&self, why: &str) {
        let (replica, address) = (self.to.replica, &self.to.address);
        if self.network.copies.failures.is_due(replica, why) {
            tracing::warn!(
                replica,
                address,
                why,
                "the copy of the state for a controller has failed, and is tried again"
            );
        }
    }

    async fn send(&self, view: SnapshotView, vote: &Vote, copy: &RunningCopy) -> Result<Vote, String> {
        let (network, rows) = (&self.network, view.rows.clone());
        let size = run_in_background(network.store_blocks, "raft-copy", move || rows.size()).await;
        let size = size.map_err(|error| error.to_string())?;
        let sender = Sender::new(view, vote, &network.identity, size.bytes);
        let chunks = self.chunks(sender, size.rows, copy.progress.clone());
        let silence_max = network.copy_silence_max;
        tokio::select! {
            biased;
            answer = network.transport.stream(&self.to, RaftKind::Snapshot, chunks) => {
                decode_snapshot_reply(answer.map_err(|why| why.0)?)
            }
            () = copy.abandoned.notified() => Err(LOG_TOO_LARGE.to_owned()),
            () = self.until_lost() => Err("its connection is lost".to_owned()),
            () = until_silent(copy.progress.subscribe(), silence_max) => {
                Err(format!("it has made no progress for {} s", silence_max.as_secs()))
            }
        }
    }

    async fn status(&self) -> Result<StatusReply, RPCError<Types>> {
        let answer = self.call(RaftKind::Status, Bytes::new(), Duration::from_millis(HEARTBEAT_ANSWER_MS_MAX)).await?;
        StatusReply::decode(answer).map_err(unreachable)
    }

    /// Returns when the peer keeps saying that it receives nothing. After an outage, TCP may need minutes to notice that. No
    /// answer is no evidence, because the copy may fill a slow link.
    async fn until_lost(&self) {
        let mut denials = 0;
        while denials < DENIALS_MAX {
            tokio::time::sleep(POLL_INTERVAL).await;
            match self.status().await.ok().and_then(|status| status.is_receiving) {
                Some(true) => denials = 0,
                Some(false) => denials += 1,
                None => {}
            }
        }
    }

    /// The transport takes a chunk only when it has room for it, so each one is progress. Another thread than Raft's reads
    /// and compresses it. If a read fails, the stream ends without a footer, and the receiver refuses the copy.
    fn chunks(
        &self,
        sender: Sender,
        all_rows: u64,
        progress: watch::Sender<CopyProgress>,
    ) -> BoxStream<'static, Bytes> {
        let (blocks, fault) = (self.network.store_blocks, self.network.fault.clone());
        let chunks = stream::unfold((sender, progress, fault), move |(mut sender, progress, fault)| async move {
            let read = run_in_background(blocks, "raft-copy", move || Ok((sender.next()?, sender))).await;
            if let Err(error) = &read
                && error.kind() != crate::store::CLOSED
                && !fault.note_row_damage(error)
            {
                fault.set_error("rows", error);
            }
            let (chunk, sender) = read.ok()?;
            let chunk = chunk?;
            progress.send_modify(|progress| {
                progress.sent_bytes += chunk.len() as u64;
                progress.percent = (sender.sent_rows() * 100 / all_rows.max(1)).min(99) as u32;
            });
            Some((chunk, (sender, progress, fault)))
        });
        chunks.boxed()
    }
}

async fn until_silent(mut progress: watch::Receiver<CopyProgress>, silence_max: Duration) {
    while let Ok(Ok(())) = tokio::time::timeout(silence_max, progress.changed()).await {}
}
