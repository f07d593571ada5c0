//! The pre-vote: a replica asks whether it would be elected, before it disturbs the others with a new term.
//!
//! Neither side waits for Raft or a disk, so a replica answers while it writes a vote.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use openraft::async_runtime::WatchReceiver;
use openraft::raft::{VoteRequest, VoteResponse};
use tokio::time::{Instant, sleep_until, timeout};

use super::Inner;
use crate::identity::Peer;
use crate::raft::{HEARTBEAT_ANSWER_MS_MAX, Types, Vote, decode_vote_reply, encode_vote_request};
use crate::transport::RaftKind;

/// The pause between two requests to a voter doubles from this one. Others give a leader up a moment later.
const PAUSE_FIRST: Duration = Duration::from_millis(10);
/// The longest such pause.
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// The voters. During a membership change there are two sets, and each needs a majority.
pub(super) struct Electorate {
    sets: Vec<BTreeSet<u64>>,
    voters: Vec<Peer>,
}

impl Electorate {
    pub(super) fn of(replica: &Inner) -> Electorate {
        let config = replica.raft.metrics().borrow_watched().membership_config.clone();
        let membership = config.membership();
        let peer = |replica: u64| Some(Peer { replica, address: membership.get_node(&replica)?.address.clone() });
        Electorate {
            sets: membership.get_joint_config().clone(),
            voters: membership.voter_ids().filter_map(peer).collect(),
        }
    }

    /// A replica whose removal is not committed yet may be the only one with the newest log.
    pub(super) fn may_stand(replica: &Inner) -> bool {
        let metrics = replica.raft.metrics();
        let metrics = metrics.borrow_watched();
        let configs = [&metrics.membership_config, &metrics.committed_membership_config];
        configs.iter().any(|config| config.voter_ids().any(|voter| voter == metrics.id))
    }

    pub(super) fn is_only(&self, replica: u64) -> bool {
        self.is_won_by(&BTreeSet::from([replica]))
    }

    fn is_won_by(&self, granted: &BTreeSet<u64>) -> bool {
        !self.sets.is_empty() && self.sets.iter().all(|set| set.intersection(granted).count() * 2 > set.len())
    }
}

/// Asks until a majority would vote for this replica. Returns false when it must not stand any more.
///
/// A new request does not cancel an older one, so a slow answer counts too.
pub(super) async fn canvass(replica: &Inner) -> bool {
    let own = replica.identity.replica;
    let (mut granted, mut answers) = (BTreeSet::from([own]), FuturesUnordered::new());
    let (mut next, mut pause) = (Instant::now(), PAUSE_FIRST);
    while replica.wait().is_none() {
        let electorate = Electorate::of(replica);
        if electorate.is_won_by(&granted) {
            return true;
        }
        tokio::select! {
            biased;
            Some((voter, grants)) = answers.next() => {
                let _changed = if grants { granted.insert(voter) } else { granted.remove(&voter) };
            }
            () = sleep_until(next) => {
                let others = electorate.voters.into_iter().filter(|voter| voter.replica != own);
                let answer = |voter: Peer| async move { (voter.replica, ask(replica, &voter).await == Some(true)) };
                answers.extend(others.map(answer));
                (next, pause) = (Instant::now() + pause, (pause * 2).min(PAUSE_MAX));
            }
        }
    }
    false
}

/// The term does not matter: a candidate that is behind learns the term in its election. Controllers that compare it
/// accept the highest one.
async fn ask(replica: &Inner, voter: &Peer) -> Option<bool> {
    let request = VoteRequest::new(Vote::new(u64::MAX, replica.identity.replica), replica.log.last_id());
    let (sent, limit) = (Instant::now(), Duration::from_millis(HEARTBEAT_ANSWER_MS_MAX));
    let answer = replica.transport.call(voter, RaftKind::PreVote, encode_vote_request(&request), limit);
    let reply = decode_vote_reply(timeout(limit, answer).await.ok()?.ok()?).ok()?;
    replica.patience.note_delay(sent.elapsed());
    Some(reply.vote_granted)
}

impl Inner {
    pub(super) fn answer_pre_vote(&self, from: u64, request: &VoteRequest<Types>) -> VoteResponse<Types> {
        let (last, moment) = (self.log.last_id(), self.moment());
        let outranks = (request.last_log_id, Reverse(from)) > (last, Reverse(self.identity.replica));
        let grants = request.last_log_id >= last && self.ballot().grants(from, outranks, moment);
        VoteResponse::new(self.log.vote().unwrap_or(Vote::new(0, self.identity.replica)), last, grants)
    }
}
