//! An invalid value of an option, with Slurm's text and exit code.

use muster_dialect::errno::SlurmError;
use thiserror::Error;

/// An option that cannot be taken.
#[derive(Debug, Error, Clone, PartialEq, Eq)]
pub enum OptionError {
    /// A number was expected; exit 1.
    #[error("Invalid numeric value \"{value}\" for {option}.")]
    Number { option: String, value: String },
    /// Any other form; exit 255.
    #[error("Invalid --{0} specification")]
    Specification(&'static str),
    /// Dates have a line of their own first; exit 255.
    #[error("Invalid --{option} specification")]
    Date { option: &'static str, line: String },
    /// A text of its own; exit 255.
    #[error("{0}")]
    Usage(String),
    /// A text of its own; exit 1.
    #[error("{0}")]
    Refused(String),
    /// As `Refused`, printed as fatal.
    #[error("{0}")]
    Fatal(String),
    /// An error, and then a fatal line; exit 1.
    #[error("{why}")]
    FatalAfter { why: String, line: &'static str },
    /// An error that the cluster would report too. Exit code 1.
    #[error("{0}")]
    Submission(SlurmError),
    /// The value `help`: a text for standard output; exit 0.
    #[error("{0}")]
    Help(String),
    /// Slurm has it, this version does not.
    #[error("--{0}: not supported by this version")]
    NotBuilt(String),
}

impl OptionError {
    /// `--ntasks` and what was given for it.
    #[must_use]
    pub fn number(option: &str, value: &str) -> Self {
        Self::Number { option: format!("--{option}"), value: value.to_owned() }
    }

    #[must_use]
    pub fn two_kinds_of_memory() -> Self {
        Self::Fatal("--mem, --mem-per-cpu, and --mem-per-gpu are mutually exclusive.".into())
    }

    /// 255 for most, 1 where Slurm gives 1.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Help(_) => 0,
            Self::Specification(_) | Self::Date { .. } | Self::Usage(_) => 255,
            Self::Number { .. }
            | Self::Refused(_)
            | Self::Fatal(_)
            | Self::FatalAfter { .. }
            | Self::Submission(_)
            | Self::NotBuilt(_) => 1,
        }
    }
}

/// A positive number, as most counts are.
///
/// # Errors
/// [`OptionError::Number`] for anything else.
pub(super) fn count(option: &str, value: &str) -> Result<u32, OptionError> {
    match number(option, value)? {
        0 => Err(OptionError::number(option, value)),
        count => Ok(count),
    }
}

/// A number from 0.
///
/// # Errors
/// [`OptionError::Number`] for anything else.
pub fn number(option: &str, value: &str) -> Result<u32, OptionError> {
    let bad = || OptionError::number(option, value);
    let digits = value.trim();
    if digits.is_empty() || !digits.bytes().all(|b| b.is_ascii_digit()) {
        return Err(bad());
    }
    digits.parse().ok().filter(|n| *n <= i32::MAX as u32).ok_or_else(bad)
}
