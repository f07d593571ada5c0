//! A task's process from fork to exec, and its messages to the supervisor and to the user.

pub(crate) mod child;
mod children;
pub(crate) mod enclosure;
pub(crate) mod error_file;
pub(crate) mod exec;
pub(crate) mod labels;
mod login;
pub(crate) mod mpi_access;
pub(crate) mod notice;
pub(crate) mod opening;
pub(crate) mod plugins;
pub(crate) mod start_report;
mod tmpdir;
