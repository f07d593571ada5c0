//! The early end of a command.

use muster_channel::CallError;
use muster_dialect::errno::{self, SlurmError};
use muster_dialect::qos::QosFlag;

use crate::connect::{Refusal, to_stderr, to_stdout};

/// What is still printed, and the exit code.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Stop {
    out: String,
    err: String,
    code: u8,
    /// The command had nothing to do. It may have in another cluster.
    is_unchanged: bool,
}

impl Stop {
    /// A line for standard output, which says why there is nothing to do. Exit code 1.
    pub(super) fn told(line: impl Into<String>) -> Self {
        Self { out: line.into() + "\n", err: String::new(), code: 1, is_unchanged: true }
    }

    /// Lines for standard error. Exit code 1.
    pub(super) fn error(lines: impl Into<String>) -> Self {
        Self { out: String::new(), err: lines.into() + "\n", code: 1, is_unchanged: false }
    }

    /// Nothing more to say.
    pub(super) fn quiet(code: u8) -> Self {
        Self { out: String::new(), err: String::new(), code, is_unchanged: false }
    }

    /// Something of Slurm that is not built.
    pub(super) fn not_built(what: &str) -> Self {
        Self::error(format!("sacctmgr: error: {what}: not supported by this version"))
    }

    /// `modify` without settings.
    pub(super) fn nothing_to_set() -> Self {
        Self::error(" You didn't give me anything to set")
    }

    /// `delete` without conditions.
    pub(super) fn no_conditions() -> Self {
        Self::error(" No conditions given to remove, not executing.")
    }

    /// A flag that no QOS has.
    pub(super) fn unknown_flag(names: &str) -> Self {
        let known: Vec<&str> = QosFlag::ALL.iter().map(|flag| flag.text()).collect();
        let known = known.join(",");
        Self::told(format!(" Unknown QOS flag used in:\n  '{names}'\n Valid QOS flags are\n  '{known}'"))
    }

    /// A request that the cluster refused. `denied`: the line for a user who may not add this; empty for changes and deletions.
    pub(super) fn refused(error: &CallError, denied: &str) -> Self {
        let CallError::Refused(failure) = error else {
            let refusal = Refusal::of(error, "whether it was done");
            return Self::error(format!(" Error with request: {}", refusal.text));
        };
        let refusal = SlurmError::new(failure.error);
        let (message, text) = (failure.message.trim_end_matches('\n'), refusal.text());
        match refusal {
            errno::ESLURM_ACCESS_DENIED if !denied.is_empty() => Self::error(denied),
            errno::ESLURM_ACCESS_DENIED => {
                let why = "Your user doesn't have privilege to perform this action";
                let why = if message.is_empty() || message == text { why } else { message };
                Self::error(format!("sacctmgr: error: {why}\n Error with request: {text}"))
            }
            errno::ESLURM_INVALID_QOS if message != text => Self::error(format!("sacctmgr: error: {message}")),
            // Defaults that a user does not have.
            errno::ESLURM_INVALID_ACCOUNT if denied.is_empty() => {
                Self { is_unchanged: false, ..Self::told(format!(" {message}")) }
            }
            _ if refusal.name().is_some() && message == text => Self::error(format!(" Error with request: {text}")),
            _ => Self::error(format!(" {message}")),
        }
    }

    /// The same error of one of several clusters, before any was changed.
    pub(super) fn in_cluster(self, cluster: &str) -> Self {
        if self.err.is_empty() && self.out.is_empty() {
            return self;
        }
        Self { err: format!("{} Nothing was changed, because of cluster {cluster}.\n", self.err), ..self }
    }

    /// Its text, if it only says that there is nothing to do.
    pub(super) fn why_unchanged(&self) -> Option<&str> {
        self.is_unchanged.then_some(&self.out)
    }

    /// Its text in one line, for other commands.
    pub(super) fn line(&self) -> String {
        self.err.split_whitespace().chain(self.out.split_whitespace()).collect::<Vec<_>>().join(" ")
    }

    /// Prints it. The exit code.
    pub(super) fn report(&self) -> u8 {
        if !self.err.is_empty() {
            to_stderr(&self.err);
        }
        let is_printed = self.out.is_empty() || to_stdout(&self.out);
        if is_printed { self.code } else { 1 }
    }
}

/// A listing that the cluster refused.
impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Self {
        Self::error(format!(" Error with request: {}", refusal.text))
    }
}

/// Prints to standard output, and stops if that is closed.
pub(super) fn printed(text: &str) -> Result<(), Stop> {
    if to_stdout(text) { Ok(()) } else { Err(Stop::quiet(1)) }
}
