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
