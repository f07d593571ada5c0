//! Standard output of the actions on a store, such as `--inspect`.

use std::io::{self, ErrorKind, Write};

use anyhow::{Context, Result};

/// A reader that has gone, such as `head`, is no error, and does not interrupt the action.
pub(super) fn print_line(line: &str) -> Result<()> {
    match writeln!(io::stdout(), "{line}") {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        written => written.context("standard output"),
    }
}
