//! Prints the error of an option.

use muster_fields::request::OptionError;

use crate::connect::{Reporter, submission_failed, to_stdout};

/// Tells the user, and gives the exit code.
#[must_use]
pub(crate) fn report(error: &OptionError, reporter: Reporter) -> u8 {
    match error {
        OptionError::Help(text) => _ = to_stdout(text),
        OptionError::Fatal(text) => reporter.fatal(text),
        OptionError::FatalAfter { why, line } => {
            reporter.error(why);
            reporter.fatal(line);
        }
        OptionError::Submission(error) => reporter.error(&submission_failed(reporter.program, &error.text())),
        OptionError::Date { line, .. } => {
            reporter.bare(line);
            reporter.error(&error.to_string());
        }
        _ => reporter.error(&error.to_string()),
    }
    error.exit_code()
}
