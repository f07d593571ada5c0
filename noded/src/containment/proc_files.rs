//! Reads below `/proc/PID` of a user's process, which can hang.
//!
//! Many of these files need a lock that the process holds during exec(2). Exec closes files, and so waits for their file
//! system. Only SIGKILL ends the wait of a reader. Which files need the lock depends on the kernel: `io` and `environ`
//! do, and `statm`, `status` and `children` do not.
//!
//! So [`text`] and [`link`] refuse a process that is in exec. It can enter exec a moment later, and there are other
//! locks. Therefore whatever is only a measurement also runs in [`bounded`].

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::time::Duration;
use std::{fs, io, thread};

use super::process::directory;
use crate::host::reading;

/// Longest wait for a measurement. It is well below the time after which the node daemon takes a supervisor for hung.
const WAIT_MAX: Duration = Duration::from_secs(1);
/// Threads of one process that may hang. No further measurement begins until one of them returns.
const THREADS_MAX: usize = 4;

static THREADS: AtomicUsize = AtomicUsize::new(0);

/// A file of the process. Fails with `WouldBlock` while the process is in exec.
pub(crate) fn text(pid: i32, file: &str) -> io::Result<String> {
    refuse_in_exec(pid)?;
    reading::text(directory(pid).join(file))
}

/// The target of a link, such as `cwd`. Fails with `WouldBlock` while the process is in exec.
pub(crate) fn link(pid: i32, file: &str) -> io::Result<PathBuf> {
    refuse_in_exec(pid)?;
    fs::read_link(directory(pid).join(file))
}

/// Runs `read` on a thread of its own. Returns `None` if it takes too long, or if no thread can be started.
///
/// A supervisor forks while a thread that hangs still exists. So `read` must take no lock but that of the allocator,
/// and must not log. For the same reason this is no lane.
pub(crate) fn bounded<T: Send + 'static>(read: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    let slot = Slot::take()?;
    let (sender, result) = mpsc::sync_channel(1);
    let work = move || {
        // Fails if the caller has given up.
        let _ = sender.send(read());
        drop(slot);
    };
    let thread = thread::Builder::new().spawn(work).ok()?;
    let found = result.recv_timeout(WAIT_MAX).ok()?;
    thread.join().ok()?;
    Some(found)
}

pub(crate) fn is_in_exec(pid: i32) -> bool {
    reading::text(directory(pid).join("statm")).is_ok_and(|statm| has_memory_without_code(&statm))
}

fn refuse_in_exec(pid: i32) -> io::Result<()> {
    if is_in_exec(pid) { Err(io::ErrorKind::WouldBlock.into()) } else { Ok(()) }
}

/// Exec gives the process new memory before it closes files, and loads the code afterwards. See proc_pid_statm(5).
fn has_memory_without_code(statm: &str) -> bool {
    matches!(statm.split(' ').collect::<Vec<_>>()[..], [size, _, _, "0", ..] if size != "0")
}

/// Counts one thread for as long as it lives.
struct Slot;

impl Slot {
    fn take() -> Option<Self> {
        let others = THREADS.fetch_add(1, Ordering::Relaxed);
        let slot = Self;
        if others < THREADS_MAX { Some(slot) } else { None }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        THREADS.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_is_in_exec_if_it_has_memory_and_no_code() {
        let lines = ["2 1 0 0 0 2 0\n", "1970 1240 1129 405 0 139 0\n", "0 0 0 0 0 0 0\n", ""];
        assert_eq!(lines.map(has_memory_without_code), [true, false, false, false]);
    }

    #[test]
    fn a_read_that_hangs_is_given_up() {
        let (_never, hanging) = mpsc::channel::<()>();
        assert_eq!(bounded(move || hanging.recv()), None);
    }
}
