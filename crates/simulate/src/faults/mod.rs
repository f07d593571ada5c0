//! `muster simulate --faults`: how much time does one large job lose to the faults of a trace, with and without `--auto-resume`?

mod file;
mod replay;
mod report;

pub use file::{FaultTrace, FaultTraceError};
pub use replay::{Workload, replay_faults};
pub use report::FaultReport;
