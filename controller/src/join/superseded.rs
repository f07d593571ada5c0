//! A controller that hears of a newer generation of its cluster ends, and does not start again with that store. With
//! another one of the old generation it could be a majority, and accept jobs that never run.

use std::io;
use std::path::Path;
use std::sync::Arc;

use muster_proto::wire::{OpenReplica, Signed};
use muster_raft_store::{Identity, StoreKind};
use prost::Message;
use tokio::sync::watch;

use crate::context::ControllerContext;
use crate::raft_peers::frame;

/// The file in the state directory that has the newer generation, as a decimal number.
const MARKER: &str = "superseded";

/// Waits for the `claims` of peers.
pub(super) async fn end_when_superseded(
    controller: Arc<ControllerContext>,
    identity: Identity,
    mut claims: watch::Receiver<Signed>,
) {
    while claims.changed().await.is_ok() {
        let claim = claims.borrow_and_update().clone();
        let Some(newer) = proven_generation(&controller, &identity, &claim).await else { continue };
        // May wait: the controller ends after this, and must not serve any more.
        if let StoreKind::Disk(directory) = &controller.settings.store
            && let Err(why) = write_marker(directory, newer)
        {
            tracing::error!(%why, "cannot record the newer generation: do not start this controller again");
        }
        return controller.fail(reason(&identity, newer));
    }
}

/// Why the replica of this store must not run. A recovery gives a store a generation above that of the marker.
///
/// Blocks: it reads the marker.
pub(super) fn is_superseded(store: &StoreKind, identity: &Identity) -> Option<String> {
    let StoreKind::Disk(directory) = store else { return None };
    let marker = directory.join(MARKER);
    let newer = match read_marker(&marker) {
        Ok(newer) => newer?,
        Err(why) => {
            let marker = marker.display();
            return Some(format!(
                "{marker} cannot be read: {why}. It exists only if a recovery has replaced this store"
            ));
        }
    };
    (newer > identity.generation).then(|| reason(identity, newer))
}

async fn proven_generation(controller: &ControllerContext, own: &Identity, claim: &Signed) -> Option<u64> {
    let speaker = controller.auth.verify(claim, &frame::audience(own.replica)).await.ok()?;
    let said = OpenReplica::decode(&claim.request[..]).ok()?;
    let is_newer = said.cluster_id[..] == own.cluster_id && said.generation > own.generation;
    (is_newer && controller.auth.administrators.is_admin(speaker.uid)).then_some(said.generation)
}

/// `None`: there is none.
///
/// Blocks: it reads the file.
fn read_marker(path: &Path) -> io::Result<Option<u64>> {
    match std::fs::read_to_string(path) {
        Err(why) if why.kind() == io::ErrorKind::NotFound => Ok(None),
        text => text?.trim().parse().map(Some).map_err(io::Error::other),
    }
}

/// Blocks: it writes the file.
fn write_marker(directory: &Path, generation: u64) -> io::Result<()> {
    muster_channel::replace_file(&directory.join(MARKER), format!("{generation}\n"), 0o600, None).map(drop)
}

fn reason(own: &Identity, newer: u64) -> String {
    let (name, generation) = (&own.name, own.generation);
    format!(
        "controller {name} was removed from the cluster by a recovery or a restore: its store is of generation \
         {generation}, and the cluster has {newer}. To add {name} again, move its directory under StateSaveLocation \
         aside, remove /var/lib/muster/controller.state, and start it"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_missing_marker_means_that_the_store_is_not_superseded() {
        let directory = tempfile::tempdir().unwrap();
        let marker = directory.path().join(MARKER);
        assert_eq!(read_marker(&marker).unwrap(), None);
        write_marker(directory.path(), 7).unwrap();
        assert_eq!(read_marker(&marker).unwrap(), Some(7));
        std::fs::write(&marker, "").unwrap();
        assert!(read_marker(&marker).is_err());
    }
}
