//! The replicated state machine. Its only input is [`Cluster::apply`].
//!
//! ```text
//! log entry ─► Batch ─► apply ─► outcomes   (for the proposer)
//!                         ├────► Changes    (rows to store with the applied index; events that wake loops)
//!                         └────► memory     (for the scheduler and listings)
//! ```
//!
//! | folder | what it has | may use |
//! |---|---|---|
//! | `tables/` | rows with their indexes | none of the others |
//! | `lifecycle/` | what happens when jobs end, are requeued, or lose a node | `tables/` |
//! | `duties/` | the leader's duties, derived from the state | `tables/`, `lifecycle/` |
//! | `audit/` | what the audit says about each command | `tables/` |
//! | `commands/` | the commands of the log | all of them |
//!
//! [`Cluster::check`] checks the invariants across tables.

pub mod audit;
pub mod duties;
pub mod lifecycle;
pub mod tables;

mod account_state;
mod apply;
mod bounds;
mod budget;
mod check;
mod command_result;
mod commands;
mod description;
mod feature;
mod level;
mod meter;
mod outcome;
mod requirements;

#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
pub(crate) mod tests;

pub use account_state::AccountState;
pub use bounds::Bound;
pub use budget::RECORDS_AT_ONCE_MAX;
pub use check::Violation;
pub use commands::accounting::EFFECTS_MAX;
pub use commands::fence::operation::FENCES_KEPT_MAX;
pub use commands::history::history_version;
pub use commands::job::cancel::TARGETS_MAX;
pub use commands::job::filtered::{job_needs_privilege, update_needs_privilege};
pub use commands::job::follow_limits::{LimitSources, OutdatedJobs};
pub use commands::job::selection::conditions_of;
pub use commands::node::health::{PLUGIN_FAILED, PORT_UNREACHABLE, REFUSED};
pub use commands::node::proof::{Leases, Provable, Unvouched};
pub use commands::plan::commit::{PLACEMENTS_MAX, PREEMPTS_MAX, WAITING_JOBS_MAX};
pub use commands::plan::moves::MOVES_MAX;
pub use commands::plan::preempt::VICTIMS_MAX;
pub use commands::plan::turns::TURNS_MAX;
pub use commands::site::replicas::REPLICAS_MAX;
pub use commands::step::layout::TASKS_ON_NODE_MAX;
pub use duties::buffers::STAGED_AHEAD_MAX;
pub use duties::dispatch;
pub use duties::due::DUE_MAX;
pub use duties::fence_probes::{ProbedDevice, device_id};
pub use duties::fences::FenceDuty;
pub use duties::repairs::RepairObstacle;
pub use feature::Feature;
pub use level::{FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN};
pub use lifecycle::automation::stall::{Stall, Stalls};
pub use lifecycle::blobs::BLOB_BYTES_MAX;
pub use lifecycle::ending::REQUEUE_DELAY_MS;
pub use lifecycle::mail;
pub use lifecycle::roll_up::ReportHorizon;
pub use outcome::Outcome;
pub use tables::blobs::BlobKey;
pub use tables::buffers::{BufferDuty, PoolSpace};
pub use tables::changes::{Changes, Event, Row, RowError, Table};
pub use tables::cluster::Cluster;
pub use tables::history::{
    HistoryFilter, KeyRange, history_key, history_key_prefix, history_rows, imported_sluid, index_filters, index_keys,
    is_key_of, run_of_key,
};
pub use tables::job::{
    Job, STEPLESS_RUN_MS, allocations, began_ms, can_wait, is_ending, is_over, node_is_over, step_id_of,
};
pub use tables::node::{HEALTH_CHECK, NOT_RESPONDING, Node, WAS_DELETED};
pub use tables::recent::{Changed, Recent, RecentMark};
pub use tables::requests::{REMEMBERED_REQUESTS_MAX, RETENTION_MS, RequestId, VALIDITY_MS_MAX};
pub use tables::restart::{KEPT_NODES_MS_MAX, RestartStage, keeps_nodes_until_ms};
pub use tables::run_values::{node_shape, request_values};
pub use tables::specs::InternedSpec;
pub use tables::step::{Step, settle};
pub use tables::watts::WattsInUse;
