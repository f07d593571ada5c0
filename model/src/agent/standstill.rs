//! Time in which the whole node has stood still does not count for time limits.
//!
//! The node of `muster inside` is a part of another system's job, and stands still with its steps while that job is
//! suspended. It learns of that only afterwards, and then reports its attempts as it reports frozen ones:
//!
//! ```text
//! the node continues ─► heartbeats list the attempts, whose timers wait ─► a leader answers with their longer limits
//! ```

use muster_proto::wire;

use super::{Action, Agent, AttemptKey, AttemptRow, Phase};

impl Agent {
    /// Whether a leader has yet to say for how long the attempt may run.
    pub(super) fn awaits_limit(&self, row: &AttemptRow) -> bool {
        let has_stood_still = row.phase() == Phase::Prepared && self.stood_still_ms.contains_key(&row.key());
        has_stood_still || self.is_frozen(row)
    }

    pub(super) fn on_stood_still(&mut self, for_ms: u64) {
        for row in self.attempts.values().filter(|row| row.phase() == Phase::Prepared && !row.is_suspended()) {
            *self.stood_still_ms.entry(row.key()).or_default() += for_ms;
        }
        // The answer to an earlier heartbeat has the limits from before.
        self.lease.forget_heartbeats();
    }

    /// What heartbeats report until a leader has answered.
    pub(super) fn attempts_that_stood_still(&self) -> Vec<wire::FrozenAttempt> {
        let as_message = |(key, frozen_ms): (&AttemptKey, &u64)| wire::FrozenAttempt {
            sluid: key.sluid,
            attempt: key.attempt,
            frozen_ms: *frozen_ms,
        };
        self.stood_still_ms.iter().map(as_message).collect()
    }

    /// Takes the answer to a heartbeat that has listed the attempts. The cluster ends those that it has not confirmed.
    pub(super) fn end_standstill(&mut self, confirmed: &[wire::ConfirmedAttempt], out: &mut Vec<Action>) {
        for (key, for_ms) in std::mem::take(&mut self.stood_still_ms) {
            if let Some(it) = confirmed.iter().find(|it| it.sluid == key.sluid && it.attempt == key.attempt) {
                self.extend_limits(key, it.time_limit_s, for_ms, out);
            }
        }
    }
}
