//! Errors, warnings and notes about a configuration, each with its position.
//!
//! A reader does not stop at the first error. It adds it to the [`Findings`] and continues, so that an administrator
//! can correct all errors at once.

use std::fmt;

/// More findings than this are counted, not kept: a binary file given by mistake must not fill memory.
const FINDINGS_MAX: usize = 1_000;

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

/// What becomes of the setting that a note or a warning is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Outcome {
    /// It acts as in Slurm.
    #[default]
    Kept,
    /// It has no effect, and would have none in Slurm either.
    Ignored,
    /// Slurm acts on it, and Muster does not.
    Unsupported,
    /// This version does not act on the key, or on these words of it.
    NotActedOn { key: String, words: Vec<String> },
    /// The same for a setting that restricts jobs or users in Slurm.
    NotEnforced { key: String, words: Vec<String> },
    /// A word of a list of options has a wrong value. `is_ignored`: it then has no effect.
    WrongValue { word: &'static str, is_ignored: bool },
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
    pub outcome: Outcome,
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
    list: Vec<(Place, Severity, Outcome, String)>,
    /// Not limited: there is at most one for each word and file.
    refused: Vec<Diagnostic>,
    dropped: usize,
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
        self.add(Severity::Error, Outcome::Kept, at, message.into());
    }

    /// Warns of a setting that acts as in Slurm.
    pub(super) fn warn(&mut self, at: Place, message: impl Into<String>) {
        self.add(Severity::Warning, Outcome::Kept, at, message.into());
    }

    /// Warns of a setting that has no effect, where that does no harm.
    pub(super) fn ignored(&mut self, at: Place, message: impl Into<String>) {
        self.add(Severity::Warning, Outcome::Ignored, at, message.into());
    }

    /// Warns of a setting that only Slurm acts on.
    pub(super) fn unsupported(&mut self, at: Place, message: impl Into<String>) {
        self.add(Severity::Warning, Outcome::Unsupported, at, message.into());
    }

    /// Notes that a key has no effect, or these words of it.
    pub(super) fn not_acted_on(&mut self, at: Place, key: &str, words: Vec<String>) {
        let message = format!("{} is accepted, but this version does not act on it", setting(key, &words));
        self.add(Severity::Note, Outcome::NotActedOn { key: key.to_owned(), words }, at, message);
    }

    /// Warns that a restriction has no effect.
    pub(super) fn not_enforced(&mut self, at: Place, key: &str, words: Vec<String>) {
        let message = format!("{} is accepted, but this version does not enforce it", setting(key, &words));
        self.add(Severity::Warning, Outcome::NotEnforced { key: key.to_owned(), words }, at, message);
    }

    /// A fault that a stored version may have, and a new one may not. `result`: what it leads to in a stored one.
    pub(super) fn refuse(&mut self, outcome: Outcome, at: Place, fault: String, result: &str) {
        let warning = self.diagnostic(Severity::Warning, outcome, at, format!("{fault}: {result}"));
        self.refused.push(Diagnostic { refusal: Some(fault), ..warning });
    }

    pub(super) fn note(&mut self, at: Place, message: impl Into<String>) {
        self.add(Severity::Note, Outcome::Kept, at, message.into());
    }

    /// True when further findings are only counted: then it is not worth working out a hint.
    pub(super) fn is_full(&self) -> bool {
        self.list.len() >= FINDINGS_MAX
    }

    pub(super) fn has_errors(&self) -> bool {
        self.list.iter().any(|(_, severity, ..)| *severity == Severity::Error)
    }

    /// The findings in the order of the files and lines they point at, and then those that refuse a new version.
    pub(super) fn into_list(mut self) -> Vec<Diagnostic> {
        self.list.sort_by_key(|(at, ..)| (at.file, at.line, at.column));
        let mut list = Vec::new();
        for (at, severity, outcome, message) in std::mem::take(&mut self.list) {
            list.push(self.diagnostic(severity, outcome, at, message));
        }
        list.append(&mut self.refused);
        if self.dropped > 0 {
            let message = format!("{} more findings are not shown", self.dropped);
            list.push(self.diagnostic(Severity::Error, Outcome::Kept, Place::default(), message));
        }
        list
    }

    pub(super) fn add(&mut self, severity: Severity, outcome: Outcome, at: Place, message: String) {
        // One place is reserved for an error, so that many notes cannot hide that the file is unusable.
        if self.is_full() && (severity != Severity::Error || self.has_errors()) {
            self.dropped += 1;
            return;
        }
        self.list.push((at, severity, outcome, message));
    }

    fn diagnostic(&self, severity: Severity, outcome: Outcome, at: Place, message: String) -> Diagnostic {
        let file = self.files.get(at.file as usize).cloned().unwrap_or_default();
        Diagnostic { severity, file, line: at.line, column: at.column, message, refusal: None, outcome }
    }
}

fn setting(key: &str, words: &[String]) -> String {
    if words.is_empty() { key.to_owned() } else { format!("{key}={}", words.join(",")) }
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
