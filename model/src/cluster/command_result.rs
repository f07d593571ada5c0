//! The result of a client's command: an answer, or a refusal with one of Slurm's errors.

use muster_dialect::errno::{self, SlurmError};
use muster_proto::durable::{Answer, CodedRefusal, Origin, RefusalCode};

use crate::cluster::outcome::Outcome;

/// The result of one client command.
pub(crate) type CommandResult = Result<Answer, Refusal>;

/// The result of a report by a node or the leader. `Err`: mostly [`stale`].
pub(crate) type ReportResult = Result<Answer, Outcome>;

/// Slurm's error, with more details if its text is not enough.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    pub(crate) error: SlurmError,
    pub(crate) message: String,
    pub(crate) coded: Option<Box<CodedRefusal>>,
}

impl From<SlurmError> for Refusal {
    fn from(error: SlurmError) -> Self {
        Self { error, message: String::new(), coded: None }
    }
}

impl Refusal {
    /// A refusal whose text is stored. Two releases apply one log, so the text must not change.
    pub(crate) fn new(error: SlurmError, message: impl Into<String>) -> Self {
        Self { error, message: message.into(), coded: None }
    }

    /// A refusal that stores no sentence. Every new refusal is of this kind.
    pub(crate) fn coded(error: SlurmError, code: RefusalCode, values: impl IntoIterator<Item: ToString>) -> Self {
        let values = values.into_iter().map(|value| value.to_string()).collect();
        let coded = CodedRefusal { code: code.into(), values };
        Self { error, message: String::new(), coded: Some(Box::new(coded)) }
    }
}

impl From<Refusal> for Answer {
    fn from(refusal: Refusal) -> Self {
        Self { error: refusal.error.code, message: refusal.message, coded: refusal.coded, ..Self::default() }
    }
}

impl From<Refusal> for Outcome {
    fn from(refusal: Refusal) -> Self {
        Outcome::Rejected(refusal.into())
    }
}

pub(crate) fn outcome_of(result: Result<Answer, impl Into<Outcome>>) -> Outcome {
    result.map_or_else(Into::into, Outcome::Done)
}

/// Success, without further information.
pub(crate) fn done() -> Answer {
    Answer::default()
}

pub(crate) fn stale(why: impl Into<String>) -> Outcome {
    Outcome::Stale(why.into())
}

/// Root, or the SlurmUser according to the leader.
pub(crate) fn is_admin(origin: &Origin) -> bool {
    origin.uid == 0 || origin.admin
}

/// For commands of operators. Other users get "Invalid user id", as in Slurm.
pub(crate) fn require_admin(origin: &Origin) -> Result<(), Refusal> {
    if is_admin(origin) { Ok(()) } else { Err(errno::ESLURM_USER_ID_MISSING.into()) }
}
