//! `auth/slurm`: credentials from a key that all hosts share (docs/internals/security.md#without-munge).
//!
//! ```text
//! command ── local socket ──► a daemon of its host, which has the key, and learns the uid from the kernel
//!    └────── credential ────► controller or node, which accepts it once
//! ```
//!
//! No daemon ever opens a credential for another process.
//!
//! May wait: as with munge, each credential is made and read on a thread of the blocking pool, and their number is limited.

mod client_user;
mod command;
mod daemon;
mod envelope;
mod key_files;
mod replays;
mod run_folder;
mod signer;
mod socket;
#[cfg(test)]
mod tests;

pub use command::KeyClient;
pub use daemon::DaemonAuth;
pub use key_files::KeyFiles;
pub use run_folder::RunFolder;

const NAME: &str = "auth/slurm";
