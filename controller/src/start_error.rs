//! Why a controller does not start.

use muster_raft_store::OpenError;
use thiserror::Error;

/// See the module.
#[derive(Debug, Error)]
pub enum StartError {
    /// The configuration has errors, one on each line.
    #[error("{0}")]
    Config(String),
    /// An address is in use, or does not belong to this host.
    #[error("cannot listen on {address}: {why}")]
    Listen {
        /// `host:port`
        address: String,
        /// The error of the system.
        why: std::io::Error,
    },
    /// The store belongs to another cluster or release, or is in use.
    #[error(transparent)]
    Store(#[from] OpenError),
    /// The cluster has continued without the replica of this store.
    #[error("{0}")]
    Superseded(String),
    /// The store belongs to a replica with another name.
    #[error("the store belongs to controller {found}, but this controller is {name}")]
    AnotherName {
        /// The name in the store.
        found: String,
        /// The name of this controller.
        name: String,
    },
}
