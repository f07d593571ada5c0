//! Runs the daemon in the background. The command ends when the daemon serves, as service managers and scripts expect.
//!
//! May wait: it runs before the controller serves.

use std::fs::File;
use std::io::{Read, Write};
use std::os::fd::OwnedFd;

use anyhow::{Context, Result};
use nix::unistd::{ForkResult, dup2_stderr, dup2_stdin, dup2_stdout, fork, pipe, setsid};

/// Longest message through the pipe, bytes. A write of this size is atomic.
const MESSAGE_BYTES_MAX: usize = 4096;

/// Reports to the waiting command whether the daemon has started.
pub(super) struct Ready(OwnedFd);

/// Returns only in the daemon. The command waits here for the result, and exits.
pub(super) fn detach() -> Result<Ready> {
    let (heard, told) = pipe().context("pipe")?;
    // SAFETY: no thread has been started yet, so the child may do anything.
    match unsafe { fork() }.context("fork")? {
        ForkResult::Parent { .. } => {
            drop(told);
            wait(heard)
        }
        ForkResult::Child => {
            drop(heard);
            setsid().context("setsid")?;
            std::env::set_current_dir("/").context("chdir to /")?;
            Ok(Ready(told))
        }
    }
}

fn wait(heard: OwnedFd) -> ! {
    let mut message = vec![0; MESSAGE_BYTES_MAX];
    // One write is one message. If the daemon dies, the pipe is closed without one.
    let length = File::from(heard).read(&mut message).unwrap_or(0);
    match &*String::from_utf8_lossy(&message[..length]) {
        "up" => std::process::exit(0),
        "" => eprintln!("muster-controller: the daemon ended before it was ready; see its log"),
        why => eprintln!("muster-controller: {why}"),
    }
    std::process::exit(1)
}

impl Ready {
    /// The daemon serves. From now on it writes nothing to the terminal.
    pub(super) fn up(&self) {
        self.send("up");
        if let Ok(null) = File::options().read(true).write(true).open("/dev/null") {
            let _ = dup2_stdin(&null);
            let _ = dup2_stdout(&null);
            let _ = dup2_stderr(&null);
        }
    }

    pub(super) fn failed(&self, why: &str) {
        self.send(why);
    }

    fn send(&self, text: &str) {
        // The command may have ended.
        if let Ok(end) = self.0.try_clone() {
            let bytes = &text.as_bytes()[..text.len().min(MESSAGE_BYTES_MAX)];
            let _ = File::from(end).write_all(bytes);
        }
    }
}
