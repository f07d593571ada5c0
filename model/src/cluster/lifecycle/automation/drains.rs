//! Counts the nodes that are drained because a program of the site has failed for one job, or for one user.

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// A drain counts against its job and its user for this time, ms, so that nodes in repair do not use up the bounds.
const COUNTED_MS: u64 = 24 * 60 * 60 * 1_000;

/// Numbers of nodes that are drained now.
#[derive(Default)]
pub(super) struct DrainedNodes {
    pub(super) by_job: u32,
    pub(super) by_user: u32,
}

impl Cluster {
    /// A node no longer counts when an administrator has resumed it, or has given it another reason.
    pub(super) fn drained_by(&self, job: &Job, now_ms: u64) -> DrainedNodes {
        let mut drained = DrainedNodes::default();
        for node in self.nodes.iter().filter(|node| node.row.drain) {
            let Some(cause) = node.row.fault_record.as_ref().and_then(|record| record.drain_cause) else { continue };
            if cause.at_ms == node.row.reason_ms && now_ms.saturating_sub(cause.at_ms) < COUNTED_MS {
                drained.by_job += u32::from(cause.sluid == job.sluid());
                drained.by_user += u32::from(cause.uid == job.spec().identity.uid);
            }
        }
        drained
    }
}
