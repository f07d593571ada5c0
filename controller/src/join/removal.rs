//! A replica that was removed from the cluster ends its controller, unless that was for a repair.

use std::sync::Arc;

use super::request::JoinRequest;
use crate::context::{ControllerContext, ReplicaContext};

/// Ends this controller once its replica was removed: the others no longer call it, and its store is never admitted again. The leader
/// confirms the removal when the cluster works without this replica's vote. Returns only if the removal was for a repair.
pub(super) async fn until_removed_for_repair(controller: &Arc<ControllerContext>, member: &ReplicaContext) {
    let own = member.local.identity.replica;
    let mut request = JoinRequest::new(controller.clone());
    let mut isolated = false;
    loop {
        tokio::time::sleep(controller.settings.timers.look_again).await;
        let before = isolated;
        let retired = member.local.read(|cluster| cluster.replicas.get(&own).is_some_and(|row| row.retired));
        // A replica that is no longer a member does not stand for election, and keeps believing in the last leader that it knew.
        let is_member = member.local.replica.is_member(own);
        isolated = retired || !is_member || member.local.leadership().leader.is_none();
        // After a restart the last known leader may be long gone. A replica that refuses this one knows more.
        let refused = member.transport.take_refused();
        if ((before && isolated) || refused)
            && let Some(joined) = request.send().await.filter(|joined| joined.retired)
        {
            if joined.is_for_repair {
                return;
            }
            let name = controller.name();
            controller.fail(format!(
                "controller {name} was removed from the cluster, and its store is not admitted again: to add {name} again, empty its \
                 directory under StateSaveLocation, remove /var/lib/muster/controller.state, and start it"
            ));
            return std::future::pending().await;
        }
    }
}
