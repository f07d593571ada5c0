//! What only the leader knows about groups of nodes: which links they lack, and where jobs are frozen.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use muster_dialect::hostlist;
use muster_dialect::timing::MISSED_BEATS;
use muster_model::cluster::Node;
use muster_proto::durable::NodeBase;
use muster_proto::wire::NodeFinding;
use muster_proto::wire::node_finding::Kind;

use super::automation::lease_terms;
use crate::context::{ControllerContext, ReplicaContext};
use crate::node_sessions::{TOO_OLD, heartbeat_ms, is_drained_for_port};

/// A try that has failed at one controller is told for so long after the end of its fence, because another try soon succeeds.
const FAILED_FENCE_TOLD_MS: u64 = 600_000;

/// How the leader hears one node.
#[derive(Clone, Debug, PartialEq)]
enum Path {
    Direct,
    /// Through this controller.
    Relayed(String),
    /// Not at all. It has called these controllers since.
    Silent(Vec<String>),
}

/// Empty unless this controller leads.
pub(crate) fn node_findings(controller: &ControllerContext, member: &ReplicaContext) -> Vec<NodeFinding> {
    if !member.leads() {
        return Vec::new();
    }
    let Some(config) = member.config() else { return Vec::new() };
    let beat = Duration::from_millis(heartbeat_ms(controller.settings.timers.heartbeat, &config.conf).into());
    let nodes: Vec<_> =
        member.local.read(|cluster| cluster.nodes.iter().filter(|it| has_daemon(it)).cloned().collect());
    let names = |has: &dyn Fn(&Node) -> bool| Vec::from_iter(nodes.iter().filter(|it| has(it)).map(|it| it.name()));

    let standstill = member.heartbeats.standstill();
    let stopped = names(&|node| standstill.contains(&node.index()));
    let mut findings = of_paths(&paths(member, &nodes, beat), &stopped);

    let uncallable = member.heartbeats.uncallable();
    let unreached = names(&|node| uncallable.contains(&node.index()) && !is_drained_for_port(node));
    findings.push(finding(Kind::PortUnreached, &unreached, ""));
    if lease_terms(member).is_some_and(|terms| terms.freezes) {
        findings.push(finding(Kind::Frozen, &names(&|node| may_be_frozen(member, node)), ""));
    }
    findings.extend(failed_fences(member));
    findings.push(failing_devices(member));
    findings.retain(|finding| finding.count > 0);
    findings
}

/// The names of the nodes that this leader refuses for their release.
pub(crate) fn too_old_nodes(member: &ReplicaContext) -> Vec<String> {
    let refused = member.heartbeats.refused_for(TOO_OLD);
    member.local.read(|cluster| {
        let nodes = refused.iter().filter_map(|node| cluster.nodes.get(*node));
        nodes.filter(|node| has_daemon(node)).map(|node| node.name().to_owned()).collect()
    })
}

/// The nodes whose probe has failed, and those whose open fence has failed at every controller.
fn failing_devices(member: &ReplicaContext) -> NodeFinding {
    member.local.read(|cluster| {
        let unfenced = cluster.fences.open().filter(|row| row.rounds > 0 && row.off_ms == 0);
        let mut names: BTreeSet<&str> = unfenced.map(|row| row.node_name.as_str()).collect();
        names.extend(cluster.failing_fence_devices().iter().map(|it| it.node.name()));
        finding(Kind::FenceDeviceFails, &Vec::from_iter(names), "")
    })
}

/// A failure at one controller blames its link only if another controller has switched the node off.
fn failed_fences(member: &ReplicaContext) -> Vec<NodeFinding> {
    let since_ms = member.now_ms().saturating_sub(FAILED_FENCE_TOLD_MS);
    let mut nodes_by_caller: BTreeMap<u64, BTreeSet<String>> = BTreeMap::new();
    member.local.read(|cluster| {
        for row in cluster.fences.iter().filter(|row| row.off_ms != 0 && (row.ended_ms == 0 || row.ended_ms > since_ms))
        {
            for caller in &row.failed_callers {
                nodes_by_caller.entry(*caller).or_default().insert(row.node_name.clone());
            }
        }
    });
    let mut findings = Vec::new();
    for (caller, nodes) in nodes_by_caller {
        let names: Vec<&str> = nodes.iter().map(String::as_str).collect();
        findings.push(finding(Kind::FenceFailed, &names, &member.name_of(caller)));
    }
    findings
}

/// Leaves out the silent nodes that have never called, and those that are DOWN and have nothing to lose.
fn paths<'a>(member: &ReplicaContext, nodes: &'a [Arc<Node>], beat: Duration) -> Vec<(&'a str, Path)> {
    let mut relays = member.sessions.relays();
    let mut callers = callers(member, beat);
    let mut paths = Vec::new();
    for node in nodes {
        let index = node.index();
        let Some((was_heard, silence)) = member.heartbeats.silence(index) else { continue };
        let is_expected = node.row.epoch != 0 && (node.row.base() != NodeBase::Down || !node.allocations.is_empty());
        if silence < beat * MISSED_BEATS {
            if was_heard || is_expected {
                paths.push((node.name(), relays.remove(&index).map_or(Path::Direct, Path::Relayed)));
            }
        } else if is_expected || callers.contains_key(&index) {
            paths.push((node.name(), Path::Silent(callers.remove(&index).unwrap_or_default())));
        }
    }
    paths
}

