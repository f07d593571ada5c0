//! Children of the node daemon. It is a subreaper, so processes of a killed supervisor become its children, wherever they forked to.
//!
//! The supervisors and programs that the daemon started itself are registered here, so that they are never taken for orphans.

use std::collections::BTreeSet;
use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard};

use nix::sys::prctl::set_child_subreaper;
use nix::sys::wait::{WaitPidFlag, waitpid};
use nix::unistd::{Pid, getsid};
use tokio::process::Child;

use super::process::Process;
use super::search::Search;

static REGISTERED: Mutex<BTreeSet<i32>> = Mutex::new(BTreeSet::new());
/// Held during a start, which can hang. So it is not the lock of [`REGISTERED`], which the session's thread takes too.
static SPAWNING: Mutex<()> = Mutex::new(());
/// Starts in lanes whose children are not registered yet.
static STARTING: AtomicUsize = AtomicUsize::new(0);

fn registered() -> MutexGuard<'static, BTreeSet<i32>> {
    REGISTERED.lock().expect("no holder of this lock panics")
}

/// Prepares this process to get the orphans of killed supervisors.
pub(crate) fn adopt_orphans() -> nix::Result<()> {
    set_child_subreaper(true)
}

/// Starts a child and registers it. The search for orphans waits during that time.
pub(crate) fn start<T>(spawn: impl FnOnce() -> io::Result<T>, pid: impl Fn(&T) -> Option<i32>) -> io::Result<T> {
    let _spawning = SPAWNING.lock().expect("no holder of this lock panics");
    let child = spawn()?;
    registered().extend(pid(&child));
    Ok(child)
}

/// Registers the child that a lane starts. It must stay in this daemon's session. The search for orphans does not wait.
pub(crate) async fn start_in_lane(start: impl Future<Output = io::Result<Child>>) -> io::Result<Child> {
    let _starting = Starting::begin();
    let child = start.await?;
    registered().extend(child.id().map(|pid| pid as i32));
    Ok(child)
}

/// Counts in [`STARTING`] until it is dropped.
struct Starting;

impl Starting {
    fn begin() -> Self {
        STARTING.fetch_add(1, Ordering::SeqCst);
        Self
    }
}

impl Drop for Starting {
    fn drop(&mut self) {
        STARTING.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Whether this may be a program that has ended before it was registered. Its status is still needed.
fn may_be_starting(process: &Process) -> bool {
    STARTING.load(Ordering::SeqCst) > 0 && getsid(None).is_ok_and(|own| own.as_raw() == process.session)
}

/// Registers the children that exist now, and returns them.
pub(crate) fn inherit() -> Vec<i32> {
    let children = Search::default().children(std::process::id() as i32);
    registered().extend(&children);
    children
}

/// Forgets a child that was waited for: another process may get its pid.
pub(crate) fn forget(pid: i32) {
    registered().remove(&pid);
}

/// Children that this daemon did not start, and their descendants. Dead ones are reaped.
pub(crate) fn orphans(search: &Search) -> Vec<Process> {
    let _no_start = SPAWNING.lock().expect("no holder of this lock panics");
    let registered = registered();
    let own = std::process::id() as i32;
    let unknown = search.children(own).into_iter().filter(|pid| !registered.contains(pid));
    let mut found = Vec::new();
    for pid in unknown {
        let Some(process) = search.read(pid) else { continue };
        let is_reaped = process.is_zombie()
            && !may_be_starting(&process)
            && waitpid(Pid::from_raw(pid), Some(WaitPidFlag::WNOHANG)).is_ok_and(|s| s.pid().is_some());
        if !is_reaped {
            found.push(process);
            found.extend(search.descendants(pid));
        }
    }
    found
}
