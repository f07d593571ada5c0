//! Requests of other replicas. The controller authenticates the sender before it calls these functions.

use bytes::Bytes;
use futures::stream::{BoxStream, StreamExt};
use muster_model::cluster::FEATURE_LEVEL_MIN;
use openraft::Snapshot;
use openraft::raft::{VoteRequest, VoteResponse};
use prost::Message;

use super::Replica;
use crate::encoding::{DigestRequest, ReadIndexReply};
use crate::errors::describe_old_input;
use crate::raft::{
    SnapshotData, Types, Vote, decode_append, encode_append_reply, encode_snapshot_reply, encode_transfer_reply,
    encode_vote_reply, receive, snapshot_meta, transfer_request, vote_request,
};
use crate::status::Role;
use crate::transport::RaftKind;

impl Replica {
    /// Answers one frame of replica `from`. Raft receives the frames in the order in which these futures are first
    /// polled. An error is for the caller's log; the peer only learns that its frame was refused.
    pub async fn handle(&self, from: u64, kind: RaftKind, body: Bytes) -> Result<Bytes, String> {
        if let Some(why) = self.inner.fault.why() {
            return Err(why);
        }
        let body = self.remove_mark(from, kind, body).await?;
        let raft = &self.inner.raft;
        match kind {
            RaftKind::Append => {
                let (request, is_deserted) = decode_append(body)?;
                check_sender(from, &request.vote)?;
                Ok(encode_append_reply(&self.append(request, is_deserted).await?))
            }
            RaftKind::Vote => {
                let request = vote_request(body)?;
                self.check_may_vote(from, &request.vote)?;
                Ok(encode_vote_reply(&self.answer_vote(request).await?))
            }
            RaftKind::PreVote => {
                let request = vote_request(body)?;
                self.check_may_vote(from, &request.vote)?;
                Ok(encode_vote_reply(&self.inner.answer_pre_vote(from, &request)))
            }
            RaftKind::TransferLeader => {
                let request = transfer_request(body)?;
                check_sender(from, request.from_leader())?;
                self.inner.on_transfer();
                if *request.to_node_id() == self.inner.identity.replica {
                    let term = request.from_leader().leader_id.term + 1;
                    self.inner.handed_term.store(term, std::sync::atomic::Ordering::Relaxed);
                }
                let answer = raft.handle_transfer_leader(request).await.map_err(|error| error.to_string())?;
                Ok(encode_transfer_reply(&answer))
            }
            RaftKind::ReadIndex => Ok(self.answer_read_index().await.encode_to_vec().into()),
            RaftKind::Digest => {
                let request = DigestRequest::decode(body).map_err(|error| error.to_string())?;
                Ok(self.answer_digest(&request).encode_to_vec().into())
            }
            RaftKind::Status => Ok(self.answer_status().encode_to_vec().into()),
            RaftKind::Snapshot => Err("a snapshot is a stream".into()),
        }
    }

    /// Receives a snapshot as a stream of frames from replica `from`.
    pub async fn handle_stream(
        &self,
        from: u64,
        kind: RaftKind,
        mut chunks: BoxStream<'_, Bytes>,
    ) -> Result<Bytes, String> {
        if kind != RaftKind::Snapshot {
            return Err("only a snapshot is a stream".into());
        }
        if let Some(why) = self.inner.fault.why() {
            return Err(why);
        }
        let _receiving = self.inner.receiving.clone();
        let mark = chunks.next().await.ok_or("the snapshot ends too early")?;
        self.remove_mark(from, kind, mark).await?;
        let level = self.inner.feature_level_max;
        let received = receive(&*self.inner.state.store, &self.inner.identity, level, chunks).await;
        if let Err(why) = &received
            && self.inner.copies.failures.is_due(from, why)
        {
            tracing::warn!(replica = from, why, "the copy of the state from the leader was not taken");
        }
        let (leader, received) = received?;
        check_sender(from, &leader)?;
        let received_level = received.cluster.meta().feature_level;
        if received.cluster.is_founded() && received_level < FEATURE_LEVEL_MIN {
            let why = describe_old_input("the leader's state", received_level);
            self.inner.fault.set(&why);
            return Err(why);
        }
        if received_level > level {
            let why = format!("the cluster is beyond feature level {level}, the newest that this program supports");
            self.inner.fault.set(why.clone());
            return Err(why);
        }
        let meta = snapshot_meta(&received.applied)?;
        let snapshot = Snapshot { meta, snapshot: SnapshotData::Received(Box::new(received)) };
        let answer =
            self.inner.raft.install_full_snapshot(leader, snapshot).await.map_err(|error| error.to_string())?;
        Ok(encode_snapshot_reply(&answer.vote))
    }

    /// The body of a frame. Fails if `from` did not skip the same log entries as this replica. An empty replica adopts
    /// the mark of the leader.
    async fn remove_mark(&self, from: u64, kind: RaftKind, frame: Bytes) -> Result<Bytes, String> {
        let own = &self.inner.skip_mark;
        let is_from_leader = matches!(kind, RaftKind::Append | RaftKind::Snapshot);
        let joins = self.log_end().is_none() && is_from_leader;
        match own.remove_from(&frame) {
            Ok(body) => Ok(body),
            Err(mark) if joins => {
                own.adopt(mark, self.inner.log.appender()).await.map_err(|error| error.to_string())?;
                own.remove_from(&frame).map_err(|mark| own.refusal(from, mark))
            }
            Err(mark) => {
                let why = own.refusal(from, mark);
                // The others continue with the old state, so this replica would wait for ever.
                if is_from_leader && own.is_lifted_without(mark) {
                    self.inner.fault.set(&why);
                }
                Err(why)
            }
        }
    }

    /// openraft refuses a vote during its own lease, which is far too long. The pre-vote protects a working leader instead.
    ///
    /// It ignores the lease only if the request names the vote that it has at that moment. A refusal changes nothing, and
    /// has this vote. So a refused request is repeated until it has named the right one.
    async fn answer_vote(&self, mut request: VoteRequest<Types>) -> Result<VoteResponse<Types>, String> {
        loop {
            let answer = self.inner.raft.vote(request.clone()).await.map_err(|error| error.to_string())?;
            if answer.vote_granted || request.leadership_transfer_from == Some(answer.vote) {
                return Ok(answer);
            }
            request.leadership_transfer_from = Some(answer.vote);
        }
    }

    async fn answer_read_index(&self) -> ReadIndexReply {
        if self.inner.leadership.borrow().role != Role::Leader {
            return ReadIndexReply { not_leader: true, ..ReadIndexReply::default() };
        }
        match self.inner.follower_reads.get(self.confirm_committed()).await {
            Ok(index) => ReadIndexReply { index, ..ReadIndexReply::default() },
            Err(refused) => ReadIndexReply { refused, ..ReadIndexReply::default() },
        }
    }

    /// An empty store never votes, because it may have lost an earlier vote.
    fn check_may_vote(&self, from: u64, candidate: &Vote) -> Result<(), String> {
        check_sender(from, candidate)?;
        match self.log_end() {
            Some(_) => Ok(()),
            None => Err("an empty store does not vote".into()),
        }
    }
}

/// Fails if the vote is not that of the sender.
fn check_sender(from: u64, vote: &Vote) -> Result<(), String> {
    if vote.leader_id.voted_for == from {
        return Ok(());
    }
    Err(format!("replica {from} sent the vote of replica {}", vote.leader_id.voted_for))
}
