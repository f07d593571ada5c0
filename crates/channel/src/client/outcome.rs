//! The outcome of one try, and of a whole call.

use std::error::Error as _;
use std::time::Duration;

use muster_proto::wire::{Age, Failure, NotLeader, Reply, reply};
use thiserror::Error;
use tonic::{Code, Status};

use crate::connections::refusal::is_refused;
use crate::credentials::CredentialError;
use crate::names::Names;

/// Pause after a controller had no room for the request.
const REFUSED_RETRY_MS: u32 = 200;
/// "Resource temporarily unavailable", the error that Slurm shows then.
const EAGAIN: u32 = 11;
/// Slurm's "Protocol authentication error".
pub(super) const AUTHENTICATION_ERROR: u32 = 1007;
/// Slurm's errors for a credential that is invalid, and for one that has expired.
pub(super) const CREDENTIAL_INVALID: u32 = 6000;
pub(super) const CREDENTIAL_EXPIRED: u32 = 6001;

/// Why a call has no answer.
#[derive(Debug, Error)]
pub enum CallError {
    /// The cluster refused. `error` is Slurm's number.
    #[error("{}", .0.message)]
    Refused(Failure),
    /// munge does not work on this host.
    #[error(transparent)]
    Credential(#[from] CredentialError),
    /// No controller could be reached, so nothing was carried out.
    #[error("Unable to contact slurm controller (connect failure)")]
    Unreachable,
    /// The request was sent and not answered. It may have been carried out.
    #[error("no answer after {0:?}: the outcome is unknown")]
    Unknown(Duration),
}

/// The outcome of one try at one controller.
pub(super) enum Outcome {
    Answer(reply::Body, Option<Age>),
    /// Not carried out. Ask this controller, or any other if this is empty.
    Redirect(String),
    /// Not carried out. The credential has to name the controller like this.
    Renamed(String),
    /// Not carried out. The controller cannot check credentials.
    Unable(NotLeader),
    /// Not carried out. The same controller can be asked again after a pause.
    Busy(Failure),
    /// No connection, so nothing was carried out.
    NotSent,
    /// Sent and not answered. It may have been carried out.
    Silent,
}

impl Outcome {
    /// Reads a reply, and learns the names of controllers from it.
    pub(super) fn of(reply: Reply, names: &Names) -> Self {
        match reply.body {
            None => Self::Silent,
            Some(reply::Body::NotLeader(hint)) if !hint.why.is_empty() => {
                if !hint.leader_address.is_empty() {
                    names.learn(&hint.leader_address, &hint.leader_name);
                }
                Self::Unable(hint)
            }
            Some(reply::Body::NotLeader(NotLeader { leader_address, leader_name, .. })) => {
                match (leader_address.is_empty(), leader_name.is_empty()) {
                    (true, false) => return Self::Renamed(leader_name),
                    (false, false) => _ = names.learn(&leader_address, &leader_name),
                    (_, true) => {}
                }
                Self::Redirect(leader_address)
            }
            Some(reply::Body::Failure(failure)) if failure.retry => Self::Busy(failure),
            Some(body) => Self::Answer(body, reply.age),
        }
    }

    /// The same for a call that failed without a reply.
    pub(super) fn of_status(status: &Status) -> Result<Self, CallError> {
        match status.code() {
            // HTTP/2 has closed the connection, as it does after many cancelled streams. That is no answer to this request.
            Code::ResourceExhausted if status.source().is_some() => Ok(Self::Silent),
            Code::OutOfRange | Code::ResourceExhausted | Code::InvalidArgument | Code::Unimplemented => {
                let message = status.message().into();
                Err(CallError::Refused(Failure { error: u32::MAX, message, ..Failure::default() }))
            }
            _ if is_refused(status) => Ok(Self::Busy(Failure {
                error: EAGAIN,
                message: status.message().to_owned(),
                retry: true,
                retry_after_ms: REFUSED_RETRY_MS,
                ..Failure::default()
            })),
            // There was no connection. After any other error, the request may have been carried out.
            Code::Unavailable if status.message().contains("connect") => Ok(Self::NotSent),
            _ => Ok(Self::Silent),
        }
    }

    /// Turns [`Outcome::Unable`] into a redirect to the leader, or to any controller. If the controller that answered is the leader, that
    /// becomes an error once `is_hopeless`.
    pub(super) fn or_redirect(self, is_hopeless: impl FnOnce() -> bool) -> Result<Self, CallError> {
        match self {
            Self::Unable(hint) if hint.leads && is_hopeless() => Err(unable(hint)),
            Self::Unable(hint) => Ok(Self::Redirect(hint.leader_address)),
            other => Ok(other),
        }
    }
}

/// The error of a controller that cannot check credentials. Its message is the controller's reason.
pub(super) fn unable(hint: NotLeader) -> CallError {
    CallError::Refused(Failure { error: AUTHENTICATION_ERROR, message: hint.why, ..Failure::default() })
}

#[cfg(test)]
mod tests {
    use std::io;
    use std::sync::Arc;

    use super::*;

    #[test]
    fn a_request_on_a_connection_that_http2_has_closed_is_repeated() {
        let mut status = Status::resource_exhausted("h2 protocol error: http2 error");
        assert!(matches!(Outcome::of_status(&status), Err(CallError::Refused(_))));
        status.set_source(Arc::new(io::Error::other("too_many_resets")));
        assert!(matches!(Outcome::of_status(&status), Ok(Outcome::Silent)));
    }
}
