//! `CancelJobs`, `EndAllocation`, `SignalStep`: users end or signal their jobs and steps.
//!
//! One command changes as many records as its [`Budget`] allows. `ContinueWork` then continues from there. Refusals in
//! that part are not reported to the user.

use muster_dialect::errno;
use muster_dialect::state::{JobState, Reason};
use muster_dialect::step::StepId;
use muster_proto::durable::{
    Answer, CancelJobs, EndAllocation, EndCause, JobKind, JobTarget, Origin, PendingSignal, SignalStep, command::Body,
};

use crate::cluster::bounds;
use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::commands::job::selection::Selection;
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::lifecycle::target::SomeOf;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// Targets of one command.
pub const TARGETS_MAX: usize = 1_000;

impl Cluster {
    pub(crate) fn cancel_jobs(&mut self, origin: &Origin, command: &CancelJobs) -> CommandResult {
        if command.admin_comment.is_some() {
            require_admin(origin)?;
            bounds::check(bounds::CANCELLATION, command)?;
        }
        if command.targets.is_empty() {
            return self.cancel_matching(origin, command, 0);
        }
        if command.targets.len() > TARGETS_MAX {
            return Err(errno::ESLURM_INVALID_JOB_ID.into());
        }
        self.cancel_targets(origin, command, 0)
    }

    /// Cancels the targets. `after`: the task of the first one from which to continue.
    pub(crate) fn cancel_targets(&mut self, origin: &Origin, command: &CancelJobs, mut after: u64) -> CommandResult {
        let (mut count, mut work, mut refusal) = (0, 0, None);
        let (selection, mut budget) = (Selection::of(self, command), Budget::default());
        for (at, target) in command.targets.iter().enumerate() {
            let rest = match self.cancel_target(origin, &selection, target, after, &mut budget) {
                Ok((ended, rest)) => {
                    count += ended;
                    rest
                }
                Err(why) => {
                    refusal = refusal.or(Some(why));
                    None
                }
            };
            if let Some(from) = rest {
                let left = CancelJobs { targets: command.targets[at..].to_vec(), ..command.clone() };
                work = self.store_work(origin, Body::CancelJobs(left), from)?;
                break;
            }
            after = 0;
        }
        match refusal {
            // What could be cancelled is cancelled. The user sees the first refusal.
            Some(refusal) => Err(refusal),
            None => Ok(Answer { count, version: work, ..done() }),
        }
    }

    /// Returns the number of cancelled records, and where to continue.
    fn cancel_target(
        &mut self,
        origin: &Origin,
        selection: &Selection<'_>,
        target: &JobTarget,
        after: u64,
        budget: &mut Budget,
    ) -> Result<(u32, Option<u64>), Refusal> {
        let command = selection.command;
        self.first_of_target(target).map_or(Ok(()), |job| self.check_control(origin, job))?;
        if self.single_component(target).is_some_and(|job| job.state() == JobState::Pending) {
            return Err(errno::ESLURM_NOT_WHOLE_HET_JOB.into());
        }
        let SomeOf { records, mut rest } = self.some_of_target(target, after, budget)?;
        let mut count = 0;
        let mut last = Ok(());
        for (sluid, tasks) in records {
            let Some(job) = self.jobs.get(sluid).cloned() else { continue };
            let waiting = !tasks.is_empty();
            if !selection.has(&job) || waiting && is_signal(command) {
                last = if waiting && is_signal(command) { Err(errno::ESLURM_JOB_PENDING.into()) } else { last };
                // The same is true for the other tasks.
                rest = rest.filter(|_| !waiting);
                continue;
            }
            let sluids = if tasks.is_empty() { vec![sluid] } else { self.split_tasks(sluid, &tasks) };
            for sluid in sluids {
                match self.cancel_one(origin, command, sluid) {
                    Ok(()) => count += 1,
                    Err(refusal) => last = Err(refusal),
                }
            }
        }
        if count > 0 || rest.is_some() { Ok((count, rest)) } else { last.map(|()| (0, None)) }
    }

    /// Cancels all jobs that match, after the record `after`.
    pub(crate) fn cancel_matching(&mut self, origin: &Origin, command: &CancelJobs, after: u64) -> CommandResult {
        let (sluids, rest) = self.select(origin, command, after);
        let mut count = 0;
        for sluid in sluids {
            count += u32::from(self.cancel_one(origin, command, sluid).is_ok());
        }
        let work = rest.map_or(Ok(0), |from| self.store_work(origin, Body::CancelJobs(command.clone()), from))?;
        Ok(Answer { count, version: work, ..done() })
    }

    fn cancel_one(&mut self, origin: &Origin, command: &CancelJobs, sluid: u64) -> Result<(), Refusal> {
        let Some(job) = self.jobs.get(sluid).cloned() else { return Err(errno::ESLURM_INVALID_JOB_ID.into()) };
        // Tasks of an array and components may have different accounts.
        self.check_control(origin, &job)?;
        let hurries = command.hurry && job.row.has_buffer() && command.step_id.is_none() && !is_signal(command);
        if hurries {
            self.edit_buffer(sluid, |buffer| buffer.hurry = true);
        }
        if job.state().is_finished() {
            if command.step_id.is_none() && !is_signal(command) {
                if !self.state_for_commands(&job).is_finished() {
                    self.cancel_provisional(sluid, origin.uid);
                    return Ok(());
                }
                // A node that turns out to be lost must not bring back a job that its user has cancelled.
                self.settle_bad_exit(sluid);
            }
            return if hurries { Ok(()) } else { Err(errno::ESLURM_ALREADY_DONE.into()) };
        }
        if let Some(comment) = &command.admin_comment {
            self.edit_job_and_spec(sluid, |_, spec| spec.admin_comment.clone_from(comment));
        }
        if let Some(step_id) = command.step_id {
            self.signal_one_step(origin, &job, step_id, command.signal, command.signal == 0)?;
            if step_id == StepId::BATCH.0 {
                self.note_stop_signal(&job, command.signal);
            }
            return Ok(());
        }
        if is_signal(command) {
            return self.signal_job(origin, &job, command);
        }
        if job.state() == JobState::Pending {
            self.cancel_pending(sluid, Some(origin.uid), Reason::None);
            return Ok(());
        }
        self.end_work(sluid, Ending { by_uid: Some(origin.uid), ..Ending::of(EndCause::Cancelled) });
        Ok(())
    }

