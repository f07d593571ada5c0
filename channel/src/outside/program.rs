//! Starts a program whose file system may hang.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tokio::process::{Child, Command};

use super::lane::Lane;

/// The kernel reads so many bytes of a script's first line (execve(2)).
const FIRST_LINE_BYTES: u64 = 256;

impl Lane {
    /// Starts `command` within `limit`. The child is killed when it is dropped, also if it starts after the caller has
    /// given up.
    ///
    /// # Errors
    /// The program has not started, or it was killed at its start. The kind is `TimedOut` if its file does not answer.
    pub async fn start(&'static self, mut command: Command, limit: Duration) -> io::Result<Child> {
        let program = PathBuf::from(command.as_std().get_program());
        let caller = Arc::new(());
        let waiting = Arc::downgrade(&caller);
        let target = program.display().to_string();
        let start = move || {
            // A child that hangs before its exec keeps a copy of each descriptor of the daemon, so a restarted daemon could
            // not listen on its ports. A thread that hangs in a read keeps nothing. So the files are read first.
            if let Some(interpreter) = interpreter(&first_line(&program)) {
                first_line(interpreter);
            }
            if waiting.upgrade().is_none() {
                return Err(io::ErrorKind::TimedOut.into());
            }
            command.kill_on_drop(true).spawn()
        };
        self.io(target, limit, start).await
    }
}

/// Returns nothing if the file cannot be read. The start then reports the cause, and a program may run without being readable.
fn first_line(path: &Path) -> Vec<u8> {
    let mut bytes = Vec::new();
    if path.is_absolute() && path.is_file() {
        let _ = File::open(path).and_then(|file| file.take(FIRST_LINE_BYTES).read_to_end(&mut bytes));
    }
    let end = bytes.iter().position(|byte| *byte == b'\n').unwrap_or(bytes.len());
    bytes.truncate(end);
    bytes
}

fn interpreter(first_line: &[u8]) -> Option<&Path> {
    let mut words = first_line.strip_prefix(b"#!")?.split(u8::is_ascii_whitespace);
    let word = words.find(|word| !word.is_empty())?;
    Some(Path::new(OsStr::from_bytes(word)))
}

#[cfg(test)]
mod tests {
    use super::*;

    static LANE: Lane = Lane::new("programs", 2);
    const LONG: Duration = Duration::from_secs(60);

    #[test]
    fn the_interpreter_is_the_first_word_of_a_script() {
        assert_eq!(interpreter(b"#! /share/python -u"), Some(Path::new("/share/python")));
        assert_eq!(interpreter(b"\x7fELF"), None);
    }

    #[tokio::test]
    async fn a_program_starts_and_a_missing_one_is_an_error() {
        let mut child = LANE.start(Command::new("/bin/false"), LONG).await.unwrap();
        assert_eq!(child.wait().await.unwrap().code(), Some(1));
        let missing = LANE.start(Command::new("/nonexistent"), LONG).await.unwrap_err();
        assert_eq!(missing.kind(), io::ErrorKind::NotFound);
    }
}
