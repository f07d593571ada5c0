//! What failures have cost, from the history and the events of nodes: `muster waste --failures`.
//!
//! A figure that these records cannot give is unknown, and never zero.

mod report;
mod sums;
#[cfg(test)]
mod tests;

pub use report::{Failures, InterruptedRuns, StandstillHours};
pub use sums::FailureSums;
pub(super) use sums::fault_of;
