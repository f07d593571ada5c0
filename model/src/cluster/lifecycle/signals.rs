//! Signals and notices on their way to a step. Each stays in the state until its nodes confirm it.
//!
//! In older stored data, a placed job has no batch step before its attempt runs. Signals for the script wait in the attempt
//! until then.

use muster_dialect::errno;
use muster_dialect::step::StepId;
use muster_proto::durable::PendingSignal;

use crate::cluster::command_result::Refusal;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending};
use crate::cluster::tables::step::living_on;
use crate::resources::BitSet;

/// Undelivered signals of one step.
const SIGNALS_MAX: usize = 64;

impl Job {
    /// The steps that can get a signal: those that live, or the batch step that is about to exist.
    pub(crate) fn steps_to_signal(&self) -> Vec<StepId> {
        match self.held_signals() {
            Some(_) => vec![StepId::BATCH],
            None => self.steps().live().map(|step| StepId(step.id())).collect(),
        }
    }

    /// `None`: the job does not wait for its batch step.
    fn held_signals(&self) -> Option<&[PendingSignal]> {
        let attempt = self.live_attempt().filter(|attempt| attempt.start_ms == 0 && !is_ending(attempt))?;
        (self.runs_script() && self.step(StepId::BATCH.0).is_none()).then_some(&attempt.held_signals)
    }
}

impl Cluster {
    /// Stores `signal` for a step, and fills in its `id` and `nodes_left`. A signal with a text goes only to one node.
    /// `Err`: the step does not exist, or too many of its signals are undelivered.
    pub(crate) fn add_signal(&mut self, sluid: u64, step_id: StepId, signal: PendingSignal) -> Result<(), Refusal> {
        let job = self.jobs.get(sluid).ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        if let Some(held) = job.held_signals().filter(|_| step_id == StepId::BATCH) {
            check_room(held)?;
            self.edit_job(sluid, |row| {
                if let Some(attempt) = row.attempts.last_mut() {
                    attempt.held_signals.push(signal);
                }
            });
            return Ok(());
        }
        let step = job.step(step_id.0).ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        check_room(&step.progress.signals)?;
        let count = if signal.text.is_empty() { usize::MAX } else { 1 };
        let nodes: BitSet = living_on(step, job.newest_attempt()).iter().take(count).collect();
        let signal = PendingSignal { id: self.meta.next_signal, nodes_left: nodes.to_bytes().into(), ..signal };
        self.meta.next_signal += 1;
        self.edit_step(sluid, step_id.0, |progress, _| progress.signals.push(signal));
        Ok(())
    }

    /// Gives the batch step, which exists now, the signals that waited for it.
    pub(crate) fn release_held_signals(&mut self, sluid: u64) {
        let attempt = self.jobs.get(sluid).and_then(|job| job.newest_attempt());
        let held = attempt.map(|attempt| attempt.held_signals.clone()).unwrap_or_default();
        if !held.is_empty() {
            self.edit_job(sluid, |row| row.attempts.iter_mut().for_each(|attempt| attempt.held_signals.clear()));
        }
        for signal in held {
            // The step has room for as many as the attempt.
            let _ = self.add_signal(sluid, StepId::BATCH, signal);
        }
    }
}

fn check_room(undelivered: &[PendingSignal]) -> Result<(), Refusal> {
    if undelivered.len() < SIGNALS_MAX { Ok(()) } else { Err(errno::ESLURM_TRANSITION_STATE_NO_UPDATE.into()) }
}
