//! Notices: appends without entries, which tell a follower that more is committed.
//!
//! openraft takes a success up to an entry as the answer to all appends that end there, also to a later notice. It then believes
//! that the peer still followed when that notice left, and a replaced leader could confirm a read. So an answer never reports
//! the place of a notice that is still unanswered.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::stream::{Stream, StreamExt, unfold};
use openraft::raft::AppendEntriesRequest;
use tokio::time::{Instant, timeout};

use super::{LogId, Types};

/// How long a busy leader waits for an entry that can carry the committed index to a follower.
const NOTICE_DELAY_MAX: Duration = Duration::from_millis(20);
/// A leader is busy after so many appends in a row, each within that time of the one before.
pub(super) const BUSY_AFTER: u32 = 32;

type Append = AppendEntriesRequest<Types>;

/// Where an append stands among those to one peer.
pub(super) struct Place {
    previous: Option<LogId>,
    is_notice: bool,
    is_before_notice: Arc<AtomicBool>,
}

impl Place {
    /// What openraft may learn now, if the peer has accepted this append up to its `last` entry. `None`: nothing.
    pub(super) fn matched(&self, last: Option<LogId>) -> Option<Option<LogId>> {
        match self.is_before_notice.load(Ordering::Relaxed) {
            true => (!self.is_notice).then_some(self.previous),
            false => Some(last),
        }
    }
}

/// `appends` must be openraft's own stream: it counts an append as sent when it gives it out.
pub(super) fn with_places(appends: impl Stream<Item = Append>) -> impl Stream<Item = (Append, Place)> {
    let mut of_newest: Arc<AtomicBool> = Arc::default();
    appends.map(move |append| {
        let is_notice = append.entries.is_empty();
        std::mem::take(&mut of_newest).store(is_notice, Ordering::Relaxed);
        let place = Place { previous: append.prev_log_id, is_notice, is_before_notice: of_newest.clone() };
        (append, place)
    })
}

/// A notice costs nearly as much as an append with entries, and the next append says the same. So a busy leader leaves it out.
/// Reads do not depend on it: their heartbeat has the committed index too.
pub(super) fn thinned(appends: impl Stream<Item = (Append, Place)> + Unpin) -> impl Stream<Item = (Append, Place)> {
    unfold((appends.fuse(), 0_u32, Instant::now()), |(mut appends, in_a_row, before)| async move {
        let (append, place) = appends.next().await?;
        let in_a_row = if before.elapsed() < NOTICE_DELAY_MAX { in_a_row.saturating_add(1) } else { 0 };
        // If entries before it are not committed, they may be waiting for its answer.
        let can_wait = place.is_notice && append.leader_commit >= place.previous && in_a_row >= BUSY_AFTER;
        let later = if can_wait { timeout(NOTICE_DELAY_MAX, appends.next()).await.ok().flatten() } else { None };
        let in_a_row = if can_wait && later.is_none() { 0 } else { in_a_row };
        Some((later.unwrap_or((append, place)), (appends, in_a_row, Instant::now())))
    })
}
