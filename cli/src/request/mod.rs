//! Creates requests from options. `sbatch`, `srun` and `salloc` share nearly all of it.
//!
//! ```text
//! environment < #SBATCH lines < command line ── Draft::apply, one option at a time ──► Draft ──► JobSpec, StepSpec
//! ```
//!
//! An option that Slurm knows and this version does not build is refused by name, never skipped.

mod allocation;
mod apply;
mod behaviour;
mod client;
mod client_side;
pub(crate) mod command_line;
mod counts;
mod date;
mod defined;
mod dependency;
mod draft;
mod finish;
mod gpu_counts;
mod gres;
mod help;
pub(crate) mod het;
mod input;
mod launch;
mod line;
pub(crate) mod new_config;
mod option_error;
mod placement;
pub(crate) mod purge;
mod resources;
mod target;
mod task_hosts;
mod task_options;
mod timing;
mod transfer;
mod variables;
pub(crate) mod version;
mod who;

pub(crate) use allocation::{Granted, Signals, ended, give_back, obtain};
pub(crate) use client_side::ClientSide;
pub(crate) use dependency::dependency_of;
pub(crate) use draft::{Draft, Source};
pub(crate) use finish::{Command, directory, ranges};
pub(crate) use gres::list as gres_list;
pub(crate) use help::{help, synopsis, usage};
pub(crate) use input::{from_environment, variables_of};
pub(crate) use line::split_line;
pub(crate) use option_error::OptionError;
pub(crate) use target::target;
pub(crate) use task_options::forget_binding;
pub(crate) use transfer::TransferOptions;

#[cfg(test)]
mod tests;
pub(crate) use gpu_counts::gpus as gpu_count;
pub(crate) use who::mail_types;
