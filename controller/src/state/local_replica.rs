//! The replica of this controller, and how requests and duties read its state.

use std::sync::PoisonError;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use muster_model::cluster::Cluster;
use muster_proto::wire::FencingToken;
use muster_raft_store::{Applied, Durations, Identity, Leadership, MemberError, Replica, Role};
use tokio::sync::watch;
use tokio::time::Instant;

/// See the module.
pub(crate) struct LocalReplica {
    pub(crate) identity: Identity,
    pub(crate) replica: Replica,
    /// How long each reader held the state. Apply waits that long.
    pub(crate) reads: Durations,
    /// The same for [`LocalReplica::take`] only.
    pub(crate) listings: Durations,
    /// The most records that a listing took under one lock.
    pub(crate) records_held_max: AtomicUsize,
}

/// Records that a listing takes under one lock. That takes well under a tenth of a millisecond, so the thread of listings, which has
/// a low priority, is seldom preempted while it holds the lock.
pub(crate) const PART_RECORDS: usize = 256;

impl LocalReplica {
    pub(crate) fn new(identity: Identity, replica: Replica) -> Self {
        let (reads, listings) = (Durations::default(), Durations::default());
        Self { identity, replica, reads, listings, records_held_max: AtomicUsize::new(0) }
    }

    /// Reads the state under a short lock. Copy what you need, and build the answer after this returns.
    pub(crate) fn read<T>(&self, look: impl FnOnce(&Cluster) -> T) -> T {
        self.hold(look).0
    }

    /// Reads one part of a listing: at most [`PART_RECORDS`] records.
    pub(crate) fn take<T>(&self, look: impl FnOnce(&Cluster) -> Vec<T>) -> Vec<T> {
        let (taken, held) = self.hold(look);
        self.listings.add(held);
        self.records_held_max.fetch_max(taken.len(), Ordering::Relaxed);
        taken
    }

    fn hold<T>(&self, look: impl FnOnce(&Cluster) -> T) -> (T, Duration) {
        let state = self.replica.state();
        let cluster = state.read().unwrap_or_else(PoisonError::into_inner);
        let started = Instant::now();
        let seen = look(&cluster);
        drop(cluster);
        let held = started.elapsed();
        self.reads.add(held);
        (seen, held)
    }

    /// Whether this replica leads in `term` as far as it knows. The quorum may be late.
    pub(crate) fn leads_in(&self, term: u64) -> bool {
        let now = self.leadership();
        now.role == Role::Leader && now.term == term
    }

    /// Hands leadership over to `replica`. Succeeds only if `replica` then leads.
    pub(crate) async fn hand_over_to(&self, replica: u64) -> Result<(), MemberError> {
        let handed = self.replica.transfer_leader(replica).await.and_then(|()| {
            match self.leadership().leader.map(|leader| leader.replica) {
                Some(leader) if leader != replica => {
                    Err(MemberError::Unavailable(format!("replica {leader} was elected in its place")))
                }
                _ => Ok(()),
            }
        });
        match &handed {
            Ok(()) => tracing::info!(replica, "leadership was handed over"),
            Err(why) => tracing::warn!(replica, %why, "leadership was not handed over"),
        }
        handed
    }

    /// Who leads, as far as this replica knows.
    pub(crate) fn leadership(&self) -> Leadership {
        self.replica.leadership().borrow().clone()
    }

    /// Changes of the leader.
    pub(crate) fn leadership_changes(&self) -> watch::Receiver<Leadership> {
        self.replica.leadership()
    }

    /// Index up to which this replica has applied.
    pub(crate) fn applied(&self) -> u64 {
        self.replica.applied().borrow().index
    }

    /// The fencing token that every order and acknowledgement to a node carries.
    pub(crate) fn fencing_token(&self, term: u64) -> FencingToken {
        FencingToken {
            cluster_id: self.identity.cluster_id.to_vec().into(),
            generation: self.identity.generation,
            term,
            log_index: index_for_nodes(&self.replica.applied().borrow(), term),
        }
    }
}

/// Returns 0, which means "unknown", once a deposed leader has applied an entry of its successor. With the old term, that
/// index would name an entry that no log has, and the successor would take itself to be behind the node.
fn index_for_nodes(applied: &Applied, term: u64) -> u64 {
    if applied.term <= term { applied.index } else { 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deposed_leader_tells_nodes_no_index_of_its_successor() {
        let applied = Applied { index: 29, term: 6 };
        assert_eq!([5, 6, 7].map(|term| index_for_nodes(&applied, term)), [0, 29, 29]);
    }
}
