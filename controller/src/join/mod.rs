//! How a controller becomes a member of its cluster, how it leaves, and how it replaces a damaged store.
//!
//! ```text
//!                  ┌─► empty ────► admission, or `muster init` ─┐
//! open_store ──────┼─► a replica's store ───────────────────────┴─► member ─► removed by a person: the process ends
//!      ▲           └─► unusable ─► repair ◄──── wrong checksum, lost entries ─┘
//!      └───── set aside, or readable again ─┘
//! ```

mod admission;
mod history_repair;
mod own_files;
mod phases;
mod removal;
mod repair;
mod request;
mod start_replica;
mod state_check;
mod store;
mod superseded;
mod trust;
mod watchdog;

pub use own_files::OwnFiles;
pub(crate) use own_files::{await_saved_filter, check_additions, edited_files, follow_own_files};
pub(crate) use phases::follow_store;
pub(crate) use start_replica::{open_replica, start_replica};
pub(crate) use store::open_store;
