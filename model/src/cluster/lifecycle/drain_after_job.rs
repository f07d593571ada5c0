//! Drains a node on which a program of the site has failed for one job. The job may be the cause, so this is bounded.

use muster_proto::durable::{AutomaticRule, DrainCause, FaultKind, Suspicion};

use crate::cluster::feature::Feature;
use crate::cluster::lifecycle::recovery::faults::shortened;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::HEALTH_CHECK;

impl Cluster {
    /// If the node stays in service, a job of another user can still drain it.
    pub(crate) fn drain_after_job(&mut self, index: u32, sluid: u64, kind: FaultKind, why: &str) {
        if !self.has(Feature::AutomaticActions) {
            return self.drain_by_itself(index, why);
        }
        let Some((node, job)) = self.nodes.get(index).zip(self.jobs.get(sluid)) else { return };
        let cause = DrainCause { sluid, uid: job.spec().identity.uid, at_ms: self.now_ms() };
        let suspicion = Suspicion {
            sluid,
            follows_job: job.is_followed_by(kind, self.now_ms()),
            detail: shortened(why),
            ..Suspicion::of_node(AutomaticRule::PrologEpilog, node.name())
        };
        // The drain of a health check ends by itself, and this one would replace it for good.
        let is_temporary = node.row.reason == node.row.drain_auto && node.row.reason.ends_with(HEALTH_CHECK);
        if (node.row.drain && !is_temporary) || self.permit(suspicion) {
            self.drain_by_itself(index, why);
            self.edit_node(index, |row| row.fault_record.get_or_insert_default().drain_cause = Some(cause));
        } else if kind == FaultKind::Launch && self.has(Feature::LaunchPauses) {
            self.pause_launches(index, cause.uid);
        } else {
            self.avoid_node(sluid, index);
        }
    }
}
