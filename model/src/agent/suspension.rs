//! Stops and continues the steps of an attempt. Time in suspension does not count for time limits.

use super::machine::step_key;
use super::{Action, Agent, AttemptKey, Phase};

impl Agent {
    pub(super) fn set_suspended(&mut self, key: AttemptKey, suspended: bool, now: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&key).filter(|row| row.phase() == Phase::Prepared) else { return };
        if row.is_suspended() == suspended {
            return;
        }
        let since_ms = row.suspended_since_ms.replace(if suspended { now.max(1) } else { 0 });
        if let Some(since_ms) = since_ms.filter(|_| !suspended) {
            // Limits count from these times, so they move on by as long as the step has stood still.
            let starts = row.steps.iter_mut().map(|step| &mut step.launched_ms).chain([&mut row.running_since_ms]);
            starts.filter(|at| **at != 0).for_each(|at| *at += now.saturating_sub(since_ms.max(*at)));
        }
        out.push(self.journal_attempt(key));
        self.tell_suspension(key, out);
    }

    /// Tells the supervisors what the row says. Repeated after a restart, which may have come between the two.
    pub(super) fn tell_suspension(&self, key: AttemptKey, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get(&key).filter(|row| row.suspended_since_ms.is_some()) else { return };
        let live = row.steps.iter().filter(|step| step.exit.is_none());
        out.extend(live.map(|step| Action::Suspend { step: step_key(key, step.step), suspended: row.is_suspended() }));
    }
}
