//! The size of one `Import`. The sender keeps these limits, and apply checks them.

use crate::durable::{ImportedRun, NodeSpan};

/// Runs, usages or spans of nodes in one command. Each writes a few rows.
pub const IMPORTED_AT_ONCE_MAX: usize = 1_000;
/// Hours of all runs and spans in one command, a little over two years. Each hour may become a row for reports.
pub const IMPORTED_HOURS_MAX: u64 = 20_000;

impl ImportedRun {
    /// The hours in which it may have run.
    pub fn hours(&self) -> u64 {
        if self.start_s == 0 { 0 } else { hours(self.start_s, self.end_s) }
    }
}

impl NodeSpan {
    /// The hours that it may touch.
    pub fn hours(&self) -> u64 {
        hours(self.start_s, self.end_s)
    }
}

fn hours(start_s: u64, end_s: u64) -> u64 {
    end_s.saturating_sub(start_s) / 3_600 + 2
}

/// The reason of a drain with which an operator leaves a node to Slurm.
pub const LEFT_TO_SLURM: &str = "slurm";
