//! What commands print. Messages are lines on standard error that begin with the command's name, as in Slurm.
//!
//! Any output may contain another user's text, so control characters are escaped here. Each exception says why it is
//! safe. `cargo xtask verify` refuses other ways to print.

use std::io::{IsTerminal, Write};

use muster_dialect::printable::escape_controls;

/// The name in messages, and the verbosity. Cheap to copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Reporter {
    /// "sbatch".
    pub program: &'static str,
    /// -1: quiet, 0: normal, 1 and more: number of `-v`.
    pub verbosity: i8,
    /// Control characters are not escaped.
    pub is_verbatim: bool,
}

impl Reporter {
    /// Normal verbosity.
    #[must_use]
    pub(crate) const fn new(program: &'static str) -> Self {
        Self { program, verbosity: 0, is_verbatim: false }
    }

    /// For what the site's filters and plug-ins say about the user's own submission. Sites colour such messages.
    #[must_use]
    pub(crate) fn verbatim(self) -> Self {
        Self { is_verbatim: true, ..self }
    }

    /// `sbatch: error: TEXT`, each line of the text by itself.
    pub(crate) fn error(&self, text: &str) {
        self.lines("error: ", text);
    }

    /// `sbatch: fatal: TEXT`.
    pub(crate) fn fatal(&self, text: &str) {
        self.lines("fatal: ", text);
    }

    /// `sbatch: TEXT`, unless the user asked for quiet.
    pub(crate) fn info(&self, text: &str) {
        if self.verbosity >= 0 {
            self.lines("", text);
        }
    }

    /// `sbatch: TEXT`, only with `-v`.
    pub(crate) fn verbose(&self, text: &str) {
        if self.verbosity > 0 {
            self.lines("", text);
        }
    }

    /// `sbatch: debug:  TEXT`, only with `-vv`.
    pub(crate) fn debug(&self, text: &str) {
        if self.verbosity > 1 {
            self.lines("debug:  ", text);
        }
    }

    /// A line without the program's name, as the few that Slurm prints so.
    pub(crate) fn bare(&self, text: &str) {
        self.write(&format!("{text}\n"));
    }

    fn lines(&self, kind: &str, text: &str) {
        let mut out = String::new();
        for line in text.lines() {
            out.push_str(&format!("{}: {kind}{line}\n", self.program));
        }
        // Slurm ends each message with a line end, also one that has its own.
        out.extend(text.ends_with('\n').then_some('\n'));
        self.write(&out);
    }

    fn write(&self, text: &str) {
        if self.is_verbatim { write_stderr(text) } else { to_stderr(text) }
    }
}

/// Writes the whole text at once, so that lines of several programs do not mix. Ignores a closed standard error.
pub(crate) fn to_stderr(text: &str) {
    write_stderr(&escape_controls(text));
}

/// Replaces the line before, on a terminal.
pub(crate) fn show_progress(text: &str) {
    if std::io::stderr().is_terminal() {
        write_stderr(&format!("\r\x1b[K{}", escape_controls(text)));
    }
}

pub(crate) fn ring_bell() {
    write_stderr("\u{7}");
}

fn write_stderr(text: &str) {
    let mut stderr = std::io::stderr().lock();
    let _closed = stderr.write_all(text.as_bytes()).and_then(|()| stderr.flush());
}

/// Writes to standard output. Returns false if no process reads it any more.
#[must_use]
pub(crate) fn to_stdout(text: &str) -> bool {
    write_stdout(escape_controls(text).as_bytes())
}

/// Writes a stored file, such as a script. A pipe or a file gets its exact bytes, and only a terminal gets escapes.
#[must_use]
pub(crate) fn file_to_stdout(bytes: &[u8]) -> bool {
    if std::io::stdout().is_terminal() { to_stdout(&String::from_utf8_lossy(bytes)) } else { write_stdout(bytes) }
}

fn write_stdout(bytes: &[u8]) -> bool {
    let mut stdout = std::io::stdout().lock();
    stdout.write_all(bytes).and_then(|()| stdout.flush()).is_ok()
}

/// Writes the lines of a `Format` or a template, which have made each value printable. The remaining control characters
/// are the reader's own, from `--format` or `--delimiter`. The pieces are not put together first.
#[must_use]
pub(crate) fn listing_to_stdout(pieces: impl IntoIterator<Item = impl AsRef<[u8]>>) -> bool {
    let mut stdout = std::io::BufWriter::with_capacity(64 * 1024, std::io::stdout().lock());
    pieces.into_iter().try_for_each(|piece| stdout.write_all(piece.as_ref())).and_then(|()| stdout.flush()).is_ok()
}

/// The text of strerror(3), without the number that Rust adds.
#[must_use]
pub(crate) fn os_error(error: &std::io::Error) -> String {
    match error.raw_os_error() {
        Some(number) => nix::errno::Errno::from_raw(number).desc().to_owned(),
        None => error.to_string(),
    }
}
