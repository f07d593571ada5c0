//! Liveness: silent nodes are suspected, then lost. Nodes that are heard again return.
//!
//! If the site accepts time as proof (`ProofOfDeath`), this duty also declares that the work of a lost node has ended.
//!
//! The log does not say when nodes were last heard, so a new leader does not know. The silence of each node counts from the beginning of
//! the term, so that an election alone marks no node down. Nor does a time in which the leader could not have heard a node: because
//! nodes had to wait for their registration, or because this process stood still. [`Standstill`] stops the timeout too.

use std::time::Duration;

use muster_dialect::conf::Proof;
use muster_dialect::timing::{SUSPECT_PART, heartbeat_ms};
use muster_model::cluster::{Cluster, NOT_RESPONDING, Node};
use muster_proto::durable::{LoseNode, NodeBase, ProveNodeDead, ReturnNode, SuspectNode, command};
use tokio::time::Instant;

use super::late_nodes::note_partly_silent_jobs;
use super::standstill::Standstill;
use super::term::Term;
use crate::node_sessions::drain_refused;
use crate::propose::leader_command;

/// `SlurmdTimeout` if the configuration cannot be parsed here.
const SILENCE_DEFAULT_S: u32 = 300;
/// If a timer fires so late, messages of nodes may wait unread too.
const STOOD_STILL: Duration = Duration::from_secs(1);

pub(super) async fn run(term: Term) {
    term.member.heartbeats.start();
    if term.member.local.read(Cluster::proof_of_death) == Proof::Timeout {
        tracing::warn!("ProofOfDeath=timeout is UNSAFE: a job may run twice if its node is only disconnected");
    }
    let mut limit_s = timeout_s(&term);
    let mut awake_since = Instant::now();
    let mut next_node = 0;
    let mut standstill = Standstill::default();
    loop {
        let wake_at = Instant::now() + term.controller.settings.timers.look_again;
        tokio::time::sleep_until(wake_at).await;
        if wake_at.elapsed() > STOOD_STILL {
            awake_since = Instant::now();
        }
        let listened = awake_since.elapsed().min(term.member.greetings.calm_for());
        let before_s = std::mem::replace(&mut limit_s, timeout_s(&term));
        if heartbeat_ms(before_s) > heartbeat_ms(limit_s) {
            // A node learns its interval when it registers. Its silence under the old one says nothing.
            term.member.heartbeats.start();
        }
        term.member.sessions.end_slower_than(heartbeat_ms(limit_s));
        next_node = forget_deleted(&term, next_node);
        note_partly_silent_jobs(&term);
        standstill.look(&term);
        let limit = Duration::from_secs(limit_s.into());
        // All are proposed at once. One after the other, the last ones would be out of date.
        let mut proposed = Vec::new();
        for command in due(&term, limit, listened, &standstill).into_iter().chain(proven(&term)) {
            if let command::Body::LoseNode(lose) = &command {
                let suspicion = term.member.local.read(|cluster| cluster.loss_suspicion(lose));
                if !term.decide(suspicion).await.acts() {
                    continue;
                }
            }
            if let command::Body::ProveNodeDead(of) = &command {
                // The node must register again. It gets no more messages for its old epoch.
                term.member.sessions.end(of.node);
                tracing::warn!(
                    node = of.node,
                    epoch = of.epoch,
                    "the work of a lost node counts as ended, because enough time has passed"
                );
            }
            proposed.extend(term.member.proposer.enqueue(leader_command(command)).await);
        }
        for pending in proposed {
            // The result is not needed: the next round derives what is due again.
            let _ = pending.outcome().await;
        }
    }
}

/// Drops the heartbeats of deleted nodes, if nodes were created since the next index was `known`. Returns that of now.
fn forget_deleted(term: &Term, known: u32) -> u32 {
    let next = term.member.local.read(|cluster| cluster.meta().next_node);
    if next != known {
        let indexes: Vec<u32> = term.member.local.read(|cluster| cluster.nodes.iter().map(|it| it.index()).collect());
        term.member.heartbeats.retain(|node| node >= next || indexes.binary_search(&node).is_ok());
    }
    next
}

/// `SlurmdTimeout`
fn timeout_s(term: &Term) -> u32 {
    term.member.config().map_or(SILENCE_DEFAULT_S, |config| config.conf.slurmd_timeout_s)
}

