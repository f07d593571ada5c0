//! Everything that happens because time passes: warning signals, time limits, repeated SIGKILLs.

use muster_proto::durable::{EndCause, WarnSignal};

use super::ending::How;
use super::machine::step_key;
use super::{Action, Agent, AttemptKey, AttemptRow, Phase};

/// While a step does not end, SIGKILL is repeated after this time, ms.
const KILL_AGAIN_MS: u64 = 10_000;
const BATCH: u32 = 0xffff_fffb;
const UNLIMITED: u32 = u32::MAX;

impl Agent {
    pub(super) fn on_tick(&mut self, now: u64, out: &mut Vec<Action>) {
        let keys: Vec<AttemptKey> =
            self.attempts.values().filter(|row| !self.awaits_limit(row)).map(AttemptRow::key).collect();
        for key in keys {
            self.warn(key, now, out);
            self.expire_attempt(key, now, out);
            self.expire_steps(key, now, out);
            self.insist(key, now, out);
        }
    }

    /// When the next tick is due.
    #[must_use]
    pub fn next_deadline_ms(&self) -> Option<u64> {
        // After a burst of short jobs, most rows are of attempts that have ended.
        let of_attempts = self
            .attempts
            .values()
            .filter(|row| row.phase() < Phase::Released && !self.awaits_limit(row))
            .filter_map(next_of);
        of_attempts.chain(self.lease_deadline_ms()).chain(self.ask_witnesses_at_ms()).min()
    }

    /// `--signal`: to the batch script only, or to all other steps.
    fn warn(&mut self, key: AttemptKey, now: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&key) else { return };
        let Some((warn, at)) = warning(row) else { return };
        if now < at {
            return;
        }
        row.warned = true;
        let live = row.steps.iter().filter(|step| step.exit.is_none()).map(|step| step.step);
        let targets: Vec<u32> = live.filter(|step| (*step == BATCH) == warn.batch_only).collect();
        out.push(self.journal_attempt(key));
        for step in targets {
            let step = step_key(key, step);
            out.push(Action::Signal { step, signal: warn.signal, batch_only: warn.batch_only });
        }
    }

    fn expire_attempt(&mut self, key: AttemptKey, now: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&key) else { return };
        if ends_at(row).is_none_or(|at| now < at) {
            return;
        }
        row.timed_out = true;
        let live: Vec<u32> =
            row.steps.iter().filter(|s| s.exit.is_none() && s.kill_at_ms == 0).map(|step| step.step).collect();
        out.push(self.journal_attempt(key));
        for step in live {
            self.tell_end(key, step, self.time_out(true), now, out);
        }
    }

    fn expire_steps(&mut self, key: AttemptKey, now: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get(&key).filter(|row| !row.is_suspended()) else { return };
        let passed = |step: &&super::StepRow| step_limit_at(step).is_some_and(|at| now >= at);
        let due: Vec<u32> = row.steps.iter().filter(passed).map(|step| step.step).collect();
        for step in due {
            self.tell_end(key, step, self.time_out(false), now, out);
        }
    }

    fn time_out(&self, whole: bool) -> How {
        How { cause: EndCause::Timeout, kill_wait_s: self.options.kill_wait_s, whole, at_once: false }
    }

    fn insist(&mut self, key: AttemptKey, now: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&key) else { return };
        let due = row.steps.iter_mut().filter(|s| s.exit.is_none() && s.kill_at_ms != 0 && now >= s.kill_at_ms);
        for step in due {
            step.kill_at_ms = now + KILL_AGAIN_MS;
            out.push(Action::Kill { step: step_key(key, step.step) });
        }
    }
}

fn next_of(row: &AttemptRow) -> Option<u64> {
    let kills = row.steps.iter().filter(|s| s.exit.is_none() && s.kill_at_ms != 0).map(|step| step.kill_at_ms);
    let limits = row.steps.iter().filter_map(step_limit_at).filter(|_| !row.is_suspended());
    let warn = warning(row).map(|(_, at)| at);
    kills.chain(limits).chain(warn).chain(ends_at(row)).min()
}

/// When the attempt is ended by its time limit.
fn ends_at(row: &AttemptRow) -> Option<u64> {
    let grace_s = Some(row.grace_s).filter(|grace_s| *grace_s != UNLIMITED)?;
    Some(limit_at(row)? + u64::from(grace_s) * 1_000)
}

/// When the attempt reaches its time limit; `None`: never, or it has already ended.
fn limit_at(row: &AttemptRow) -> Option<u64> {
    let counts = row.phase() == Phase::Prepared && row.running_since_ms != 0 && !row.timed_out && !row.is_suspended();
    (counts && row.time_limit_s != UNLIMITED && row.time_limit_s != 0)
        .then(|| row.running_since_ms + u64::from(row.time_limit_s) * 1_000)
}

fn warning(row: &AttemptRow) -> Option<(WarnSignal, u64)> {
    let warn = row.prepare.as_ref()?.spec.as_ref()?.timing.warn?;
    if warn.signal == 0 || row.warned {
        return None;
    }
    let limit = limit_at(row)?;
    Some((warn, limit.saturating_sub(u64::from(warn.seconds_before) * 1_000)))
}

fn step_limit_at(step: &super::StepRow) -> Option<u64> {
    let counts =
        step.exit.is_none() && step.kill_at_ms == 0 && step.time_limit_s != UNLIMITED && step.time_limit_s != 0;
    counts.then(|| step.launched_ms + u64::from(step.time_limit_s) * 1_000)
}
