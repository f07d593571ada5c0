//! `Import`: the history, the usage and the next job id of another site
//! (docs/internals/accounting.md#moving-from-slurm).

mod command;
mod reports;
mod runs;
mod stage;
