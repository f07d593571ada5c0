//! The rules for "may this job start here, now". Each rule is implemented once, and returns a typed [`Denial`].
//!
//! | caller | `readiness` | `partition` | `allocation` |
//! |---|---|---|---|
//! | submit and update | | may the job use the partition; limits, if `EnforcePartLimits` says so | |
//! | the scheduler | does the job itself have to wait | does the partition admit it now | before it places the job |
//! | commit | the same | the same | again, on the newest state |
//!
//! Callers translate a denial: to an error number for `sbatch`, a reason for `squeue`, a sentence for people.

pub mod allocation;
pub(crate) mod blocks;
pub(crate) mod core_limits;
pub mod cores;
pub mod deadline;
pub mod limit;
pub mod memory;
pub(crate) mod named_nodes;
pub mod partition;
pub mod partition_sizing;
pub mod preemption;
pub mod priority;
pub mod reservation;
pub mod reserved;
pub(crate) mod shortening;
pub mod site_defaults;
pub mod topology;
pub mod tres;
pub(crate) mod watts;

mod denial;
pub(crate) mod limit_in_force;
mod limit_reason;
mod readiness;
mod sharing;

pub use denial::{Conflict, Denial};
pub use readiness::{BufferWait, DependencyState, Readiness};
pub use sharing::{Extent, Occupants, has_user_nodes, takes_user_nodes, takes_whole_nodes};
