//! A leader whose disk hangs hands leadership over, but only to replicas that were faster with the same entry.
//!
//! Heartbeats continue while a disk hangs, so the followers notice nothing. But an entry may also be slow on every
//! disk. Then each new leader would have the same slow write, and an election would not help. So the leader acts only
//! if a majority of the voters has applied the entry that it is still writing, in at most half of the time. A leader
//! that ends itself therefore always leaves a working majority.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::{RaftMetrics, ServerState};
use tokio::time::Instant;

use super::Inner;
use super::peer_status::voters_status;
use crate::raft::Types;
use crate::status::Role;

/// A leader ends itself if it writes the same entry for this many election time-outs. Another replica may have been
/// elected long ago, but Raft waits for the disk before it follows the new leader.
const STALLED_ELECTIONS_MAX: u32 = 15;

/// A write that takes longer than a heartbeat.
#[derive(Clone, Copy)]
struct SlowWrite {
    began: Instant,
    /// A replica that has finished the same write, and the longest time that it can have needed.
    faster: Option<(u64, Duration)>,
    /// The slowest recent write of that replica.
    its_slowest: Duration,
    /// When that replica was asked to take over.
    asked: Option<Instant>,
}

/// Watches the disk writes for as long as the replica runs.
pub(super) async fn watch_writes(replica: Arc<Inner>) {
    let heartbeat = replica.heartbeat();
    let mut slow: Option<SlowWrite> = None;
    let mut leadership = replica.leadership.clone();
    while leadership.wait_for(|now| now.role == Role::Leader).await.is_ok() {
        if write_began(&replica).is_none() {
            tokio::select! {
                biased;
                () = replica.log.appender().stall().until_begun() => {}
                () = replica.state.stall.until_begun() => {}
            }
        }
        tokio::time::sleep(heartbeat).await;
        slow = match write_began(&replica).filter(|began| began.elapsed() >= heartbeat && leads(&replica)) {
            None => None,
            Some(began) => {
                let known = slow.filter(|slow| slow.began == began);
                Some(
                    check(
                        &replica,
                        known.unwrap_or(SlowWrite { began, faster: None, its_slowest: Duration::ZERO, asked: None }),
                    )
                    .await,
                )
            }
        };
    }
}

/// When the present write of the log or of the rows began. If there are two, the earlier one counts.
fn write_began(replica: &Inner) -> Option<Instant> {
    let (log, rows) = (replica.log.appender().stall().since(), replica.state.stall.since());
    log.into_iter().chain(rows).min()
}

/// Whether this replica leads and has applied all entries of earlier leaders. Until then, others are naturally ahead of
/// it.
fn leads(replica: &Inner) -> bool {
    let metrics = replica.raft.metrics();
    let metrics: &RaftMetrics<Types> = &metrics.borrow_watched();
    metrics.state == ServerState::Leader && replica.state.applied.borrow().term == metrics.current_term
}

async fn check(replica: &Inner, mut slow: SlowWrite) -> SlowWrite {
    let election = Duration::from_millis(replica.timers.election_ms);
    if slow.faster.is_none()
        && let Some((faster, its_slowest)) = find_faster(replica).await
    {
        (slow.faster, slow.its_slowest) = (Some((faster, its_slowest.max(slow.began.elapsed()))), its_slowest);
    }
    let Some((faster, took)) = slow.faster else { return slow };
    let lasts = slow.began.elapsed();
    if lasts >= (election * STALLED_ELECTIONS_MAX).max(slow.its_slowest * 4) {
        replica.fault.set(format!(
            "the disk has been writing one entry for {lasts:?}, and replica {faster} did the same within {took:?}: \
             another controller leads now"
        ));
    } else if slow.asked.is_some_and(|asked| asked.elapsed() >= election) {
        // It did not take over. The next candidate must again have needed at most half of the time, so attempts become
        // rarer.
        (slow.faster, slow.asked) = (None, None);
    } else if slow.asked.is_none() && lasts >= election.max(took * 2) {
        tracing::warn!(
            ?lasts,
            replica = faster,
            ?took,
            "this disk is slower than the others': handing leadership over"
        );
        slow.asked = Some(Instant::now());
        // It fails only if Raft has ended.
        let _ = replica.raft.trigger().transfer_leader(faster).await;
    }
    slow
}

/// The replica that has applied most, if a majority of the voters has applied more than this leader. Also its slowest
/// recent write: it may have begun this one earlier than the leader.
async fn find_faster(replica: &Inner) -> Option<(u64, Duration)> {
    let applied = replica.state.applied.borrow().index;
    let (voters, mut others) = voters_status(replica).await;
    others.retain(|(_, status)| status.applied > applied);
    let first = others.iter().max_by_key(|(_, status)| status.applied);
    let first = first.filter(|_| others.len() * 2 > voters);
    first.map(|(other, status)| (*other, Duration::from_millis(status.slowest_write_ms)))
}
