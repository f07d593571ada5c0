//! Scheduled snapshots: each controller saves its own state regularly, and keeps the newest files.
//!
//! This changes nothing in the cluster, so it is no duty of the leader. What is due follows from the names of the files.
//! A snapshot reads every row, so it also finds damage in old records that no query reads.

mod folder;
mod plan;
mod saver;

pub use plan::daily_snapshot_dir;
pub(crate) use saver::{daily_folder, run};
