//! The rows of the replicated state in memory, with their indexes. Other modules read them through queries, and change
//! them only through the functions in `edit`, `step_edit` and the tables.

mod adoptions;
pub mod amendments;
pub mod audit;
pub mod blobs;
pub mod calls;
pub mod changes;
pub mod crontabs;
pub mod fences;
pub mod job;
pub mod jobs;
pub mod nodes;
pub mod outbox;
pub mod partitions;
pub mod past_steps;
pub mod queue_times;
pub mod recent;
pub mod records;
pub mod requests;
pub mod reservations;
pub mod rows;

mod accounting;
pub(crate) mod changed_rows;
pub(crate) mod cluster;
pub(crate) mod configuration;
pub(crate) mod consistency;
pub(crate) mod dependencies;
pub(crate) mod dependents;
pub(crate) mod edit;
mod events;
mod feed;
mod het;
pub(crate) mod history;
pub(crate) mod ids;
pub(crate) mod job_index;
mod limit_marks;
pub(crate) mod load;
pub(crate) mod loads;
pub(crate) mod node;
mod node_features;
mod past_blobs;
mod periods;
pub(crate) mod specs;
pub(crate) mod step;
pub(crate) mod step_edit;
pub(crate) mod triggers;
