//! The nodes whose reports the leader waits for, before it ends a job at its limit or charges it
//! (docs/internals/failures.md#silence-is-no-result).
//!
//! A job may have ended or died while its node had no leader. Until the node has said so, the job would be charged, and
//! could be taken for one that has exceeded its limit.
//!
//! `SlurmdTimeout` bounds the wait for a silent node. A node whose daemon keeps crashing is heard often enough to stay in
//! service, so the wait for it has a bound of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_model::cluster::Cluster;
use tokio::time::Instant;

use super::late_nodes::{RECENT_SILENCE, RecentlySilent, has_settled_session};
use super::term::Term;

/// With `SlurmdTimeout=0` a node may stay silent for ever. So only a new leader waits with time limits, and at most so long.
const LIMITS_WAIT_MAX: Duration = Duration::from_secs(15);
/// Charges wait at most so long after an election or a standstill. This is the default of `PriorityCalcPeriod`.
const CHARGES_WAIT_MAX: Duration = Duration::from_secs(300);
/// The leader waits so long for the reports of a node that it hears. A longer silence is an outage.
const REPORTS_WAIT_MAX: Duration = Duration::from_secs(60);
/// A node that returns from a shorter silence has at least this time left, because it may have news.
const RETURN_WAIT: Duration = Duration::from_secs(5);

pub(super) struct AwaitedNodes {
    /// The nodes with jobs that have not reported since `since`.
    missing: BTreeSet<u32>,
    /// When this leadership began, or the last standstill ended.
    since: Instant,
    recently_silent: RecentlySilent,
    waits: ReportWaits,
    /// A job at its limit has waited for a node since the last call of `may_charge`.
    is_job_waiting: bool,
    has_charged: bool,
}

impl AwaitedNodes {
    pub(super) fn at_start(term: &Term) -> Self {
        let missing = term.member.local.read(nodes_with_jobs);
        let recently_silent = RecentlySilent::default();
        let (since, waits) = (Instant::now(), ReportWaits::default());
        Self { missing, since, recently_silent, waits, is_job_waiting: false, has_charged: false }
    }

    /// Call this at the beginning of each round.
    pub(super) fn count_waits(&mut self, term: &Term) {
        let heartbeats = &term.member.heartbeats;
        let standstill = heartbeats.standstill();
        let mut awaited = Vec::new();
        term.member.local.read(|cluster| {
            for node in cluster.nodes.iter().filter(|node| !node.allocations.is_empty()) {
                let index = node.index();
                let is_in_outage = node.row.not_responding || standstill.contains(&index);
                if !is_in_outage
                    && self.recently_silent.includes(term, index)
                    && let Some((true, silence)) = heartbeats.silence(index)
                {
                    awaited.push((index, silence));
                }
            }
        });
        self.waits.advance(&awaited);
    }

    /// Whether this leader still catches up with the time before its election.
    pub(super) fn follows_election(&self) -> bool {
        !self.has_charged
    }

    pub(super) fn note_charge(&mut self) {
        self.has_charged = true;
    }

    /// Whether a job that was due at `due_ms` has to wait for this node.
    pub(super) fn is_silent(&mut self, term: &Term, cluster: &Cluster, node: u32, due_ms: u64, now_ms: u64) -> bool {
        if term.controller.settings.is_inside {
            // The outer job may have been suspended, with or without this leader. Its nodes then report the lost time.
            if self.waits.continued_at.is_some_and(|at| at.elapsed() < RECENT_SILENCE) {
                return true;
            }
        } else if cluster.slurmd_timeout_ms().is_none() {
            return self.since.elapsed() < LIMITS_WAIT_MAX && self.missing.contains(&node);
        }
        // An outage may have begun just before the limit, and no heartbeat is missing yet.
        let overdue = Duration::from_millis(now_ms.saturating_sub(due_ms));
        let is_unheard = term.member.heartbeats.silence(node).is_none_or(|(_, silence)| silence > overdue);
        let is_awaited = self.recently_silent.includes(term, node) && !self.waits.is_over(node);
        let is_silent = is_awaited || is_unheard;
        self.is_job_waiting |= is_silent;
        is_silent
    }

