//! Loses a silent node before `SlurmdTimeout`, if all of its jobs have asked for a quick restart
//! (docs/internals/failures.md#restarting-jobs).
//!
//! Missing heartbeats alone prove little: the daemon may be restarting, or this leader may have stood still. So other nodes
//! try to connect to the node first. If its host accepts or refuses a connection, it lives, and `SlurmdTimeout` applies.
//! A lost node's jobs still run again only after proof.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::future::join_all;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use muster_dialect::timing::MISSED_BEATS;
use muster_model::cluster::{Cluster, NOT_RESPONDING, Node};
use muster_proto::durable::{LoseNode, Restraint, command};
use muster_proto::wire::knocked::Answer;
use tokio::time::sleep;

use super::late_nodes::late_nodes;
use super::liveness::since_pause;
use super::term::Term;
use crate::node_sessions::{NodeLink, heartbeat_ms};

/// The time that a host has to answer. Linux repeats the first packet of a connection after one second.
const KNOCK: Duration = Duration::from_secs(2);
/// Nodes that are asked. Two of them have to find the host silent, unless the cluster has only one other node.
const PEERS_MAX: usize = 3;
const SILENT_PEERS_MIN: usize = 2;

/// Divides the leader's poll interval, so that a silent node is noticed sooner.
const LOOKS_AS_OFTEN: u32 = 4;

/// The times of the configuration in force.
#[derive(Clone, Copy)]
struct Limits {
    beat: Duration,
    slurmd_timeout: Duration,
}

struct Suspect {
    index: u32,
    epoch: u64,
    address: String,
}

#[derive(PartialEq)]
enum Finding {
    /// The node is examined again if it is still a suspect.
    Open,
    /// `SlurmdTimeout` applies to this silence. Otherwise the last nodes that return from an outage would be lost.
    Spared,
}

/// Each suspect is examined on its own, so that it does not wait for the answers about another.
pub(super) async fn run(term: Term) {
    let mut examinations = FuturesUnordered::new();
    let mut examined = BTreeSet::new();
    let mut spared = BTreeSet::new();
    let mut most_late: BTreeMap<u32, Arc<AtomicUsize>> = BTreeMap::new();
    loop {
        tokio::select! {
            biased;
            Some((index, finding)) = examinations.next() => {
                examined.remove(&index);
                if finding == Finding::Spared {
                    spared.insert(index);
                }
            }
            () = sleep(term.controller.settings.timers.look_again / LOOKS_AS_OFTEN) => {
                let Some(limits) = limits(&term) else { continue };
                spared.retain(|node| silence_of(&term, *node) >= limits.beat);
                most_late.retain(|node, _| silence_of(&term, *node) >= limits.beat);
                let mut suspects = term.member.local.read(|cluster| suspects(&term, cluster, limits));
                suspects.retain(|suspect| !spared.contains(&suspect.index));
                let late = if suspects.is_empty() { 0 } else { count_late(&term) };
                for suspect in suspects {
                    let index = suspect.index;
                    let alike = Arc::clone(most_late.entry(index).or_default());
                    alike.fetch_max(late, Ordering::Relaxed);
                    if examined.contains(&index) {
                        continue;
                    }
                    examined.insert(index);
                    examinations.push(examine(&term, suspect, alike, limits).map(move |finding| (index, finding)));
                }
            }
        }
    }
}

/// `None`: no node is lost early.
fn limits(term: &Term) -> Option<Limits> {
    let config = term.member.config().filter(|config| config.conf.slurmd_timeout_s != 0)?;
    Some(Limits {
        beat: Duration::from_millis(heartbeat_ms(term.controller.settings.timers.heartbeat, &config.conf).into()),
        slurmd_timeout: Duration::from_secs(config.conf.slurmd_timeout_s.into()),
    })
}

fn silence_of(term: &Term, node: u32) -> Duration {
    term.member.heartbeats.silence(node).map_or(Duration::ZERO, |(_, silence)| silence)
}

