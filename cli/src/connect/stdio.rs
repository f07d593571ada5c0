//! Messages to the user: lines on standard error that begin with the command's name, as in Slurm.
//!
//! Output for scripts goes to standard output, and never through this module.

use std::io::Write;

/// The name in messages, and the verbosity. Cheap to copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Reporter {
    /// "sbatch".
    pub program: &'static str,
    /// -1: quiet, 0: normal, 1 and more: number of `-v`.
    pub verbosity: i8,
}

impl Reporter {
    /// Normal verbosity.
    #[must_use]
    pub(crate) fn new(program: &'static str) -> Self {
        Self { program, verbosity: 0 }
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
        to_stderr(&format!("{text}\n"));
    }

    fn lines(&self, kind: &str, text: &str) {
        let mut out = String::new();
        for line in text.lines() {
            out.push_str(&format!("{}: {kind}{line}\n", self.program));
        }
        // Slurm ends each message with a line end, also one that has its own.
        out.extend(text.ends_with('\n').then_some('\n'));
        to_stderr(&out);
    }
}

/// Writes the whole text at once, so that lines of several programs do not mix. Ignores a closed standard error.
pub(crate) fn to_stderr(text: &str) {
    let mut stderr = std::io::stderr().lock();
    let _closed = stderr.write_all(text.as_bytes()).and_then(|()| stderr.flush());
}

/// Writes to standard output. Returns false if no process reads it any more.
#[must_use]
pub(crate) fn to_stdout(text: &str) -> bool {
    let mut stdout = std::io::stdout().lock();
    stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush()).is_ok()
}

/// The same for a long text, which is not put together first.
#[must_use]
pub(crate) fn pieces_to_stdout(pieces: impl IntoIterator<Item = impl AsRef<[u8]>>) -> bool {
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
