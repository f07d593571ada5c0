//! How long attempts and steps were suspended. Controllers and commands both show that.

use crate::durable::{Attempt, StepProgress};

impl Attempt {
    /// Its time in suspension until `now_ms`, ms.
    pub fn suspended_until(&self, now_ms: u64) -> u64 {
        self.suspended_ms
            + if self.suspended_since_ms == 0 { 0 } else { now_ms.saturating_sub(self.suspended_since_ms) }
    }
}

impl StepProgress {
    /// Its time in suspension until `now_ms`, ms. `attempt` is its own.
    pub fn suspended_until(&self, attempt: Option<&Attempt>, now_ms: u64) -> u64 {
        let total = self.suspended_at_end_ms.or(attempt.map(|attempt| attempt.suspended_until(now_ms)));
        total.unwrap_or(0).saturating_sub(self.suspended_at_start_ms)
    }
}
