//! SIGHUP and SIGUSR2 while a daemon starts. logrotate sends them at any time, and a start can take long. Their default action
//! would end the daemon, and systemd does not start one again that SIGHUP has ended.

use std::ffi::c_int;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use signal_hook::consts::{SIGHUP, SIGUSR2};

/// Notes the signals until the daemon listens for them. SIGTERM is not among them, so that it ends a start that hangs.
#[derive(Debug)]
pub struct EarlySignals([(c_int, Arc<AtomicBool>); 2]);

impl EarlySignals {
    /// To be called before the daemon reads any file.
    ///
    /// # Errors
    /// The kernel refuses a handler.
    pub fn catch() -> io::Result<Self> {
        let signals = [SIGHUP, SIGUSR2].map(|signal| (signal, Arc::<AtomicBool>::default()));
        for (signal, has_come) in &signals {
            signal_hook::flag::register(*signal, has_come.clone())?;
        }
        Ok(Self(signals))
    }

    /// Sends this process those again that have come. To be called when the daemon listens for both.
    ///
    /// # Errors
    /// The kernel refuses a signal.
    pub fn repeat(self) -> io::Result<()> {
        let mut caught = self.0.iter().filter(|(_, has_come)| has_come.load(Ordering::SeqCst));
        caught.try_for_each(|(signal, _)| signal_hook::low_level::raise(*signal))
    }
}
