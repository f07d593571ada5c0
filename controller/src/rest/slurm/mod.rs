//! `/slurm` and `/util`: jobs, nodes, partitions and reservations.

mod cancel;
mod cluster;
mod hosts;
mod jobs;
mod nodes;
mod submit;
mod table;

pub(super) use jobs::queried_targets;
pub(super) use table::OPERATIONS;
