//! Muster's messages, in protobuf.
//!
//! [`durable`] has the log commands and rows that controllers store. Their bytes outlive a
//! version: fields are only added.
//! [`wire`] has the messages between clients, nodes and controllers. Their versions may differ by one release.
//!
//! This crate decides nothing. The pure crates use its messages; the feature `service` adds the gRPC stubs.

mod accounting_change;
pub mod adoption;
pub mod archive;
pub mod blob;
mod buffer;
mod config_files;
mod energy;
pub mod field_levels;
pub mod format;
pub mod golden;
pub mod import;
pub mod join_token;
mod license;
pub mod measures;
pub mod mpi;
pub mod profile;
mod trust;

pub mod audit;
mod automation;
mod each_job;
mod interruption;
mod job_text;
mod order;
mod placement;
mod refusal;
mod resume_after;
mod selinux;
mod suspension;
mod task_range;
mod update_job;

/// Stored messages: log commands, and the rows that they change.
pub mod durable {
    #![allow(missing_docs, clippy::all, unreachable_pub)]
    include!(concat!(env!("OUT_DIR"), "/muster.durable.rs"));
}

/// Sent messages: requests and replies, node sessions, Raft frames.
pub mod wire {
    #![allow(missing_docs, clippy::all, unreachable_pub)]
    include!(concat!(env!("OUT_DIR"), "/muster.wire.rs"));
}
