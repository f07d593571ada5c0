//! At a shutdown, systemd stops the node daemon, and then sends SIGTERM to tasks and supervisors alike.
//!
//! A supervisor outlives that signal, because its guard would kill the tasks while they save their state. How the tasks
//! end then says nothing about the job, which is requeued. While the daemon runs, SIGTERM is ignored, as by slurmstepd.

use std::io;
use std::rc::Rc;
use std::time::Duration;

use tokio::signal::unix::{SignalKind, signal};

use super::state::StepState;

/// How long the last output of the tasks may delay the shutdown.
const DELIVERY_MAX: Duration = Duration::from_secs(2);

/// From now on SIGTERM does not end this process. Nor do SIGUSR1 and SIGUSR2, which announce the end of an outer job.
pub(super) fn watch(state: Rc<StepState>) -> io::Result<()> {
    // The handler of a signal stays when its listener is dropped.
    drop(signal(SignalKind::user_defined1())?);
    drop(signal(SignalKind::user_defined2())?);
    let mut terminated = signal(SignalKind::terminate())?;
    tokio::task::spawn_local(async move {
        while terminated.recv().await.is_some() {
            state.was_terminated.send_replace(state.watchers.get() == 0);
        }
    });
    Ok(())
}

impl StepState {
    /// If a daemon has connected since the signal, that was no shutdown.
    pub(super) fn is_shutting_down(&self) -> bool {
        *self.was_terminated.borrow()
    }

    /// Returns at once if there is no shutdown.
    pub(super) async fn while_shutting_down(&self) {
        // The sender lives in `self`, so this cannot fail.
        let _ = self.was_terminated.subscribe().wait_for(|was_terminated| !was_terminated).await;
    }

    /// Returns a moment after SIGTERM.
    pub(super) async fn until_shutdown(&self) {
        // The sender lives in `self`, so this cannot fail.
        let _ = self.was_terminated.subscribe().wait_for(|was_terminated| *was_terminated).await;
        tokio::time::sleep(DELIVERY_MAX).await;
    }
}