    /// Sends the signal to the steps, with `--batch` only to the script, with `--full` to both.
    fn signal_job(&mut self, origin: &Origin, job: &Job, command: &CancelJobs) -> Result<(), Refusal> {
        if job.state() == JobState::Pending {
            return Err(errno::ESLURM_JOB_PENDING.into());
        }
        for step_id in job.steps_to_signal() {
            let is_batch = step_id == StepId::BATCH;
            let wanted = match () {
                () if step_id == StepId::EXTERN => false,
                () if command.full => true,
                () if command.batch_only => is_batch,
                () => !is_batch,
            };
            if wanted {
                let batch_only = is_batch && !command.full;
                self.add_signal(job.sluid(), step_id, PendingSignal { batch_only, ..sent_by(origin, command.signal) })?;
                self.note_stop_signal(job, command.signal);
            }
        }
        Ok(())
    }

    fn note_stop_signal(&mut self, job: &Job, signal: u32) {
        if matches!(signal, SIGTERM | SIGKILL) && job.recovers() {
            let now_ms = self.now_ms();
            self.edit_attempt(job.sluid(), |attempt| attempt.stop_signal_ms = now_ms);
        }
    }

    pub(crate) fn signal_step(&mut self, origin: &Origin, command: &SignalStep) -> CommandResult {
        let job = self.jobs.get(command.sluid).cloned().ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        self.check_control(origin, &job)?;
        if job.has_run_after(command.attempt) {
            return Err(errno::ESLURM_ALREADY_DONE.into());
        }
        if !command.cancels_job {
            self.signal_one_step(origin, &job, command.step_id, command.signal, command.end)?;
        } else if job.kind() == JobKind::Run && job.state() == JobState::Running {
            self.edit_attempt(job.sluid(), |attempt| attempt.is_cancelled_by_srun = true);
        }
        Ok(done())
    }

    /// As in Slurm: `scancel` of a single step kills it at once, `srun -K` sends SIGTERM first.
    fn signal_one_step(
        &mut self,
        origin: &Origin,
        job: &Job,
        step_id: u32,
        signal: u32,
        end: bool,
    ) -> Result<(), Refusal> {
        let step = job.step(step_id).ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        if step.has_ended() {
            return Err(errno::ESLURM_ALREADY_DONE.into());
        }
        if !end && signal != SIGKILL {
            return self.add_signal(job.sluid(), StepId(step_id), sent_by(origin, signal));
        }
        self.edit_step(job.sluid(), step_id, |step, _| {
            if step.cause() == EndCause::None {
                step.set_cause(EndCause::Cancelled);
                step.kill_at_once = signal != SIGTERM;
            }
        });
        Ok(())
    }

    /// salloc or srun gives back its allocation, or another system its external job. A repeated command changes nothing.
    pub(crate) fn end_allocation(&mut self, origin: &Origin, command: &EndAllocation) -> CommandResult {
        let job = self.jobs.get(command.sluid).cloned().ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        self.check_control(origin, &job)?;
        if job.spec().awaits_release {
            require_admin(origin)?;
        }
        if job.kind() == JobKind::Batch {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        if job.state() == JobState::Pending {
            self.cancel_pending(job.sluid(), Some(origin.uid), Reason::None);
        } else if was_terminated(command.wait_status) && self.was_at_limit(&job, self.now_ms()) {
            self.end_work(job.sluid(), Ending::of(EndCause::Timeout));
        } else {
            let ending = Ending { wait_status: command.wait_status, ..Ending::of(EndCause::Exited) };
            self.end_work(job.sluid(), Ending { by_uid: Some(origin.uid), ..ending });
        }
        if job.is_external() {
            self.release_external(job.sluid(), |_| true);
        }
        Ok(Answer { sluid: job.sluid(), job_id: job.row.job_id, ..done() })
    }
}

/// A step that is ended with SIGTERM gets KillWait before SIGKILL.
const SIGTERM: u32 = 15;
/// Ends the step, as a cancel does.
const SIGKILL: u32 = 9;

/// Whether SIGTERM or SIGKILL has ended the command or its tasks. A shell or `srun` then exits with 128 and the signal.
fn was_terminated(wait_status: u32) -> bool {
    [SIGTERM, SIGKILL].into_iter().any(|signal| wait_status == signal || wait_status == (128 + signal) << 8)
}

fn sent_by(origin: &Origin, signal: u32) -> PendingSignal {
    PendingSignal { signal, by_uid: origin.uid, ..PendingSignal::default() }
}

/// Whether the command only sends a signal, and does not end the job.
fn is_signal(command: &CancelJobs) -> bool {
    command.signal != 0 && (command.signal != SIGKILL || command.batch_only || command.full)
}
