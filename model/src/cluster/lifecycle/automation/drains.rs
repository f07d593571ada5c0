//! Counts the nodes that are drained because a program of the site has failed for one job, or for one user.

use muster_proto::durable::FaultKind;

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// A drain counts against its job and its user for this time, ms, so that nodes in repair do not use up the bounds.
const COUNTED_MS: u64 = 24 * 60 * 60 * 1_000;

/// With so many failed launches in that time, a node would go on to fail all waiting jobs of the user.
const FAILED_LAUNCHES_MIN: usize = 2;

/// Numbers of nodes that are drained now.
#[derive(Default)]
pub(super) struct DrainedNodes {
    pub(super) by_job: u32,
    pub(super) by_user: u32,
}

impl Cluster {
    /// Whether the node has failed several launches, while another one could take the jobs. Only level 12 asks this.
    pub(super) fn fails_one_launch_after_another(&self, name: &str, now_ms: u64) -> bool {
        let Some(node) = self.nodes.by_name(name) else { return false };
        let recent = node.faults().iter().rev().take_while(|fault| now_ms.saturating_sub(fault.at_ms) < COUNTED_MS);
        recent.take_while(|fault| fault.kind() == FaultKind::Launch).count() >= FAILED_LAUNCHES_MIN
            && self.nodes.iter().any(|other| other.index() != node.index() && other.is_usable())
    }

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
