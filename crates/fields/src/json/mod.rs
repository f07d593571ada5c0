//! `--json` and `--yaml`, with the names and shapes of Slurm's data parsers v0.0.42 to v0.0.45.
//!
//! ```text
//! rows with a path and a shape ─► Object, once for a listing ─► Writer: text in pieces, without a tree
//! ```
//!
//! The rows are those of the listings, so text and JSON show the same values.

mod accounting;
mod allocation;
pub mod changes;
mod configuration;
mod database;
mod document;
mod history;
mod job_rows;
mod layout;
mod lists;
mod object;
mod schema;
mod selection;
pub(crate) mod shape;
mod statistics;
mod usage;
mod writer;

pub use accounting::{accounts, associations, qos, shares, users};
pub use configuration::configuration;
pub use database::{
    clusters, database_configuration, database_pings, database_statistics, several_clusters, tracked_tres, wckeys,
};
pub use document::{Document, Origin, VERSIONS, Version};
pub use history::{fetched_runs, runs, streamed_runs};
pub use job_rows::{job_rows_schema, past_rows, queued_rows};
pub use layout::resource_layout;
pub use lists::{
    ControllerPing, SINFO_FORMAT, changes, job_states, jobs, licenses, lines, nodes, packed_jobs, partitions, pings,
    reservations, steps,
};
pub use schema::{schema_reference, schemas};
pub use selection::{Fields, Selection};
pub use statistics::statistics;
pub use usage::add_usage;
pub use writer::{Notation, Writer};
