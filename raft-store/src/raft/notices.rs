//! Notices: appends without entries, which tell a follower that more is committed.
//!
//! openraft takes a success up to an entry as the answer to all appends that end there, also to a later notice. It then believes
//! that the peer still followed when that notice left, and a replaced leader could confirm a read. So an answer never reports
//! the place of a notice that is still unanswered.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::stream::{Stream, StreamExt};
use openraft::raft::AppendEntriesRequest;

use super::{LogId, Types};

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
