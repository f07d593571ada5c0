//! Notices: appends without entries, which tell a follower that more is committed.

use std::time::Duration;

use futures::stream::{Stream, StreamExt, unfold};
use openraft::raft::AppendEntriesRequest;
use tokio::time::{Instant, timeout};

use super::Types;

/// How long a busy leader waits for an entry that can carry the committed index to a follower.
const NOTICE_DELAY_MAX: Duration = Duration::from_millis(20);
/// A leader is busy after so many appends in a row, each within that time of the one before.
pub(super) const BUSY_AFTER: u32 = 32;

type Append = AppendEntriesRequest<Types>;

/// A notice costs nearly as much as an append with entries, and the next append says the same. So a busy leader leaves it out.
/// Reads do not depend on it: their heartbeat has the committed index too.
pub(super) fn thinned(appends: impl Stream<Item = Append> + Unpin) -> impl Stream<Item = Append> {
    unfold((appends.fuse(), 0_u32, Instant::now()), |(mut appends, in_a_row, before)| async move {
        let append = appends.next().await?;
        let in_a_row = if before.elapsed() < NOTICE_DELAY_MAX { in_a_row.saturating_add(1) } else { 0 };
        let is_notice = append.entries.is_empty();
        let can_wait = is_notice && in_a_row >= BUSY_AFTER;
        let later = if can_wait { timeout(NOTICE_DELAY_MAX, appends.next()).await.ok().flatten() } else { None };
        let in_a_row = if can_wait && later.is_none() { 0 } else { in_a_row };
        Some((later.unwrap_or(append), (appends, in_a_row, Instant::now())))
    })
}