/// The commands that are due. `listened`: for how long this leader could have heard any node.
fn due(term: &Term, limit: Duration, listened: Duration, standstill: &Standstill) -> Vec<command::Body> {
    let nodes: Vec<_> = term.member.local.read(|cluster| cluster.nodes.iter().cloned().collect());
    let now_ms = term.member.now_ms();
    let listened = listened.min(term.member.local.read(|cluster| since_pause(cluster, now_ms)));
    let mut due = Vec::new();
    for node in nodes.iter().filter(|node| is_judged(node)) {
        let Some((heard, silence)) = term.member.heartbeats.silence(node.index()) else { continue };
        let silence = silence_in_service(node, silence, now_ms);
        // First, because a node that is lost keeps the reason "Not responding".
        if !limit.is_zero() && silence.min(listened) >= limit / SUSPECT_PART {
            due.extend(term.member.heartbeats.refusal(node.index()).and_then(|why| drain_refused(node, &why)));
        }
        // A node that was set DOWN has to be lost too if it falls silent. Otherwise it would never be fenced.
        let is_lost = node.row.base() == NodeBase::Down
            && (silence < limit || !term.member.local.read(|cluster| cluster.has_unlost_work(node)));
        let counted = standstill.counted(node.index(), silence);
        let mut verdict = judge(node, Hearing { heard, silence, counted, listened, is_lost }, limit);
        let silent_ms = silence.as_millis() as u64;
        match &mut verdict {
            Some(command::Body::LoseNode(lose)) => lose.silent_ms = silent_ms,
            Some(command::Body::SuspectNode(mark)) => mark.silent_ms = silent_ms,
            _ => {}
        }
        due.extend(verdict);
    }
    due
}

/// After work on the network, the nodes get a whole `SlurmdTimeout` to come back.
pub(super) fn since_pause(cluster: &Cluster, now_ms: u64) -> Duration {
    let automation = cluster.automation();
    let resumed_ms = if automation.is_paused { 0 } else { automation.changed_ms };
    Duration::from_millis(now_ms.saturating_sub(resumed_ms))
}

/// A sleep does not count as silence. Nor does the time before a registration, which is committed before the session opens.
fn silence_in_service(node: &Node, silence: Duration, now_ms: u64) -> Duration {
    if node.row.not_responding {
        return silence;
    }
    let since_ms = node.power().awake_ms.max(node.row.registered_ms);
    silence.min(Duration::from_millis(now_ms.saturating_sub(since_ms)))
}

/// Lost nodes that have been silent for long enough to prove that their work has ended. The previous leader may have renewed their
/// leases up to the beginning of this term, and silence counts from there.
fn proven(term: &Term) -> Vec<command::Body> {
    let lost = term.member.local.read(Cluster::provable);
    let silent = lost.into_iter().filter(|lost| {
        let heartbeats = &term.member.heartbeats;
        let Some((_, silence)) = heartbeats.silence(lost.node) else { return false };
        lost.is_over(u64::try_from(silence.as_millis()).unwrap_or(u64::MAX), |witness| heartbeats.unvouched(witness))
    });
    silent.map(|lost| command::Body::ProveNodeDead(ProveNodeDead { node: lost.node, epoch: lost.epoch })).collect()
}

/// A node that is being fenced may not return, so it is not judged until that has ended. One without a boot was confirmed
/// dead, and has to register again. A sleeping node is expected to be silent.
fn is_judged(node: &Node) -> bool {
    node.row.epoch != 0 && !node.row.boot_id.is_empty() && !node.is_retired() && !node.row.fencing && node.is_awake()
}

/// What the leader knows about one node.
#[derive(Clone, Copy)]
struct Hearing {
    /// It was heard in this term.
    heard: bool,
    silence: Duration,
    /// The part of it that counts for `SlurmdTimeout`.
    counted: Duration,
    /// For how long this leader could have heard any node.
    listened: Duration,
    /// It is DOWN, and no job counts on it.
    is_lost: bool,
}

