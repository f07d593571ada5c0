//! Views turn the state into typed rows and answers, one file for each kind of record.
//!
//! A view copies shared pointers out of the state under a short lock, and builds the rows from them. It never makes decisions.

mod accounting;
mod allocation;
mod amendments;
mod by_class;
mod config;
mod context;
mod dependency;
mod derived_fields;
mod fences;
mod history;
mod job;
mod job_list;
mod node;
mod now;
mod partition;
mod past_runs;
mod past_steps;
mod priorities;
mod records;
mod replicas;
mod report;
mod reservation;
mod script;
mod shares;
mod stats;
mod step;
mod summary;
mod target;
mod usage_sums;
mod walk;
mod watch;
mod why;
mod will_run;
mod withheld;

pub(crate) use accounting::{accounting, accounting_plan};
pub(crate) use config::{config_text, config_versions};
pub(crate) use fences::{fence_plan, fences};
pub(crate) use history::history;
pub(crate) use job_list::jobs;
pub(crate) use node::nodes;
pub(crate) use now::{is_hidden_job, job_nodes, job_now, step_now};
pub(crate) use partition::partitions;
pub(crate) use priorities::priorities;
pub(crate) use records::records;
pub(crate) use replicas::replicas;
pub(crate) use report::report;
pub(crate) use reservation::{licenses, reservations};
pub(crate) use script::script;
pub(crate) use shares::shares;
pub(crate) use stats::stats;
pub(crate) use step::{step_places, steps};
pub(crate) use watch::WatchView;
pub(crate) use why::why;
pub(crate) use will_run::will_run;
