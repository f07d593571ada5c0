//! openraft's network on [`Transport`]. Every error is `Unreachable`, because openraft then pauses before it tries
//! to replicate again. It does not pause between heartbeats, and every read sends one. So errors of an exchange are returned after
//! a pause: otherwise a busy leader would connect to a dead peer for each read.
//!
//! openraft cancels no heartbeat, vote or append, even after its leadership has ended. So each such call has a time-out.

mod copy;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, FutureExt};
use futures::stream::{BoxStream, Stream, StreamExt};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory};
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse};
use openraft::raft::{TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse};
use openraft::{OptionalSend, RaftNetworkV2};
use tokio::time::Instant;

use super::acknowledgements::PeerAcknowledgements;
use super::convert::{
    decode_append_reply, decode_transfer_reply, decode_vote_reply, encode_append, encode_transfer, encode_vote_request,
};
use super::copies::Copies;
use super::notices;
use super::snapshot::SnapshotData;
use super::{LogId, Member, Patience, Snapshot, Types, Vote};
use crate::fault::Fault;
use crate::identity::{Identity, Peer};
use crate::transport::{self, PeerExchange, RaftKind, Transport};

/// Appends to one peer that wait for an answer. So an append does not wait for the fsync of the one before.
const APPENDS_AHEAD_MAX: usize = 8;
/// Pause after a peer could not be reached.
const BACKOFF_MS: u64 = 100;
/// Pause after an exchange failed. It is shorter than an election time-out, so a leader survives one broken connection.
const EXCHANGE_PAUSE: Duration = Duration::from_millis(50);
/// Longest wait for the answer to a heartbeat.
pub(crate) const HEARTBEAT_ANSWER_MS_MAX: u64 = 2_000;
/// The transport notices a time-out so much earlier than its caller, and can replace the connection.
const TRANSPORT_LEAD: Duration = Duration::from_millis(50);

/// Makes a [`Link`] to each peer.
#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) transport: Arc<dyn Transport>,
    pub(crate) identity: Identity,
    pub(crate) append_timeout: Duration,
    pub(crate) copy_silence_max: Duration,
    pub(crate) copies: Arc<Copies>,
    /// Whether reads of the rows block.
    pub(crate) store_blocks: bool,
    pub(crate) fault: Fault,
    pub(crate) acknowledgements: Arc<PeerAcknowledgements>,
    pub(crate) patience: Arc<Patience>,
    /// This replica leads, and no majority answers it. Its appends say so.
    pub(crate) is_deserted: Arc<AtomicBool>,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Link;

    async fn new_client(&mut self, target: u64, node: &Member) -> Link {
        let to = Peer { replica: target, address: node.address.clone() };
        Link { to, network: self.clone(), unanswered: AtomicU32::new(0), copy_pause: Duration::ZERO }
    }
}

/// The connection to one peer.
pub(crate) struct Link {
    to: Peer,
    network: Network,
    /// Heartbeats in a row that were not answered in time.
    unanswered: AtomicU32,
    /// The pause after the last copy, which has failed. openraft makes a new link after one that has arrived.
    copy_pause: Duration,
}

fn unreachable(why: impl ToString) -> RPCError<Types> {
    RPCError::Unreachable(Unreachable::from_string(why))
}

impl Link {
    async fn call(&self, kind: RaftKind, body: Bytes, timeout: Duration) -> Result<Bytes, RPCError<Types>> {
        self.within(timeout, self.network.transport.call(&self.to, kind, body, timeout)).await
    }

    async fn within<T>(
        &self,
        timeout: Duration,
        answer: impl Future<Output = Result<T, transport::Unreachable>>,
    ) -> Result<T, RPCError<Types>> {
        match tokio::time::timeout(timeout + TRANSPORT_LEAD, answer).await {
            Ok(answer) => answer.map_err(unreachable),
            Err(_) => Err(unreachable(format!("replica {} did not answer in {timeout:?}", self.to.replica))),
        }
    }

    /// A heartbeat waits for no disk, so its time-out shows a connection that hangs. It doubles after each one.
    fn heartbeat_timeout(&self) -> Duration {
        let doubled = self.network.patience.time_out() * (1 << self.unanswered.load(Ordering::Relaxed).min(4));
        doubled.min(Duration::from_millis(HEARTBEAT_ANSWER_MS_MAX) - TRANSPORT_LEAD * 2)
    }

    fn note_heartbeat(&self, took: Duration, timeout: Duration, is_answered: bool) {
        if is_answered {
            self.unanswered.store(0, Ordering::Relaxed);
            self.network.patience.note_delay(took);
        } else if took >= timeout {
            self.unanswered.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn encode(&self, request: &AppendEntriesRequest<Types>) -> Bytes {
        encode_append(request, self.network.is_deserted.load(Ordering::Relaxed))
    }

    /// Sends the append at once. The future returns the answer.
    fn append<'a>(
        &'a self,
        exchange: &dyn PeerExchange,
        request: AppendEntriesRequest<Types>,
    ) -> impl Future<Output = Answer> + use<'a> {
        let (vote, previous) = (request.vote, request.prev_log_id);
        let last = request.last_log_id();
        let before = self.network.acknowledgements.up_to(self.to.replica, &vote);
        let is_heartbeat = request.entries.is_empty() && previous <= before;
        let timeout = if is_heartbeat { self.heartbeat_timeout() } else { self.network.append_timeout };
        let answer = exchange.call(RaftKind::Append, self.encode(&request), timeout);
        async move {
            let began = Instant::now();
            let answer = self.within(timeout, answer).await;
            if is_heartbeat {
                self.note_heartbeat(began.elapsed(), timeout, answer.is_ok());
            }
            let reply = decode_append_reply(answer?, previous, last).map_err(unreachable)?;
            self.check_reply(&vote, before, &reply)?;
            // openraft purges no entry that a stream of appends has yet to send. An error ends the stream.
            if last != previous && last.is_some_and(|last| self.network.copies.is_too_far_behind(last.index)) {
                return Err(self.too_far_behind());
            }
            Ok(reply)
        }
    }

