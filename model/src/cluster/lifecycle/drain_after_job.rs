//! Drains a node on which a program of the site has failed for one job. The job may be the cause, so the drains after a
//! launch are bounded. Those after an epilog are not: an epilog removes what a user has left, and no other user may get that.

use muster_proto::durable::{AutomaticRule, DrainCause, FaultKind, Suspicion};

use crate::cluster::feature::Feature;
use crate::cluster::lifecycle::recovery::faults::shortened;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::HEALTH_CHECK;

impl Cluster {
    /// If the node stays in service, a job of another user can still drain it.
    pub(crate) fn drain_after_job(&mut self, index: u32, sluid: u64, kind: FaultKind, why: &str) {
        let Some((node, job)) = self.nodes.get(index).zip(self.jobs.get(sluid)) else { return };
        let cause = DrainCause { sluid, uid: job.spec().identity.uid, at_ms: self.now_ms() };
        let is_epilog = kind == FaultKind::Epilog && self.has(Feature::EveryFailedEpilog);
        let suspicion = Suspicion {
            sluid,
            is_epilog,
            follows_job: !is_epilog && job.is_followed_by(kind, self.now_ms()),
            detail: shortened(why),
            ..Suspicion::of_node(AutomaticRule::PrologEpilog, node.name())
        };
        // The drain of a health check ends by itself, and this one would replace it for good.
        let is_temporary = node.row.reason == node.row.drain_auto && node.row.reason.ends_with(HEALTH_CHECK);
        if (node.row.drain && !is_temporary) || self.permit(suspicion) {
            self.drain_by_itself(index, why);
            self.edit_node(index, |row| row.fault_record.get_or_insert_default().drain_cause = Some(cause));
        } else if kind == FaultKind::Launch {
            self.pause_launches(index, cause.uid);
        } else {
            self.avoid_node(sluid, index);
        }
    }
}
