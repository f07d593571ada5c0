//! The nodes whose reports the leader waits for, before it ends a job at its limit or charges it (docs/adr/0097).
//!
//! A job may have ended or died while its node had no leader. Until the node has said so, the job would be charged, and
//! could be taken for one that has exceeded its limit.

use std::collections::BTreeSet;
use std::time::Duration;

use muster_model::cluster::Cluster;
use tokio::time::Instant;

use super::late_nodes::{RecentlySilent, has_settled_session};
use super::term::Term;

/// With `SlurmdTimeout=0` a node may stay silent for ever. So only a new leader waits with time limits, and at most so long.
const LIMITS_WAIT_MAX: Duration = Duration::from_secs(15);
/// Charges wait at most so long after an election or a standstill. This is the default of `PriorityCalcPeriod`.
const CHARGES_WAIT_MAX: Duration = Duration::from_secs(300);

pub(super) struct AwaitedNodes {
    /// The nodes with jobs that have not reported since `since`.
    missing: BTreeSet<u32>,
    /// When this leadership began, or the last standstill ended.
    since: Instant,
    recently_silent: RecentlySilent,
    /// A job at its limit has waited for a node since the last call of `may_charge`.
    is_job_waiting: bool,
    has_charged: bool,
}

impl AwaitedNodes {
    pub(super) fn at_start(term: &Term) -> Self {
        let missing = term.member.local.read(nodes_with_jobs);
        let recently_silent = RecentlySilent::default();
        Self { missing, since: Instant::now(), recently_silent, is_job_waiting: false, has_charged: false }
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
        if cluster.slurmd_timeout_ms().is_none() {
            return self.since.elapsed() < LIMITS_WAIT_MAX && self.missing.contains(&node);
        }
        // An outage may have begun just before the limit, and no heartbeat is missing yet.
        let overdue = Duration::from_millis(now_ms.saturating_sub(due_ms));
        let is_unheard = term.member.heartbeats.silence(node).is_none_or(|(_, silence)| silence > overdue);
        let is_silent = self.recently_silent.includes(term, node) || is_unheard;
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
        term.member.local.read(|cluster| self.missing.retain(|index| owes_reports(term, cluster, *index)));
        !was_waiting
    }
}

fn nodes_with_jobs(cluster: &Cluster) -> BTreeSet<u32> {
    let busy = cluster.nodes.iter().filter(|node| node.is_awake() && cluster.has_unlost_work(node));
    busy.map(|node| node.index()).collect()
}

fn owes_reports(term: &Term, cluster: &Cluster, index: u32) -> bool {
    let Some(node) = cluster.nodes.get(index).filter(|node| cluster.has_unlost_work(node)) else { return false };
    node.row.unreported || node.row.not_responding || !has_settled_session(term, index)
}
