//! Guards whose short step has just ended. Each waits for a moment, and saves the next step the start of a program
//! (docs/internals/steps.md#guards).

use std::os::fd::{AsFd, BorrowedFd};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::io::AsyncReadExt;
use tokio::net::UnixStream;
use tokio::time::{Instant, sleep, timeout};

use super::context::StepSettings;
use crate::host::own_program::ProgramFile;
use crate::step_protocol::next_step;

/// A guard ends if no step has come for it in this time.
const IDLE_MAX: Duration = Duration::from_millis(250);
/// The guard of a longer step ends with it. The saving would not count, and its socket takes a descriptor of the daemon.
const SHORT_STEP_MAX: Duration = Duration::from_secs(5);

/// Clones share the guards.
#[derive(Clone, Default)]
pub(super) struct IdleGuards(Arc<Mutex<Vec<IdleGuard>>>);

/// What a guard was started for. It serves only steps for which a new guard would be the same.
pub(super) struct GuardKind {
    pub(super) settings: Arc<StepSettings>,
    /// `None`: the file could not be read.
    pub(super) program: Option<ProgramFile>,
    /// The steps of one guard share its session, so they belong to one user.
    pub(super) user: Option<u32>,
}

struct IdleGuard {
    pid: i32,
    kind: GuardKind,
    socket: UnixStream,
    /// It overwrites its command line in place, so the new one needs this length.
    line_bytes: usize,
    since: Instant,
}

impl GuardKind {
    fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.settings, &other.settings)
            && self.program.is_some()
            && self.program == other.program
            && self.user == other.user
    }
}

impl IdleGuards {
    /// Gives a step to an idle guard, and returns its pid. `None`: a new guard is needed.
    pub(super) fn give(&self, kind: &GuardKind, command_line: &[u8], streams: &[BorrowedFd<'_>; 3]) -> Option<i32> {
        let mut idle = self.idle();
        // The newest one, so that those which are too many run out of time.
        let at = idle.iter().rposition(|guard| guard.line_bytes == command_line.len() && guard.kind.is_same(kind))?;
        let guard = idle.remove(at);
        next_step::send(guard.socket.as_fd(), command_line, streams).ok()?;
        self.expect(guard.pid, guard.kind, guard.socket);
        Some(guard.pid)
    }

    /// Adds a guard that has a step now, as soon as it is idle.
    pub(super) fn expect(&self, pid: i32, kind: GuardKind, mut socket: UnixStream) {
        let guards = self.clone();
        muster_channel::spawn(async move {
            let Ok(Ok(line_bytes)) = timeout(SHORT_STEP_MAX, socket.read_u32_le()).await else { return };
            let since = Instant::now();
            guards.idle().push(IdleGuard { pid, kind, socket, line_bytes: line_bytes as usize, since });
            sleep(IDLE_MAX).await;
            guards.idle().retain(|guard| guard.since > since);
        });
    }

    fn idle(&self) -> MutexGuard<'_, Vec<IdleGuard>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
