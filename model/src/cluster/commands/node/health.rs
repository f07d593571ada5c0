//! `RecordNodeHealth`: drains a node that reports a problem, until it reports that the problem is gone.

use muster_proto::durable::RecordNodeHealth;

use crate::cluster::command_result::{ReportResult, done};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::HEALTH_CHECK;

/// Beginning of the problem of a node whose registration is refused.
pub const REFUSED: &str = "Refused: ";
/// Beginning of the problem of a node whose port the leader cannot reach.
pub const PORT_UNREACHABLE: &str = "Port unreachable: ";
/// The reason after the init of a SPANK plug-in has failed. As in Slurm, the job is not held.
pub const PLUGIN_FAILED: &str = "batch job complete failure";
/// Longest problem text, characters: enough for a path and a system error.
pub(super) const PROBLEM_CHARS_MAX: usize = 200;

impl Cluster {
    /// If the node is already drained, its reason stays: it gets no new jobs anyway, and
    /// the other cause may last longer.
    pub(crate) fn record_node_health(&mut self, command: &RecordNodeHealth) -> ReportResult {
        self.check_epoch(command.node, command.epoch)?;
        if command.problem.is_empty() || command.replaces {
            self.lift_drain(command.node, |cause| cause.ends_with(HEALTH_CHECK));
        }
        if !command.problem.is_empty() && self.nodes.get(command.node).is_some_and(|node| !node.row.drain) {
            if let Some(suspicion) = &command.suspicion
                && !self.permit(suspicion.clone())
            {
                return Ok(done());
            }
            let problem: String = command.problem.chars().take(PROBLEM_CHARS_MAX).collect();
            self.drain_by_itself(command.node, &format!("{problem}{HEALTH_CHECK}"));
        }
        Ok(done())
    }
}
