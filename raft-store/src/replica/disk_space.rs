//! The free disk space of the voters, as the leader knows it, and what each replica does when its own disk is full.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::WatchReceiver;
use tokio::time::Instant;

use super::log_purge::purge_up_to;
use super::peer_status::voters_status;
use super::{Inner, Replica};
use crate::background::run_in_background;
use crate::replicated_state::ReplicatedState;
use crate::store::Room;

/// Pause between two checks of the own disk, in milliseconds.
const CHECK_MS: u64 = 500;
/// While the state does not change, the pause is longer by this time.
const IDLE: Duration = Duration::from_millis(1_500);
/// How long a value counts. A busy replica may miss some requests.
const VALID: Duration = Duration::from_secs(5);
/// Pause between two attempts to create the reserve, or to release space.
const MAINTENANCE: Duration = Duration::from_secs(30);

/// The free space of replicas, including this one, and when each value was received.
#[derive(Default)]
pub(super) struct RoomByReplica(Mutex<BTreeMap<u64, (Instant, Room)>>);

impl RoomByReplica {
    fn rooms(&self) -> MutexGuard<'_, BTreeMap<u64, (Instant, Room)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn note(&self, replica: u64, room: Room) {
        self.rooms().insert(replica, (Instant::now(), room));
    }

    fn of(&self, replica: u64) -> Option<Room> {
        self.rooms().get(&replica).filter(|(at, _)| at.elapsed() < VALID).map(|(_, room)| *room)
    }
}

/// The voters with full disks, unless a majority of `voters` has free space. If the state grew further, the cluster
/// would lose its majority.
fn too_full(voters: &[u64], room_of: impl Fn(u64) -> Option<Room>) -> Vec<(u64, Room)> {
    let known = voters.iter().filter_map(|voter| Some((*voter, room_of(*voter)?)));
    let (full, free): (Vec<_>, Vec<_>) = known.partition(|(_, room)| room.is_low());
    if free.len() * 2 > voters.len() { Vec::new() } else { full }
}

/// Checks the own disk, and on the leader those of the voters, for as long as the replica runs.
pub(super) async fn watch_disk(replica: Arc<Inner>) {
    let (mut maintained, mut applied) = (Instant::now(), replica.state.applied.subscribe());
    loop {
        applied.mark_unchanged();
        match in_background(&replica, |state| state.store.room()).await {
            Ok(room) => replica.rooms.note(replica.identity.replica, room),
            Err(error) => tracing::debug!(%error, "the free disk space is unknown"),
        }
        let leads = replica.raft.metrics().borrow_watched().state == ServerState::Leader;
        if leads {
            request_others(&replica).await;
        }
        if maintained.elapsed() >= MAINTENANCE {
            maintain(&replica).await;
            maintained = Instant::now();
        }
        tokio::time::sleep(Duration::from_millis(CHECK_MS)).await;
        let _idle = tokio::time::timeout(IDLE, applied.changed()).await;
    }
}

async fn request_others(replica: &Inner) {
    let (_, others) = voters_status(replica).await;
    for (other, status) in others {
        replica.rooms.note(other, Room { free_bytes: status.free_bytes, low_bytes: status.low_bytes });
    }
}

/// Creates the reserve if there is enough space. Otherwise releases space.
async fn maintain(replica: &Inner) {
    let done = match replica.rooms.of(replica.identity.replica) {
        Some(room) if room.is_low() => release_space(replica).await,
        _ => in_background(replica, |state| state.store.make_reserve()).await,
    };
    if let Err(error) = done {
        tracing::warn!(%error, "no disk space was reserved or released");
    }
}

/// Purges log entries whose changes are in the rows.
async fn release_space(replica: &Inner) -> io::Result<()> {
    in_background(replica, |state| state.rows.flush()).await?;
    // These calls only start a purge and a snapshot. The next maintenance deletes what they leave. They fail only if
    // Raft has ended.
    let flushed = replica.raft.metrics().borrow_watched().snapshot.as_ref().map(|snapshot| snapshot.index);
    if let Some(flushed) = flushed {
        purge_up_to(replica, flushed).await;
    }
    let _ = replica.raft.trigger().snapshot().await;
    in_background(replica, |state| state.store.log().release_space()).await
}

pub(super) async fn in_background<T: Send + 'static>(
    replica: &Inner,
    work: impl FnOnce(&ReplicatedState) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let state = replica.state.clone();
    run_in_background(state.store.blocks(), "raft-room", move || work(&state)).await
}

impl Replica {
    /// The free space on this replica's disk. `None`: unknown.
    pub fn room(&self) -> Option<Room> {
        self.room_of(self.inner.identity.replica)
    }

    /// On a leader: the free space on the disk of a voter. `None`: the voter has not answered in the last seconds.
    pub fn room_of(&self, replica: u64) -> Option<Room> {
        self.inner.rooms.of(replica)
    }

    /// On a leader: the voters with full disks, if they are so many that the state must not grow. Otherwise empty.
    pub fn too_full(&self) -> Vec<(u64, Room)> {
        let voters: Vec<u64> = self.inner.voters().iter().map(|voter| voter.replica).collect();
        too_full(&voters, |replica| self.room_of(replica))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_stops_growing_unless_a_majority_has_free_space() {
        let full = |free: [Option<u64>; 3]| {
            let room = |replica: u64| free[replica as usize - 1].map(|free_bytes| Room { free_bytes, low_bytes: 10 });
            too_full(&[1, 2, 3], room).into_iter().map(|(replica, _)| replica).collect::<Vec<_>>()
        };
        assert_eq!(full([Some(50), Some(50), Some(50)]), []);
        assert_eq!(full([Some(50), Some(9), Some(50)]), [], "one disk may be full");
        assert_eq!(full([Some(9), Some(9), Some(50)]), [1, 2]);
        assert_eq!(full([Some(50), Some(9), None]), [2], "the third does not answer");
        assert_eq!(full([Some(50), None, None]), [], "no disk is known to be full");
    }
}
