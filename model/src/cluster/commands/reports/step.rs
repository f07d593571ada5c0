//! Reports of nodes about steps: started, exited, signalled.

use muster_dialect::exit_code::OUT_OF_MEMORY;
use muster_dialect::step::StepId;
use muster_proto::durable::{
    EndCause, FaultKind, JobKind, RecordSignalled, RecordStepExit, RecordStepStarted, StepProgress, StepState,
};
use muster_proto::measures::add_usage;

use super::causes::note_failed_task;
use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::commands::node::health::PLUGIN_FAILED;
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending};
use crate::cluster::tables::step::{has, living_on, with};

const NO_SUCH_STEP: &str = "no such step on this node";

/// Attempts of a job that SPANK or PAM refuses. With the default delay of a requeue, they outlast ten minutes.
const PLUGIN_ATTEMPTS_MAX: u32 = 6;

impl Cluster {
    pub(crate) fn record_step_started(&mut self, report: &RecordStepStarted) -> ReportResult {
        self.find_reported(report.sluid, report.attempt, report.node, report.epoch)?;
        if self.position(report.sluid, report.step_id, report.node).is_none() {
            return Err(stale(NO_SUCH_STEP));
        }
        self.note_step_started(report.sluid, report.step_id, report.node);
        Ok(done())
    }

    /// The position of `node` in a step of the newest attempt.
    fn position(&self, sluid: u64, step_id: u32, node: u32) -> Option<u32> {
        self.jobs.get(sluid)?.steps().position(step_id, node)
    }

    pub(crate) fn note_step_started(&mut self, sluid: u64, step_id: u32, node: u32) {
        let Some(position) = self.position(sluid, step_id, node) else { return };
        let known = self.jobs.get(sluid).and_then(|job| job.step(step_id)).map(|step| &step.progress);
        if known.is_none_or(|known| has(&known.started, position) || has(&known.ended, position)) {
            return;
        }
        let now = self.now_ms();
        self.edit_step_on(sluid, step_id, Some(node), |step, made| {
            step.started = with(&step.started, position, true);
            if step.start_ms == 0 {
                step.start_ms = now;
            }
            if step.state() == StepState::Pending && count(&step.started) == made.nodes.len() {
                step.set_state(StepState::Running);
            }
        });
    }

    pub(crate) fn record_step_exit(&mut self, report: &RecordStepExit) -> ReportResult {
        let (sluid, step_id) = (report.sluid, report.step_id);
        let (job, attempt, _) = self.find_reported(sluid, report.attempt, report.node, report.epoch)?;
        let Some(position) = job.steps().position(step_id, report.node) else { return Err(stale(NO_SUCH_STEP)) };
        let Some(step) = job.step(step_id) else { return Err(stale(NO_SUCH_STEP)) };
        if has(&step.progress.ended, position) {
            return Ok(done());
        }
        if attempt.start_ms == 0 && !is_ending(attempt) {
            return Err(stale("the attempt does not run yet"));
        }
        let options = step.spec().and_then(|spec| spec.exec.task_options.as_ref());
        let ends_on_oom = options.is_some_and(|it| it.oom_kill_step);
        let mut left = living_on(step, Some(attempt));
        left.remove(position);
        let (last, ending) = (left.is_empty(), is_ending(attempt));
        if !report.exit.drain_reason.is_empty() {
            self.note_fault(report.node, FaultKind::Launch, &report.exit.drain_reason);
            if report.exit.drain_reason == PLUGIN_FAILED {
                self.drain_after_job(report.node, sluid, FaultKind::Launch, PLUGIN_FAILED);
            } else {
                self.drain_by_itself(report.node, &report.exit.drain_reason);
            }
        }
        self.note_failed_step(sluid, step_id, report.node, report.exit.wait_status);
        let now = self.now_ms();
        let end_ms = if report.exit.end_ms == 0 { now } else { report.exit.end_ms.min(now) };
        self.edit_step_on(sluid, step_id, Some(report.node), |step, _| {
            note_exit(step, report, position, end_ms);
            if last {
                close(step, report, end_ms);
                // srun has cancelled the tasks on the other nodes.
                if ends_on_oom && out_of_memory(step) && step.cause() == EndCause::Cancelled {
                    step.set_cause(EndCause::OutOfMemory);
                }
            }
        });
        if last {
            self.step_ended(report, ending);
        }
        Ok(done())
    }

