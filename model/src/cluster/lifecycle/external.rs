//! The nodes of an external job change their phase without a node daemon
//! (docs/internals/extensions.md#external-jobs-and-pods).

use muster_proto::durable::{AttemptNode, NodePhase};

use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::node_is_over;

impl Cluster {
    /// A node has woken.
    pub(crate) fn note_external_jobs_on(&mut self, index: u32) {
        let waiting: Vec<u64> = self.nodes.jobs_on(index).into_iter().filter(|it| self.is_external(*it)).collect();
        self.changed_external_jobs.extend(waiting);
    }

    /// Frees the resources of the job on the chosen nodes.
    pub(crate) fn release_external(&mut self, sluid: u64, is_chosen: impl Fn(&AttemptNode) -> bool) {
        let nodes = self.set_external_phase(sluid, NodePhase::Released, |part| !node_is_over(part) && is_chosen(part));
        if !nodes.is_empty() {
            nodes.iter().for_each(|node| self.note_idle(*node));
            self.finish_attempt(sluid);
            self.resume_on(nodes);
            self.events.push(Event::ScheduleAgain);
        }
    }

    /// Returns the chosen nodes. If there is none, the job does not count as changed.
    pub(crate) fn set_external_phase(
        &mut self,
        sluid: u64,
        phase: NodePhase,
        is_chosen: impl Fn(&AttemptNode) -> bool,
    ) -> Vec<u32> {
        let parts = self.placed(sluid).into_iter().flat_map(|(_, attempt)| &attempt.nodes);
        let nodes: Vec<u32> = parts.filter(|part| is_chosen(part)).map(|part| part.node).collect();
        if !nodes.is_empty() {
            let now = self.now_ms();
            self.edit_job(sluid, |row| {
                let parts = row.attempts.last_mut().into_iter().flat_map(|attempt| &mut attempt.nodes);
                parts.filter(|part| is_chosen(part)).for_each(|part| (part.phase, part.since_ms) = (phase.into(), now));
            });
        }
        nodes
    }
}
