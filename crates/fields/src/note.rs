//! The errors and warnings of a JSON document.

use muster_dialect::errno::SlurmError;

/// A warning, or the words of an error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    pub description: String,
    /// The place in the request, such as `#/job/tasks/`, or the operation.
    pub source: String,
}

/// Why a request was not carried out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    pub error: SlurmError,
    pub note: Note,
}

impl Note {
    pub fn new(description: impl Into<String>, source: impl Into<String>) -> Self {
        Self { description: description.into(), source: source.into() }
    }
}

impl Problem {
    pub fn new(error: SlurmError, description: impl Into<String>, source: impl Into<String>) -> Self {
        Self { error, note: Note::new(description, source) }
    }
}
