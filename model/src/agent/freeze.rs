//! Keeps the node's work at the end of its lease: supervisors freeze their steps, and a leader decides later
//! (docs/internals/failures.md#frozen-jobs).
//!
//! ```text
//! lease ends ─► frozen ─► heartbeats list the attempts ─► the next renewal ─┬─► confirmed: thawed
//!                                                                           └─► not confirmed: killed while frozen
//! ```
//!
//! The cluster counts a frozen attempt as dead after the lease. So nothing but that confirmation thaws it. While the
//! node is frozen, every attempt in the phase `Prepared` is, because no new work begins. A confirmed attempt that does
//! not thaw is killed too.
//!
//! A step that began without the current lease runs on, or freezes later. Its node reports no lease while it lives, so
//! the cluster does not count it as dead. Its attempt waits for the confirmation like the others.

use muster_proto::wire;

use super::machine::step_key;
use super::{Action, Agent, AttemptKey, AttemptRow, Phase, StepKey};

impl Agent {
    /// Whether the attempt waits for a leader's confirmation. Its steps that obey the lease cannot execute meanwhile.
    #[must_use]
    pub fn is_frozen(&self, row: &AttemptRow) -> bool {
        self.frozen_since_ms.is_some() && row.phase() == Phase::Prepared
    }

    /// What each heartbeat reports.
    #[must_use]
    pub fn frozen_attempts(&self, now: u64) -> Vec<wire::FrozenAttempt> {
        let Some(since_ms) = self.frozen_since_ms else { return self.attempts_that_stood_still() };
        let frozen_ms = now.saturating_sub(since_ms);
        let rows = self.attempts.values().filter(|row| self.is_frozen(row));
        rows.map(|row| wire::FrozenAttempt { sluid: row.sluid, attempt: row.attempt, frozen_ms }).collect()
    }

    /// Whether the supervisors of the attempt try to freeze. One that fails kills its step, which ends the attempt.
    fn can_freeze(&self, row: &AttemptRow) -> bool {
        self.options.has_freezer && began_with_freezing(row)
    }

    /// The lease has ended at `since_ms`. Kills the work that cannot be frozen.
    pub(super) fn freeze_or_end(&mut self, since_ms: u64, now: u64, out: &mut Vec<Action>) {
        let (frozen, ended): (Vec<_>, Vec<_>) =
            self.open_attempts().into_iter().partition(|key| self.can_freeze(&self.attempts[key]));
        out.push(Action::LeaseOver { attempts: ended.len() });
        if !frozen.is_empty() {
            self.frozen_since_ms = Some(since_ms);
            // Only the answer to a heartbeat that lists the attempts says anything about them.
            self.lease.forget_heartbeats();
            out.push(Action::Frozen { attempts: frozen.len() });
        }
        self.launches.clear();
        for key in ended {
            self.end_at_once(key, now, out);
        }
    }

    /// Kills the frozen attempts that are not confirmed. The others continue with the next [`Action::Thaw`].
    pub(super) fn end_freeze(&mut self, confirmed: &[wire::ConfirmedAttempt], now: u64, out: &mut Vec<Action>) {
        for frozen in self.frozen_attempts(now) {
            let key = AttemptKey { sluid: frozen.sluid, attempt: frozen.attempt };
            match confirmed.iter().find(|it| it.sluid == key.sluid && it.attempt == key.attempt) {
                Some(it) => self.extend_limits(key, it.time_limit_s, frozen.frozen_ms, out),
                None => self.kill_frozen(key, now, out),
            }
        }
        self.frozen_since_ms = None;
    }

    /// No renewal is stored before the journal has this end. After a restart, the attempt would otherwise seem to run.
    pub(super) fn kill_frozen(&mut self, key: AttemptKey, now: u64, out: &mut Vec<Action>) {
        out.push(Action::LeaseOver { attempts: 1 });
        self.end_at_once(key, now, out);
    }

    /// Ends the attempt as a failure of this node, unless the step has another reason to be frozen by now.
    pub(super) fn on_thaw_failed(&mut self, step: StepKey, now: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get(&step.attempt) else { return };
        let is_live = row.steps.iter().any(|it| it.step == step.step && it.exit.is_none());
        let should_run = row.phase() == Phase::Prepared && !row.is_suspended() && !self.is_frozen(row);
        if is_live && should_run {
            self.end_at_once(step.attempt, now, out);
        }
    }

    pub(super) fn extend_limits(&mut self, key: AttemptKey, time_limit_s: u32, frozen_ms: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&key).filter(|row| !row.is_suspended()) else { return };
        row.time_limit_s = time_limit_s;
        for step in row.steps.iter_mut().filter(|step| step.exit.is_none()) {
            step.launched_ms += frozen_ms;
        }
        out.push(self.journal_attempt(key));
    }

    /// Follows each renewal, because a supervisor may have seen the end of the lease a moment before it arrived.
    pub(super) fn thaw_steps(&self, until_ms: u64, out: &mut Vec<Action>) {
        let mut steps = Vec::new();
        for row in self.attempts.values().filter(|row| began_with_freezing(row)) {
            let live = row.steps.iter().filter(|step| step.exit.is_none());
            steps.extend(live.map(|step| step_key(row.key(), step.step)));
        }
        if !steps.is_empty() {
            out.push(Action::Thaw { steps, until_ms });
        }
    }
}

/// Its steps may be frozen, even if the configuration has lost its freezer since.
pub(super) fn began_with_freezing(row: &AttemptRow) -> bool {
    let facts = row.prepare.as_ref().and_then(|prepare| prepare.facts.as_ref());
    row.phase() == Phase::Prepared && facts.is_some_and(|facts| facts.freezes)
}
