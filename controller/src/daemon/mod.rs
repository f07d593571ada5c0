//! The process: from a command line to a running controller, as administrators of slurmctld expect it.
//!
//! All errors in the configuration are reported at once, before anything is started. Files that need root are opened first. Then the
//! process becomes SlurmUser for good.

mod address;
mod auth;
mod backup;
mod copy;
mod detach;
mod files;
mod flags;
mod log;
mod name;
mod output;
mod own_files;
mod pid_file;
mod plan;
mod private_network;
mod recover;
mod root_settings;
mod run;
mod serve;
mod skip;
mod start_config;
mod state_record;
mod store;
mod timers;
mod tls;
mod user;

pub(crate) use run::{exit_at_once, run};
