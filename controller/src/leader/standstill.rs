//! Stops `SlurmdTimeout` while many nodes are silent and the leader hears none
//! (docs/internals/failures.md#what-the-leader-cannot-hear).
//!
//! The fault is then more likely the leader's own, and the jobs could run nowhere else. That is not so for a node whose
//! jobs sleeping nodes or new cloud nodes could take, so its timeout goes on.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_proto::durable::NodeBase;
use tokio::time::Instant;

use super::late_nodes::{late_after, late_nodes};
use super::term::Term;

/// For how long the timeout of each node has stood still during its present silence.
#[derive(Default)]
pub(super) struct Standstill {
    stood: BTreeMap<u32, Duration>,
    /// The nodes for which it stands still now.
    nodes: BTreeSet<u32>,
    looked: Option<Instant>,
}

impl Standstill {
    /// Finds the nodes for which the timeout stands still now, and publishes them.
    pub(super) fn look(&mut self, term: &Term) {
        let heartbeats = &term.member.heartbeats;
        let nodes = if term.member.config().is_some_and(|it| it.conf.slurmd_timeout_s != 0) {
            find(term)
        } else {
            BTreeSet::new()
        };
        if self.nodes.is_empty() && !nodes.is_empty() {
            tracing::warn!(nodes = nodes.len(), "the leader hears no node: SlurmdTimeout stands still");
        }
        heartbeats.set_standstill(nodes.clone());
        self.advance(nodes, |node| heartbeats.silence(node).map_or(Duration::ZERO, |(_, silence)| silence));
    }

    /// The part of a node's silence that counts for its timeout.
    pub(super) fn counted(&self, node: u32, silence: Duration) -> Duration {
        if self.nodes.contains(&node) {
            return Duration::ZERO;
        }
        silence.saturating_sub(self.stood.get(&node).copied().unwrap_or_default())
    }

    fn advance(&mut self, nodes: BTreeSet<u32>, silence: impl Fn(u32) -> Duration) {
        let passed = self.looked.replace(Instant::now()).map_or(Duration::ZERO, |at| at.elapsed());
        // A node with a shorter silence has been heard since.
        self.stood.retain(|node, stood| silence(*node) >= *stood + passed);
        for node in &nodes {
            *self.stood.entry(*node).or_default() += passed;
        }
        self.nodes = nodes;
    }
}

fn find(term: &Term) -> BTreeSet<u32> {
    let now_ms = term.member.now_ms();
    term.member.local.read(|cluster| {
        if late_after(term, cluster).is_none_or(|late| term.member.heartbeats.has_heard_any(late)) {
            return BTreeSet::new();
        }
        let mut silent = late_nodes(term, cluster, now_ms);
        if silent.len() <= cluster.failures_by_chance_max() as usize {
            return BTreeSet::new();
        }
        silent.retain(|node| node.row.base() != NodeBase::Down || cluster.has_unlost_work(node));
        let replaceable = cluster.replaceable_by_sleepers(&silent);
        silent.retain(|node| !replaceable.contains(&node.index()) && !cluster.is_replaceable_in_cloud(node));
        silent.iter().map(|node| node.index()).collect()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_timeout_goes_on_where_it_stopped_and_begins_anew_when_the_node_is_heard() {
        let seconds = Duration::from_secs;
        let mut standstill = Standstill::default();
        let mut after = async |passed, nodes: &[u32], silence| {
            tokio::time::advance(seconds(passed)).await;
            standstill.advance(nodes.iter().copied().collect(), |_| seconds(silence));
            standstill.counted(1, seconds(silence)).as_secs()
        };
        assert_eq!(after(0, &[], 20).await, 20);
        assert_eq!(after(500, &[1], 520).await, 0);
        assert_eq!(after(5, &[2], 525).await, 25);
        assert_eq!(after(5, &[], 1).await, 1);
        assert_eq!(after(600, &[], 601).await, 601);
    }
}
