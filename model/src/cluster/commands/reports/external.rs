//! No node daemon reports on an external job, so apply starts and releases it
//! (docs/internals/extensions.md#external-jobs-and-pods).

use muster_proto::durable::{Attempt, ControllerProlog, NodePhase};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending, is_suspended};

impl Cluster {
    /// Ends each command. It stands in for the reports of nodes, which also never come in the middle of a command.
    pub(crate) fn advance_external_jobs(&mut self) {
        while let Some(sluid) = self.changed_external_jobs.pop_first() {
            let Some((job, attempt)) = self.placed(sluid) else { continue };
            match (attempt.start_ms != 0, is_ending(attempt)) {
                (false, false) if self.may_begin(job, attempt) => self.begin_external(sluid),
                (false, false) => {}
                (false, true) => self.release_external(sluid, |_| true),
                (true, _) if job.spec().awaits_release => {}
                // All nodes of a job that has ended, or those that it has given back.
                (true, _) => self.release_external(sluid, |part| part.phase() == NodePhase::Completing),
            }
        }
    }

    fn may_begin(&self, job: &Job, attempt: &Attempt) -> bool {
        attempt.prolog() == ControllerProlog::Passed
            && !job.row.buffer_phase().is_pre_run()
            && !is_suspended(attempt)
            && attempt.nodes.iter().all(|part| self.nodes.get(part.node).is_some_and(|node| node.is_awake()))
    }

    fn begin_external(&mut self, sluid: u64) {
        if !self.set_external_phase(sluid, NodePhase::Prepared, |part| part.phase() == NodePhase::Placed).is_empty() {
            self.start_components(sluid);
        }
    }
}
