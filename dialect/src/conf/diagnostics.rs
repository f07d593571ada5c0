//! Errors, warnings and notes about a configuration, each with its position.
//!
//! A reader does not stop at the first error. It adds it to the [`Findings`] and continues, so that an administrator
//! can correct all errors at once.

use std::fmt;

/// More findings than this are counted, not kept: a binary file given by mistake must not fill memory.
const FINDINGS_MAX: usize = 1_000;

/// How a finding ends that is about a key without effect.
pub(super) const NOT_ACTED_ON: &str = "is accepted, but this version does not act on it";
/// The same for a key that restricts jobs or users in Slurm.
pub(super) const NOT_ENFORCED: &str = "is accepted, but this version does not enforce it";
/// Part of the warning about a restriction that another key overrides, as it does in Slurm.
pub(super) const OVERRIDDEN: &str = "is not enforced, since";

/// How much a finding matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Understood and accepted, but this version does not act on it.
    Note,
    /// Accepted, but with another meaning than the text suggests. The message explains it.
    Warning,
    /// The configuration cannot be used.
    Error,
}

impl Severity {
    /// The lower-case word before the message.
    pub fn as_str(self) -> &'static str {
        match self {
            Severity::Note => "note",
            Severity::Warning => "warning",
            Severity::Error => "error",
        }
    }
}

/// One finding. Line and column start at 1. The column counts characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    pub severity: Severity,
    pub file: String,
    pub line: u32,
    pub column: u32,
    pub message: String,
    /// For a warning that is an error in a new version: the message of that error.
    pub refusal: Option<String>,
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let severity = self.severity.as_str();
        write!(f, "{}:{}:{}: {severity}: {}", self.file, self.line, self.column, self.message)
    }
}

/// A position in one of the files that were read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Place {
    /// Index into the names that [`Findings::open`] was given.
    pub(super) file: u32,
    pub(super) line: u32,
    pub(super) column: u32,
}

/// Collects findings while the files are read.
#[derive(Debug, Default)]
pub(super) struct Findings {
    files: Vec<String>,
    list: Vec<(Place, Severity, String)>,
    /// Not limited: there is at most one for each word and file.
    refused: Vec<Diagnostic>,
    dropped: usize,
    /// The files have a setting of a later Slurm.
    pub(super) has_later_settings: bool,
    pub(super) has_feature_function: bool,
}

impl Findings {
    /// Names the next file; places refer to it by the returned index.
    pub(super) fn open(&mut self, path: &str) -> u32 {
        self.files.push(path.to_string());
        u32::try_from(self.files.len() - 1).unwrap_or(u32::MAX)
    }

    /// A place as the findings print it: `slurm.conf:4:1`.
    pub(super) fn written(&self, at: Place) -> String {
        let file = self.files.get(at.file as usize).map(String::as_str).unwrap_or_default();
        format!("{file}:{}:{}", at.line, at.column)
    }

    pub(super) fn error(&mut self, at: Place, message: impl Into<String>) {
        self.add(Severity::Error, at, message.into());
    }

    pub(super) fn warn(&mut self, at: Place, message: impl Into<String>) {
        self.add(Severity::Warning, at, message.into());
    }

    /// A fault that a stored version may have, and a new one may not. `result`: what it leads to in a stored one.
    pub(super) fn refuse(&mut self, at: Place, fault: String, result: &str) {
        let warning = self.diagnostic(Severity::Warning, at, &format!("{fault}: {result}"));
        self.refused.push(Diagnostic { refusal: Some(fault), ..warning });
    }

    pub(super) fn note(&mut self, at: Place, message: impl Into<String>) {
        self.add(Severity::Note, at, message.into());
    }

    /// True when further findings are only counted: then it is not worth working out a hint.
    pub(super) fn is_full(&self) -> bool {
        self.list.len() >= FINDINGS_MAX
    }

    pub(super) fn has_errors(&self) -> bool {
        self.list.iter().any(|(_, severity, _)| *severity == Severity::Error)
    }

    /// The findings in the order of the files and lines they point at, and then those that refuse a new version.
    pub(super) fn into_list(mut self) -> Vec<Diagnostic> {
        self.list.sort_by_key(|(at, ..)| (at.file, at.line, at.column));
        let mut list: Vec<Diagnostic> =
            self.list.iter().map(|(at, severity, message)| self.diagnostic(*severity, *at, message)).collect();
        list.append(&mut self.refused);
        if self.dropped > 0 {
            let message = format!("{} more findings are not shown", self.dropped);
            list.push(self.diagnostic(Severity::Error, Place::default(), &message));
        }
        list
    }

    fn add(&mut self, severity: Severity, at: Place, message: String) {
        // One place is reserved for an error, so that many notes cannot hide that the file is unusable.
        if self.is_full() && (severity != Severity::Error || self.has_errors()) {
            self.dropped += 1;
            return;
        }
        self.list.push((at, severity, message));
    }

    fn diagnostic(&self, severity: Severity, at: Place, message: &str) -> Diagnostic {
        let file = self.files.get(at.file as usize).cloned().unwrap_or_default();
        Diagnostic { severity, file, line: at.line, column: at.column, message: message.to_string(), refusal: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn findings_beyond_the_limit_are_counted_and_one_error_still_shows() {
        let mut findings = Findings::default();
        findings.open("slurm.conf");
        for _ in 0..FINDINGS_MAX + 5 {
            findings.note(Place::default(), "inert");
        }
        findings.error(Place { file: 0, line: 9, column: 2 }, "bad");
        let list = findings.into_list();
        assert_eq!(list.len(), FINDINGS_MAX + 2);
        assert_eq!(list[FINDINGS_MAX].to_string(), "slurm.conf:9:2: error: bad");
        assert!(list[FINDINGS_MAX + 1].message.starts_with("5 more findings"));
    }
}