    /// Call this once in each round. The wait is over one round after the last node has come, so that its jobs end first.
    pub(super) fn may_charge(&mut self, term: &Term) -> bool {
        let was_waiting = std::mem::take(&mut self.is_job_waiting) || !self.missing.is_empty();
        if !term.member.heartbeats.standstill().is_empty() {
            self.missing = term.member.local.read(nodes_with_jobs);
            self.since = Instant::now();
            // Without jobs nothing is charged, and the reports count the time in which the nodes are down.
            return self.missing.is_empty();
        }
        if self.since.elapsed() >= CHARGES_WAIT_MAX {
            return true;
        }
        term.member.local.read(|cluster| self.missing.retain(|index| owes_reports(term, cluster, &self.waits, *index)));
        !was_waiting
    }
}

/// For how long each node has been heard without having had the time to send its reports.
#[derive(Default)]
struct ReportWaits {
    waited: BTreeMap<u32, Duration>,
    advanced_at: Option<Instant>,
    /// When this leader has last continued after standing still.
    continued_at: Option<Instant>,
}

impl ReportWaits {
    /// `awaited` has the index and the present silence of each such node. The time of all others starts again.
    fn advance(&mut self, awaited: &[(u32, Duration)]) {
        let passed = self.advanced_at.replace(Instant::now()).map_or(Duration::ZERO, |at| at.elapsed());
        let before = std::mem::take(&mut self.waited);
        // This leader has stood still, or had no quorum to take reports.
        if passed >= RECENT_SILENCE {
            self.continued_at = self.advanced_at;
            return;
        }
        for (node, silence) in awaited {
            let waited = before.get(node).copied().unwrap_or_default();
            if *silence < RECENT_SILENCE {
                self.waited.insert(*node, waited + passed);
            } else if *silence < REPORTS_WAIT_MAX {
                self.waited.insert(*node, waited.min(REPORTS_WAIT_MAX.saturating_sub(RETURN_WAIT)));
            }
        }
    }

    fn is_over(&self, node: u32) -> bool {
        self.waited.get(&node).is_some_and(|waited| *waited >= REPORTS_WAIT_MAX)
    }
}

fn nodes_with_jobs(cluster: &Cluster) -> BTreeSet<u32> {
    let busy = cluster.nodes.iter().filter(|node| node.is_awake() && cluster.has_unlost_work(node));
    busy.map(|node| node.index()).collect()
}

fn owes_reports(term: &Term, cluster: &Cluster, waits: &ReportWaits, index: u32) -> bool {
    let Some(node) = cluster.nodes.get(index).filter(|node| cluster.has_unlost_work(node)) else { return false };
    let has_had_time = has_settled_session(term, index) || waits.is_over(index);
    node.row.unreported || node.row.not_responding || !has_had_time
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODE: u32 = 3;

    /// One round each second. `silence_s` gives the node's silence in each; `None`: it is not awaited.
    async fn is_over_after(waits: &mut ReportWaits, seconds: u64, silence_s: fn(u64) -> Option<u64>) -> bool {
        for second in 0..seconds {
            tokio::time::advance(Duration::from_secs(1)).await;
            waits.advance(silence_s(second).map(|silence| (NODE, Duration::from_secs(silence))).as_slice());
        }
        waits.is_over(NODE)
    }

    async fn over() -> ReportWaits {
        let mut waits = ReportWaits::default();
        assert!(!is_over_after(&mut waits, 60, |second| Some(second % 8)).await);
        assert!(is_over_after(&mut waits, 1, |_| Some(0)).await);
        waits
    }

    #[tokio::test(start_paused = true)]
    async fn the_minute_counts_only_while_the_node_is_heard() {
        let mut waits = ReportWaits::default();
        assert!(!is_over_after(&mut waits, 5 * 40 + 10, |second| Some(second % 40)).await);
        assert!(is_over_after(&mut waits, 1, |_| Some(0)).await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_returns_from_a_silence_has_a_moment_for_its_reports() {
        let mut waits = over().await;
        assert!(!is_over_after(&mut waits, 30, Some).await);
        assert!(!is_over_after(&mut waits, 4, Some).await);
        assert!(is_over_after(&mut waits, 1, Some).await);
    }

    #[tokio::test(start_paused = true)]
    async fn the_minute_starts_again_after_an_outage_and_after_the_reports() {
        let mut stalled = over().await;
        tokio::time::advance(RECENT_SILENCE).await;
        assert!(!is_over_after(&mut stalled, 60, |_| Some(0)).await);

        let mut silent = over().await;
        is_over_after(&mut silent, 61, Some).await;
        assert!(!is_over_after(&mut silent, 59, |_| Some(0)).await);

        let mut reported = over().await;
        is_over_after(&mut reported, 1, |_| None).await;
        assert!(!is_over_after(&mut reported, 59, |_| Some(0)).await);
    }
}
