//! Why a host did not join.

use std::io;

use thiserror::Error;

use crate::tls::{IssueError, TlsError};

/// Every text says what to do.
#[derive(Debug, Error)]
pub enum JoinError {
    /// The text is not a token. The message does not repeat it, because it may be a secret.
    #[error("this is not a join token: one begins with \"muster1.\", and \"muster token create\" prints it")]
    NotAToken,
    /// No controller answered.
    #[error("no controller answers ({0}): check their addresses, and that SlurmctldPort is open")]
    Unreachable(String),
    /// A controller answered, but it is not of the token's cluster.
    #[error(
        "{0} does not have the authority that the token names, so the token was not sent: the token is of another \
         cluster, or another machine answers at this address"
    )]
    AnotherAuthority(String),
    /// The cluster uses TLS, and this host has no authority to check it with.
    #[error("{0} uses TLS, and this host does not know its authority: join with a token of \"muster token create\"")]
    NeedsToken(String),
    /// The host has the files of another cluster.
    #[error(
        "this host has joined another cluster ({cluster}). To leave it, remove cluster.name, conf and pki in {home}"
    )]
    JoinedAnother {
        /// Its `ClusterName`.
        cluster: String,
        /// The folder.
        home: String,
    },
    /// munge does not work between this host and the cluster.
    #[error("munge does not work with the cluster: {0}")]
    Munge(String),
    /// This host lacks the key of `auth/slurm`.
    #[error("{0}. Copy slurm.key or slurm.jwks from a controller to this host")]
    SlurmKey(String),
    /// The token has expired or was revoked.
    #[error("{0}")]
    TokenIsVoid(String),
    /// A key of this host is revoked.
    #[error("{0}")]
    KeyIsRevoked(String),
    /// Controllers answer, but none leads.
    #[error("no controller leads: run \"muster status\" on a controller")]
    NoLeader,
    /// The cluster refused.
    #[error("{0}")]
    Refused(String),
    /// A file cannot be written.
    #[error(transparent)]
    Store(#[from] io::Error),
    /// A key or certificate cannot be made or read.
    #[error(transparent)]
    Issue(#[from] IssueError),
    /// A certificate cannot be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
}
