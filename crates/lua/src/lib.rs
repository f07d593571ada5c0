//! Runs a site's Lua scripts: Lua 5.4 with its whole library, the table `slurm`, and what scripts for Lua 5.1 need.
//!
//! There is no sandbox, so a script can block or end its process. A daemon must run it only in a [`worker`].
//! This crate knows no job: records come as values, and the [`Host`] answers all other questions.

mod check;
mod constants;
mod host;
mod script;
mod values;
pub mod worker;

pub use check::{CLI_FILTER_FUNCTIONS, check_script};
pub use constants::BUFFER_BUSY;
pub use host::{Host, Level, Question};
pub use script::{Script, Source};
