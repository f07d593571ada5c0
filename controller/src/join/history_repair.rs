//! A wrong checksum in rows that the replica can vote without, such as those of the history.
//!
//! The controller keeps its vote while it reads all rows again, and while it asks for a repair. The leader agrees only
//! when it has read all its own rows, because the damaged store may have the last copy of others.

use std::sync::Arc;

use muster_proto::durable::StoreDamage;
use muster_proto::wire::Need;
use muster_raft_store::RowCheckError;
use tokio::time::sleep;

use super::repair::{ask_for_removal, report};
use super::request::JoinRequest;
use crate::context::{ControllerContext, ReplicaContext};

/// Why the store has to be closed.
pub(super) enum HistoryOutcome {
    /// The leader has removed the replica for a repair.
    Removed,
    /// The store was opened without compactions, and needs them back.
    Unconfirmed,
}

/// `suspicion`: the wrong checksum that has ended the last replica of this store.
pub(super) async fn follow_row_damage(
    controller: &Arc<ControllerContext>,
    member: &ReplicaContext,
    suspicion: Option<String>,
) -> HistoryOutcome {
    let (replica, lacks_compactions) = (&member.local.replica, suspicion.is_some());
    if lacks_compactions {
        replica.set_row_damage(suspicion);
    }
    let mut damage = replica.row_damage();
    let why = loop {
        let first = damage.wait_for(Option::is_some).await.ok().and_then(|why| why.clone()).unwrap_or_default();
        report(controller, Need::History, &first, "all rows are being read again");
        match replica.check_rows().await {
            Err(RowCheckError::WrongChecksum(why)) => break why,
            Err(RowCheckError::Other(why)) => tracing::error!(why, "the rows cannot be read a second time"),
            Ok(()) => tracing::warn!(first, "a second read has found no wrong checksum, so the store stays"),
        }
        if lacks_compactions {
            return HistoryOutcome::Unconfirmed;
        }
        replica.set_row_damage(None);
        controller.health.clear_store_problem();
    };
    let mut request = JoinRequest::for_repair(controller.clone(), StoreDamage::History);
    while let Err(obstacle) = ask_for_removal(controller, &mut request).await {
        report(controller, Need::History, &why, &obstacle);
        sleep(controller.settings.timers.ask_to_join).await;
    }
    HistoryOutcome::Removed
}
