//! sbcast's files on this node, each written by a process with the identity of the job's user.
//!
//! ```text
//! api ── pieces ──► Writers ── pipe ──► muster-noded copy-as-user ──► the user's file
//! ```

mod copy;
mod writers;

pub use copy::copy_as_user;
pub(crate) use writers::{Writers, not_written};
