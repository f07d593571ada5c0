//! `CliFilterPlugins`: defaults and checks of the site and the user, inside sbatch, salloc and srun.
//!
//! ```text
//! load ─► setup_defaults ─► the user's options ─► pre_submit ─► the cluster answers ─► post_submit
//!         └────────────── for each component ──────────────┘
//! ```
//!
//! Without a plug-in, nothing here may make a system call. A user can avoid a filter, so it is no access control.

mod chain;
mod lua;
mod options;
mod spelling;
mod syslog;
mod user_defaults;

pub(crate) use chain::{early_pass, load, post_submit, pre_submit, setup_defaults};
