//! A range of array tasks as `--array` has it.

use std::fmt;

use crate::durable::TaskRange;

impl fmt::Display for TaskRange {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.step {
            _ if self.first == self.last => write!(out, "{}", self.first),
            0 | 1 => write!(out, "{}-{}", self.first, self.last),
            step => write!(out, "{}-{}:{step}", self.first, self.last),
        }
    }
}

impl TaskRange {
    /// Whether `task` is one of its tasks.
    #[must_use]
    pub fn has(&self, task: u32) -> bool {
        self.first <= task && task <= self.last && (task - self.first).is_multiple_of(self.step.max(1))
    }

    /// The number of its tasks.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.last.checked_sub(self.first).map_or(0, |width| u64::from(width / self.step.max(1)) + 1)
    }
}
