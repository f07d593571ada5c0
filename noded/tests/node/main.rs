//! The node daemon with real supervisors and tasks, against a leader that the test plays.

#![allow(clippy::unwrap_used)]

mod api;
mod attach;
mod batch;
mod containment;
mod full_spool;
mod hostile;
mod lease;
mod noise;
mod reconfigure;
mod session;
mod support;
