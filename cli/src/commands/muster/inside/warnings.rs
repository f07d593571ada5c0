//! SIGUSR1 and SIGUSR2, with which the outer system warns a job. They are passed on to COMMAND.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use nix::sys::signal::{SigHandler, Signal};
use tokio::signal::unix::{self, SignalKind};

use crate::connect::os_error;

pub(super) const WARNINGS: [Signal; 2] = [Signal::SIGUSR1, Signal::SIGUSR2];
/// One warning arrives through each guard and each node. Copies within this time count once.
const COPIES_WITHIN: Duration = Duration::from_secs(1);

pub(super) struct Warnings {
    user1: unix::Signal,
    user2: unix::Signal,
    last: HashMap<Signal, Instant>,
}

impl Warnings {
    /// The daemons inherit this, so they have to start before [`Self::catch`].
    pub(super) fn ignore() {
        for signal in WARNINGS {
            // SAFETY: this action runs no code.
            _ = unsafe { nix::sys::signal::signal(signal, SigHandler::SigIgn) };
        }
    }

    /// Programs that start from now on have the default action.
    pub(super) fn catch() -> Result<Self, String> {
        let catch = |kind| unix::signal(kind).map_err(|error| format!("cannot catch signals: {}", os_error(&error)));
        let (user1, user2) = (catch(SignalKind::user_defined1())?, catch(SignalKind::user_defined2())?);
        Ok(Self { user1, user2, last: HashMap::new() })
    }

    pub(super) async fn next(&mut self) -> Signal {
        loop {
            let signal = tokio::select! {
                _ = self.user1.recv() => Signal::SIGUSR1,
                _ = self.user2.recv() => Signal::SIGUSR2,
            };
            if self.last.get(&signal).is_none_or(|last| last.elapsed() > COPIES_WITHIN) {
                self.last.insert(signal, Instant::now());
                return signal;
            }
        }
    }
}

/// What a starter prints to tell the coordinator, without the line break.
pub(super) fn warning_line(signal: Signal) -> String {
    format!("warning for COMMAND: {signal}")
}