    /// Notes what the peer acknowledges. If it lost entries that it had acknowledged, all of its answers become errors.
    /// So they count neither for a commit nor for a quorum, and the peer gets no more entries.
    fn check_reply(
        &self,
        vote: &Vote,
        before: Option<LogId>,
        reply: &AppendResult<Types>,
    ) -> Result<(), RPCError<Types>> {
        let (known, replica) = (&self.network.acknowledgements, self.to.replica);
        if let Err(AppendError::HigherVote(_)) = reply {
            return Ok(());
        }
        if let Err(AppendError::Conflict { log_id: missing, .. }) = reply
            && known.note_missing(replica, vote, *missing, before)
        {
            log_loss(&self.to, *missing, before);
        }
        if known.is_distrusted(replica, vote) {
            return Err(self.distrusted());
        }
        if let Ok(up_to) = reply {
            known.note(replica, vote, *up_to);
        }
        Ok(())
    }

    fn too_far_behind(&self) -> RPCError<Types> {
        let (replica, address) = (self.to.replica, &self.to.address);
        let why = "the log entries that it lacks take more than a quarter of the free space on the leader's disk";
        if self.network.copies.failures.is_due(replica, why) {
            tracing::warn!(replica, address, why, "a controller is too far behind, and gets a copy of the state");
        }
        unreachable(why)
    }

    fn distrusted(&self) -> RPCError<Types> {
        unreachable(format!("replica {} lost entries that it had acknowledged: it does not count", self.to.replica))
    }
}

fn log_loss(peer: &Peer, missing: LogId, before: Option<LogId>) {
    let (replica, address) = (peer.replica, &peer.address);
    let acknowledged = before.map_or(0, |before| before.index);
    tracing::error!(
        replica,
        address,
        missing = missing.index,
        acknowledged,
        "a controller no longer has log entries that it had synced and acknowledged: its disk loses data. It does not count \
         for the majority any more. \"muster status\" says whether it repairs itself"
    );
}

/// The peer's reply to an append, or why there is none.
type Answer = Result<AppendResult<Types>, RPCError<Types>>;

/// Returns a success at once, and an error after a pause.
async fn delay_error<T>(answer: Result<T, RPCError<Types>>) -> Result<T, RPCError<Types>> {
    if answer.is_err() {
        tokio::time::sleep(EXCHANGE_PAUSE).await;
    }
    answer
}

impl RaftNetworkV2<Types> for Link {
    type SnapshotData = SnapshotData;

    async fn append_entries(&mut self, request: AppendEntriesRequest<Types>, _option: RPCOption) -> Answer {
        let body = self.call(RaftKind::Append, self.encode(&request), self.network.append_timeout).await?;
        decode_append_reply(body, request.prev_log_id, request.last_log_id()).map_err(unreachable)
    }

    /// Appends use an exchange, because it keeps their order. An append that overtakes another one looks like a lost
    /// entry. openraft drops the answers after the first one that is not a success.
    fn stream_append<'s, S>(
        &'s mut self,
        requests: S,
        _option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Answer>, RPCError<Types>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        let link: &'s Link = self;
        let timeout = link.network.append_timeout;
        async move {
            let opened = link.within(timeout, link.network.transport.exchange(&link.to, timeout)).await;
            let exchange = delay_error(opened).await?;
            let answers = notices::thinned(requests)
                .map(move |request| link.append(&*exchange, request))
                .buffered(APPENDS_AHEAD_MAX)
                .then(delay_error);
            Ok(answers.boxed())
        }
        .boxed()
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        let body = self.call(RaftKind::Vote, encode_vote_request(&request), option.hard_ttl()).await?;
        decode_vote_reply(body).map_err(unreachable)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        let body = self.call(RaftKind::TransferLeader, encode_transfer(&request), option.hard_ttl()).await?;
        decode_transfer_reply(body, &request).map_err(unreachable)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        if self.network.acknowledgements.is_distrusted(self.to.replica, &vote) {
            return Err(StreamingError::from(self.distrusted()));
        }
        let SnapshotData::View(view) = snapshot.snapshot else {
            return Err(StreamingError::from(unreachable("only a view can be sent")));
        };
        let last = snapshot.meta.last_log_id;
        let answered = tokio::select! {
            biased;
            answered = self.copy(view, &vote) => answered?,
            closed = cancel => return Err(StreamingError::Closed(closed)),
        };
        if answered == vote {
            self.network.acknowledgements.note(self.to.replica, &vote, last);
        }
        Ok(SnapshotResponse::new(answered))
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(Duration::from_millis(BACKOFF_MS))))
    }
}

#[cfg(test)]
mod tests;
