//! The supervisors of steps, as the node daemon sees them: how it starts, watches and instructs them.
//!
//! [`Steps`] is the seam: [`Supervisors`] implements it with processes, the simulation with a model of them.

mod cleanup;
mod context;
mod job_names;
mod leases;
mod namespaces;
mod registry;
mod spawn;
mod steps;
mod watch;
mod watchdog;

pub use context::StepSettings;
pub use registry::Supervisors;
pub use spawn::reap_inherited;
pub use steps::{Ending, News, Steps};
pub use watchdog::{Watchdog, WatchdogSettings};
