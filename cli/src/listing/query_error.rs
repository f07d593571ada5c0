//! Options of listings that cannot be taken.

use crate::connect::{Reporter, to_stdout};

/// The printed error. The exit code is 1.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum QueryError {
    /// A value that means nothing: lines for the user.
    Value(String),
    /// As `Value`, printed as fatal.
    Fatal(String),
    /// As `Value`, without the name of the program.
    Bare(String),
    /// An operand that the command does not take. The command also prints its usage.
    UnexpectedOperand(String),
    /// The user has asked for the possible values. The exit code is 0.
    Choices { title: &'static str, lines: String },
}

impl QueryError {
    /// Prints it, and gives the exit code.
    pub(crate) fn report(&self, reporter: Reporter) -> u8 {
        match self {
            Self::Value(text) => reporter.error(text),
            Self::Fatal(text) => reporter.fatal(text),
            Self::Bare(text) => reporter.bare(text),
            Self::UnexpectedOperand(word) => reporter.error(&format!("Unrecognized option: {word}")),
            Self::Choices { title, lines } => {
                reporter.bare(title);
                return u8::from(!to_stdout(lines));
            }
        }
        1
    }
}
