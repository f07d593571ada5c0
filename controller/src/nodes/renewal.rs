//! Renews the lease of one node. A heartbeat renews it only if a quorum confirms this leader after the heartbeat arrived.
//!
//! At most one question to the quorum (a ReadIndex) is in progress. It counts for the newest heartbeat that had arrived when it began.
//! Sessions that ask at the same time share one. The next leader's own ReadIndex is later than every renewal here.

use std::future::pending;
use std::sync::Arc;

use futures::future::BoxFuture;

use crate::context::ReplicaContext;

/// See the module.
#[derive(Default)]
pub(super) struct Renewals {
    asking: Option<BoxFuture<'static, (u64, bool)>>,
    /// The newest heartbeat that has arrived since.
    next: Option<u64>,
}

impl Renewals {
    /// Heartbeat `seq` arrived. Returns whether the quorum is asked for it now.
    pub(super) fn heartbeat_received(&mut self, member: &Arc<ReplicaContext>, term: u64, seq: u64) -> bool {
        if self.asking.is_some() {
            self.next = Some(seq);
            return false;
        }
        let member = member.clone();
        self.asking = Some(Box::pin(async move { (seq, member.confirm_term(term).await) }));
        true
    }

    /// Resolves when the question has ended: with its heartbeat, and whether that renews the lease. Does not resolve while nothing is
    /// asked.
    pub(super) async fn ended(&mut self) -> (u64, bool) {
        match &mut self.asking {
            Some(asking) => {
                let answer = asking.await;
                self.asking = None;
                answer
            }
            None => pending().await,
        }
    }

    /// The heartbeat that arrived while the quorum was asked, once that has ended.
    pub(super) fn take_next(&mut self) -> Option<u64> {
        self.next.take_if(|_| self.asking.is_none())
    }
}