/// A silent node cannot report what it has frozen. The jobs of a node that is DOWN do not continue in any case.
fn may_be_frozen(member: &ReplicaContext, node: &Node) -> bool {
    if node.row.lease_ms == 0 || node.allocations.is_empty() || node.row.base() == NodeBase::Down {
        return false;
    }
    let lease = Duration::from_millis(node.row.lease_ms);
    let is_overdue = member.heartbeats.silence(node.index()).is_some_and(|(_, silence)| silence > lease);
    is_overdue || member.heartbeats.of(node.index()).is_some_and(|heartbeat| heartbeat.has_frozen_jobs)
}

fn has_daemon(node: &Node) -> bool {
    !node.row.external && node.is_awake() && !node.is_retired()
}

/// For each node, the controllers that it has called since the leader heard it. A node that the leader refuses does reach it.
fn callers(member: &ReplicaContext, beat: Duration) -> BTreeMap<u32, Vec<String>> {
    let mut callers: BTreeMap<u32, Vec<String>> = BTreeMap::new();
    for (replica, node, ago) in member.peer_health.redirected_nodes() {
        let is_newer = member.heartbeats.silence(node).is_some_and(|(_, silence)| ago < silence.saturating_sub(beat));
        if is_newer && member.heartbeats.refusal(node).is_none() {
            callers.entry(node).or_default().push(member.name_of(replica));
        }
    }
    callers
}

/// `stopped`: the nodes for which `SlurmdTimeout` stands still.
fn of_paths(paths: &[(&str, Path)], stopped: &[&str]) -> Vec<NodeFinding> {
    // The silence of a single node says nothing about a link.
    if paths.len() > 1 && paths.iter().all(|(_, path)| matches!(path, Path::Silent(_))) {
        let stopped = BTreeSet::from_iter(stopped);
        let (held, running): (Vec<_>, Vec<_>) =
            paths.iter().map(|(name, _)| *name).partition(|it| stopped.contains(it));
        let groups = [(Kind::TimeoutStopped, held), (Kind::AllSilent, running)].into_iter();
        return groups.filter(|(_, names)| !names.is_empty()).map(|(kind, names)| finding(kind, &names, "")).collect();
    }
    let mut groups: BTreeMap<(Kind, &str), Vec<&str>> = BTreeMap::new();
    for (name, path) in paths {
        let Some(peer) = reached(path) else { continue };
        let kind = if matches!(path, Path::Relayed(_)) { Kind::Relayed } else { Kind::Redirected };
        groups.entry((kind, peer.as_str())).or_default().push(name);
    }
    groups.into_iter().map(|((kind, peer), names)| finding(kind, &names, peer)).collect()
}

/// A follower that a node is known to reach.
fn reached(path: &Path) -> Option<&String> {
    match path {
        Path::Direct => None,
        Path::Relayed(relay) => Some(relay),
        Path::Silent(called) => called.first(),
    }
}

fn finding(kind: Kind, names: &[&str], peer: &str) -> NodeFinding {
    NodeFinding {
        kind: kind.into(),
        nodes: hostlist::fold_sorted(names),
        count: u32::try_from(names.len()).unwrap_or(u32::MAX),
        peer: peer.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn via(relay: &str) -> Path {
        Path::Relayed(relay.to_owned())
    }

    fn silent(called: &[&str]) -> Path {
        Path::Silent(called.iter().map(|name| (*name).to_owned()).collect())
    }

    /// Each finding as "KIND NODES PEER". The timeout of n3 and n4 can stand still.
    fn found(paths: &[Path]) -> Vec<String> {
        let paths: Vec<_> = ["n1", "n2", "n3", "n4"].into_iter().zip(paths.iter().cloned()).collect();
        let findings = of_paths(&paths, &["n3", "n4"]);
        findings.iter().map(|it| format!("{:?} {} {}", it.kind(), it.nodes, it.peer)).collect()
    }

    #[test]
    fn healthy_nodes_and_single_dead_ones_are_no_finding() {
        assert_eq!(found(&[Path::Direct, silent(&[]), silent(&[])]), [""; 0]);
        assert_eq!(found(&[silent(&[])]), [""; 0]);
        assert_eq!(found(&[]), [""; 0]);
    }

    #[test]
    fn relayed_nodes_are_grouped_by_their_relay() {
        assert_eq!(found(&[via("c2"), via("c3"), via("c3"), Path::Direct]), ["Relayed n1 c2", "Relayed n[2-3] c3"]);
    }

    #[test]
    fn the_nodes_whose_timeout_stands_still_are_told_apart() {
        assert_eq!(found(&vec![silent(&[]); 4]), ["TimeoutStopped n[3-4] ", "AllSilent n[1-2] "]);
    }

    #[test]
    fn the_calls_of_a_silent_node_are_named_unless_all_nodes_are_silent() {
        assert_eq!(found(&[silent(&["c3"]), silent(&[])]), ["AllSilent n[1-2] "]);
        assert_eq!(found(&[silent(&["c2", "c3"])]), ["Redirected n1 c2"]);
        assert_eq!(found(&[silent(&["c2", "c3"]), Path::Direct]), ["Redirected n1 c2"]);
    }
}
