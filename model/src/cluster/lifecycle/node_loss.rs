//! What happens to jobs when a node is lost, and when it is proven to be off.

use muster_proto::durable::{EndCause, NodePhase};

use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::lifecycle::lost_result::vanished;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{has_returned, is_ending, node_is_over};
use crate::cluster::tables::node::supersede;

impl Cluster {
    /// The machine is proven to be off: frees all its resources. This boot can never register again.
    pub(crate) fn mark_boot_dead(&mut self, index: u32, why: &str) {
        let epoch = self.meta.next_epoch;
        self.meta.next_epoch += 1;
        self.edit_node(index, |row| {
            let boot_id = std::mem::take(&mut row.boot_id);
            if !boot_id.is_empty() {
                supersede(&mut row.superseded_boots, &boot_id);
            }
            row.epoch = epoch;
            row.not_responding = true;
        });
        self.prove_dead(index, epoch, why);
    }

    /// Ends or requeues the jobs of a node. Their resources there stay allocated until they are released.
    pub(crate) fn fail_jobs_on(&mut self, index: u32) {
        for sluid in self.nodes.jobs_on(index) {
            self.end_for_node_failure(sluid, index);
        }
    }

    /// The same for a node that has not resumed in time.
    pub(crate) fn fail_jobs_awaiting(&mut self, index: u32) {
        for sluid in self.nodes.jobs_on(index) {
            let is_forced = self.jobs.get(sluid).is_some_and(|job| self.requeues_after_resume(job));
            self.end_on_other_nodes(sluid, index, is_forced);
        }
    }

    /// Ends the attempt on its other nodes, unless the job continues without the lost one (`--no-kill`).
    pub(crate) fn end_for_node_failure(&mut self, sluid: u64, index: u32) {
        self.end_on_other_nodes(sluid, index, false);
    }

    fn end_on_other_nodes(&mut self, sluid: u64, index: u32, forces_requeue: bool) {
        let Some(job) = self.jobs.get(sluid).cloned() else { return };
        let Some(attempt) = job.live_attempt() else { return };
        if is_ending(attempt) {
            return self.overrule_bad_exit(sluid, index);
        }
        if has_returned(attempt, index) {
            return;
        }
        let has_script = attempt.script_node() == Some(index);
        if job.spec().no_kill && !has_script && attempt.start_ms != 0 {
            let allocated = attempt.allocation.iter().flat_map(|allocation| &allocation.nodes);
            return self.shrink_to(&job, &allocated.map(|share| share.node).filter(|node| *node != index).collect());
        }
        if let Some(name) = self.nodes.get(index).map(|it| it.name().to_owned()) {
            self.edit_job(sluid, |row| {
                row.attempts.last_mut().into_iter().for_each(|it| it.failed_node.clone_from(&name))
            });
        }
        if self.has_unreported_node(attempt) {
            return self.end_without_result(vanished(&job, attempt));
        }
        self.blame_node(sluid, index);
        let requeue = job.may_requeue() || forces_requeue;
        let at_ms = self.end_with_node_ms(&job, index);
        self.end_work(sluid, Ending { requeue, at_ms, ..Ending::of(EndCause::NodeFail) });
    }

    /// No process from an epoch before `epoch` is left on the node: the proof for P3.
    pub(crate) fn prove_dead(&mut self, index: u32, epoch: u64, why: &str) {
        for sluid in self.nodes.jobs_on(index) {
            let part = self.live_part(sluid, index);
            if part.is_none_or(|part| part.epoch >= epoch) {
                continue;
            }
            self.end_for_node_failure(sluid, index);
            self.set_phase(sluid, index, NodePhase::ProvenDead, why);
        }
    }

    pub(crate) fn live_part(&self, sluid: u64, index: u32) -> Option<muster_proto::durable::AttemptNode> {
        let attempt = self.jobs.get(sluid)?.live_attempt()?;
        attempt.nodes.iter().find(|part| part.node == index && !node_is_over(part)).cloned()
    }
}
