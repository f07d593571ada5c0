//! Finds the nodes that have missed a heartbeat, at the moment of a decision.
//!
//! Heartbeats are out of step, so the nodes of one outage become overdue one after the other. When the first has missed
//! three, the last has missed one.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_model::cluster::{Cluster, Node};
use tokio::time::Instant;

use super::term::Term;
use crate::node_sessions::heartbeat_ms;

/// Two heartbeats at most, and a lease has at least four. It is also enough for a node that returns to send its reports.
pub(super) const RECENT_SILENCE: Duration = Duration::from_secs(10);

/// The nodes whose jobs may have ended or been frozen without this leader's knowledge, with the time when each was last silent.
#[derive(Default)]
pub(super) struct RecentlySilent(BTreeMap<u32, Instant>);

impl RecentlySilent {
    pub(super) fn includes(&mut self, term: &Term, node: u32) -> bool {
        let is_late = term.member.heartbeats.silence(node).is_none_or(|(_, silence)| silence >= RECENT_SILENCE);
        if is_late {
            self.0.insert(node, Instant::now());
        }
        self.0.get(&node).is_some_and(|at| at.elapsed() < RECENT_SILENCE) || !has_settled_session(term, node)
    }
}

/// Whether the node has had the time to repeat its reports in its present session. They wait for its spool, so its
/// heartbeats may come first.
pub(super) fn has_settled_session(term: &Term, node: u32) -> bool {
    term.member.sessions.link(node).is_some_and(|link| link.opened_at.elapsed() >= RECENT_SILENCE)
}

/// The nodes that were lost in the last moments, with the time when each was last seen so.
#[derive(Default)]
pub(super) struct RecentlyLost {
    seen_at: BTreeMap<u32, Instant>,
    /// Whether more than `MaxFences` were lost, and some of them have just returned. The others may follow.
    pub(super) is_storm_ending: bool,
}

impl RecentlyLost {
    pub(super) fn look(&mut self, cluster: &Cluster, now_ms: u64) {
        let is_lost = |node: &Node| node.row.not_responding && cluster.expects_heartbeats(node, now_ms);
        let lost: Vec<u32> = cluster.nodes.iter().filter(|node| is_lost(node)).map(|node| node.index()).collect();
        self.seen_at.retain(|_, at| at.elapsed() < RECENT_SILENCE);
        self.seen_at.extend(lost.iter().map(|index| (*index, Instant::now())));
        let max_fences = cluster.fence_conf().map_or(0, |conf| conf.max_fences as usize);
        // These have returned to an earlier leader.
        let unseen = cluster.nodes.iter().filter(|node| !self.seen_at.contains_key(&node.index()));
        let returned = unseen.filter(|node| has_just_returned(node, now_ms)).count();
        self.is_storm_ending = self.seen_at.len() + returned > max_fences.max(lost.len());
    }
}

fn has_just_returned(node: &Node, now_ms: u64) -> bool {
    let until_ms = node.row.silence.map_or(0, |silence| silence.until_ms);
    until_ms != 0 && Duration::from_millis(now_ms.saturating_sub(until_ms)) < RECENT_SILENCE
}

/// The silence with which a node has missed a heartbeat. `None`: there is no configuration.
pub(super) fn late_after(term: &Term, cluster: &Cluster) -> Option<Duration> {
    let beat_ms = heartbeat_ms(term.controller.settings.timers.heartbeat, &cluster.config()?.conf);
    Some(Duration::from_millis(beat_ms.into()) * 3 / 2)
}

/// The nodes that have fallen silent recently, in any state.
pub(super) fn late_nodes<'a>(term: &Term, cluster: &'a Cluster, now_ms: u64) -> Vec<&'a Node> {
    let Some(late) = late_after(term, cluster) else { return Vec::new() };
    let expected = cluster.nodes.iter().filter(|node| cluster.expects_heartbeats(node, now_ms));
    let silent = term.member.heartbeats.silent_among(expected.map(|node| node.index()), late);
    silent.into_iter().filter_map(|index| cluster.nodes.get(index)).map(AsRef::as_ref).collect()
}

/// Lets the other nodes of their jobs know, so that a step does not give up an srun which is only cut off.
pub(super) fn note_partly_silent_jobs(term: &Term) {
    let now_ms = term.member.now_ms();
    let sluids = term.member.local.read(|cluster| {
        let nodes = late_nodes(term, cluster, now_ms).into_iter().filter(|node| cluster.has_unlost_work(node));
        nodes.flat_map(|node| node.allocations.keys().copied()).collect()
    });
    term.member.heartbeats.set_partly_silent(sluids);
}
