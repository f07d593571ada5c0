//! The requests that a [`ForEachJob`] stands for.

use crate::durable::{JobTarget, RequeueJob, SuspendJob, UpdateJob};
use crate::wire::for_each_job::Change;
use crate::wire::{ForEachJob, request};

impl ForEachJob {
    /// The most targets of one request.
    pub const TARGETS_MAX: usize = 256;
}

impl Change {
    /// The request that makes this change to one job.
    #[must_use]
    pub fn of(&self, target: JobTarget) -> request::Body {
        let target = Some(target);
        match self.clone() {
            Self::Update(change) => request::Body::UpdateJob(UpdateJob { target, ..change }),
            Self::Requeue(change) => request::Body::RequeueJob(RequeueJob { target, ..change }),
            Self::Suspend(change) => request::Body::SuspendJob(SuspendJob { target, ..change }),
        }
    }
}
