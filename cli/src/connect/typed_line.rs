//! Lines of standard input: commands and answers.

use std::io::{BufRead, Read, stdin};

use thiserror::Error;

/// Longest line, bytes.
pub(crate) const LINE_BYTES_MAX: usize = 64 * 1024;

/// The input cannot be read further. Its rest must not be taken for another line.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
#[error("line too long")]
pub(crate) struct LineTooLong;

/// The next line without its end. `None`: there is no more, or it is no text.
pub(crate) fn typed_line() -> Result<Option<String>, LineTooLong> {
    let mut line = Vec::new();
    match stdin().lock().take(LINE_BYTES_MAX as u64 + 1).read_until(b'\n', &mut line) {
        Ok(0) | Err(_) => Ok(None),
        Ok(length) if length > LINE_BYTES_MAX => Err(LineTooLong),
        Ok(_) => Ok(String::from_utf8(line).ok().map(|line| line.trim_end_matches(['\r', '\n']).to_owned())),
    }
}
