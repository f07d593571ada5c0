//! `muster simulate`: the scheduler in virtual time. How long would these jobs have waited with another configuration?
//!
//! ```text
//! sacct -P, SWF ─► trace ─┐
//!                         ├─► run ─► figures ─► table, JSON, HTML page
//! slurm.conf ─► setting ──┘
//! ```
//!
//! A setting is a [`VirtualCluster`]: the real state and its commands, without a log and without nodes.

mod accounts;
mod cluster;
mod faults;
mod figures;
mod page;
mod run;
mod setting;
mod sheet;
mod submission;
mod table;
mod trace;
mod warnings;

pub use cluster::VirtualCluster;
pub use faults::{FaultReport, FaultTrace, FaultTraceError, Workload, replay_faults};
pub use figures::{Figures, Group, Power, Report, Waits};
pub use page::page;
pub use run::{JobRun, Progress, Runs, simulate, simulate_all};
pub use setting::{Setting, SettingError};
pub use submission::unmatched_names;
pub use table::table;
pub use trace::{Trace, TraceError, TraceGres, TraceJob, TraceMemory};
