//! What a simulated supervisor does at the end of its node's lease: it freezes its step, or kills it.

use muster_model::agent::{AttemptKey, NO_END, StepKey};

use super::{KILLED, Machine, Process};

/// Time until SIGKILL takes effect, virtual ms.
const KILL_MS: u64 = 1;

impl Machine {
    pub(crate) fn allow_freeze(&self, step: StepKey) {
        if let Some(process) = self.state().processes.get_mut(&step) {
            process.freezes = true;
        }
    }

    /// Lets a frozen step run until `until_ms`, unless it was killed.
    pub(crate) fn thaw(&self, step: StepKey, now_ms: u64, until_ms: u64) {
        self.settle(now_ms);
        let mut state = self.state();
        let Some(process) = state.processes.get_mut(&step) else { return };
        if !process.freezes || until_ms <= now_ms {
            return;
        }
        let Some(frozen_ms) = process.frozen_ms.take() else { return };
        process.ends_ms = process.ends_ms.saturating_add(now_ms - frozen_ms);
        process.lease_ms = Some(until_ms);
        self.oracle.seen().runs[process.run].frozen_ms = None;
        self.trace.event_at(now_ms, &format!("{} thaws {step}", self.name));
    }

    /// Whether a step of the attempt lives and is not frozen.
    pub(crate) fn executes(&self, attempt: AttemptKey, now_ms: u64) -> bool {
        self.living(attempt, now_ms).iter().any(|step| self.state().processes[step].frozen_ms.is_none())
    }
}

impl Process {
    /// At the end of the lease that it knows, a supervisor looks for a later one first.
    pub(super) fn obey_lease(&mut self, now_ms: u64, renewed_ms: Option<u64>) {
        let Some(known_ms) = self.lease_ms.filter(|known_ms| *known_ms <= now_ms) else { return };
        match renewed_ms.filter(|renewed_ms| *renewed_ms > known_ms) {
            Some(renewed_ms) => {
                self.lease_ms = Some(renewed_ms).filter(|until_ms| *until_ms != NO_END);
                self.obey_lease(now_ms, None);
            }
            None if self.freezes && known_ms < self.ends_ms => self.frozen_ms = self.lease_ms.take(),
            None if known_ms + KILL_MS < self.ends_ms => {
                self.kill(known_ms);
                self.lease_over = true;
            }
            None => {}
        }
    }

    pub(super) fn kill_frozen(&mut self, now_ms: u64) {
        if !self.ended_by_others {
            self.kill(now_ms);
        }
    }

    /// A frozen process ends only when it is killed.
    pub(super) fn expected_end_ms(&self) -> u64 {
        if self.frozen_ms.is_some() && !self.ended_by_others { u64::MAX } else { self.ends_ms }
    }

    fn kill(&mut self, at_ms: u64) {
        self.ends_ms = at_ms + KILL_MS;
        self.status = KILLED;
        self.ended_by_others = true;
    }
}
