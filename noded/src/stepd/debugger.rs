//! For a debugger of srun, each task stops before the first instruction of its program
//! (docs/internals/steps.md#slurms-names).
//!
//! The task asks to be traced just before exec, so the kernel stops it after exec. The supervisor then lets go of it
//! with SIGSTOP, and the debugger can attach.

use std::cell::Cell;
use std::ptr::null_mut;
use std::rc::Rc;
use std::time::Duration;

use nix::libc::{self, c_void};

use super::state::StepState;

/// Between two looks at a task that is about to stop.
const LOOK_AGAIN: Duration = Duration::from_millis(2);

#[derive(Default)]
pub(crate) struct Debugger {
    /// Whether srun has asked for it.
    pub(super) stops_tasks: Cell<bool>,
    /// The task that has neither stopped nor ended yet.
    traced: Cell<Option<i32>>,
}

impl Debugger {
    /// A child has changed its state. Returns whether it has only stopped.
    pub(super) fn on_changed(&self, pid: i32, status: i32) -> bool {
        let stop = libc::WIFSTOPPED(status).then(|| libc::WSTOPSIG(status));
        if let Some(signal) = stop {
            let (request, signal) = match signal {
                libc::SIGTRAP => (libc::PTRACE_DETACH, libc::SIGSTOP),
                other => (libc::PTRACE_CONT, other),
            };
            // SAFETY: these two requests take a signal in place of a pointer, and touch no memory.
            unsafe { libc::ptrace(request, pid, null_mut::<c_void>(), signal as usize as *mut c_void) };
        }
        if self.traced.get() == Some(pid) && stop.is_none_or(|signal| signal == libc::SIGTRAP) {
            self.traced.set(None);
        }
        stop.is_some()
    }

    /// To be called at once after the fork.
    pub(super) fn on_forked(&self, pid: i32) {
        self.traced.set(Some(pid));
    }
}

/// To be called by a task just before exec. If the kernel forbids tracing, no debugger can attach either.
pub(super) fn stop_at_exec() -> nix::Result<()> {
    // SAFETY: this request has no arguments.
    let asked = unsafe { libc::ptrace(libc::PTRACE_TRACEME, 0, null_mut::<c_void>(), null_mut::<c_void>()) };
    nix::errno::Errno::result(asked).map(drop)
}

/// Returns when the last task has stopped or ended, or the step is being ended.
pub(super) async fn until_stopped(state: &Rc<StepState>) {
    while state.debugger.traced.get().is_some() && !state.is_ending.get() {
        tokio::time::sleep(LOOK_AGAIN).await;
        state.reap();
    }
}
