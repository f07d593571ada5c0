//! The mount namespace of a job, with its own `/tmp` and `/dev/shm`
//! (docs/internals/steps.md#logins-and-private-directories).
//!
//! No process holds it, and no daemon remembers it: all is in the files of [`JobDirectory`].
//! Root never uses a path that leads through a directory of the user.
//!
//! May wait: the daemon calls it in a lane, or on the spool's thread.

mod directory;
mod imex;
mod login;
mod mounts;
mod order;
mod removal;

pub(crate) use directory::{JobDirectory, remove_unlinked};
pub(crate) use imex::show_imex_channel;
pub(crate) use login::share_with_login;
pub(crate) use mounts::{enter, visit};
