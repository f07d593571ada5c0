//! Events from the daemon: prolog, supervisors, containment, epilog.

use muster_dialect::step::{EXTERN_PLUGIN_FAILED, LOGIN_FAILED, PROLOG_LACKS_MEMORY};
use muster_proto::durable::StepExit;
use muster_proto::wire;

use super::machine::{step_key, step_limit};
use super::{Action, Agent, AttemptKey, Phase, StepKey, StepRow};

/// Slurm's number of the extern step.
pub(super) const EXTERN: u32 = 0xffff_fffc;
pub(super) const BATCH: u32 = 0xffff_fffb;

impl Agent {
    pub(super) fn on_prolog_ended(
        &mut self,
        key: AttemptKey,
        failure: Option<String>,
        epilog_failure: Option<String>,
        now: u64,
        out: &mut Vec<Action>,
    ) {
        let (launch, leased) = (self.launches.remove(&key), self.is_leased());
        let Some(row) = self.attempts.get_mut(&key) else { return };
        if row.phase() != Phase::Prologue {
            return;
        }
        if row.ending.is_some() {
            // The order to end arrived while the prolog ran. The epilog undoes what the prolog did.
            return self.begin_end(key, now, out);
        }
        if let Some(why) = failure {
            row.set_phase(Phase::Refused);
            let report = self.refused(key, &why, why != PROLOG_LACKS_MEMORY, epilog_failure);
            let report = self.add_report(key, report);
            out.push(self.journal_attempt(key));
            return out.push(report);
        }
        row.set_phase(Phase::Prepared);
        let prepare = row.prepare.clone().unwrap_or_default();
        if prepare.extern_step {
            let time_limit_s = u32::MAX;
            row.steps.push(StepRow { step: EXTERN, launched_ms: now, time_limit_s, leased, ..StepRow::default() });
        }
        let launch = launch.and_then(|launch| self.launch_with_hold(key, *launch, &prepare, now));
        let report = self.prepared(key, launch.is_some());
        let report = self.add_report(key, report);
        out.push(self.journal_attempt(key));
        if prepare.extern_step {
            out.push(Action::StartExtern { step: step_key(key, EXTERN), prepare });
        }
        out.extend(launch);
        out.push(report);
    }

    /// Launches the step that came with the order to prepare. It is in the same journal record and the same
    /// report, and counts as started.
    fn launch_with_hold(
        &mut self,
        key: AttemptKey,
        launch: wire::LaunchStep,
        prepare: &wire::PrepareAttempt,
        now: u64,
    ) -> Option<Action> {
        let leased = self.is_leased();
        let row = self.attempts.get_mut(&key)?;
        let step = launch.spec.as_ref()?.step_id;
        let time_limit_s = step_limit(launch.spec.as_ref());
        row.steps.push(StepRow { step, launched_ms: now, time_limit_s, started: true, leased, ..StepRow::default() });
        row.running_since_ms = now.max(1);
        let launch = wire::LaunchStep { job: prepare.spec.clone(), facts: prepare.facts.clone(), ..launch };
        Some(Action::StartStep { step: step_key(key, step), launch: Box::new(launch) })
    }

