//! Muster's own subjects, which Slurm has no JSON for. `muster … --json` and `/muster/v1` write the same types.
//!
//! The names of their fields are released keys. Their comments become the descriptions of the OpenAPI document.

mod audit;
mod configuration;
mod fence;
mod job_usage;
mod limits;
mod node_faults;
mod status;
mod topology;
mod why;

pub use audit::{AuditEntry, why_refused};
pub use configuration::{ConfigVersion, HostFiles, differing, same_files};
pub use fence::{FENCE_WHY_BYTES_MAX, Fence, Fences, fence_request};
pub use job_usage::{JobUsage, NodeMeasures};
pub use limits::{LimitSources, UserLimit};
pub use node_faults::NodeFaults;
pub use status::{Answer, ControllerAnswer, QUIET_MS, Replica, Status, hex, remarks, tell_problems};
pub use topology::{Topology, nodes_below, topologies_in_force};
pub use why::Why;
