//! What only the leader knows about groups of nodes, in words.

use muster_proto::wire::node_finding::Kind;
use muster_proto::wire::{NodeFinding, ReplicaList};

use super::alerts::Alert;
use super::doctor::{Advice, Check, Level};
use super::links::{Fault, HARMLESS_ALONE, leader_of};

const TIMEOUT_RUNS: &str = "Their running jobs end when SlurmdTimeout sets them DOWN.";
const TIMEOUT_STANDS: &str = "SlurmdTimeout stands still, so running jobs continue unless their node's lease ends.";

/// Its name in the metrics.
pub fn word(kind: Kind) -> &'static str {
    match kind {
        Kind::Unknown => "unknown",
        Kind::Relayed => "relayed",
        Kind::Redirected => "redirected",
        Kind::AllSilent => "all_silent",
        Kind::TimeoutStopped => "timeout_stopped",
        Kind::PortUnreached => "port_unreached",
        Kind::FenceFailed => "fence_failed",
        Kind::FenceDeviceFails => "fence_device_fails",
        Kind::Frozen => "frozen",
    }
}

pub(super) fn faults(list: &ReplicaList) -> Vec<Fault> {
    let leader = leader_of(list).unwrap_or_default();
    list.node_findings.iter().filter_map(|finding| fault(leader, finding)).collect()
}

/// Whether the nodes of this finding are silent although their daemons may run.
pub(super) fn explains_silence(finding: &NodeFinding) -> bool {
    matches!(finding.kind(), Kind::Redirected | Kind::AllSilent | Kind::TimeoutStopped)
}

/// `None`: it is of a newer version.
pub(super) fn fault(leader: &str, finding: &NodeFinding) -> Option<Fault> {
    let NodeFinding { nodes, count, peer, .. } = finding;
    let nodes = if nodes.is_empty() { format!("{count} of the nodes") } else { nodes.clone() };
    let who = format!("The leading controller {leader}");
    let link = |alert, what| Fault::of_link(alert, leader, what);
    let all_silent = |alert, jobs| Fault {
        level: Level::Failed,
        advice: Advice::CHECK_ALL_NODES,
        ..link(alert, format!("{who} hears no node, and expects {nodes}. {jobs}"))
    };
    let fault = match finding.kind() {
        Kind::Unknown => return None,
        Kind::Relayed => {
            let what = format!("Traffic from {nodes} reaches the leading controller {leader} only through {peer}.");
            link(Alert::NodesAreRelayed, format!("{what} Running jobs are not affected."))
        }
        Kind::Redirected => {
            let what = format!("{who} does not hear {nodes}, whose calls reach {peer}. {TIMEOUT_RUNS}");
            Fault { level: Level::Failed, ..link(Alert::NodesMissTheLeader, what) }
        }
        Kind::AllSilent => all_silent(Alert::AllNodesAreSilent, TIMEOUT_RUNS),
        Kind::TimeoutStopped => all_silent(Alert::SlurmdTimeoutStands, TIMEOUT_STANDS),
        Kind::PortUnreached => {
            link(Alert::NodePortsAreUnreached, format!("{who} cannot call SlurmdPort of {nodes}. {HARMLESS_ALONE}"))
        }
        Kind::FenceFailed => {
            let what = format!(
                "Controller {peer} has failed to fence {nodes}. The jobs there wait only while every controller fails."
            );
            link(Alert::FenceLinkFails, what)
        }
        Kind::FenceDeviceFails => {
            let what = format!("A fence device of {nodes} fails, so it could not prove that its node is off.");
            Fault { check: Check::Fencing, advice: Advice::MEND_DEVICE, ..link(Alert::FenceDeviceFails, what) }
        }
        Kind::Frozen => {
            let what = format!(
                "{who} has not renewed the lease of {nodes} in time, so jobs there may be frozen. \
                 They continue when it confirms them."
            );
            Fault { check: Check::Nodes, advice: Advice::NONE, ..link(Alert::JobsAreFrozen, what) }
        }
    };
    Some(fault)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hidden_nodes_are_counted_and_no_line_looks_like_one_of_the_table() {
        for kind in (1..).map_while(|number| Kind::try_from(number).ok()) {
            let finding = NodeFinding { kind: kind.into(), count: 6, peer: "c2".into(), ..NodeFinding::default() };
            let text = fault("c1", &finding).unwrap().remark().text;
            assert!(text.contains(" 6 of the nodes"), "{text}");
            assert!(
                !["leader", "follower", "unreachable", "transfer"].iter().any(|word| text.contains(word)),
                "{text}"
            );
        }
    }
}
