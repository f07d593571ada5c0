//! The messages between the node daemon and the supervisor of a step, on a Unix socket, in files and in shared memory.

mod frame;
#[cfg(test)]
mod golden;

pub mod confinement;
pub(crate) mod lease_page;
pub mod messages;
pub(crate) mod next_step;

pub use frame::{FRAME_BYTES_MAX, read_frame, write_frame};
