//! Opens the store of this controller, and finds out what the controller can be with it.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_proto::wire::Need;
use muster_raft_store::{Compactions, OpenError, StoreKind, peek};

use super::start_replica::start_replica;
use super::superseded::is_superseded;
use crate::context::{ControllerContext, LocalStore, ReplicaContext};
use crate::start_error::StartError;

/// Reading or deleting a whole store may take hours when all is well.
static STORE: Lane = Lane::new("StateSaveLocation", 2).hangs_after(Duration::MAX);

/// What a controller is, for its store.
pub(crate) enum Phase {
    /// It waits to be admitted, or for `muster init`.
    Empty,
    Member(Arc<ReplicaContext>),
    /// The store is closed, for this reason.
    Unusable(String),
}

/// A store that is damaged or cannot be read is no error: the controller then runs without it.
pub(crate) async fn open_store(controller: &Arc<ControllerContext>) -> Result<Phase, StartError> {
    open_with(controller, Compactions::On).await
}

pub(super) async fn open_with(
    controller: &Arc<ControllerContext>,
    compactions: Compactions,
) -> Result<Phase, StartError> {
    let exists = on_store(controller, StoreKind::has_files).await.unwrap_or(false);
    let had_store = controller.settings.had_store || controller.store.borrow().identity.is_some();
    let phase = match exists || !had_store {
        true => open_existing(controller, compactions).await,
        false => Ok(Phase::Unusable(missing(&controller.settings.store))),
    };
    let phase = match phase {
        // The error's own text has advice for a person, who may not be needed.
        Err(StartError::Store(OpenError::Damaged { path, why })) if exists => {
            Phase::Unusable(format!("{}: damaged: {why}", path.display()))
        }
        Err(StartError::Store(why @ OpenError::Io { .. })) if exists => Phase::Unusable(why.to_string()),
        phase => phase?,
    };
    match &phase {
        Phase::Unusable(why) if controller.health.store_problem().is_none() => {
            controller.health.set_store_problem(Need::Store, why.clone());
        }
        Phase::Unusable(_) => {}
        Phase::Empty | Phase::Member(_) => controller.health.clear_store_problem(),
    }
    Ok(phase)
}

/// Runs `work` in a lane. A disk of the simulation never blocks, and a thread would make its runs differ.
pub(super) async fn on_store<T: Send + 'static>(
    controller: &ControllerContext,
    work: impl FnOnce(&StoreKind) -> T + Send + 'static,
) -> Result<T, String> {
    let store = controller.settings.store.clone();
    let StoreKind::Disk(directory) = &controller.settings.store else { return Ok(work(&store)) };
    STORE
        .call(directory.display().to_string(), Duration::MAX, move || work(&store))
        .await
        .map_err(|why| why.to_string())
}

async fn open_existing(controller: &Arc<ControllerContext>, compactions: Compactions) -> Result<Phase, StartError> {
    let (store, has_lost_entries) = match on_store(controller, read).await {
        Ok(read) => read?,
        Err(why) => return Ok(Phase::Unusable(why)),
    };
    if let Some(found) = store.identity.as_ref().filter(|found| found.name != controller.name()) {
        return Err(StartError::AnotherName { found: found.name.clone(), name: controller.name().to_owned() });
    }
    if let Some(known) = store.identity.as_ref().or(store.predecessor.as_ref()) {
        controller.auth.cluster_id.get_or_init(|| known.cluster_id);
    }
    controller.store.send_replace(store.clone());
    let Some(identity) = store.identity else { return Ok(Phase::Empty) };
    if has_lost_entries {
        return Ok(Phase::Unusable(super::repair::LOST_ENTRIES.to_owned()));
    }
    let member = start_replica(controller, identity, compactions).await?;
    controller.set_member(member.clone());
    Ok(Phase::Member(member))
}

/// Also returns whether a leader has found that the store lacks entries.
///
/// Blocks: it reads the small files of the store.
fn read(kind: &StoreKind) -> Result<(LocalStore, bool), StartError> {
    let unreadable = |why: std::io::Error| OpenError::Io { path: kind.path(), why: why.to_string() };
    let state = peek(kind)?;
    let mut has_lost_entries = false;
    if let Some(identity) = &state.identity {
        if let Some(why) = is_superseded(kind, identity) {
            return Err(StartError::Superseded(why));
        }
        has_lost_entries = kind.has_lost_entries(identity.generation).map_err(unreadable)?;
    }
    let predecessor = kind.predecessor().map_err(unreadable)?;
    Ok((LocalStore { id: state.store_id, identity: state.identity, predecessor }, has_lost_entries))
}

fn missing(store: &StoreKind) -> String {
    format!(
        "{} is empty, but this controller had a state. Is the disk mounted? If the state is lost for good, remove \
         /var/lib/muster/controller.state and start again: the controller then joins as a new one",
        store.path().display()
    )
}
