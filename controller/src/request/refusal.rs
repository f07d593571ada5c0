//! Why a request is not carried out.

use std::time::Duration;

use muster_channel::CredentialError;
use muster_dialect::errno::{self, SlurmError};
use muster_proto::durable::{Answer, ReplicaRow};
use muster_proto::wire::{Failure, NotLeader, Reply, reply};
use muster_raft_store::{ProposeError, ReadIndexError};
use tonic::Status;

/// Slurm's EAGAIN: "Resource temporarily unavailable".
pub(crate) const EAGAIN: u32 = 11;

/// Why a request is not carried out. Each variant says what the client does next.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Refusal {
    /// It tells the user.
    Failed(Failure),
    /// It sends the same request to this controller; without an address, to any other one.
    Redirect(NotLeader),
    /// The request may have been carried out: the client repeats it with the same request id.
    OutcomeUnknown(String),
}

impl Refusal {
    /// Slurm's error with Slurm's text.
    pub(crate) fn slurm(error: SlurmError) -> Self {
        Self::with(error, error.text())
    }

    /// Slurm's error with a text of our own.
    pub(crate) fn with(error: SlurmError, message: impl Into<String>) -> Self {
        Self::Failed(Failure { error: error.code, message: message.into(), ..Failure::default() })
    }

    /// Not carried out. The client may send the same request to this controller again.
    pub(crate) fn busy(message: impl Into<String>) -> Self {
        Self::Failed(Failure { error: EAGAIN, message: message.into(), retry: true, ..Failure::default() })
    }

    /// Not carried out, because this user has spent the request budget. The client tries again after `pause`.
    pub(crate) fn over_budget(pause: Duration) -> Self {
        let error = errno::SLURMCTLD_COMMUNICATIONS_BACKOFF;
        let retry_after_ms = u32::try_from(pause.as_millis()).unwrap_or(u32::MAX);
        Self::Failed(Failure {
            error: error.code,
            message: error.text().to_owned(),
            retry: true,
            retry_after_ms,
            ..Failure::default()
        })
    }

    /// The leader is there.
    pub(crate) fn redirect_to(row: &ReplicaRow) -> Self {
        let (leader_address, leader_name) = (row.client_address.clone(), row.name.clone());
        Self::Redirect(NotLeader { leader_address, leader_name, ..NotLeader::default() })
    }

    /// No leader is known here, or no quorum answers: another controller may know more.
    pub(crate) fn any_controller() -> Self {
        Self::Redirect(NotLeader::default())
    }

    /// This controller cannot serve the caller now. The client tries the others, and then this one again.
    pub(crate) fn unable(why: String) -> Self {
        Self::Redirect(NotLeader { why, ..NotLeader::default() })
    }

    /// Only root and SlurmUser may do this.
    pub(crate) fn denied() -> Self {
        Self::slurm(errno::ESLURM_ACCESS_DENIED)
    }

    /// The request has a form that only programs before the previous release send.
    pub(crate) fn too_old() -> Self {
        let why = "this program is too old for the cluster: install the controllers' version of Muster on this host";
        // With a number of Slurm, commands would print its text in place of this one.
        Self::with(errno::SLURM_ERROR, why)
    }

    /// Apply rejected the command.
    pub(crate) fn rejected(answer: Answer) -> Self {
        let error = SlurmError::new(answer.error);
        let sentence = answer.sentence();
        if sentence.is_empty() { Self::slurm(error) } else { Self::with(error, sentence) }
    }

    /// The text of a fault of this controller, such as a row that cannot be read. `None`: it is another kind of refusal.
    pub(crate) fn internal_cause(&self) -> Option<&str> {
        match self {
            Self::Failed(failure) if failure.error == errno::ESLURM_INTERNAL.code => Some(&failure.message),
            Self::Failed(_) | Self::Redirect(_) | Self::OutcomeUnknown(_) => None,
        }
    }

    /// The reply to the client. Only an unknown outcome becomes a gRPC status.
    pub(crate) fn into_reply(self) -> Result<Reply, Status> {
        match self {
            Self::Failed(failure) => Ok(Reply { body: Some(reply::Body::Failure(failure)), age: None }),
            Self::Redirect(hint) => Ok(Reply { body: Some(reply::Body::NotLeader(hint)), age: None }),
            Self::OutcomeUnknown(why) => Err(Status::aborted(why)),
        }
    }
}

impl From<ReadIndexError> for Refusal {
    fn from(_: ReadIndexError) -> Self {
        Self::any_controller()
    }
}

impl From<CredentialError> for Refusal {
    fn from(why: CredentialError) -> Self {
        let error = match &why {
            CredentialError::Unavailable(why) => return Self::unable(why.clone()),
            CredentialError::Expired => errno::ESLURM_AUTH_EXPIRED,
            CredentialError::Replayed
            | CredentialError::Invalid(_)
            | CredentialError::AnotherController
            | CredentialError::Bound(_) => errno::ESLURM_AUTH_CRED_INVALID,
        };
        Self::with(error, format!("{}: {why}", error.text()))
    }
}

/// A proposal knows only Raft addresses: the API adds the leader's client address.
impl From<ProposeError> for Refusal {
    fn from(why: ProposeError) -> Self {
        match why {
            ProposeError::NotLeader { .. } => Self::any_controller(),
            ProposeError::Unavailable(why) => Self::busy(why),
            ProposeError::Unknown(why) => Self::OutcomeUnknown(why),
            ProposeError::Refused(why) => Self::with(errno::SLURM_PROTOCOL_INSANE_MSG_LENGTH, why),
        }
    }
}
