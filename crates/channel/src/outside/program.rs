//! Starts a program whose file system may hang.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::process::{Child, Command};

use super::lane::Lane;
use super::startable::read_ahead;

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
            read_ahead(&program);
            if waiting.upgrade().is_none() {
                return Err(io::ErrorKind::TimedOut.into());
            }
            command.kill_on_drop(true).spawn()
        };
        self.io(target, limit, start).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    static LANE: Lane = Lane::new("programs", 2);
    const LONG: Duration = Duration::from_secs(60);

    #[tokio::test]
    async fn a_program_starts_and_a_missing_one_is_an_error() {
        let mut child = LANE.start(Command::new("/bin/false"), LONG).await.unwrap();
        assert_eq!(child.wait().await.unwrap().code(), Some(1));
        let missing = LANE.start(Command::new("/nonexistent"), LONG).await.unwrap_err();
        assert_eq!(missing.kind(), io::ErrorKind::NotFound);
    }
}
