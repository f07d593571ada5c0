//! `/slurmdb`: accounts, and the history of jobs. The controllers are the database.
//!
//! The rules that select records are those of `sacct` and `sacctmgr`, in `muster_fields`.

mod amend;
mod change;
mod commit;
mod database;
mod delete;
mod filters;
mod found_runs;
mod history;
mod job_filters;
mod lists;
mod posted_query;
mod run_reader;
mod source;
mod table;
mod usage;

pub(super) use found_runs::FoundRuns;
pub(super) use history::answer_with_runs;
pub(super) use job_filters::time_ms;
pub(super) use table::OPERATIONS;
