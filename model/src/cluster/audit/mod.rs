//! The audit: apply writes an entry for each command that [`commands`] describes, with its origin and its outcome.
//!
//! ```text
//! command ─► Description (action, named fields) ─┐
//!    └─────► outcome, and the jobs that changed ─┴─► AuditRow ─► tables/audit.rs
//! ```
//!
//! A description has only the fields that its arm names. Scripts, environments, arguments, comments and the texts of
//! configuration files are never among them.

mod accounts;
mod commands;
mod controllers;
mod jobs;
mod record;
mod site;

pub use crate::cluster::description::Description;
pub(crate) use record::recorded_outcome;
