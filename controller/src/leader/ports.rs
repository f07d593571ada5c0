//! Drains a node that sends heartbeats while its port cannot be reached, because every `srun` to it would fail.
//!
//! A node opens its session itself, so the session says nothing about a firewall on the node or a wrong `NodeAddr`. A failure of
//! the leader's own probe may be one of its link, so a node is drained only if other nodes cannot connect to it either.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use futures::stream::{self, StreamExt};
use muster_model::cluster::PORT_UNREACHABLE;
use muster_proto::durable::{AutomaticRule, RecordNodeHealth, Suspicion, command};
use muster_proto::wire::knocked::Answer;
use tokio::time::{Instant, sleep};

use super::liveness::since_pause;
use super::term::Term;
use crate::node_sessions::{NodeLink, is_drained_for_port};

/// An open port is probed again after so many rounds.
const OPEN_ROUNDS: u32 = 6;
/// Probes in one round, the oldest first. So a large cluster costs no more, and is probed less often.
const PROBES_MAX: usize = 512;
const PROBES_AT_ONCE: usize = 64;
/// Longest wait for a connection. TCP sends its first packet three times in it.
const CONNECT_MAX: Duration = Duration::from_secs(4);
/// Longest evidence, characters: the bound of a `Suspicion`.
const DETAIL_CHARS_MAX: usize = 200;
/// Nodes that are asked about a port that the leader cannot reach.
const PEERS_MAX: usize = 3;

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
        for_peers: ForPeers,
    },
}

/// What other nodes find at a port that is closed for the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ForPeers {
    Open,
    Closed,
    Unknown,
}

/// By the index of the node. It has only nodes with a session.
type Probes = BTreeMap<u32, Probe>;

pub(super) async fn run(term: Term) {
    let mut probes = Probes::new();
    loop {
        sleep(term.controller.settings.timers.port_round).await;
        probes.retain(|node, _| term.member.sessions.link(*node).is_some());
        probe_round(&term, &mut probes).await;
        let closed = probes.iter().filter(|(node, it)| closed_while_heard(&term, **node, it) >= closed_min(&term));
        term.member.heartbeats.set_uncallable(closed.map(|(node, _)| *node).collect());
        drain_closed(&term, &probes).await;
    }
}

async fn probe_round(term: &Term, probes: &mut Probes) {
    // After a failure all nodes are due, so that a fault of the site is seen as one.
    let has_new_failure = probes.values().any(|it| matches!(it.port, Port::Closed { since, .. } if since == it.at));
    let open_for = term.controller.settings.timers.port_round * OPEN_ROUNDS;
    let is_due = |it: &Probe| has_new_failure || it.is_closed() || it.at.elapsed() >= open_for;
    let mut due: Vec<u32> = term.member.sessions.nodes().into_iter().collect();
    due.retain(|node| probes.get(node).is_none_or(is_due));
    due.sort_by_key(|node| probes.get(node).map(|it| it.at));
    due.truncate(PROBES_MAX);
    let peers = &peers(term, probes);
    let results = stream::iter(due).map(|node| async move { (node, probe(term, node, peers).await) });
    for (node, mut probe) in results.buffer_unordered(PROBES_AT_ONCE).collect::<Vec<_>>().await {
        if let Port::Closed { since, for_peers, .. } = &mut probe.port
            && let Some(Port::Closed { since: earlier, for_peers: before, .. }) = probes.get(&node).map(|it| &it.port)
            && for_peers == before
        {
            *since = *earlier;
        }
        if matches!(probe.port, Port::Open | Port::Closed { for_peers: ForPeers::Open, .. }) {
            lift_drain(term, node).await;
        }
        probes.insert(node, probe);
    }
}

/// The nodes that can be asked about others, by index. If the leader reaches no port, the fault is the site's, and there are none.
fn peers(term: &Term, probes: &Probes) -> BTreeMap<u32, NodeLink> {
    let open = probes.iter().filter(|(_, it)| matches!(it.port, Port::Open));
    open.filter_map(|(node, _)| Some((*node, term.member.sessions.link(*node)?))).collect()
}

async fn probe(term: &Term, node: u32, peers: &BTreeMap<u32, NodeLink>) -> Probe {
    let at = Instant::now();
    let address = term.member.local.read(|cluster| cluster.nodes.get(node).map(|it| it.address())).unwrap_or_default();
    let port = match term.controller.platform.net.probe_port(&address, CONNECT_MAX).await {
        None => Port::Unknown,
        Some(Ok(())) => Port::Open,
        Some(Err(kind)) => Port::Closed {
            since: at,
            detail: format!("{address}: {kind}").chars().take(DETAIL_CHARS_MAX).collect(),
            for_peers: ask_peers(node, &address, peers).await,
        },
    };
    Probe { at, port }
}

/// Asks the peers that follow the node, so that many closed ports are spread over many peers.
async fn ask_peers(node: u32, address: &str, peers: &BTreeMap<u32, NodeLink>) -> ForPeers {
    let asked: Vec<&NodeLink> =
        peers.range(node + 1..).chain(peers.range(..node)).take(PEERS_MAX).map(|it| it.1).collect();
    let answers = join_all(asked.iter().map(|peer| peer.knock(node, address, CONNECT_MAX))).await;
    if answers.contains(&Answer::Answered) {
        ForPeers::Open
    } else if answers.contains(&Answer::Refused) || answers.contains(&Answer::Silent) {
        ForPeers::Closed
    } else {
        ForPeers::Unknown
    }
}

/// A port counts as closed after so long. A restart of the daemon is shorter.
fn closed_min(term: &Term) -> Duration {
    term.controller.settings.timers.port_round * 3 / 2
}

/// For how long the port has failed while its node was heard. A node that has lost power keeps its session for a while.
fn closed_while_heard(term: &Term, node: u32, probe: &Probe) -> Duration {
    match (&probe.port, term.member.heartbeats.of(node)) {
        (Port::Closed { since, .. }, Some(heard)) => heard.at.min(probe.at).saturating_duration_since(*since),
        _ => Duration::ZERO,
    }
}

async fn drain_closed(term: &Term, probes: &Probes) {
    let alike = term.member.local.read(|cluster| {
        let closed = probes.iter().filter(|(_, it)| it.is_closed()).filter_map(|(index, _)| cluster.nodes.get(*index));
        closed.filter(|node| !node.row.drain || is_drained_for_port(node)).count()
    });
    let now_ms = term.member.now_ms();
    let unpaused = term.member.local.read(|cluster| since_pause(cluster, now_ms));
    for (index, probe) in probes {
        let Port::Closed { detail, for_peers, .. } = &probe.port else { continue };
        let Some(node) = term.member.local.read(|cluster| cluster.nodes.get(*index).cloned()) else { continue };
        let lasted = closed_while_heard(term, *index, probe).min(unpaused);
        if lasted < closed_min(term) || node.row.drain {
            continue;
        }
        let suspicion = Suspicion {
            lasted_ms: lasted.as_millis() as u64,
            detail: detail.clone(),
            is_unclear: *for_peers != ForPeers::Closed,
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