/// The nodes are asked so early that their answers are there when the last heartbeat is missed.
fn suspects(term: &Term, cluster: &Cluster, limits: Limits) -> Vec<Suspect> {
    let overdue = (limits.beat * MISSED_BEATS).saturating_sub(KNOCK).max(limits.beat * 3 / 2);
    let is_silent = |node: &Node| node.row.epoch != 0 && node.is_awake() && silence_of(term, node.index()) >= overdue;
    let mut silent = BTreeSet::new();
    for attempt in cluster.jobs.watched().filter(|job| job.recovers()).filter_map(|job| job.live_attempt()) {
        silent.extend(attempt.nodes.iter().map(|part| part.node).filter(|node| silence_of(term, *node) >= overdue));
    }
    let has_asked =
        |node: &Node| node.allocations.keys().all(|sluid| cluster.jobs.get(*sluid).is_some_and(|job| job.recovers()));
    let mut suspects = Vec::new();
    for node in silent.into_iter().filter_map(|index| cluster.nodes.get(index)) {
        if is_silent(node) && !node.row.fencing && has_asked(node) && cluster.has_unlost_work(node) {
            suspects.push(Suspect { index: node.index(), epoch: node.row.epoch, address: node.address() });
        }
    }
    suspects
}

fn count_late(term: &Term) -> usize {
    let now_ms = term.member.now_ms();
    term.member.local.read(|cluster| late_nodes(term, cluster, now_ms).len())
}

/// `most_late` is the highest number of nodes that were late together since this one became a suspect. It also grows during
/// the examination, because a shared outage may end before it. If they are many already, no other node is asked.
async fn examine(term: &Term, suspect: Suspect, most_late: Arc<AtomicUsize>, limits: Limits) -> Finding {
    let suspicion =
        |alike| term.member.local.read(|cluster| cluster.loss_suspicion(&loss(term, &suspect, limits))).among(alike);
    let now_ms = term.member.now_ms();
    let alike = most_late.load(Ordering::Relaxed);
    let early = suspicion(alike);
    if term.member.local.read(|cluster| cluster.decide(early, now_ms)).restraint() == Restraint::ManyAlike {
        term.decide(suspicion(alike)).await;
        return Finding::Spared;
    }
    if !is_host_silent(term, &suspect, limits).await {
        return Finding::Open;
    }
    let now_ms = term.member.now_ms();
    if term.member.local.read(|cluster| since_pause(cluster, now_ms)) < limits.beat * MISSED_BEATS {
        // Heartbeats that were missed during a pause do not count.
        return Finding::Open;
    }
    let alike = most_late.load(Ordering::Relaxed).max(count_late(term));
    if !term.decide(suspicion(alike)).await.acts() {
        return Finding::Spared;
    }
    tracing::warn!(
        node = suspect.index,
        "a node has missed its heartbeats, and other nodes get no answer from its host"
    );
    // The next round derives it again.
    let _ = term.member.proposer.propose_as_leader(command::Body::LoseNode(loss(term, &suspect, limits))).await;
    Finding::Open
}

fn loss(term: &Term, suspect: &Suspect, limits: Limits) -> LoseNode {
    let silence = silence_of(term, suspect.index);
    LoseNode {
        node: suspect.index,
        epoch: suspect.epoch,
        why: NOT_RESPONDING.to_owned(),
        silent_ms: silence.as_millis() as u64,
        early_ms: (limits.slurmd_timeout.saturating_sub(silence).as_millis() as u64).max(1),
    }
}

/// Returns true when the node has missed its last heartbeat, and other nodes get no answer from its host.
async fn is_host_silent(term: &Term, suspect: &Suspect, limits: Limits) -> bool {
    let peers = peers_of(term, suspect.index, limits);
    let answers = join_all(peers.iter().map(|peer| peer.knock(suspect.index, &suspect.address, KNOCK))).await;
    tracing::debug!(node = suspect.index, ?answers, "other nodes have tried the host of a silent node");
    let silent = answers.iter().filter(|answer| **answer == Answer::Silent).count();
    let is_alive = answers.contains(&Answer::Answered) || answers.contains(&Answer::Refused);
    if is_alive || silent < peers.len().clamp(1, SILENT_PEERS_MIN) {
        // Many more connections would fill the backlog of a daemon that hangs, and its host would then seem silent.
        sleep(limits.beat).await;
        return false;
    }
    let missed = limits.beat * MISSED_BEATS;
    sleep(missed.saturating_sub(silence_of(term, suspect.index)).min(KNOCK)).await;
    silence_of(term, suspect.index) >= missed
}

/// The nearest nodes that send heartbeats. They are the most likely to share a job and a network with the suspect.
fn peers_of(term: &Term, suspect: u32, limits: Limits) -> Vec<NodeLink> {
    let mut nodes = term.member.sessions.nodes();
    nodes.sort_by_key(|node| node.abs_diff(suspect));
    let heard = nodes.into_iter().filter(|node| *node != suspect && silence_of(term, *node) < limits.beat * 3 / 2);
    heard.filter_map(|node| term.member.sessions.link(node)).take(PEERS_MAX).collect()
}
