//! Muster's own subjects, which Slurm has no JSON for. `muster … --json` and `/muster/v1` write the same types.
//!
//! The names of their fields are released keys. Their comments become the descriptions of the OpenAPI document.

mod account_tree;
mod advice;
mod alerts;
mod allocated;
mod audit;
pub mod automation;
mod configuration;
pub mod doctor;
pub mod draft;
mod efficiency;
mod failures;
mod fence;
mod holders;
mod idle_gpus;
mod idle_parts;
mod job_efficiency;
mod job_records;
mod job_usage;
mod job_view;
mod limits;
pub mod links;
mod live_use;
mod measured;
mod mentions;
mod node_faults;
pub mod node_findings;
mod outage;
mod output_file;
mod remarks;
mod report_scope;
mod status;
#[cfg(test)]
mod testing;
mod topology;
mod use_over_time;
mod waste;
mod why;
mod why_ended;

pub use account_tree::AccountTree;
pub use advice::{NextRun, advise};
pub use audit::{AuditEntry, why_refused};
pub use configuration::{ConfigVersion, HostFiles, differing, same_files, unsent_edits};
pub use efficiency::Efficiency;
pub use failures::{FailureSums, Failures, InterruptedRuns, StandstillHours};
pub use fence::{FENCE_WHY_BYTES_MAX, Fence, Fences, fence_request};
pub use holders::{Holder, WaitsFor, holders};
pub use idle_gpus::{IdleGpuRow, IdleGpus, UnknownGpus};
pub use idle_parts::{IdleGpusOfNode, IdleParts};
pub use job_efficiency::JobEfficiency;
pub use job_records::JobRecords;
pub use job_usage::JobUsage;
pub use job_view::JobView;
pub use limits::{LimitSources, UserLimit};
pub use mentions::Mentions;
pub use node_faults::NodeFaults;
pub use outage::{end_of_lease, running_jobs_without_leader};
pub use output_file::OutputFile;
pub use remarks::{NO_LEADER, Remark};
pub use report_scope::ReportScope;
pub use status::{Answer, ControllerAnswer, QUIET_MS, Replica, Status, tell_problems};
pub use topology::{Topology, nodes_below, topologies_in_force};
pub use waste::{Waste, WasteRow, WasteSums};
pub use why::{Why, explain, with_local_times};
