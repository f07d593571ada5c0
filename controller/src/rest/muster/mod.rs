//! `/muster/v1`: the subjects that Slurm has no operation for.

mod accounts;
mod audit;
mod change;
mod check;
mod configuration;
mod controllers;
mod doctor;
mod draft;
mod external;
mod job_files;
mod job_lists;
mod jobs;
mod node_jobs;
mod nodes;
mod queue_history;
mod reservations;
mod table;
mod usage_tree;
mod waste;

pub(super) use draft::commands_dir;
pub(crate) use queue_history::sample_queue_loop;
pub(super) use table::OPERATIONS;
