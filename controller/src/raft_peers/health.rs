//! Health reports of the other replicas.
//!
//! Each replica asks every other one. That also keeps an authenticated connection between any two of them: a replica whose munged is
//! dead cannot open or accept a new one, and its vote must still reach the next leader.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use muster_proto::wire::Problem;
use muster_raft_store::Peer;
use tokio::time::Instant;

use super::transport::PeerTransport;

/// Older reports do not count.
const FRESH: Duration = Duration::from_secs(5);

/// By replica id, with the time of the report.
#[derive(Debug, Default)]
pub(crate) struct PeerHealth(Mutex<BTreeMap<u64, (Instant, Vec<Problem>)>>);

impl PeerHealth {
    /// The last report of `replica`. `None`: there is no recent one.
    pub(crate) fn problems(&self, replica: u64) -> Option<Vec<Problem>> {
        let reports = self.reports();
        let (at, problems) = reports.get(&replica)?;
        (at.elapsed() <= FRESH).then(|| problems.clone())
    }

    /// Asks `peers`, keeps their answers, and drops the reports of all other replicas. Returns how far their clocks are
    /// ahead of this host's, in milliseconds.
    pub(crate) async fn refresh(&self, transport: &PeerTransport, peers: &[Peer]) -> Vec<i64> {
        let answers = join_all(peers.iter().map(|peer| transport.health(peer))).await;
        let clocks = answers.iter().flatten().filter_map(|(_, ahead_ms)| *ahead_ms).collect();
        let answered = peers.iter().zip(answers).filter_map(|(peer, answer)| Some((peer.replica, answer?.0)));
        let mut reports = self.reports();
        reports.retain(|replica, _| peers.iter().any(|peer| peer.replica == *replica));
        reports.extend(answered.map(|(replica, problems)| (replica, (Instant::now(), problems))));
        clocks
    }

    fn reports(&self) -> MutexGuard<'_, BTreeMap<u64, (Instant, Vec<Problem>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
