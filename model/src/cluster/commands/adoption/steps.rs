//! Adopts the steps that a node has. Their numbers must not be given out again: the node would not start such a step.

use muster_dialect::step::StepId;
use muster_proto::durable::{
    NodeAttempt, NodeStep, RecordStepExit, StepExit, StepNode, StepProgress, StepRecord, StepSpec, StepState,
};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations};
use crate::cluster::tables::step::{ENDED_STEPS_MAX, one_task_on, with};

/// Longest name of an adopted step, bytes. It is only displayed.
const STEP_NAME_BYTES_MAX: usize = 256;

impl Cluster {
    pub(super) fn adopt_steps(&mut self, node: u32, epoch: u64, found: &NodeAttempt) {
        found.steps.iter().for_each(|step| self.adopt_step(found.sluid, node, step));
        // Of these only the ids are left. Those that the state has still running end without a status.
        let is_done = |id: &u32| found.done.chunks_exact(2).any(|range| (range[0]..=range[1]).contains(id));
        let newest = found.done.iter().copied().filter(|id| StepId(*id).is_normal()).max();
        if let Some(step_id) =
            newest.filter(|id| self.jobs.get(found.sluid).is_some_and(|it| it.steps().next_number() <= *id))
        {
            self.adopt_step(found.sluid, node, &NodeStep { step_id, ..NodeStep::default() });
        }
        let live = self.jobs.get(found.sluid).into_iter().flat_map(|job| job.steps().on_node(node));
        for step_id in live.map(|(_, step)| step.id()).filter(is_done).collect::<Vec<_>>() {
            self.adopt_exit(node, epoch, found, step_id, StepExit::default());
        }
    }

    /// The script comes last, because its end ends the job.
    pub(super) fn adopt_exits(&mut self, node: u32, epoch: u64, found: &NodeAttempt) {
        let mut ended: Vec<&NodeStep> = found.steps.iter().filter(|step| step.ended && !step.exit.void).collect();
        ended.sort_by_key(|step| step.step_id == StepId::BATCH.0);
        ended.into_iter().for_each(|step| self.adopt_exit(node, epoch, found, step.step_id, step.exit.clone()));
    }

    fn adopt_exit(&mut self, node: u32, epoch: u64, found: &NodeAttempt, step_id: u32, exit: StepExit) {
        let (sluid, attempt) = (found.sluid, found.attempt);
        let _ = self.record_step_exit(&RecordStepExit { sluid, attempt, node, epoch, step_id, exit });
    }

    /// Whether the job may have had this step, which has left the memory since. Its row must not be written twice.
    fn may_be_in_history(&self, job: &Job, step_id: u32) -> bool {
        let steps = job.steps();
        step_id < steps.next_number() && steps.oldest_beyond(ENDED_STEPS_MAX - 1).is_some()
    }

    /// Adds the step, or this node to it.
    fn adopt_step(&mut self, sluid: u64, node: u32, found: &NodeStep) {
        let Some((job, attempt)) = self.placed(sluid).filter(|(_, attempt)| attempt.start_ms != 0) else { return };
        if job.steps().position(found.step_id, node).is_some() {
            return self.note_step_started(sluid, found.step_id, node);
        }
        let Some((_, share)) = allocations(attempt).find(|(part, _)| part.node == node) else { return };
        let place = found.place.clone().map_or_else(|| one_task_on(share), |place| StepNode { node, ..place });
        let (mut made, mut progress) = match job.step(found.step_id) {
            Some(step) if step.has_ended() => return,
            Some(step) => (step.made().clone(), step.progress.clone()),
            None if found.ended && self.may_be_in_history(job, found.step_id) => return,
            None => {
                let name = found.name[..found.name.floor_char_boundary(STEP_NAME_BYTES_MAX)].to_owned();
                let spec = Some(StepSpec { step_id: found.step_id, name, ..StepSpec::default() });
                let start_ms = self.now_ms().saturating_sub(found.age_ms).max(attempt.start_ms);
                let progress = StepProgress { state: StepState::Running.into(), start_ms, ..StepProgress::default() };
                (StepRecord { spec, user: job.spec().identity.uid, ..StepRecord::default() }, progress)
            }
        };
        progress.started = with(&progress.started, made.nodes.len() as u32, true);
        made.spec.iter_mut().for_each(|spec| spec.ntasks = spec.ntasks.saturating_add(place.tasks));
        made.nodes.push(place);
        self.add_step(sluid, made, progress);
    }
}

pub(super) fn has_batch_step(found: &NodeAttempt) -> bool {
    found.steps.iter().any(|step| step.step_id == StepId::BATCH.0)
}
