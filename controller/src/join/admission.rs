//! A controller with an empty store asks to be admitted until a leader does it. A member whose address or version changed reports that.

use std::sync::Arc;

use muster_proto::wire::{Joined, Need};
use muster_raft_store::{Compactions, Identity};

use super::repair::report;
use super::request::JoinRequest;
use super::start_replica::start_replica;
use crate::context::{ControllerContext, ReplicaContext};
use crate::settings::VERSION;

/// Asks until this controller is a member, because it was admitted or the cluster was founded here.
pub(super) async fn ask_until_member(controller: &Arc<ControllerContext>) -> Arc<ReplicaContext> {
    let mut request = JoinRequest::new(controller.clone());
    let predecessor = controller.store.borrow().predecessor.clone();
    loop {
        if predecessor.is_some() {
            let obstacle = request.refusal().unwrap_or("no leader has admitted the new one");
            report(controller, Need::Store, "its store is set aside", obstacle);
        }
        tokio::time::sleep(controller.settings.timers.ask_to_join).await;
        if let Some(member) = controller.member() {
            return member;
        }
        let Some(joined) = request.send().await else { continue };
        // A leader of the previous release does not compare the generations.
        if predecessor.as_ref().is_some_and(|old| old.generation != joined.generation) {
            continue;
        }
        match become_member(controller, joined).await {
            Ok(member) => return member,
            Err(why) => {
                controller.fail(why);
                return std::future::pending().await;
            }
        }
    }
}

/// Reports the addresses and the version of this member, until the state has them.
pub(super) async fn update_address(controller: &Arc<ControllerContext>, member: &ReplicaContext) {
    let mut request = JoinRequest::new(controller.clone());
    loop {
        let row = member.local.read(|cluster| cluster.replicas.get(&member.local.identity.replica).cloned());
        let is_known = row.is_some_and(|row| {
            (&row.address, &row.client_address) == (&controller.replica_address, &controller.client_address)
                && (row.feature_level, &row.version[..]) == (controller.settings.feature_level(), VERSION)
        });
        if is_known || request.send().await.is_some() {
            return;
        }
        tokio::time::sleep(controller.settings.timers.ask_to_join).await;
    }
}

async fn become_member(controller: &Arc<ControllerContext>, joined: Joined) -> Result<Arc<ReplicaContext>, String> {
    let _joining = controller.joining.lock().await;
    if let Some(member) = controller.member() {
        return Ok(member);
    }
    let cluster_id =
        joined.cluster_id[..].try_into().map_err(|_| "a leader answered without a cluster id".to_owned())?;
    let identity = Identity {
        cluster_id,
        generation: joined.generation,
        replica: joined.replica,
        store_id: controller.store.borrow().id,
        name: controller.name().to_owned(),
    };
    tracing::info!(replica = joined.replica, name = controller.name(), "admitted to the cluster");
    let member = start_replica(controller, identity, Compactions::On).await.map_err(|why| why.to_string())?;
    controller.set_member(member.clone());
    controller.health.clear_store_problem();
    Ok(member)
}
