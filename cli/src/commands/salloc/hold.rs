//! While the command runs: the allocation is watched, signals are passed on, and at the end it is given back.

use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::ExitStatus;

use muster_dialect::raw;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::process::Child;

use super::program::Program;
use crate::connect::{Client, Reporter, Variables, os_error};
use crate::request::{Granted, Signals, ended, give_back};

/// An allocation, and what to do with its command.
pub(super) struct Held<'a> {
    pub(super) client: &'a Client,
    pub(super) granted: &'a Granted,
    pub(super) reporter: Reporter,
    /// `--kill-command`: sent when the allocation is gone.
    pub(super) kill: Option<u8>,
}

impl Held<'_> {
    /// Runs the program to its end. The exit code.
    pub(super) async fn run(
        &self,
        program: &Program,
        environment: &Variables,
        directory: Option<&str>,
        signals: &mut Signals,
    ) -> u8 {
        let mut child = match program.start(environment, directory) {
            Ok(child) => child,
            Err(error) => return self.cannot_start(program, directory, &error).await,
        };
        let (status, revoked) = self.watch(&mut child, program.interactive, signals).await;
        if revoked || self.relinquish(status.into_raw().cast_unsigned()).await {
            return exit_code(status);
        }
        exit_code(status).max(1)
    }

    /// Returns whether the job has ended.
    async fn relinquish(&self, wait_status: u32) -> bool {
        let id = self.granted.job_id;
        self.reporter.info(&format!("Relinquishing job allocation {id}"));
        let has_ended = give_back(self.client, self.granted.sluid, wait_status).await;
        if !has_ended {
            self.reporter.error(&format!(
                "Unable to clean up job allocation {id}: no controller has confirmed its end. Run: scancel {id}"
            ));
        }
        has_ended
    }

    async fn cannot_start(&self, program: &Program, directory: Option<&str>, error: &std::io::Error) -> u8 {
        let name = &program.words[0];
        // The dot needs the right to enter the directory.
        let closed = directory.filter(|path| !Path::new(&raw::name(path)).join(".").exists());
        match (closed, error.kind()) {
            (Some(path), _) => self.reporter.error(&format!("chdir({path}): {}", os_error(error))),
            (None, std::io::ErrorKind::NotFound) => {
                self.reporter.error(&format!("_fork_command: Unable to find command \"{name}\""));
            }
            _ => self.reporter.error(&format!("_fork_command: Unable to exec command \"{name}\": {}", os_error(error))),
        }
        self.relinquish(1 << 8).await;
        1
    }

    /// Until the command ends. Whether the allocation went before it did.
    async fn watch(&self, child: &mut Child, interactive: bool, signals: &mut Signals) -> (ExitStatus, bool) {
        let gone = ended(self.client, self.granted.job_id, self.granted.sluid, self.reporter);
        tokio::pin!(gone);
        let mut revoked = false;
        loop {
            tokio::select! {
                status = child.wait() => return (status.unwrap_or_default(), revoked),
                _ = &mut gone, if !revoked => {
                    revoked = true;
                    self.reporter.info(&format!("Job allocation {} has been revoked.", self.granted.job_id));
                    let signal = self.kill.map(i32::from).or(interactive.then_some(Signal::SIGHUP as i32));
                    pass_on(child, signal);
                }
                // The terminal's own go to the command too: only others are passed on.
                signal = signals.next() => pass_on(child, Some(signal).filter(|signal| is_for_command(*signal))),
            }
        }
    }
}

/// By salloc(1), the signals with which a user ends a shell are no failure.
fn exit_code(status: ExitStatus) -> u8 {
    match status.signal().map(Signal::try_from) {
        None => status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1),
        Some(Ok(Signal::SIGHUP | Signal::SIGINT | Signal::SIGQUIT | Signal::SIGKILL)) => 0,
        Some(_) => 1,
    }
}

fn is_for_command(signal: i32) -> bool {
    [Signal::SIGTERM, Signal::SIGHUP, Signal::SIGUSR1, Signal::SIGUSR2].iter().any(|s| *s as i32 == signal)
}

fn pass_on(child: &Child, signal: Option<i32>) {
    let signal = signal.and_then(|number| Signal::try_from(number).ok());
    let pid = child.id().and_then(|id| i32::try_from(id).ok());
    if let (Some(pid), Some(signal)) = (pid, signal) {
        // The program may have ended since.
        let _gone = kill(Pid::from_raw(pid), signal);
    }
}