    fn step_ended(&mut self, report: &RecordStepExit, ending: bool) {
        let Some(job) = self.jobs.get(report.sluid).cloned() else { return };
        let Some(step) = job.step(report.step_id) else { return };
        let status = step.progress.wait_status;
        let main = job.is_main_step(report.step_id);
        let derived = highest(job.row.derived_exit, status);
        if StepId(report.step_id).is_normal() && derived != job.row.derived_exit {
            self.edit_job(report.sluid, |row| row.derived_exit = derived);
        }
        // The job was cancelled or timed out before the script's exit status arrived. Both are shown.
        let is_failure = status != 0 && !job.newest_attempt().is_some_and(|attempt| attempt.is_cancelled_by_srun);
        if main && ending && is_failure && job.state().is_finished() && job.row.exit_status == 0 {
            self.edit_job(report.sluid, |row| row.exit_status = status);
        }
        self.events.push(Event::ScheduleAgain);
        let is_at_limit = report.exit.timed_out && self.was_at_limit(&job, step.progress.end_ms);
        if is_at_limit && job.kind() == JobKind::Alloc {
            // An allocation has no main step, whose end would show that its node has enforced the limit.
            let at_ms = self.late_end_ms(&job, report);
            return self.end_work(report.sluid, Ending { at_ms, ..Ending::of(EndCause::Timeout) });
        }
        if !main || ending {
            return;
        }
        self.note_launch_error(report.sluid, report.node, &report.exit.error);
        if !report.exit.drain_reason.is_empty() {
            let is_plugin = report.exit.drain_reason == PLUGIN_FAILED;
            let may_hold = !is_plugin || self.keeps_failing_in_plugin(report);
            self.end_unlaunched(&job, Some(report.node), status, job.may_requeue(), may_hold);
            return;
        }
        let cause = match () {
            () if report.exit.timed_out => EndCause::Timeout,
            () if out_of_memory(&step.progress) => EndCause::OutOfMemory,
            () if !report.exit.error.is_empty() => EndCause::LaunchFailed,
            () => EndCause::Exited,
        };
        let at_ms = self.late_end_ms(&job, report);
        if cause == EndCause::Exited && self.requeue_by_exit(&job, status, at_ms) {
            return;
        }
        self.end_work(report.sluid, Ending { wait_status: status, at_ms, ..Ending::of(cause) });
    }

    /// If the node stays in service, only a hold keeps the job from failing there for ever.
    fn keeps_failing_in_plugin(&self, report: &RecordStepExit) -> bool {
        let is_in_service = self.nodes.get(report.node).is_some_and(|node| !node.row.drain);
        is_in_service && report.attempt >= PLUGIN_ATTEMPTS_MAX
    }

    /// When the main step ended, if its node had no session then. Otherwise the cluster's clock is better than the node's.
    fn late_end_ms(&self, job: &Job, report: &RecordStepExit) -> Option<u64> {
        let (attempt, node) = (job.live_attempt()?, self.nodes.get(report.node)?);
        let end_ms = report.exit.end_ms;
        let is_late = (attempt.start_ms.max(attempt.resumed_ms)..node.row.registered_ms).contains(&end_ms);
        is_late.then_some(end_ms.max(self.charged_until_ms(attempt)))
    }

    pub(crate) fn record_signalled(&mut self, report: &RecordSignalled) -> ReportResult {
        if self.nodes.get(report.node).is_none_or(|node| node.row.epoch != report.epoch) {
            return Err(stale("epoch of the node"));
        }
        let Some(position) = self.position(report.sluid, report.step_id, report.node) else {
            return Ok(done());
        };
        self.edit_step(report.sluid, report.step_id, |step, _| {
            for signal in step.signals.iter_mut().filter(|signal| signal.id == report.signal_id) {
                signal.nodes_left = with(&signal.nodes_left, position, false);
            }
            step.signals.retain(|signal| !signal.nodes_left.is_empty());
        });
        Ok(done())
    }
}

fn count(bits: &[u8]) -> usize {
    bits.iter().map(|byte| byte.count_ones() as usize).sum()
}

fn note_exit(step: &mut StepProgress, report: &RecordStepExit, position: u32, end_ms: u64) {
    step.started = with(&step.started, position, true);
    step.ended = with(&step.ended, position, true);
    add_usage(&mut step.usage, &report.exit.usage);
    if let Some(task) = &report.exit.first_failure {
        note_failed_task(step, task, position);
    }
    for signal in &mut step.signals {
        signal.nodes_left = with(&signal.nodes_left, position, false);
    }
    step.signals.retain(|signal| !signal.nodes_left.is_empty());
    step.wait_status = highest(step.wait_status, report.exit.wait_status);
    if step.start_ms == 0 {
        step.start_ms = end_ms;
    }
    step.set_state(StepState::Completing);
}

/// The step has ended on its last node.
fn close(step: &mut StepProgress, report: &RecordStepExit, end_ms: u64) {
    step.set_state(StepState::Ended);
    step.end_ms = end_ms.max(step.start_ms);
    if out_of_memory(step) {
        step.wait_status = OUT_OF_MEMORY;
    }
    if step.cause() == EndCause::None {
        let cause = if out_of_memory(step) { EndCause::OutOfMemory } else { EndCause::Exited };
        step.set_cause(if report.exit.timed_out { EndCause::Timeout } else { cause });
    }
}

fn out_of_memory(step: &StepProgress) -> bool {
    step.usage.out_of_memory
}

/// The status that decides: the higher exit code, then the higher signal.
fn highest(one: u32, other: u32) -> u32 {
    let rank = |status: u32| (status >> 8 & 0xff, status & 0x7f);
    if rank(other) > rank(one) { other } else { one }
}
