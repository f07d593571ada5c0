//! How a controller becomes a member of its cluster, and how it leaves.
//!
//! ```text
//! empty store ─► admission: asks the leader until it is admitted ─┐
//! `muster init` (api::init) ──────────────────────────────────────┼─► start_replica ─► leader::run, removal
//! store of a replica ─────────────────────────────────────────────┘
//! ```

mod admission;
mod own_files;
mod removal;
mod request;
mod start_replica;
mod state_check;
mod superseded;
mod trust;
mod watchdog;

pub(crate) use admission::{ask_until_member, update_address};
pub use own_files::OwnFiles;
pub(crate) use own_files::{await_saved_filter, check_additions, edited_files, follow_own_files};
pub(crate) use start_replica::{open_replica, start_replica};
pub(crate) use superseded::is_superseded;
