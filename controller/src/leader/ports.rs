//! Drains a node that sends heartbeats while its port cannot be reached, because every `srun` to it would fail.
//!
//! A node opens its session itself, so the session says nothing about a firewall on the node or a wrong `NodeAddr`.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use futures::stream::{self, StreamExt};
use muster_model::cluster::{Feature, PORT_UNREACHABLE};
use muster_proto::durable::{AutomaticRule, RecordNodeHealth, Suspicion, command};
use tokio::time::{Instant, sleep};

use super::liveness::since_pause;
use super::term::Term;
use crate::node_sessions::is_drained_for_port;

/// Pause between two rounds. A port that has failed is probed in each.
const ROUND_PAUSE: Duration = Duration::from_secs(10);
/// An open port is probed again after this time.
const OPEN_FOR: Duration = Duration::from_secs(60);
/// Probes in one round, the oldest first. So a large cluster costs no more, and is probed less often.
const PROBES_MAX: usize = 512;
const PROBES_AT_ONCE: usize = 64;
/// Longest wait for a connection. TCP sends its first packet three times in it.
const CONNECT_MAX: Duration = Duration::from_secs(4);
/// A port must have failed for so long while its node was heard. A restart of the daemon is shorter.
const CLOSED_MIN: Duration = Duration::from_secs(15);
/// Longest evidence, characters: the bound of a `Suspicion`.
const DETAIL_CHARS_MAX: usize = 200;

/// The last probe of one node.
struct Probe {
    at: Instant,
    port: Port,
}

enum Port {
    Open,
    /// The address does not resolve, or this host lacks a resource.
    Unknown,
    Closed {
        since: Instant,
        detail: String,
        is_refused: bool,
    },
}

/// By the index of the node. It has only nodes with a session.
type Probes = BTreeMap<u32, Probe>;

pub(super) async fn run(term: Term) {
    let mut probes = Probes::new();
    loop {
        sleep(ROUND_PAUSE).await;
        if term.member.local.read(|cluster| cluster.has(Feature::AutomaticActions)) {
            probes.retain(|node, _| term.member.sessions.link(*node).is_some());
            probe_round(&term, &mut probes).await;
            drain_closed(&term, &probes).await;
        }
    }
}

async fn probe_round(term: &Term, probes: &mut Probes) {
    // After a failure all nodes are due, so that a fault of the site is seen as one.
    let has_new_failure = probes.values().any(|it| matches!(it.port, Port::Closed { since, .. } if since == it.at));
    let is_due = |it: &Probe| has_new_failure || it.is_closed() || it.at.elapsed() >= OPEN_FOR;
    let mut due: Vec<u32> = term.member.sessions.nodes().into_iter().collect();
    due.retain(|node| probes.get(node).is_none_or(is_due));
    due.sort_by_key(|node| probes.get(node).map(|it| it.at));
    due.truncate(PROBES_MAX);
    let results = stream::iter(due).map(|node| async move { (node, probe(term, node).await) });
    for (node, mut probe) in results.buffer_unordered(PROBES_AT_ONCE).collect::<Vec<_>>().await {
        match (&mut probe.port, probes.get(&node).map(|earlier| &earlier.port)) {
            (Port::Closed { since, .. }, Some(Port::Closed { since: earlier, .. })) => *since = *earlier,
            (Port::Open, _) => lift_drain(term, node).await,
            (Port::Closed { .. } | Port::Unknown, _) => {}
        }
        probes.insert(node, probe);
    }
}

async fn probe(term: &Term, node: u32) -> Probe {
    let at = Instant::now();
    let address = term.member.local.read(|cluster| cluster.nodes.get(node).map(|it| it.address())).unwrap_or_default();
    let port = match term.controller.platform.net.probe_port(&address, CONNECT_MAX).await {
        None => Port::Unknown,
        Some(Ok(())) => Port::Open,
        Some(Err(kind)) => Port::Closed {
            since: at,
            detail: format!("{address}: {kind}").chars().take(DETAIL_CHARS_MAX).collect(),
            is_refused: kind == io::ErrorKind::ConnectionRefused,
        },
    };
    Probe { at, port }
}

async fn drain_closed(term: &Term, probes: &Probes) {
    let alike = term.member.local.read(|cluster| {
        let closed = probes.iter().filter(|(_, it)| it.is_closed()).filter_map(|(index, _)| cluster.nodes.get(*index));
        closed.filter(|node| !node.row.drain || is_drained_for_port(node)).count()
    });
    let reaches_others = probes.values().any(|it| matches!(it.port, Port::Open));
    let now_ms = term.member.now_ms();
    let unpaused = term.member.local.read(|cluster| since_pause(cluster, now_ms));
    for (index, probe) in probes {
        let Port::Closed { since, detail, is_refused } = &probe.port else { continue };
        let Some(heard) = term.member.heartbeats.of(*index) else { continue };
        let Some(node) = term.member.local.read(|cluster| cluster.nodes.get(*index).cloned()) else { continue };
        let lasted = heard.at.min(probe.at).saturating_duration_since(*since).min(unpaused);
        if lasted < CLOSED_MIN || node.row.drain {
            continue;
        }
        let suspicion = Suspicion {
            lasted_ms: lasted.as_millis() as u64,
            detail: detail.clone(),
            is_unclear: !reaches_others && (!is_refused || alike > 1),
            ..Suspicion::of_node(AutomaticRule::ClosedPort, node.name()).among(alike)
        };
        if term.decide(suspicion.clone()).await.acts() {
            let problem = format!("{PORT_UNREACHABLE}{detail}");
            let (epoch, suspicion) = (node.row.epoch, Some(suspicion));
            record(term, RecordNodeHealth { node: *index, epoch, problem, suspicion, replaces: false }).await;
        }
    }
}

/// A node that has another problem stays drained, with that problem as the reason.
async fn lift_drain(term: &Term, index: u32) {
    let Some(node) = term.member.local.read(|cluster| cluster.nodes.get(index).cloned()) else { return };
    if is_drained_for_port(&node)
        && let Some(problem) = term.member.heartbeats.problem(index)
    {
        let epoch = node.row.epoch;
        record(term, RecordNodeHealth { node: index, epoch, problem, suspicion: None, replaces: true }).await;
    }
}

async fn record(term: &Term, health: RecordNodeHealth) {
    // A later round derives it again.
    let _ = term.member.proposer.propose_as_leader(command::Body::RecordNodeHealth(health)).await;
}

impl Probe {
    fn is_closed(&self) -> bool {
        matches!(self.port, Port::Closed { .. })
    }
}
