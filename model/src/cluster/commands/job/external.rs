//! External jobs: another system runs their work, so no node daemon starts or releases them (docs/adr/0065).

use muster_dialect::errno;
use muster_proto::durable::{Attempt, AttemptNode, ControllerProlog, JobKind, JobSpec, NodePhase, Origin};

use crate::cluster::command_result::{Refusal, require_admin};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending, is_suspended, node_is_over};

/// A job that awaits its release keeps resources beyond its time limit, so a user may not submit one.
pub(super) fn check_external(origin: &Origin, spec: &JobSpec) -> Result<(), Refusal> {
    let invalid = |why: &str| Err(Refusal::new(errno::ESLURM_INVALID_EXTERNAL_JOB, why));
    match (spec.request.external, spec.awaits_release) {
        (false, true) => invalid("only an external job can await its release"),
        (true, _) if spec.kind() != JobKind::Alloc => invalid("an external job runs nothing"),
        (true, _) if spec.reboot != 0 => invalid("an external job cannot reboot its nodes"),
        (true, true) => require_admin(origin),
        (_, false) => Ok(()),
    }
}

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

    /// Returns the chosen nodes. If there is none, the job does not count as changed.
    fn set_external_phase(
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