    pub(super) fn on_step_started(&mut self, step: StepKey, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&step.attempt).and_then(|row| row.step_mut(step.step)) else { return };
        if row.started || row.exit.is_some() {
            return;
        }
        row.started = true;
        let report = self.step_started(step);
        let report = self.add_report(step.attempt, report);
        out.push(self.journal_attempt(step.attempt));
        out.push(report);
    }

    pub(super) fn on_step_exited(&mut self, step: StepKey, exit: StepExit, now: u64, out: &mut Vec<Action>) {
        let key = step.attempt;
        let has_epilog = self.options.epilog;
        let StepExit { empty, void, .. } = exit;
        let Some(row) = self.attempts.get_mut(&key) else { return };
        let Some(known) = row.step_mut(step.step) else { return };
        if known.exit.is_some() {
            return;
        }
        let has_login_failed = step.step == BATCH && exit.error == LOGIN_FAILED;
        let has_plugin_failed = step.step == EXTERN && exit.error.starts_with(EXTERN_PLUGIN_FAILED);
        let launch_error = if has_login_failed || has_plugin_failed { Some(exit.error.clone()) } else { None };
        known.exit = Some(StepExit { timed_out: known.timed_out, ..exit });
        row.unproven |= !empty;
        let ending = row.phase() == Phase::Ending;
        // When the batch script ends, the job ends. If nothing else is left here, the node does not wait for an order.
        let ended = ending || (row.phase() == Phase::Prepared && step.step == BATCH);
        let last = ended && !row.has_live_steps();
        if void {
            return self.on_ended_by_lease(key, now, out);
        }
        let releases = last && !row.unproven && !has_epilog;
        if releases {
            row.set_phase(Phase::Released);
        }
        let mut reports = Vec::new();
        // After a refusal the job is requeued and held, and the node is not drained. No exit alone has that effect.
        if let Some(why) = launch_error {
            let refusal = self.not_launched(key, &why);
            reports.push(self.add_report(key, refusal));
        }
        let report = if releases { self.released_by_exit(step) } else { self.step_exit(step) };
        reports.push(self.add_report(key, report));
        if last && ending && !releases {
            self.begin_emptying(key, out);
        } else {
            out.push(self.journal_attempt(key));
        }
        out.extend(reports);
    }

    /// A step was killed because the lease ended. Its status is not reported: the release tells
    /// the leader that the node failed.
    fn on_ended_by_lease(&mut self, key: AttemptKey, now: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&key) else { return };
        match row.phase() {
            Phase::Prepared => self.end_at_once(key, now, out),
            Phase::Ending if !row.has_live_steps() => self.begin_emptying(key, out),
            _ => out.push(self.journal_attempt(key)),
        }
    }

    pub(super) fn on_empty(&mut self, key: AttemptKey, out: &mut Vec<Action>) {
        if self.attempts.get(&key).is_some_and(|row| row.phase() == Phase::Emptying) {
            self.begin_epilog(key, out);
        }
    }

    /// Reports at once that the node must be drained. The attempt is released when the process is gone.
    pub(super) fn on_kill_failed(&mut self, key: AttemptKey, drain_reason: String, out: &mut Vec<Action>) {
        if self.attempts.get(&key).is_some_and(|row| row.phase() == Phase::Emptying) {
            let report = self.not_released(key, drain_reason);
            let report = self.add_report(key, report);
            out.push(self.journal_attempt(key));
            out.push(report);
        }
    }

    fn begin_epilog(&mut self, key: AttemptKey, out: &mut Vec<Action>) {
        let row = self.attempts.get_mut(&key).expect("the caller found it");
        row.set_phase(Phase::Epilogue);
        let prepare = row.prepare.clone().unwrap_or_default();
        out.push(self.journal_attempt(key));
        out.push(Action::RunEpilog { attempt: key, prepare });
    }

    /// No step is left. Checks for processes if a supervisor did not see its containment empty.
    pub(super) fn begin_emptying(&mut self, key: AttemptKey, out: &mut Vec<Action>) {
        let row = self.attempts.get_mut(&key).expect("the caller found it");
        if !row.unproven {
            return self.begin_epilog(key, out);
        }
        row.set_phase(Phase::Emptying);
        out.push(self.journal_attempt(key));
        out.push(Action::VerifyEmpty { attempt: key });
    }

    pub(super) fn on_epilog_ended(&mut self, key: AttemptKey, failure: Option<String>, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&key) else { return };
        if row.phase() != Phase::Epilogue {
            return;
        }
        row.set_phase(Phase::Released);
        row.drain_reason = failure.unwrap_or_default();
        let report = self.released(key);
        let report = self.add_report(key, report);
        out.push(self.journal_attempt(key));
        out.push(report);
    }
}
