//! Purges the log after each flush of the rows. The leader delays that while a copy of the state, its catch-up or a
//! slow follower makes progress, within a quarter of the free space (docs/internals/log.md#copies-of-the-state).
//!
//! openraft would purge the entries that the receiver of a snapshot needs next, so its own purge is off.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;

use super::Inner;
use super::disk_space::in_background;
use crate::raft::LogId;

/// The entries whose purge is delayed may take the free space divided by this.
const FREE_SPACE_PARTS: u64 = 4;
/// Pause between two checks whether a delayed purge must still wait.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Runs until Raft ends.
pub(super) async fn purge_loop(replica: Arc<Inner>) {
    let mut metrics = replica.raft.metrics();
    // The last entry of the flush whose purge has begun. A start purges nothing.
    let mut handled = metrics.borrow_watched().snapshot;
    loop {
        let flushed = metrics.borrow_and_update().snapshot;
        follow_catch_ups(&replica);
        let last = index(&flushed).checked_sub(replica.log_keep);
        if flushed != handled
            && let Some(last) = last
            && !purge_up_to(&replica, last).await
        {
            tokio::time::sleep(POLL_INTERVAL).await;
            continue;
        }
        handled = flushed;
        if metrics.changed().await.is_err() {
            return;
        }
    }
}

/// Starts the purge of the entries up to `last`. Returns false if some of them stay for another replica.
pub(super) async fn purge_up_to(replica: &Inner, last: u64) -> bool {
    let mut up_to = last;
    for needed_after in replica.copies.needed_after() {
        if needed_after < last && has_room_for(replica, needed_after + 1, last + 1).await {
            up_to = needed_after;
            break;
        }
    }
    // It fails only if Raft has ended.
    let _ = replica.raft.trigger().purge_log(up_to).await;
    replica.copies.abandon(up_to);
    let Some(purged) = purged_while_follower_lacks(replica, up_to) else { return up_to == last };
    if !has_room_for(replica, purged + 1, last + 1).await {
        replica.copies.note_no_room(up_to);
    }
    false
}

/// The last purged entry, if the entry `up_to` is still in the log and a follower lacks it. openraft then purges nothing
/// for as long as its appends to that follower succeed.
fn purged_while_follower_lacks(replica: &Inner, up_to: u64) -> Option<u64> {
    let metrics = replica.raft.metrics();
    let metrics = metrics.borrow_watched();
    let purged = index(&metrics.purged);
    let is_lacked = metrics.replication.as_ref()?.values().any(|matched| index(matched) < up_to);
    (is_lacked && purged < up_to).then_some(purged)
}

/// Whether the entries `from..to` may stay. They may not if the disk does not tell.
async fn has_room_for(replica: &Inner, from: u64, to: u64) -> bool {
    let has_room = in_background(replica, move |state| {
        Ok(state.store.log().bytes(from, to)? <= state.store.room()?.free_bytes / FREE_SPACE_PARTS)
    });
    has_room.await.unwrap_or(false)
}

/// A receiver has caught up when it needs only the entries that every purge leaves.
fn follow_catch_ups(replica: &Inner) {
    let metrics = replica.raft.metrics();
    let metrics = metrics.borrow_watched();
    let matched = |peer: u64| metrics.replication.as_ref()?.get(&peer).map(index);
    let goal = metrics.last_log_index.unwrap_or(0).saturating_sub(replica.log_keep);
    replica.copies.follow_catch_ups(matched, goal, Duration::from_millis(replica.timers.append_ms_max));
}

fn index(id: &Option<LogId>) -> u64 {
    id.as_ref().map_or(0, |id| id.index)
}
