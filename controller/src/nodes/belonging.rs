//! Whether a node belongs to this cluster under its name. The same for one that registers and one that resumes.

use muster_channel::tls::Role;
use muster_channel::{Holder, Peer};
use muster_model::cluster::FEATURE_LEVEL_MIN;
use muster_proto::wire::Hello;
use muster_proto::wire::to_node::Body as NodeMessage;

use super::answer::{any_controller, refused};
use crate::context::{ControllerContext, ReplicaContext};
use crate::node_sessions::TOO_OLD;

/// Checks the certificate, the cluster's name and the node's release, and gives the connection a lasting place. `hello`
/// must be authentic.
pub(super) fn check_peer(controller: &ControllerContext, peer: &Peer, hello: &Hello) -> Result<(), NodeMessage> {
    let name = hello.registration.as_ref().map_or("", |registration| registration.name.as_str());
    peer.check(Role::Node, Some(name)).map_err(|why| refused(&why.to_string(), false))?;
    if hello.cluster != controller.cluster() {
        return Err(refused("the node belongs to another cluster", true));
    }
    // It would ignore the parts of an order that it does not know, such as a confinement.
    if hello.feature_level < FEATURE_LEVEL_MIN {
        return Err(refused(TOO_OLD, true));
    }
    if !peer.proved(Holder::Trusted) {
        return Err(refused("this controller has no place for another connection", false));
    }
    Ok(())
}

pub(super) fn check_generation(member: &ReplicaContext, hello: &Hello) -> Result<(), NodeMessage> {
    let identity = &member.local.identity;
    let other = !hello.cluster_id.is_empty() && hello.cluster_id[..] != identity.cluster_id;
    let newer = hello.newest.as_ref().is_some_and(|newest| newest.generation > identity.generation);
    if other || newer {
        return Err(refused("the node obeys another cluster, or a newer generation of this one", true));
    }
    Ok(())
}

/// An outdated leader takes no node: it would end the jobs that it does not know. To the nodes it is then as if no controller
/// ran, so their witnesses keep the leases. A quorum must have confirmed `term` after `hello` arrived.
pub(super) async fn check_state(
    controller: &ControllerContext,
    member: &ReplicaContext,
    hello: &Hello,
    term: u64,
) -> Result<(), NodeMessage> {
    if let (Some(newest), Some(node)) = (&hello.newest, &hello.registration) {
        member.compare_with_node(controller, term, &node.name, newest, &node.attempts).await;
    }
    match controller.health.state_check.problem() {
        Some(problem) => Err(refused(&problem.why, true)),
        None => Ok(()),
    }
}

/// Whether a machine that the cluster does not know may be believed. Refuses a certificate whose node has joined again
/// with another key: that revokes the older one.
pub(super) fn is_name_proven(
    controller: &ControllerContext,
    member: &ReplicaContext,
    peer: &Peer,
    name: &str,
) -> Result<bool, NodeMessage> {
    let Some((_, key)) = peer.certificate() else {
        let config = member.config();
        return Ok(config.is_some_and(|config| config.conf.slurmctld_parameters.contains_key("muster_diskless_nodes")));
    };
    // A restored state may have an older key than the node.
    let newest = member.local.read(|cluster| {
        cluster.nodes.by_name(name).filter(|node| !node.row.unreported).map(|node| node.row.key.clone())
    });
    if controller.settings.home.is_some() && newest.is_some_and(|newest| !newest.is_empty() && newest[..] != key) {
        return Err(refused(&format!("another machine has joined as {name} since: run \"muster join\" here"), true));
    }
    Ok(true)
}

/// A daemon that has sent a later Hello has left this connection, so the answer is of no importance.
pub(super) fn check_order(member: &ReplicaContext, hello: &Hello) -> Result<(), NodeMessage> {
    let Some(registration) = &hello.registration else { return Ok(()) };
    let node = member.local.read(|cluster| cluster.nodes.by_name(&registration.name).map(|node| node.index()));
    if node.is_some_and(|node| !member.hello_order.admit(node, registration.start_ms, hello.number)) {
        return Err(any_controller());
    }
    Ok(())
}
