//! How long attempts and steps were suspended. Controllers and commands both show that.

use std::borrow::Cow;
use std::ops::Range;

use crate::durable::{Attempt, Pause, StepProgress, Suspension};

impl Attempt {
    /// Its time in suspension until `now_ms`, ms.
    pub fn suspended_until(&self, now_ms: u64) -> u64 {
        self.suspended_ms
            + if self.suspended_since_ms == 0 { 0 } else { now_ms.saturating_sub(self.suspended_since_ms) }
    }

    /// The whole seconds of a time in which it was not suspended. Those of adjacent times add up, as its charges do.
    pub fn running_s(&self, time_ms: Range<u64>) -> u64 {
        (time_ms.end / 1_000).saturating_sub(time_ms.start / 1_000).saturating_sub(self.suspended_s(time_ms))
    }

    /// The whole seconds of a time in which it was suspended.
    pub fn suspended_s(&self, time_ms: Range<u64>) -> u64 {
        let present = Pause { from_ms: self.suspended_since_ms, until_ms: time_ms.end, running_s: 0 };
        let ended = self.ended_pauses();
        let pauses = ended.iter().chain(Some(&present).filter(|pause| pause.from_ms != 0));
        pauses.map(|pause| pause.seconds_before(time_ms.end).saturating_sub(pause.seconds_before(time_ms.start))).sum()
    }

    /// If only the sum of its suspensions is known, they are one entry from its start until the last of them has ended.
    pub fn ended_pauses(&self) -> Cow<'_, [Pause]> {
        if !self.pauses.is_empty() || self.suspended_ms == 0 || self.start_ms == 0 {
            return Cow::Borrowed(&self.pauses);
        }
        // It has never resumed, or it was imported. Reports take the suspensions of an imported run from its end.
        if self.resumed_ms == 0 {
            let from_ms = self.end_ms.saturating_sub(self.suspended_ms / 1_000 * 1_000).max(self.start_ms);
            return Cow::Owned(vec![Pause { from_ms, until_ms: self.end_ms, running_s: 0 }]);
        }
        let has_ended_suspended = self.end_ms != 0 && self.suspension() != Suspension::None;
        let last_ms = if has_ended_suspended { self.end_ms } else { self.resumed_ms };
        let until_ms = last_ms.max(self.start_ms.saturating_add(self.suspended_ms));
        let running_s = (until_ms / 1_000 - self.start_ms / 1_000).saturating_sub(self.suspended_ms / 1_000);
        Cow::Owned(vec![Pause { from_ms: self.start_ms, until_ms, running_s }])
    }
}

impl Pause {
    /// Its whole seconds in suspension before a time. Several suspensions count as evenly spread.
    fn seconds_before(&self, ms: u64) -> u64 {
        let length_s = (self.until_ms / 1_000).saturating_sub(self.from_ms / 1_000);
        let passed_s = (ms / 1_000).saturating_sub(self.from_ms / 1_000).min(length_s);
        length_s.saturating_sub(self.running_s).saturating_mul(passed_s) / length_s.max(1)
    }
}

impl StepProgress {
    /// Its time in suspension until `now_ms`, ms. `attempt` is its own.
    pub fn suspended_until(&self, attempt: Option<&Attempt>, now_ms: u64) -> u64 {
        let total = self.suspended_at_end_ms.or(attempt.map(|attempt| attempt.suspended_until(now_ms)));
        total.unwrap_or(0).saturating_sub(self.suspended_at_start_ms)
    }
}
