//! Resources as sets, counts and ranges. Knows nothing of the cluster.

pub mod array;
pub mod licenses;

/// Slurm's value for "no limit", in seconds and counts.
pub const UNLIMITED: u32 = u32::MAX;

mod bit_set;
mod job_class;
mod node;
mod tres;
mod wiring;

pub use bit_set::BitSet;
pub use job_class::JobClass;
pub use node::{GpuShares, GresFree, GresKind, Misfit, NodeFree, NodeTotal, devices_in, gres_kind};
pub use tres::Tres;
pub use wiring::{DeviceWiring, Wiring};
