//! Parent processes that clean up after the coordinator or a starter, however that ends.
//!
//! Job steps survive their node daemon, and an outer system without cgroups loses track of them. So a guard adopts all
//! orphans, and kills them when its child has ended. There are two guards, so that any one process may get SIGKILL.

use std::time::Duration;

use nix::sys::prctl::set_pdeathsig;
use nix::sys::signal::{SigSet, Signal, kill};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{ForkResult, Pid, fork};

use super::super::dev::is_hangup_ignored;
use super::super::dev::processes::{Processes, Programs};
use super::super::told;
use super::folder::Folder;
use super::warnings::{WARNINGS, Warnings};

/// After a killed child, the outer srun gets this time to tell the starters that their input has ended.
const GRACE: Duration = Duration::from_secs(2);

/// Does the work in a grandchild. Returns the exit code, in each of the three processes. No thread may be running.
pub(super) fn run_guarded(folder: &Folder, work: impl FnOnce() -> u8) -> u8 {
    let fail = |why: String| {
        folder.leave();
        told(&why)
    };
    Warnings::ignore();
    guard(folder, || guard(folder, work).unwrap_or_else(fail)).unwrap_or_else(fail)
}

fn guard(folder: &Folder, work: impl FnOnce() -> u8) -> Result<u8, String> {
    let failure = |error: nix::Error| format!("cannot start a guard: {}", error.desc());
    let descendants = Processes::new(Programs::find()?, folder.path())?;
    let mut signals = SigSet::from_iter([Signal::SIGCHLD, Signal::SIGINT, Signal::SIGQUIT, Signal::SIGTERM]);
    // A blocked signal arrives even if it is ignored.
    signals.extend(WARNINGS);
    if !is_hangup_ignored() {
        signals.add(Signal::SIGHUP);
    }
    signals.thread_block().map_err(failure)?;
    // SAFETY: this process has one thread, so the child may do anything.
    let ForkResult::Parent { child } = unsafe { fork() }.map_err(failure)? else {
        set_pdeathsig(Signal::SIGTERM).map_err(failure)?;
        signals.thread_unblock().map_err(failure)?;
        return Ok(work());
    };
    let code = loop {
        let signal = signals.wait().unwrap_or(Signal::SIGTERM);
        if WARNINGS.contains(&signal) {
            _ = kill(child, signal);
        } else if signal != Signal::SIGCHLD {
            // The outer system kills a batch step as soon as its shell has ended. Then a starter removes the folder.
            folder.release();
            _ = kill(child, Signal::SIGTERM);
        } else if let Some(code) = reap(child) {
            break code;
        }
    };
    descendants.kill_all();
    folder.leave();
    Ok(code)
}

/// Reaps the processes that have ended. Returns the exit code of `child` if it is among them.
fn reap(child: Pid) -> Option<u8> {
    loop {
        match waitpid(None, Some(WaitPidFlag::WNOHANG)) {
            Ok(WaitStatus::Exited(pid, code)) if pid == child => return Some(code as u8),
            Ok(WaitStatus::Signaled(pid, ..)) if pid == child => {
                std::thread::sleep(GRACE);
                return Some(1);
            }
            Ok(WaitStatus::StillAlive) | Err(_) => return None,
            Ok(_) => {}
        }
    }
}
