//! The messages between the node daemon and the supervisor of a step, on a Unix socket and in files.

mod frame;
#[cfg(test)]
mod golden;

pub mod confinement;
pub mod messages;

pub use frame::{FRAME_BYTES_MAX, read_frame, write_frame};
