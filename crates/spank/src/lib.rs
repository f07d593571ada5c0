//! SPANK: loads the compiled plug-ins of `plugstack.conf`, calls them, and has the C functions that they call.
//!
//! Some of these functions have no handle, so a process has one [`Stack`] and one [`Host`]. Its program must export
//! `spank_*` and `slurm_*`. A plug-in may block or crash, so a daemon never loads one.
//!
//! The crate never forks or changes its user: the caller decides in which process a callback runs.

mod abi;
mod exports;
mod host;
mod items;
mod libslurm;
mod messages;
mod options;
mod plugstack;
mod stack;

pub use abi::{Callback, Context, Level};
pub use host::{Host, VARIABLES_MAX, Variables, host, parse_variables};
pub use items::{Job, Node, Step, Task};
pub use options::{GivenOption, PluginOption};
pub use plugstack::{Entry, Plugstack};
pub use stack::{Failure, Stack};
