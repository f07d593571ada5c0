//! What `muster status` says about automatic actions, and about running jobs while there is no leader.

use muster_dialect::conf::Proof;
use muster_model::cluster::Feature;
use muster_proto::durable::AutomationRow;
use muster_proto::wire::LeaseTerms;

use crate::context::ReplicaContext;
use crate::request::Caller;

/// Decisions name jobs and nodes, so `PrivateData` hides them.
pub(crate) fn automation(member: &ReplicaContext, caller: &Caller) -> Option<Box<AutomationRow>> {
    if !member.local.read(|cluster| cluster.has(Feature::AutomaticActions)) {
        return None;
    }
    let mut row = member.local.read(|cluster| cluster.automation().clone());
    if member.visibility(caller, "jobs,nodes").viewer().is_some() {
        row.decisions.clear();
    }
    Some(Box::new(row))
}

pub(crate) fn lease_terms(member: &ReplicaContext) -> Option<LeaseTerms> {
    let leaderless_s = member.freshness.confirmed().map(|at| at.elapsed().as_secs());
    member.local.read(|cluster| {
        let conf = &cluster.config()?.conf;
        let has_leases = cluster.lease_wanted_ms() != 0 && cluster.nodes.iter().any(|node| node.row.lease_ms != 0);
        Some(LeaseTerms {
            lease_s: if has_leases { conf.fence.lease_s } else { 0 },
            has_witnesses: cluster.proof_of_death() == Proof::Witness,
            freezes: cluster.freezes_steps() && conf.uses_cgroups(),
            leaderless_s,
        })
    })
}
