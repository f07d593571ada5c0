//! Creates requests from options. `sbatch`, `srun` and `salloc` share nearly all of it.
//!
//! ```text
//! environment < #SBATCH lines < command line ── Draft::apply, one option at a time ──► Draft ──► JobSpec, StepSpec
//! ```
//!
//! An option that Slurm knows and this version does not build is refused by name, never skipped.

mod allocation;
mod apply;
mod client;
mod client_side;
mod cluster_choice;
pub(crate) mod command_line;
mod counts;
mod defined;
mod draft;
pub(crate) mod filter;
mod finish;
mod help;
pub(crate) mod het;
mod hint;
mod input;
mod launch;
mod line;
mod missing_effects;
pub(crate) mod new_config;
pub(crate) mod plugins;
pub(crate) mod purge;
mod report;
mod step_options;
mod task_hosts;
mod task_options;
mod transfer;
mod variables;
pub(crate) mod version;
mod x11;

pub(crate) use allocation::{Granted, Signals, ended, give_back, obtain};
pub(crate) use client_side::ClientSide;
pub(crate) use cluster_choice::{allocation_request, choose_cluster};
pub(crate) use draft::{Draft, Source};
pub(crate) use finish::{Command, directory};
pub(crate) use help::{explanation, help, synopsis, usage};
pub(crate) use input::{from_environment, variable_for, variables_of};
pub(crate) use line::split_line;
pub(crate) use report::report;
pub(crate) use task_options::forget_binding;
pub(crate) use transfer::TransferOptions;
pub(crate) use variables::{MEMORY_VARIABLES, forget_memory, name_memory};
pub(crate) use x11::X11Forwarding;

#[cfg(test)]
mod advice_tests;
#[cfg(test)]
mod tests;
