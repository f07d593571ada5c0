//! A controller whose store cannot be used replaces it, or waits until it can be read again (P15).
//!
//! The store is set aside only with evidence of damage, with room for a second one, and after the leader has committed
//! its removal for a repair. Until then the controller answers without a vote, and says what it waits for.

use std::io;
use std::sync::Arc;

use muster_proto::durable::StoreDamage;
use muster_proto::wire::Need;
use muster_raft_store::{Compactions, Evidence, StoreKind, find_damage};
use tokio::time::{Instant, sleep};

use super::request::JoinRequest;
use super::store::{Phase, on_store, open_store, open_with};
use crate::context::ControllerContext;
use crate::snapshots::daily_folder;
use crate::start_error::StartError;

pub(super) const LOST_ENTRIES: &str = "its store lacks entries that it had acknowledged, as after a reverted disk";

/// The time between two examinations of a damaged store, in pauses between two requests. The fault may have passed.
const REREAD_PAUSES: u32 = 60;
/// The pause before a store without evidence of damage is opened again, in pauses between two requests.
const REOPEN_PAUSES: u32 = 5;

/// Takes the next step for a store that is closed for the reason `why`. `was_read`: a running replica has met a wrong
/// checksum. If that is not in what the replica needs to vote, the store opens at once, without compactions.
pub(super) async fn mend(
    controller: &Arc<ControllerContext>,
    why: String,
    was_read: bool,
) -> Result<Phase, StartError> {
    let pause = controller.settings.timers.ask_to_join;
    let Some(evidence) = evidence(controller).await else {
        if !was_read {
            controller.health.set_store_problem(Need::Store, format!("{why} (this starts no repair)"));
            sleep(pause * REOPEN_PAUSES).await;
            return open_store(controller).await;
        }
        controller.health.set_store_problem(Need::Store, why);
        sleep(pause).await;
        return open_with(controller, Compactions::Off).await;
    };
    let mut request = JoinRequest::for_repair(controller.clone(), evidence.damage);
    let examined = Instant::now();
    while examined.elapsed() < pause * REREAD_PAUSES {
        match ask_for_removal(controller, &mut request).await {
            Ok(()) => return set_aside(controller).await,
            Err(obstacle) => report(controller, Need::Store, &evidence.why, &obstacle),
        }
        sleep(pause).await;
    }
    Ok(Phase::Unusable(why))
}

/// Succeeds once the leader has removed this controller's replica for a repair. The error says why it has not.
pub(super) async fn ask_for_removal(controller: &ControllerContext, request: &mut JoinRequest) -> Result<(), String> {
    let store = controller.store.borrow().clone();
    if store.identity.is_none() {
        return Err("the store no longer says which cluster it belongs to".to_owned());
    }
    if store.predecessor.is_some() {
        return Err("the store of an earlier repair is still set aside".to_owned());
    }
    if !has_room(controller).await? {
        return Err("its disk has no room for a second store".to_owned());
    }
    match request.send().await {
        Some(joined) if joined.is_for_repair => Ok(()),
        Some(joined) if joined.retired => Err("it was removed from the cluster".to_owned()),
        Some(_) => Err("the leader's release repairs no controller".to_owned()),
        None => Err(request.refusal().unwrap_or("no leader answers").to_owned()),
    }
}

/// Daily snapshots count as room. They are deleted only when the leader has agreed to the repair.
async fn has_room(controller: &ControllerContext) -> Result<bool, String> {
    let folder = daily_folder(controller);
    try_on_store(controller, move |store| {
        let missing = store.missing_room()?;
        Ok(missing == 0 || folder.is_some_and(|folder| folder.spare_bytes().is_ok_and(|bytes| bytes >= missing)))
    })
    .await
}

pub(super) fn report(controller: &ControllerContext, need: Need, damage: &str, obstacle: &str) {
    controller.health.set_store_problem(need, format!("{damage}. It is not repaired yet: {obstacle}"));
}

/// Call it only after the removal for a repair, with the store closed.
pub(super) async fn set_aside(controller: &Arc<ControllerContext>) -> Result<Phase, StartError> {
    let folder = daily_folder(controller);
    let moved = try_on_store(controller, move |store| {
        if store.missing_room()? > 0 {
            folder.map_or(Ok(()), |folder| folder.give_way())?;
        }
        store.set_aside()
    });
    if let Err(why) = moved.await {
        sleep(controller.settings.timers.ask_to_join * REOPEN_PAUSES).await;
        return Ok(Phase::Unusable(format!("its store cannot be set aside: {why}")));
    }
    tracing::warn!("the store is set aside, and this controller joins again with a new one");
    open_store(controller).await
}

pub(super) async fn try_on_store<T: Send + 'static>(
    controller: &ControllerContext,
    work: impl FnOnce(&StoreKind) -> io::Result<T> + Send + 'static,
) -> Result<T, String> {
    on_store(controller, work).await?.map_err(|why| why.to_string())
}

async fn evidence(controller: &ControllerContext) -> Option<Evidence> {
    let generation = controller.store.borrow().identity.as_ref().map(|identity| identity.generation);
    let found = on_store(controller, move |store| {
        if !store.has_files() {
            return None;
        }
        if generation.is_some_and(|generation| store.has_lost_entries(generation).unwrap_or(false)) {
            return Some(Evidence { damage: StoreDamage::LostEntries, why: LOST_ENTRIES.to_owned() });
        }
        find_damage(store)
    });
    found.await.ok().flatten()
}
