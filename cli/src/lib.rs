//! The commands of Muster: one binary with the names of Slurm's commands, and `muster` for
//! commands that Slurm does not have.
//!
//! ```text
//! argv[0] ─► commands/   one folder a command: what it asks the cluster, and its exit code
//!              ├─► request/   creates requests from options, scripts and environment; allocations
//!              ├─► listing/   the options of listings; `muster_fields` filters, sorts and prints
//!              └─► connect/   the site's configuration, the client, messages to the user
//! ```
//!
//! `request` and `listing` use `connect` only, and nothing uses `commands`.
//!
//! A command never decides whether something is allowed, and between runs it stores only which controller has answered.
//! It continues to wait during a change of leader, and reports if an outcome is unknown.

mod commands;
mod connect;
mod listing;
mod request;

pub use commands::run;