/// `SlurmdTimeout=0` never declares a node down. A silent one is still marked, so that no job waits for it.
fn judge(node: &Node, hearing: Hearing, limit: Duration) -> Option<command::Body> {
    let (index, epoch) = (node.index(), node.row.epoch);
    let Hearing { heard, silence, counted, listened, is_lost } = hearing;
    let timeout = if limit.is_zero() { Duration::from_secs(SILENCE_DEFAULT_S.into()) } else { limit };
    let suspect_after = timeout / SUSPECT_PART;
    if silence < suspect_after {
        // A node that was lost early has been silent for less than a third of the limit, and has not returned.
        let back = heard
            && node.row.not_responding
            && silence < Duration::from_millis(heartbeat_ms(limit.as_secs() as u32).into());
        return back.then_some(command::Body::ReturnNode(ReturnNode { node: index, epoch }));
    }
    if !limit.is_zero() && counted.min(listened) >= limit && !is_lost {
        let why = NOT_RESPONDING.to_owned();
        return Some(command::Body::LoseNode(LoseNode { node: index, epoch, why, ..LoseNode::default() }));
    }
    if listened >= suspect_after && !node.row.not_responding {
        return Some(command::Body::SuspectNode(SuspectNode { node: index, epoch, silent_ms: 0 }));
    }
    None
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::NodeRow;

    use super::*;

    const LIMIT: Duration = Duration::from_secs(300);

    fn node(base: NodeBase, not_responding: bool) -> Node {
        let row = NodeRow { node: 4, epoch: 9, base: base.into(), not_responding, ..NodeRow::default() };
        Node { row, line: Default::default(), free: Default::default(), allocations: Default::default() }
    }

    fn judge(
        node: &Node,
        silence: Duration,
        listened: Duration,
        limit: Duration,
        heard: bool,
    ) -> Option<command::Body> {
        let is_lost = node.row.base() == NodeBase::Down;
        super::judge(node, Hearing { heard, silence, counted: silence, listened, is_lost }, limit)
    }

    #[test]
    fn the_silence_of_a_node_counts_from_its_first_registration_and_not_from_the_beginning_of_the_term() {
        let mut new = node(NodeBase::Up, false);
        new.row.registered_ms = 900_000;
        assert_eq!(silence_in_service(&new, LIMIT * 3, 900_025), Duration::from_millis(25));
    }

    #[test]
    fn a_node_that_was_lost_early_returns_only_when_it_is_heard_again() {
        let lost = node(NodeBase::Down, true);
        assert_eq!(judge(&lost, Duration::from_secs(16), LIMIT, LIMIT, true), None);
        assert!(matches!(judge(&lost, Duration::from_secs(1), LIMIT, LIMIT, true), Some(command::Body::ReturnNode(_))));
    }

    #[test]
    fn a_silent_node_is_suspected_then_lost_and_returns_when_it_is_heard() {
        let up = node(NodeBase::Up, false);
        assert_eq!(judge(&up, Duration::from_secs(99), LIMIT, LIMIT, true), None);
        let suspected = judge(&up, Duration::from_secs(100), LIMIT, LIMIT, true);
        assert!(matches!(suspected, Some(command::Body::SuspectNode(it)) if it.epoch == 9));
        let silent = node(NodeBase::Up, true);
        assert_eq!(judge(&silent, Duration::from_secs(299), LIMIT, LIMIT, true), None);
        assert!(matches!(judge(&silent, LIMIT, LIMIT, LIMIT, true), Some(command::Body::LoseNode(_))));
        assert!(matches!(judge(&silent, Duration::ZERO, LIMIT, LIMIT, true), Some(command::Body::ReturnNode(_))));
        assert_eq!(judge(&silent, Duration::ZERO, LIMIT, LIMIT, false), None);
    }

    #[test]
    fn silence_counts_only_while_the_leader_could_have_heard_the_node() {
        let (up, silent, long) = (node(NodeBase::Up, false), node(NodeBase::Up, true), LIMIT * 9);
        assert_eq!(judge(&up, long, Duration::from_secs(99), LIMIT, true), None);
        assert!(matches!(judge(&up, long, Duration::from_secs(100), LIMIT, true), Some(command::Body::SuspectNode(_))));
        assert_eq!(judge(&silent, long, Duration::from_secs(299), LIMIT, true), None);
        assert_eq!(judge(&silent, long, Duration::ZERO, LIMIT, true), None, "it does not return either");
    }

    #[test]
    fn with_a_slurmd_timeout_of_zero_a_silent_node_is_marked_and_never_lost() {
        let after = |is_marked, seconds| {
            judge(&node(NodeBase::Up, is_marked), Duration::from_secs(seconds), LIMIT, Duration::ZERO, true)
        };
        assert_eq!(after(false, 99), None);
        assert!(matches!(after(false, 100), Some(command::Body::SuspectNode(_))));
        assert_eq!(after(true, 9999), None);
        assert!(matches!(after(true, 0), Some(command::Body::ReturnNode(_))));
    }
}
