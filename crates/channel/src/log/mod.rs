//! The log of a daemon, the same for controllers and nodes. A process has one.
//!
//! ```text
//! tracing ─► verbosity (level, DebugFlags) ─► one line ─┬─► the log file, if there is one
//!                                                       ├─► standard error with -D; with priorities for journald
//!                                                       └─► syslog, if there is neither
//! ```
//!
//! The file and standard error can hang. So each has a thread and a queue, which drops lines when it is full.
//!
//! A line that belongs to a word of `DebugFlags` is written as `debug!(target: "flag::Steps", …)`.

mod daemon;
mod outputs;
mod queue;
mod verbosity;

pub use daemon::{Options, change, configure, enter_directory, fatal, flush, give_to, open, reopen, thing};
