//! Listings: from the records of an answer to text.
//!
//! ```text
//! options ─► query ─► answer ─► records ─► filter ─► sort ─► print
//!                                  │                   └──────┴── a table of fields: names, titles, values with their types
//!                                  └── Job, Step, Line (nodes of a partition), Run (accounting)
//! ```
//!
//! A new column is a row in a table. `scontrol show` fills a text with the same fields ([`template`]). Nothing here
//! asks the cluster.

mod accounting;
mod accounting_fields;
#[cfg(test)]
mod compatibility;
pub(crate) mod data;
mod field;
mod filter;
mod history;
mod history_fields;
mod job;
mod job_fields;
mod lines;
mod measured;
mod node;
mod node_fields;
mod options;
mod priority;
mod query_error;
mod reservation;
mod reserved_time;
mod running_step;
mod share;
mod step;
mod template;
mod value;

pub(crate) use accounting::{AccountingLine, AssociationLine, tres_text};
pub(crate) use accounting_fields::{accounting_columns, admin_level, shares};
pub(crate) use field::{Columns, Field, Record};
pub(crate) use filter::JobFilter;
pub(crate) use history::Run;
pub(crate) use history_fields::{HISTORY, history_columns};
pub(crate) use job::{Job, has_begun};
pub(crate) use job_fields::{JOBS, show_job};
pub(crate) use lines::{Listing, Titles, order};
pub(crate) use node::{Line, Node, Take, is_hidden};
pub(crate) use node_fields::{NODES, show_node, show_partition};
pub(crate) use options::{Options, words};
pub(crate) use priority::{PRIORITIES, Priority};
pub(crate) use query_error::QueryError;
pub(crate) use reservation::{Reservation, flag_word, reservation_lines, show_reservation};
pub(crate) use reserved_time::ReservationRecord;
pub(crate) use running_step::{RUNNING_STEPS, RunningStep, running_step_columns};
pub(crate) use share::{SHARES, Share, share_columns};
pub(crate) use step::{STEPS, Step, show_step};
pub(crate) use template::Form;
pub(crate) use value::{Durations, FieldPrinter, Sizes, Value};
