//! Which processes belong to a step or a job on this node, how to signal them, and whether any of them lives.
//!
//! | operation | in the supervisor of the step | in the node daemon, when a supervisor may be gone |
//! |---|---|---|
//! | create | [`own_step::create`]: all descendants stay below the supervisor | |
//! | enter | forked by the supervisor, with [`own_step::marker`] in its environment | |
//! | members | [`own_step::members`] | [`remains::Remains::find`] |
//! | signal | [`process::Process::signal`], [`killing::kill`] | the same |
//! | end all | [`own_step::kill_all`] | [`emptying::Emptying`], [`orphaned_steps`] |
//! | is empty | [`own_step::reap`] finds no child | [`emptying::Emptying::round`] |
//! | usage | [`own_step::usage`]; of one task: [`consumption::Consumption`] | |
//!
//! That is the kernel's process tree, which every host has: subreapers, pidfds and /proc. Where the site asks for them,
//! [`cgroup`] adds limits, counters, freezing, and a kill that no fork outruns. [`ConfinementRules`] decides.
//!
//! May wait: it uses files of the kernel. Only the spool's thread uses the spool, and systemd for a scope that was lost.

mod cgroup_rules;
mod daemon_cores;
mod device_files;
mod oom;
mod processors;
mod rules;

pub(crate) mod cgroup;
pub(crate) mod consumption;
pub(crate) mod daemon_children;
pub(crate) mod emptying;
pub(crate) mod killing;
pub(crate) mod logins;
pub(crate) mod memory_meter;
pub(crate) mod orphaned_steps;
pub(crate) mod own_step;
pub(crate) mod proc_files;
pub(crate) mod process;
pub(crate) mod remains;
pub(crate) mod search;
pub(crate) mod security_label;

pub use oom::protect_daemon;
pub(crate) use oom::{protect_supervisor, unprotect, unprotect_task};
pub use rules::{ConfinementRules, processors_of, try_cgroups};
