//! Statistics of this process, as `sdiag` and `/metrics` show them: requests by kind and by user, and what was refused.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use muster_proto::wire::RpcStat;
use muster_raft_store::Durations;

use crate::request::Kind;

/// Users that are counted. Further users are left out.
const USERS_MAX: usize = 10_000;
/// Changes of the leader that a controller remembers.
const LEADERS_MAX: usize = 32;

/// `kinds` and `users` count since the last `sdiag -r`, everything else since this process started.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    kinds: Mutex<BTreeMap<Kind, Count>>,
    users: Mutex<BTreeMap<u32, Count>>,
    /// By kind, never reset: a Prometheus counter may only grow.
    ever: Mutex<BTreeMap<Kind, Count>>,
    since_ms: AtomicU64,
    /// Requests that another controller has relayed, by its name.
    relayed: Mutex<BTreeMap<String, u64>>,
    /// Credentials that were refused.
    pub(crate) refused_credentials: AtomicU64,
    /// Those of them that were tokens for which there is no key.
    pub(crate) unknown_token_keys: AtomicU64,
    /// Messages that could not be decoded.
    pub(crate) garbage: AtomicU64,
    /// Requests refused because too many were in progress.
    pub(crate) refused_busy: AtomicU64,
    /// Listings that were built.
    pub(crate) listings_built: AtomicU64,
    /// Requests that were answered by a listing built for another request.
    pub(crate) listings_shared: AtomicU64,
    /// Requests refused because their user had spent the budget.
    pub(crate) refused_budget: AtomicU64,
    /// Frames on the Raft port from another cluster or generation, or from no replica.
    pub(crate) refused_frames: AtomicU64,
    /// Reports of nodes about an older epoch or attempt.
    pub(crate) stale_reports: AtomicU64,
    /// Sessions that nodes opened without a registration.
    pub(crate) resumed_sessions: AtomicU64,
    /// Watches that had to resume because their client read too slowly.
    pub(crate) slow_watches: AtomicU64,
    /// Records of the completion feed that the index had already. A failover causes a few.
    pub(crate) feed_conflicts: AtomicU64,
    /// Mails that were not sent.
    pub(crate) failed_mails: AtomicU64,
    /// How often this controller was elected.
    pub(crate) elections_won: AtomicU64,
    /// How often a new leader was seen.
    pub(crate) leader_changes: AtomicU64,
    /// The last of these changes, the newest first.
    leaders: Mutex<VecDeque<NewLeader>>,
    /// Scheduling cycles of this leader.
    pub(crate) scheduling_cycles: Durations,
    /// When the last of them ended, by the wall clock.
    pub(crate) last_cycle_ms: AtomicU64,
}

/// A leader that this controller has learnt of. Replicas are named by their ids.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NewLeader {
    pub(crate) time_ms: u64,
    pub(crate) term: u64,
    pub(crate) replica: u64,
    pub(crate) previous: Option<u64>,
}

/// Requests of one kind or one user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Count {
    pub(crate) count: u64,
    pub(crate) total_us: u64,
}

impl Count {
    fn add(&mut self, took: Duration) {
        self.count += 1;
        self.total_us += u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
    }

    fn stat(self, name: String, number: u32) -> RpcStat {
        RpcStat { name, number, count: self.count, total_us: self.total_us }
    }
}

/// Adds one to `counter`.
pub(crate) fn add_one(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}

impl Counters {
    pub(crate) fn add_relayed(&self, relay: &str) {
        *self.relayed.lock().expect("no holder of this lock panics").entry(relay.to_owned()).or_default() += 1;
    }

    pub(crate) fn relayed(&self) -> BTreeMap<String, u64> {
        self.relayed.lock().expect("no holder of this lock panics").clone()
    }

    pub(crate) fn add(&self, kind: Kind, uid: u32, took: Duration) {
        locked(&self.kinds).entry(kind).or_default().add(took);
        locked(&self.ever).entry(kind).or_default().add(took);
        let mut users = locked(&self.users);
        if users.len() < USERS_MAX || users.contains_key(&uid) {
            users.entry(uid).or_default().add(took);
        }
    }

    pub(crate) fn add_leader(&self, time_ms: u64, term: u64, replica: u64) {
        add_one(&self.leader_changes);
        let mut leaders = locked(&self.leaders);
        let previous = leaders.front().map(|it| it.replica);
        leaders.push_front(NewLeader { time_ms, term, replica, previous });
        leaders.truncate(LEADERS_MAX);
    }

    pub(crate) fn leaders(&self) -> VecDeque<NewLeader> {
        locked(&self.leaders).clone()
    }

    pub(crate) fn reset(&self, now_ms: u64) {
        locked(&self.kinds).clear();
        locked(&self.users).clear();
        self.since_ms.store(now_ms, Ordering::Relaxed);
    }

    /// Wall clock of the last reset, or of the start.
    pub(crate) fn since_ms(&self) -> u64 {
        self.since_ms.load(Ordering::Relaxed)
    }

    /// The most frequent first, as Slurm prints them.
    pub(crate) fn by_kind(&self) -> Vec<RpcStat> {
        let kinds = locked(&self.kinds);
        most_first(kinds.iter().map(|(kind, count)| count.stat(kind.name().to_owned(), kind.number())).collect())
    }

    /// By uid, the most frequent first. The caller fills in the user names.
    pub(crate) fn by_user(&self) -> Vec<RpcStat> {
        let users = locked(&self.users);
        most_first(users.iter().map(|(uid, count)| count.stat(String::new(), *uid)).collect())
    }

    /// Since the start, in the order of kinds.
    pub(crate) fn ever_by_kind(&self) -> Vec<(Kind, Count)> {
        locked(&self.ever).iter().map(|(kind, count)| (*kind, *count)).collect()
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("no holder of this lock panics")
}

fn most_first(mut stats: Vec<RpcStat>) -> Vec<RpcStat> {
    // A stable sort: equal counts stay in the order of their numbers.
    stats.sort_by_key(|stat| std::cmp::Reverse(stat.count));
    stats
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reset_empties_what_sdiag_shows_and_not_what_prometheus_counts() {
        let counters = Counters::default();
        counters.add(Kind::Ping, 1, Duration::from_micros(5));
        counters.add(Kind::Submit, 2, Duration::from_micros(5));
        counters.add(Kind::Submit, 2, Duration::from_micros(7));
        let kinds: Vec<_> = counters.by_kind().iter().map(|stat| (stat.number, stat.count, stat.total_us)).collect();
        assert_eq!(kinds, [(4003, 2, 12), (1008, 1, 5)]);
        counters.reset(9);
        assert!(counters.by_kind().is_empty() && counters.by_user().is_empty());
        assert_eq!(counters.ever_by_kind().len(), 2);
    }
}
