//! `/slurm` and `/util`: jobs, nodes, partitions and reservations.

mod cancel;
mod cluster;
mod configuration;
mod hosts;
mod jobs;
mod nodes;
mod resources;
mod site;
mod submit;
mod table;

pub(super) use cluster::{PING_MAX, controllers};
pub(super) use configuration::in_force;
pub(super) use jobs::{IDS_MAX, named_job};
pub(super) use jobs::{queried_targets, target_of};
pub(super) use submit::submit as submit_described;
pub(super) use table::OPERATIONS;
