//! Parts of a job's output for the web page, each read by a process with the identity of the user who asks.
//!
//! ```text
//! api ── request ──► Readers ── pipe ──► muster-noded read-as-user ──► the file
//! ```
//!
//! The daemon never opens the file, so it neither lends its rights nor waits for the file system.

mod read;
mod readers;
mod search;

pub use read::read_as_user;
pub(crate) use readers::{Readers, not_read};
