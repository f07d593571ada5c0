//! Health reports of the other replicas.
//!
//! Each replica asks every other one. That also keeps an authenticated connection between any two of them: a replica whose munged is
//! dead cannot open or accept a new one, and its vote must still reach the next leader.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use muster_proto::wire::{HealthReport, Problem};
use muster_raft_store::Peer;
use tokio::time::Instant;

use super::transport::PeerTransport;

/// Older reports do not count.
const FRESH: Duration = Duration::from_secs(5);

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct PeerHealth(Mutex<Reports>);

/// By replica id.
#[derive(Debug, Default)]
struct Reports {
    /// The last report, with its time.
    last: BTreeMap<u64, (Instant, HealthReport)>,
    /// Whether the last question was answered.
    answered: BTreeMap<u64, bool>,
}

impl PeerHealth {
    /// The last report of `replica`. `None`: there is no recent one.
    pub(crate) fn problems(&self, replica: u64) -> Option<Vec<Problem>> {
        let reports = self.reports();
        let (at, report) = reports.last.get(&replica)?;
        (at.elapsed() <= FRESH).then(|| report.problems.clone())
    }

    /// Whether a leader has recently reported that `replica` has lost entries, and had acknowledged one after `last_index`.
    pub(crate) fn reports_loss(&self, replica: u64, last_index: u64) -> bool {
        let is_lost = |report: &HealthReport| report.distrusted.get(&replica).is_some_and(|index| *index > last_index);
        self.reports().last.values().any(|(at, report)| at.elapsed() <= FRESH && is_lost(report))
    }

    /// For each replica that was asked, whether it has answered the last question.
    pub(crate) fn answered(&self) -> BTreeMap<u64, bool> {
        self.reports().answered.clone()
    }

    /// The nodes that other replicas have recently sent to the leader, as (replica, node, how long ago).
    pub(crate) fn redirected_nodes(&self) -> Vec<(u64, u32, Duration)> {
        let mut redirected = Vec::new();
        for (replica, (at, report)) in self.reports().last.iter().filter(|(_, (at, _))| at.elapsed() <= FRESH) {
            for (node, ago_ms) in &report.redirected_ms {
                redirected.push((*replica, *node, at.elapsed().saturating_add(Duration::from_millis(*ago_ms))));
            }
        }
        redirected
    }

    /// Asks `peers`, keeps their answers, and drops the reports of all other replicas. Returns how far their clocks are
    /// ahead of this host's, in milliseconds.
    pub(crate) async fn refresh(&self, transport: &PeerTransport, peers: &[Peer]) -> Vec<i64> {
        let answers = join_all(peers.iter().map(|peer| transport.health(peer))).await;
        let clocks = answers.iter().flatten().filter_map(|(_, ahead_ms)| *ahead_ms).collect();
        let mut reports = self.reports();
        reports.last.retain(|replica, _| peers.iter().any(|peer| peer.replica == *replica));
        reports.answered.clear();
        for (peer, answer) in peers.iter().zip(answers) {
            reports.answered.insert(peer.replica, answer.is_some());
            if let Some((report, _)) = answer {
                reports.last.insert(peer.replica, (Instant::now(), report));
            }
        }
        clocks
    }

    fn reports(&self) -> MutexGuard<'_, Reports> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_replica_that_has_the_entry_does_not_take_the_loss_of_its_clone_for_its_own() {
        let health = PeerHealth::default();
        let report = HealthReport { distrusted: [(2, 100)].into(), ..HealthReport::default() };
        health.reports().last.insert(1, (Instant::now(), report));
        assert!(health.reports_loss(2, 99));
        assert!(!health.reports_loss(2, 100));
        assert!(!health.reports_loss(3, 99));
    }
}
