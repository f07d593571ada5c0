//! Changes steps. They belong to their job during its newest attempt, and then move to the history.

use std::sync::Arc;

use muster_proto::durable::{BlobRef, StepProgress, StepRecord, StepSpec};
use prost::Message;

use crate::cluster::tables::changes::{Event, Row, Table};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::past_steps::StepKey;
use crate::cluster::tables::step::Step;

/// Past steps that each command moves to the history: more than a command can create, so that they do not pile up.
pub(crate) const MOVED_BY_COMMAND: usize = 4;

/// The script and environment that a step needs until it has ended.
pub(crate) fn references(spec: &StepSpec) -> impl Iterator<Item = &BlobRef> {
    [&spec.exec.environment, &spec.program].into_iter().flatten().filter(|reference| !reference.hash.is_empty())
}

impl Cluster {
    /// Adds a step to the newest attempt of a job.
    pub(crate) fn add_step(&mut self, sluid: u64, made: StepRecord, progress: StepProgress) {
        let Some(attempt) = self.jobs.get(sluid).and_then(|job| job.newest_attempt()) else { return };
        let step = Step::new(made, StepProgress { suspended_at_start_ms: attempt.suspended_ms, ..progress });
        let key = StepKey { sluid, attempt: attempt.number, step: step.id() };
        self.touch_step(key, &step);
        self.reindexed(sluid, |job, _| job.steps_mut().add(Arc::new(step)));
        self.events.push(Event::StepChanged { sluid, step: key.step, only_on: None });
    }

    /// Both rows of a step. A step without progress has only one.
    fn touch_step(&mut self, key: StepKey, step: &Step) {
        self.changed.touch(Table::Steps, key.bytes());
        if step.progress != StepProgress::default() {
            self.changed.touch(Table::StepProgress, key.bytes());
        }
    }

    /// Changes the progress of a step.
    pub(crate) fn edit_step(&mut self, sluid: u64, step: u32, change: impl FnOnce(&mut StepProgress, &StepRecord)) {
        self.edit_step_on(sluid, step, None, change);
    }

    /// The same. `only_on`: the node that has reported, if no other one gets an order because of that.
    pub(crate) fn edit_step_on(
        &mut self,
        sluid: u64,
        step: u32,
        only_on: Option<u32>,
        change: impl FnOnce(&mut StepProgress, &StepRecord),
    ) {
        let now = self.now_ms();
        let Some(shared) = self.jobs.rows.get_mut(&sluid).filter(|job| job.step(step).is_some()) else { return };
        let job = Arc::make_mut(shared);
        let attempt = job.newest_attempt().map_or(0, |attempt| attempt.number);
        let suspended_ms = job.newest_attempt().map(|attempt| attempt.suspended_until(now));
        let mut closed = None;
        job.steps_mut().change(step, |step| {
            let lived = !step.has_ended();
            let made = step.shared();
            change(&mut step.progress, &made);
            closed = (lived && step.has_ended()).then_some(made);
            if closed.is_some() {
                step.progress.suspended_at_end_ms = suspended_ms;
            }
        });
        if let Some(made) = closed {
            self.drop_step_references(&made);
        }
        self.changed.touch(Table::StepProgress, StepKey { sluid, attempt, step }.bytes());
        self.events.push(Event::StepChanged { sluid, step, only_on });
    }

    pub(crate) fn drop_step_references(&mut self, made: &StepRecord) {
        for reference in made.spec.iter().flat_map(references) {
            self.blobs.drop_reference(made.user, reference, &mut self.changed);
        }
    }

    /// Moves the oldest ended step of a job that has more than `max` to the history.
    pub(crate) fn move_old_step(&mut self, sluid: u64, max: usize) {
        let Some(oldest) = self.jobs.get(sluid).and_then(|job| job.steps().oldest_beyond(max)) else { return };
        let Some(job) = self.jobs.rows.get_mut(&sluid).map(Arc::make_mut) else { return };
        let attempt = job.newest_attempt().map_or(0, |attempt| attempt.number);
        let Some(step) = job.steps_mut().remove(oldest) else { return };
        let key = StepKey { sluid, attempt, step: oldest };
        self.touch_step(key, &step);
        self.write_step_history(key, step);
    }

    /// The job begins another run or is purged: its steps become past steps.
    pub(crate) fn set_steps_aside(&mut self, sluid: u64) {
        let Some(job) = self.jobs.rows.get_mut(&sluid).filter(|job| job.steps.is_some()) else { return };
        let job = Arc::make_mut(job);
        let attempt = job.newest_attempt().map_or(0, |attempt| attempt.number);
        if let Some(steps) = job.steps.take() {
            self.past_steps.set_aside(sluid, attempt, steps);
        }
    }

    /// Moves up to `max` past steps to the history.
    pub(crate) fn move_past_steps(&mut self, max: usize) {
        for _ in 0..max {
            let Some((key, step)) = self.past_steps.take_next() else { return };
            self.touch_step(key, &step);
            if !step.has_ended() {
                self.drop_step_references(step.made());
            }
            self.write_step_history(key, step);
        }
    }

    fn write_step_history(&mut self, key: StepKey, step: Arc<Step>) {
        if self.enforced().no_steps {
            return;
        }
        let value = Some(step.record().encode_to_vec());
        self.changed.write_to_disk(Row { table: Table::StepHistory, key: key.bytes(), value });
        self.past_steps.note_moved(key, step);
    }

    pub(super) fn step_at(&self, key: StepKey) -> Option<&Arc<Step>> {
        match self.jobs.get(key.sluid).filter(|job| job.owns_steps_of(key.attempt)) {
            Some(job) => job.step(key.step),
            None => self.past_steps.get(key),
        }
    }

    /// All steps in memory, with their keys.
    pub(crate) fn steps(&self) -> impl Iterator<Item = (StepKey, &Arc<Step>)> {
        let own = self.jobs.iter().filter_map(|job| Some(((job.sluid(), job.newest_attempt()?.number), job.steps())));
        own.chain(self.past_steps.iter()).flat_map(|((sluid, attempt), steps)| {
            steps.all().map(move |step| (StepKey { sluid, attempt, step: step.id() }, step))
        })
    }

    /// Called after the last row is loaded.
    pub(super) fn give_jobs_their_steps(&mut self) -> Result<(), StepKey> {
        for (key, (made, progress)) in self.past_steps.take_loaded() {
            let step = Arc::new(Step::new(made.ok_or(key)?, progress.unwrap_or_default()));
            match self.jobs.rows.get_mut(&key.sluid).filter(|job| job.owns_steps_of(key.attempt)) {
                Some(job) => Arc::make_mut(job).steps_mut().add(step),
                None => self.past_steps.add(key, step),
            }
        }
        Ok(())
    }
}
