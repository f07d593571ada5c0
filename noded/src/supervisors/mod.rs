//! The supervisors of steps, as the node daemon sees them: how it starts, watches and instructs them.
//!
//! [`Steps`] is the seam: [`Supervisors`] implements it with processes, the simulation with a model of them.
//!
//! Everything that uses the spool runs on one thread of its own, so that a spool that hangs leaves the session and the lease alone.

mod cleanup;
mod context;
mod gpus;
mod idle_guards;
mod job_names;
mod leases;
mod namespaces;
mod newest_write;
mod outer_job;
mod probes;
mod registry;
mod spawn;
mod steps;
mod stored_lease;
mod thaw_checks;
mod unkillable;
mod watch;
mod watchdog;

pub use context::StepSettings;
pub(crate) use newest_write::NewestWrite;
pub use probes::Probes;
pub use registry::Supervisors;
pub use spawn::reap_inherited;
pub use steps::{Ending, News, SpoolWork, Steps};
pub use watchdog::{Watchdog, WatchdogSettings};
