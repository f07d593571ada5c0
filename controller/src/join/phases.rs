//! Takes this controller from one [`Phase`] to the next, for as long as it runs.

use std::future::pending;
use std::sync::Arc;

use muster_proto::wire::Need;
use muster_raft_store::StoreKind;
use tokio::time::sleep;

use super::admission::{ask_until_member, update_address};
use super::history_repair::{HistoryOutcome, follow_row_damage};
use super::removal::until_removed_for_repair;
use super::repair::{self, LOST_ENTRIES};
use super::store::{Phase, on_store, open_store};
use crate::context::{ControllerContext, ReplicaContext};
use crate::start_error::StartError;

/// Why a member closes its store.
enum Departure {
    WrongChecksum(String),
    LostEntries,
    RemovedForRepair,
    /// Its compactions were off for a damage that a second read has not found.
    Reopen,
}

pub(crate) async fn follow_store(controller: Arc<ControllerContext>, mut phase: Phase) {
    // A replica that the last wrong checksum has ended goes on with this suspicion.
    let mut suspicion = None;
    loop {
        let next = match phase {
            Phase::Empty => Ok(Phase::Member(ask_until_member(&controller).await)),
            Phase::Unusable(why) => repair::mend(&controller, why, suspicion.is_some()).await,
            Phase::Member(member) => {
                let departure = Box::pin(until_departure(&controller, &member, suspicion.take())).await;
                if let Departure::WrongChecksum(why) = &departure {
                    suspicion = Some(why.clone());
                }
                depart(&controller, member, departure).await
            }
        };
        phase = match next {
            Ok(phase) => phase,
            Err(why) => return controller.fail(why.to_string()),
        };
        if matches!(phase, Phase::Empty) {
            suspicion = None;
        }
    }
}

async fn until_departure(
    controller: &Arc<ControllerContext>,
    member: &Arc<ReplicaContext>,
    suspicion: Option<String>,
) -> Departure {
    let wrong_checksum = async {
        let failure = member.local.replica.failed().await;
        // Any other failure ends the process.
        if failure.is_wrong_checksum { failure.why } else { pending().await }
    };
    let chores = async {
        tokio::join!(
            update_address(controller, member),
            delete_predecessor(controller, member),
            report_deletion(controller)
        );
        pending().await
    };
    tokio::select! {
        biased;
        why = wrong_checksum => Departure::WrongChecksum(why),
        () = until_removed_for_repair(controller, member) => Departure::RemovedForRepair,
        () = until_distrusted(controller, member) => Departure::LostEntries,
        outcome = follow_row_damage(controller, member, suspicion) => match outcome {
            HistoryOutcome::Removed => Departure::RemovedForRepair,
            HistoryOutcome::Unconfirmed => Departure::Reopen,
        },
        never = chores => never,
    }
}

async fn depart(
    controller: &Arc<ControllerContext>,
    member: Arc<ReplicaContext>,
    departure: Departure,
) -> Result<Phase, StartError> {
    let why = match &departure {
        Departure::WrongChecksum(why) => why.clone(),
        Departure::LostEntries => LOST_ENTRIES.to_owned(),
        Departure::RemovedForRepair => "it was removed for a repair".to_owned(),
        Departure::Reopen => "it is being opened again".to_owned(),
    };
    controller.health.set_store_problem(Need::Store, why.clone());
    if matches!(departure, Departure::LostEntries) {
        let generation = member.local.identity.generation;
        // Without the mark the store votes again, until a leader notices the loss once more.
        if let Err(why) = repair::try_on_store(controller, move |store| store.mark_lost_entries(generation)).await {
            tracing::error!(why, "cannot record that the store lacks entries");
        }
    }
    drop(member);
    controller.leave().await;
    match departure {
        Departure::WrongChecksum(_) | Departure::LostEntries => Ok(Phase::Unusable(why)),
        Departure::RemovedForRepair => repair::set_aside(controller).await,
        Departure::Reopen => open_store(controller).await,
    }
}

/// Only a leader can tell that a store is an older copy of itself. But it may have spoken to a clone, so the log must agree.
async fn until_distrusted(controller: &ControllerContext, member: &ReplicaContext) {
    while !member.peer_health.reports_loss(member.local.identity.replica, member.local.replica.metrics().last_index) {
        sleep(controller.settings.timers.health_check).await;
    }
}

/// A deleted store stays open, because `muster snapshot save` can still read it, and it may be the last copy.
async fn report_deletion(controller: &ControllerContext) {
    let StoreKind::Disk(directory) = &controller.settings.store else { return };
    let why = format!("{} was deleted or unmounted while the controller runs", directory.display());
    loop {
        sleep(controller.settings.timers.health_check).await;
        match on_store(controller, StoreKind::is_deleted).await {
            Ok(true) => controller.health.set_store_problem(Need::History, why.clone()),
            Ok(false) if controller.health.store_problem().is_some_and(|problem| problem.why == why) => {
                controller.health.clear_store_problem();
            }
            Ok(false) | Err(_) => {}
        }
    }
}

/// The old store may be the last copy of something until the new one has all of the state, which it has when it votes.
async fn delete_predecessor(controller: &ControllerContext, member: &ReplicaContext) {
    let Some(generation) = controller.store.borrow().predecessor.as_ref().map(|old| old.generation) else {
        // A deletion may have been interrupted.
        drop(on_store(controller, StoreKind::delete_predecessor).await);
        return;
    };
    if generation != member.local.identity.generation {
        let directory = controller.settings.store.path();
        let why = "it may have entries that the recovered cluster lacks. Delete it when you do not need it";
        return tracing::warn!(directory = %directory.display(), "the store in set-aside stays: {why}");
    }
    let own = member.local.identity.replica;
    while !(member.voters().0.contains(&own) && member.local.replica.read_index().await.is_ok()) {
        sleep(controller.settings.timers.look_again).await;
    }
    match repair::try_on_store(controller, StoreKind::delete_predecessor).await {
        Ok(()) => {
            controller.store.send_modify(|store| store.predecessor = None);
            tracing::info!("the repair is complete: this controller votes, and its old store is deleted");
        }
        Err(why) => tracing::error!(why, "the store that was set aside stays until the next start"),
    }
}
