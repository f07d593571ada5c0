//! `/muster/v1`: the subjects that Slurm has no operation for.

mod accounts;
mod audit;
mod change;
mod check;
mod configuration;
mod controllers;
mod external;
mod jobs;
mod nodes;
mod table;

pub(super) use table::OPERATIONS;
