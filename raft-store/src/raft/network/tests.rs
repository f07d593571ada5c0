//! A link to a peer whose answers the test chooses.

use std::collections::VecDeque;
use std::sync::Mutex;

use openraft::entry::RaftEntry;

use super::super::{Entry, convert::encode_append_reply, convert::log_id};
use super::*;
use crate::encoding::Position;

type Reply = AppendResult<Types>;

/// A reply has no position on the wire, so any one does.
const SUCCESS: Reply = Ok(None);

fn conflict() -> Reply {
    Err(AppendError::Conflict { log_id: at(0, 0), hint: None })
}

#[derive(Clone, Default)]
struct Scripted {
    replies: Arc<Mutex<VecDeque<Reply>>>,
}

impl PeerExchange for Scripted {
    fn call(&self, _: RaftKind, _: Bytes, _: Duration) -> BoxFuture<'static, Result<Bytes, transport::Unreachable>> {
        let reply = self.replies.lock().unwrap().pop_front().expect("the test has set a reply");
        std::future::ready(Ok(encode_append_reply(&reply))).boxed()
    }
}

impl Transport for Scripted {
    fn exchange(
        &self,
        _: &Peer,
        _: Duration,
    ) -> BoxFuture<'static, Result<Arc<dyn PeerExchange>, transport::Unreachable>> {
        let exchange: Arc<dyn PeerExchange> = Arc::new(self.clone());
        std::future::ready(Ok(exchange)).boxed()
    }

    fn call(
        &self,
        _: &Peer,
        _: RaftKind,
        _: Bytes,
        _: Duration,
    ) -> BoxFuture<'static, Result<Bytes, transport::Unreachable>> {
        unreachable!("only appends are asked")
    }

    fn stream(
        &self,
        _: &Peer,
        _: RaftKind,
        _: BoxStream<'static, Bytes>,
    ) -> BoxFuture<'static, Result<Bytes, transport::Unreachable>> {
        unreachable!("only appends are asked")
    }
}

fn at(term: u64, index: u64) -> LogId {
    log_id(Position { term, index })
}

fn append(vote: Vote, previous: LogId, entries: u64) -> AppendEntriesRequest<Types> {
    let entries = (1..=entries).map(|more| Entry::new_blank(at(previous.leader_id.term, previous.index + more)));
    AppendEntriesRequest { vote, prev_log_id: Some(previous), entries: entries.collect(), leader_commit: None }
}

/// A leader's link to replica 2, and replica 2.
fn link() -> (Link, Scripted) {
    let peer = Scripted::default();
    let identity = Identity { cluster_id: [0; 16], generation: 1, replica: 1, store_id: [1; 16], name: "a".into() };
    let network = Network {
        transport: Arc::new(peer.clone()),
        identity,
        append_timeout: Duration::from_secs(1),
        copy_silence_max: Duration::from_secs(1),
        copies: Arc::default(),
        store_blocks: false,
        fault: Fault::new(),
        acknowledgements: Arc::default(),
        patience: Arc::new(Patience::new(Duration::from_secs(1))),
        is_deserted: Arc::default(),
    };
    let to = Peer { replica: 2, address: "b:1".into() };
    (Link { to, network, unanswered: AtomicU32::new(0), copy_pause: Duration::ZERO }, peer)
}

/// What openraft learns from `reply`: the last matching index, "conflict", a higher vote, or "unreachable".
async fn result(link: &mut Link, peer: &Scripted, request: AppendEntriesRequest<Types>, reply: Reply) -> String {
    peer.replies.lock().unwrap().push_back(reply);
    let requests = Box::pin(futures::stream::iter([request]));
    let option = RPCOption::new(Duration::from_millis(50));
    let mut answers = link.stream_append(requests, option).await.expect("the exchange is open");
    match answers.next().await.expect("an answer") {
        Ok(Ok(matched)) => format!("{}", matched.map_or(0, |id| id.index)),
        Ok(Err(refused)) => refused.to_string().split('(').next().unwrap_or_default().to_lowercase(),
        Err(_) => "unreachable".to_owned(),
    }
}

#[tokio::test(start_paused = true)]
async fn a_peer_that_lost_acknowledged_entries_is_unreachable_for_this_leadership() {
    let ((mut link, peer), vote) = (link(), Vote::new_committed(3, 1));
    // A conflict after an election: the peer never acknowledged this entry to this leader.
    assert_eq!(result(&mut link, &peer, append(vote, at(2, 9), 0), conflict()).await, "conflict");
    assert_eq!(result(&mut link, &peer, append(vote, at(2, 5), 4), SUCCESS).await, "9");
    assert_eq!(result(&mut link, &peer, append(vote, at(2, 20), 0), conflict()).await, "conflict");
    assert_eq!(link.network.acknowledgements.distrusted(3), []);
    // It had acknowledged entry 9.
    assert_eq!(result(&mut link, &peer, append(vote, at(2, 9), 0), conflict()).await, "unreachable");
    assert!(matches!(link.network.acknowledgements.distrusted(3)[..], [(2, _)]));
    assert_eq!(result(&mut link, &peer, append(vote, at(2, 5), 4), SUCCESS).await, "unreachable");
    // A higher vote counts from any peer.
    let higher = Err(AppendError::HigherVote(Vote::new_committed(4, 3)));
    assert!(result(&mut link, &peer, append(vote, at(2, 9), 0), higher).await.starts_with("higher"));
    // It has not acknowledged anything to the next leader yet.
    let later = Vote::new_committed(5, 1);
    assert_eq!(result(&mut link, &peer, append(later, at(2, 9), 0), conflict()).await, "conflict");
    assert_eq!(result(&mut link, &peer, append(later, at(2, 5), 4), SUCCESS).await, "9");
}

#[tokio::test(start_paused = true)]
async fn a_replica_with_a_new_identity_is_not_distrusted_for_the_one_before_it() {
    let ((mut link, peer), vote) = (link(), Vote::new_committed(3, 1));
    assert_eq!(result(&mut link, &peer, append(vote, at(2, 5), 4), SUCCESS).await, "9");
    link.to.replica = 4;
    assert_eq!(result(&mut link, &peer, append(vote, at(2, 9), 0), conflict()).await, "conflict");
    assert_eq!(link.network.acknowledgements.distrusted(3), []);
}

#[tokio::test(start_paused = true)]
async fn only_a_busy_leader_leaves_out_a_notice_and_never_the_last_one() {
    let entry = || append(Vote::new_committed(3, 1), at(3, 5), 1);
    let notice = || AppendEntriesRequest { leader_commit: Some(at(3, 5)), entries: Vec::new(), ..entry() };
    let sent = async |earlier: u32, last: Vec<_>| {
        let all = futures::stream::iter((0..earlier).map(|_| entry()).chain(last)).chain(futures::stream::pending());
        let sent = notices::thinned(all).take_until(tokio::time::sleep(Duration::from_secs(1)));
        sent.skip(earlier as usize).map(|append| append.entries.len()).collect::<Vec<_>>().await
    };
    assert_eq!(sent(1, vec![notice(), entry()]).await, [0, 1]);
    assert_eq!(sent(notices::BUSY_AFTER, vec![notice(), entry(), notice()]).await, [1, 0]);
}
