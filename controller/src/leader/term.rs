//! One leadership of this controller.

use std::sync::Arc;

use muster_fields::own::automation;
use muster_proto::durable::{Decision, RecordRestraint, Suspicion, command};

use super::hand_over_backoff::HandOverBackoff;
use crate::context::{ControllerContext, ReplicaContext};

/// The context of a duty.
#[derive(Clone)]
pub(super) struct Term {
    pub(super) controller: Arc<ControllerContext>,
    pub(super) member: Arc<ReplicaContext>,
    pub(super) number: u64,
    /// Shared by all terms.
    pub(super) hand_over_backoff: Arc<HandOverBackoff>,
}

impl Term {
    /// The id of a job for the log. Reads the state, so the caller must not hold it.
    pub(super) fn job_text(&self, sluid: u64) -> String {
        self.member.local.read(|cluster| cluster.jobs.job_text(sluid))
    }

    /// The same for a node.
    pub(super) fn node_name(&self, index: u32) -> Option<String> {
        self.member.local.read(|cluster| Some(cluster.nodes.get(index)?.name().to_owned()))
    }

    /// Decides an action on suspicion. If it is held back, the cluster gets a record of that.
    pub(super) async fn decide(&self, suspicion: Suspicion) -> Decision {
        let now_ms = self.member.now_ms();
        let (decision, lacks_record) = self.member.local.read(|cluster| {
            let decision = cluster.decide(suspicion, now_ms);
            let lacks_record = cluster.lacks_record_of(&decision);
            (decision, lacks_record)
        });
        if lacks_record {
            tracing::warn!("{}", automation::sentence(&decision));
            let record = RecordRestraint { suspicion: decision.suspicion.clone() };
            // The next round derives it again.
            let _ = self.member.proposer.propose_as_leader(command::Body::RecordRestraint(record)).await;
        }
        decision
    }

    /// Whether this controller still leads in this term.
    pub(super) fn is_current(&self) -> bool {
        let now = self.member.local.leadership();
        now.leads() && now.term == self.number
    }
}
