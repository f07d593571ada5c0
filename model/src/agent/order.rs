//! Orders of the leader. A repeated order starts nothing, and is answered by the same report.

use muster_dialect::step::StepId;
use muster_proto::durable::ArrayTask;
use muster_proto::wire::{self, order};

use super::ending::How;
use super::machine::{step_key, step_limit};
use super::report::Kind;
use super::row::{ForgottenRow, record};
use super::{Action, Agent, AttemptKey, AttemptRow, EndingRow, Phase, StepRow};

/// Steps of one attempt on one node that live, or whose exits are not acknowledged yet.
const STEPS_MAX: usize = 10_000;
/// Error text while no leader has renewed the lease.
const NO_LEASE: &str = "nothing is begun here: no leader has renewed the node's lease";

impl Agent {
    pub(super) fn on_order(&mut self, order: wire::Order, now_ms: u64, out: &mut Vec<Action>) {
        let refuse = |why: String, out: &mut Vec<Action>| out.push(Action::Refuse { why });
        let Some(fencing_token) = &order.fencing_token else {
            return refuse("the order has no fencing token".into(), out);
        };
        if let Err(why) = self.admit(fencing_token, now_ms, out) {
            return refuse(why, out);
        }
        if (order.epoch, order.node) != (self.registration.epoch, self.registration.node) {
            let told = order.epoch;
            return refuse(format!("an order for epoch {told}, and this is {}", self.registration.epoch), out);
        }
        let (key, job) = (AttemptKey { sluid: order.sluid, attempt: order.attempt }, self.job_text(&order));
        let Some(body) = order.body else { return refuse(format!("job={job}: an empty order"), out) };
        if let Err(why) = self.obey(key, body, now_ms, out) {
            refuse(format!("job={job}: {why}"), out);
        }
    }

    /// The id of the order's job for the log, as users know it.
    pub fn job_text(&self, order: &wire::Order) -> String {
        let key = AttemptKey { sluid: order.sluid, attempt: order.attempt };
        let facts = match &order.body {
            Some(order::Body::PrepareAttempt(prepare)) => prepare.facts.as_ref(),
            Some(order::Body::LaunchStep(launch)) => launch.facts.as_ref(),
            _ => self.attempts.get(&key).and_then(|row| row.prepare.as_ref()?.facts.as_ref()),
        };
        facts.map_or_else(|| format!("sluid:{}", order.sluid), wire::AttemptFacts::job_text)
    }

