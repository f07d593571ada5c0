//! Replicas compare the digests of their states at the same index (guarantee P8). Each checks itself: a replica that
//! differs from a majority ends, and names the index and the digests. Without a majority, all replicas refuse
//! proposals.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use prost::Message;

use super::{Inner, Replica};
use crate::digests::{Comparison, compare};
use crate::encoding::{DigestReply, DigestRequest};
use crate::identity::Peer;
use crate::transport::RaftKind;

/// Pause between two comparisons, in milliseconds.
const COMPARE_EVERY_MS: u64 = 5_000;
/// Longest wait for the digest of a peer, in milliseconds.
const REPLY_MS_MAX: u64 = 500;
/// Requests to a peer that has not applied the index yet.
const REQUESTS_MAX: usize = 5;
/// The pause between them, in milliseconds.
const REQUEST_PAUSE_MS: u64 = 100;

/// A majority has just shown the other state, so this replica's store is not the only copy.
const WAY_BACK: &str = "The other controllers continue. To bring this one back, install the version that they run, \
    move its state directory (StateSaveLocation/CLUSTER/NAME) aside, remove /var/lib/muster/controller.state, and \
    start it. It then gets their state";

/// Why proposals are refused, if no majority has the same state.
#[derive(Default)]
pub(super) struct Disagreement(Mutex<Option<String>>);

impl Disagreement {
    pub(super) fn why(&self) -> Option<String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn set(&self, why: Option<String>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = why;
    }
}

/// Compares digests for as long as the replica runs.
pub(super) async fn compare_digests(replica: Arc<Inner>) {
    // The last index at which all voters answered.
    let mut compared = None;
    loop {
        tokio::time::sleep(Duration::from_millis(COMPARE_EVERY_MS)).await;
        let newest = replica.state.digests.newest();
        let Some((index, digest)) = newest.filter(|newest| Some(*newest) != compared) else { continue };
        let (voters, answers) = voters_digests(&replica, index, digest).await;
        match compare(index, digest, voters, &answers) {
            Comparison::Agreement => replica.disagreement.set(None),
            Comparison::Minority(why) => return replica.fault.set(format!("{why}. {WAY_BACK}")),
            Comparison::NoMajority(why) => {
                tracing::error!(why, "no majority has the same state: proposals are refused");
                replica.disagreement.set(Some(why));
            }
        }
        compared = (answers.len() == voters).then_some((index, digest));
    }
}

/// The number of voters, and the digests at `index` of those that answered.
async fn voters_digests(replica: &Inner, index: u64, own: u128) -> (usize, BTreeMap<u64, u128>) {
    let voters = replica.voters();
    let requests = voters.iter().map(|voter| async move {
        let is_own = voter.replica == replica.identity.replica;
        let digest = if is_own { Some(own) } else { request_digest(replica, voter, index).await };
        digest.map(|digest| (voter.replica, digest))
    });
    (voters.len(), join_all(requests).await.into_iter().flatten().collect())
}

async fn request_digest(replica: &Inner, peer: &Peer, index: u64) -> Option<u128> {
    let limit = Duration::from_millis(REPLY_MS_MAX);
    for _ in 0..REQUESTS_MAX {
        let body = DigestRequest { index }.encode_to_vec().into();
        let answer = replica.transport.call(peer, RaftKind::Digest, body, limit);
        let answer = tokio::time::timeout(limit, answer).await.ok()?.ok()?;
        if let Ok(digest) = DigestReply::decode(answer).ok()?.digest.try_into() {
            return Some(u128::from_be_bytes(digest));
        }
        tokio::time::sleep(Duration::from_millis(REQUEST_PAUSE_MS)).await;
    }
    None
}

impl Replica {
    pub(super) fn answer_digest(&self, request: &DigestRequest) -> DigestReply {
        let digest = self.inner.state.digests.at(request.index);
        DigestReply { digest: digest.map(|digest| digest.to_be_bytes().to_vec()).unwrap_or_default() }
    }
}
