//! What `muster status` says about automatic actions, and about running jobs while there is no leader.

use std::time::Duration;

use muster_dialect::conf::Proof;
use muster_model::cluster::Cluster;
use muster_proto::durable::NodeBase;
use muster_proto::wire::{LeaseTerms, ReplicaList};

use crate::context::ReplicaContext;

/// Adds the decisions, and what has become of their nodes.
pub(super) fn add_automation(list: &mut ReplicaList, member: &ReplicaContext, cluster: &Cluster) {
    let row = cluster.automation();
    for node in row.decisions.iter().filter_map(|decision| cluster.nodes.by_name(&decision.suspicion.node)) {
        // A rule can judge a silent node long before it is marked as not responding.
        let about_it = row.decisions.iter().filter(|decision| decision.suspicion.node == node.name());
        let age = Duration::from_millis(list.now_ms.saturating_sub(about_it.map(|it| it.at_ms).max().unwrap_or(0)));
        let was_heard_since =
            member.heartbeats.silence(node.index()).is_some_and(|(was_heard, silence)| was_heard && silence < age);
        if node.row.base() == NodeBase::Down {
            list.down_nodes.push(node.name().to_owned());
        } else if was_heard_since {
            list.returned_nodes.push(node.name().to_owned());
        }
    }
    list.automation = Some(Box::new(row.clone()));
}

pub(crate) fn lease_terms(member: &ReplicaContext) -> Option<LeaseTerms> {
    let leaderless_s = member.freshness.confirmed().map(|at| at.elapsed().as_secs());
    member.local.read(|cluster| {
        let conf = &cluster.config()?.conf;
        let has_leases = cluster.lease_wanted_ms() != 0 && cluster.nodes.iter().any(|node| node.row.lease_ms != 0);
        Some(LeaseTerms {
            lease_s: if has_leases { conf.fence.lease_s } else { 0 },
            has_witnesses: cluster.proof_of_death() == Proof::Witness,
            freezes: cluster.freezes_steps() && cluster.has_freezers(),
            leaderless_s,
        })
    })
}