    fn obey(
        &mut self,
        key: AttemptKey,
        body: order::Body,
        now: u64,
        out: &mut Vec<Action>,
    ) -> Result<(), &'static str> {
        match body {
            order::Body::PrepareAttempt(prepare) => self.on_prepare(key, prepare, now, out),
            order::Body::LaunchStep(launch) => self.on_launch(key, launch, now, out),
            order::Body::SignalTasks(signal) => self.on_signal(key, signal, out),
            // The leader repeats the order. The step gets its SIGTERM when it runs again.
            order::Body::EndStep(_) if self.frozen_since_ms.is_some() => Ok(()),
            order::Body::EndStep(end) => {
                let how = How { cause: end.cause(), kill_wait_s: end.kill_wait_s, whole: false, at_once: end.at_once };
                self.end_step(key, end.step_id, how, now, out)
            }
            order::Body::EndAttempt(end) => {
                if let Some(facts) = self.attempts.get_mut(&key).and_then(|row| row.prepare.as_mut()?.facts.as_mut()) {
                    (facts.wait_status, facts.derived_exit) = (end.wait_status, end.derived_exit);
                }
                self.tell_cause(key, end.notice, out);
                self.tell_reason(key, &end.reason, out);
                let ending = EndingRow { cause: end.cause, kill_wait_s: end.kill_wait_s, at_once: false };
                self.on_end_attempt(key, ending, now, out)
            }
            order::Body::UpdateAttempt(limit) => self.on_update(key, &limit, now, out),
            order::Body::LimitStep(limit) => self.on_step_limit(key, limit, out),
            order::Body::Forget(_) => self.on_forget(key, out),
            order::Body::RunHelpers(order) => {
                if !order.activate.is_empty() && self.attempts.values().any(|row| row.phase() < Phase::Released) {
                    return Err("features cannot change while a job is here");
                }
                out.push(Action::RunHelpers(order));
                Ok(())
            }
            order::Body::RebootNode(reboot) => {
                out.push(Action::Reboot { issued_ms: reboot.issued_ms, features: reboot.features });
                Ok(())
            }
        }
    }

    fn on_prepare(
        &mut self,
        key: AttemptKey,
        mut prepare: wire::PrepareAttempt,
        now: u64,
        out: &mut Vec<Action>,
    ) -> Result<(), &'static str> {
        if self.attempts.contains_key(&key) {
            self.repeat(key, |kind| matches!(kind, Kind::Prepared | Kind::Refused | Kind::Released), out);
            return Ok(());
        }
        if self.forgotten.get(&key.sluid).is_some_and(|last| key.attempt <= last.attempt) {
            return Err("an order for an attempt that is over and forgotten");
        }
        let of_job = AttemptKey { sluid: key.sluid, attempt: 0 }..AttemptKey { sluid: key.sluid, attempt: u32::MAX };
        if self.attempts.range(of_job).any(|(_, row)| row.phase() < Phase::Released) {
            return Err("another attempt of the job is not over here");
        }
        if !self.may_begin(now) {
            return Err(NO_LEASE);
        }
        if let Some(launch) = prepare.launch.take() {
            self.launches.insert(key, Box::new(launch));
        }
        let row = AttemptRow {
            sluid: key.sluid,
            attempt: key.attempt,
            phase: Phase::Prologue as i32,
            time_limit_s: prepare.time_limit_s,
            grace_s: prepare.grace_s,
            prepare: Some(Box::new(prepare.clone())),
            ..AttemptRow::default()
        };
        self.attempts.insert(key, row);
        if !self.options.prolog {
            self.on_prolog_ended(key, None, None, now, out);
            return Ok(());
        }
        out.push(self.journal_attempt(key));
        out.push(Action::RunProlog { attempt: key, prepare: Box::new(prepare) });
        Ok(())
    }

    fn on_launch(
        &mut self,
        key: AttemptKey,
        mut launch: wire::LaunchStep,
        now: u64,
        out: &mut Vec<Action>,
    ) -> Result<(), &'static str> {
        let step = launch.spec.as_ref().map(|spec| spec.step_id).ok_or("a launch without a step")?;
        let (may_begin, leased) = (self.may_begin(now), self.is_leased());
        let row = self.attempts.get_mut(&key).ok_or("a launch for an attempt that is not prepared")?;
        if row.is_done(step) {
            // The leader has already committed the exit: this order is outdated.
            return Err("a launch of a step that is over");
        }
        if row.step_mut(step).is_some() || row.phase() == Phase::Refused {
            self.repeat(key, |kind| kind.is_of_step(step) || matches!(kind, Kind::Refused | Kind::Released), out);
            return Ok(());
        }
        if row.phase() != Phase::Prepared {
            return Err("a launch for an attempt that is not prepared");
        }
        if !may_begin {
            return Err(NO_LEASE);
        }
        if row.steps.len() >= STEPS_MAX {
            return Err("too many steps");
        }
        row.compact();
        // The order to prepare has the groups of the job's start, and this one those of its submit.
        let prepared = row.prepare.as_ref().and_then(|it| it.spec.as_ref()).filter(|it| !it.identity.groups.is_empty());
        if let Some((job, prepared)) = launch.job.as_mut().zip(prepared) {
            job.identity.groups.clone_from(&prepared.identity.groups);
            job.identity.group_names.clone_from(&prepared.identity.group_names);
        }
        let time_limit_s = step_limit(launch.spec.as_ref());
        let (name, place) =
            (launch.spec.as_ref().map(|spec| spec.name.clone()).unwrap_or_default(), launch.place.clone());
        row.steps.push(StepRow { step, launched_ms: now, time_limit_s, leased, name, place, ..StepRow::default() });
        if row.running_since_ms == 0 {
            row.running_since_ms = now.max(1);
        }
        let suspend = row.is_suspended().then(|| Action::Suspend { step: step_key(key, step), suspended: true });
        out.push(self.journal_attempt(key));
        out.push(Action::StartStep { step: step_key(key, step), launch: Box::new(launch) });
        out.extend(suspend);
        Ok(())
    }

    fn on_signal(
        &mut self,
        key: AttemptKey,
        signal: wire::SignalTasks,
        out: &mut Vec<Action>,
    ) -> Result<(), &'static str> {
        let row = self.attempts.get(&key).ok_or("a signal for an attempt that is not here")?;
        let known = Kind::Signalled(signal.signal_id);
        if self.has_report(key, &known) {
            self.repeat(key, |kind| *kind == known, out);
            return Ok(());
        }
        let targets: Vec<u32> = row.steps.iter().filter(|step| step.exit.is_none()).map(|step| step.step).collect();
        // Recorded before it is sent: a crash may lose a signal, but never sends it twice.
        let report = self.signalled(key, &signal);
        let report = self.add_report(key, report);
        out.push(self.journal_attempt(key));
        for step in targets.into_iter().filter(|step| signal.all_steps || *step == signal.step_id) {
            let step = step_key(key, step);
            out.push(match signal.text.is_empty() {
                true => Action::Signal { step, signal: signal.signal, batch_only: signal.batch_only },
                false => Action::Notify { step, text: signal.text.clone() },
            });
        }
        out.push(report);
        Ok(())
    }

    /// Has the line written into the output of the batch script, if that still runs here and is not being ended.
    fn tell_cause(&self, key: AttemptKey, text: String, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get(&key).filter(|row| row.phase() == Phase::Prepared) else { return };
        let runs_script = row.steps.iter().any(|step| step.step == StepId::BATCH.0 && step.exit.is_none());
        if runs_script && !text.is_empty() {
            out.push(Action::Notify { step: step_key(key, StepId::BATCH.0), text });
        }
    }

    fn tell_reason(&self, key: AttemptKey, reason: &str, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get(&key) else { return };
        if reason.is_empty() || row.phase() != Phase::Prepared {
            return;
        }
        for step in row.steps.iter().filter(|step| step.exit.is_none()) {
            out.push(Action::SetEndReason { step: step_key(key, step.step), reason: reason.to_owned() });
        }
    }

    fn on_end_attempt(
        &mut self,
        key: AttemptKey,
        ending: EndingRow,
        now: u64,
        out: &mut Vec<Action>,
    ) -> Result<(), &'static str> {
        if self.forgotten.get(&key.sluid).is_some_and(|last| key.attempt <= last.attempt)
            && !self.attempts.contains_key(&key)
        {
            return Err("the end of an attempt that is over and forgotten");
        }
        let Some(row) = self.attempts.get_mut(&key) else {
            self.add_tombstone(key, out);
            return Ok(());
        };
        match row.phase() {
            Phase::Released | Phase::Refused => {
                self.repeat(key, |kind| matches!(kind, Kind::Released | Kind::Refused), out);
            }
            Phase::Ending | Phase::Emptying | Phase::Epilogue => {}
            // The attempt ends when the prolog has ended.
            Phase::Prologue => {
                row.ending.get_or_insert(ending);
                out.push(self.journal_attempt(key));
            }
            Phase::Prepared if self.frozen_since_ms.is_some() => self.kill_frozen(key, now, out),
            Phase::Prepared => {
                row.ending = Some(ending);
                self.begin_end(key, now, out);
            }
        }
        Ok(())
    }

    /// The node never had this attempt, and will never run it.
    fn add_tombstone(&mut self, key: AttemptKey, out: &mut Vec<Action>) {
        let phase = Phase::Refused as i32;
        let row = AttemptRow { sluid: key.sluid, attempt: key.attempt, phase, ..AttemptRow::default() };
        self.attempts.insert(key, row);
        let report = self.refused(key, "ended before it was held", false, None);
        let report = self.add_report(key, report);
        out.push(self.journal_attempt(key));
        out.push(report);
    }

    fn on_update(
        &mut self,
        key: AttemptKey,
        limit: &wire::UpdateAttempt,
        now: u64,
        out: &mut Vec<Action>,
    ) -> Result<(), &'static str> {
        let row = self.attempts.get_mut(&key).ok_or("a time limit for an attempt that is not here")?;
        let mut has_other_timeout = false;
        if let Some(spec) = row.prepare.as_mut().and_then(|prepare| prepare.spec.as_mut()) {
            has_other_timeout =
                std::mem::replace(&mut spec.hang_timeout_s, limit.hang_timeout_s) != limit.hang_timeout_s;
        }
        if has_other_timeout || (row.time_limit_s, row.grace_s) != (limit.time_limit_s, limit.grace_s) {
            (row.time_limit_s, row.grace_s) = (limit.time_limit_s, limit.grace_s);
            out.push(self.journal_attempt(key));
        }
        self.set_suspended(key, limit.suspended, now, out);
        self.lower_memory(key, limit.mem_mib, out);
        Ok(())
    }

    /// Needs no record: the leader repeats the order in each session, and later steps are launched with the new value.
    fn lower_memory(&self, key: AttemptKey, mem_mib: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get(&key) else { return };
        let Some(facts) = row.prepare.as_ref().and_then(|prepare| prepare.facts.as_ref()) else { return };
        if !(1..facts.node_mem_mib).contains(&mem_mib) {
            return;
        }
        for live in row.steps.iter().filter(|step| step.exit.is_none()) {
            out.push(Action::LowerMemory { step: step_key(key, live.step), mem_mib });
        }
    }

    fn on_step_limit(
        &mut self,
        key: AttemptKey,
        limit: wire::LimitStep,
        out: &mut Vec<Action>,
    ) -> Result<(), &'static str> {
        let step = self.attempts.get_mut(&key).and_then(|row| row.step_mut(limit.step_id));
        step.ok_or("a time limit for a step that is not here")?.time_limit_s = limit.time_limit_s;
        out.push(self.journal_attempt(key));
        Ok(())
    }

    fn on_forget(&mut self, key: AttemptKey, out: &mut Vec<Action>) -> Result<(), &'static str> {
        let Some(row) = self.attempts.get(&key) else { return Ok(()) };
        if row.phase() < Phase::Released {
            return Err("told to forget an attempt that is not over here");
        }
        let facts = row.prepare.as_ref().and_then(|prepare| prepare.facts.as_ref());
        let task = facts.and_then(|it| Some(ArrayTask { array_job_id: it.array_job_id, task: it.array_task? }));
        let forgotten = ForgottenRow { sluid: key.sluid, attempt: key.attempt, task };
        self.forget_row(forgotten);
        out.push(self.journal(record::Body::Forgotten(forgotten)));
        out.push(Action::Clean { attempt: key });
        Ok(())
    }

    fn end_step(
        &mut self,
        key: AttemptKey,
        step: u32,
        how: How,
        now: u64,
        out: &mut Vec<Action>,
    ) -> Result<(), &'static str> {
        let row = self.attempts.get_mut(&key).ok_or("the end of a step of an attempt that is not here")?;
        let Some(known) = row.step_mut(step) else { return Err("the end of a step that is not here") };
        if known.exit.is_some() {
            self.repeat(key, |kind| matches!(kind, Kind::StepExit(of) if *of == step) || *kind == Kind::Released, out);
            return Ok(());
        }
        if known.kill_at_ms == 0 {
            self.tell_end(key, step, how, now, out);
        }
        Ok(())
    }
}
