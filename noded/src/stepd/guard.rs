//! The guard of one step: the parent of its supervisor. It ends the step if the supervisor is killed, and when the node's
//! lease ends.
//!
//! ```text
//!   node daemon ──starts──► guard ──forks──► supervisor ──► tasks
//!                             └── a subreaper: processes that lose the supervisor become its children, wherever they forked to
//! ```
//!
//! It only waits and kills, so it cannot fail because of anything that a user does. It shares the supervisor's lock on the step's
//! directory. The lock stays taken until nothing of the step lives, or until the supervisor has released it because it saw that itself.
//!
//! Never in its main thread while a step lives: a path that starts at the root directory, a line of the log, listening, or any other work
//! of the supervisor. All of that can hang.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::fd::AsFd;
use std::thread::{self, JoinHandle, sleep};
use std::time::{Duration, Instant};

use muster_dialect::timing::{FREEZE_WITHIN_MS, SUPERVISOR_FIRST_MS};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::signal::{SigSet, SigmaskHow, Signal, sigprocmask};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{ForkResult, Pid, fork};
use rustix::stdio::{dup2_stderr, dup2_stdout};

use super::lease::{self, Lease};
use crate::containment::killing::kill;
use crate::containment::{own_step, process};
use crate::host::since_boot_ms;
use crate::step_protocol::confinement::Cgroups;

/// Between two rounds of killing.
const ROUND_FIRST: Duration = Duration::from_millis(1);
/// Longest pause between two searches for processes.
const ROUND_MAX: Duration = Duration::from_millis(200);
/// The shortest time between two looks at a lease that is about to end.
const LOOK_PAUSE_MS: u64 = 20;

/// What the guard needs to keep the lease.
pub(super) struct Charge {
    pub(super) lease: Option<Lease>,
    /// The node daemon finds the lease's page by it.
    pub(super) page_file: Option<File>,
    pub(super) cgroups: Option<Cgroups>,
}

/// Which of the two processes this is.
pub(super) enum Role {
    Supervisor(Option<Lease>),
    /// Nothing of the step lives any more.
    Guard,
}

/// Returns at once in the child. In the parent it returns when the child has ended, and everything that was left is killed.
/// This process must have only one thread.
pub(super) fn fork_supervisor(charge: Charge) -> Role {
    // Before the fork, so that nothing is lost if the supervisor is killed at once.
    let _ = own_step::create();
    let null = OpenOptions::new().write(true).open("/dev/null");
    process::work_in_proc();
    // SAFETY: this process has one thread, so the child may do whatever the parent may.
    match unsafe { fork() } {
        Ok(ForkResult::Parent { child }) => {
            close_inherited(null);
            guard(child, &charge);
            Role::Guard
        }
        // Without a guard, the node daemon searches for what a killed supervisor leaves behind.
        Ok(ForkResult::Child) | Err(_) => {
            process::leave_proc();
            drop((null, charge.page_file));
            // The guard has blocked all signals during an earlier step.
            let _ = sigprocmask(SigmaskHow::SIG_SETMASK, Some(&SigSet::empty()), None);
            Role::Supervisor(charge.lease)
        }
    }
}

fn guard(supervisor: Pid, charge: &Charge) {
    // Only SIGKILL ends it.
    let _ = sigprocmask(SigmaskHow::SIG_SETMASK, Some(&SigSet::all()), None);
    match &charge.lease {
        Some(lease) => keep_lease(supervisor, lease, charge),
        None => while waitpid(supervisor, None) == Err(Errno::EINTR) {},
    }
    end_the_rest();
}

/// Returns when the supervisor has ended.
fn keep_lease(supervisor: Pid, lease: &Lease, charge: &Charge) {
    while ends_before(lease, supervisor) {
        let until_ms = lease.page.until_ms();
        let is_overdue = since_boot_ms() >= until_ms.saturating_add(FREEZE_WITHIN_MS);
        if !lease.freezes || (is_overdue && lease.page.condemn(until_ms)) {
            return end_beside(supervisor, lease, charge.cgroups.clone());
        }
        wait(since_boot_ms() + lease::LOOK_AGAIN.as_millis() as u64);
    }
    // With cgroups of version 1, a frozen process does not act on SIGKILL alone.
    if lease.page.is_frozen()
        && let Some(cgroups) = &charge.cgroups
    {
        cgroups.kill();
    }
}

/// The supervisor's connections have to end with the supervisor. Standard input stays open: it is the lock.
fn close_inherited(null: io::Result<File>) {
    if let Ok(null) = null {
        let _ = dup2_stdout(&null);
        let _ = dup2_stderr(&null);
    }
}

/// Waits for the end of the lease or of the supervisor, and returns whether the lease was first. It looks at the lease
/// after half of the time that is left. If the page was not renewed by then, a thread reads the file.
fn ends_before(lease: &Lease, supervisor: Pid) -> bool {
    let mut reader: Option<JoinHandle<()>> = None;
    while lives(supervisor) {
        let (now_ms, until_ms) = (since_boot_ms(), lease.page.until_ms());
        if lease.page.has_ended(now_ms) {
            return true;
        }
        let pause_ms = (until_ms.saturating_sub(now_ms) / 2).max(LOOK_PAUSE_MS);
        let is_stale = wait(until_ms.min(now_ms + pause_ms)) && lease.page.until_ms() == until_ms;
        if is_stale && reader.as_ref().is_none_or(JoinHandle::is_finished) {
            let lease = lease.clone();
            reader = thread::Builder::new().spawn(move || lease.read_file()).ok();
        }
    }
    false
}

/// Kills everything but the supervisor for as long as that lives. If it hangs, it records the exit when it wakes up.
fn end_beside(supervisor: Pid, lease: &Lease, mut cgroups: Option<Cgroups>) {
    let first_ms = lease.page.until_ms().saturating_add(SUPERVISOR_FIRST_MS);
    while since_boot_ms() < first_ms {
        wait(first_ms);
        if !lives(supervisor) {
            return;
        }
    }
    let (began, mut pause) = (Instant::now(), ROUND_FIRST);
    while lives(supervisor) {
        let mut members = own_step::members();
        members.retain(|process| process.pid != supervisor.as_raw() && !process.is_zombie());
        kill(&members, began.elapsed());
        lease.page.on_killed(since_boot_ms());
        // They also have the processes of logins. Their paths start at the root directory.
        if let Some(cgroups) = cgroups.take() {
            let _ = thread::Builder::new().spawn(move || cgroups.kill());
        }
        sleep(pause);
        pause = (pause * 2).min(ROUND_MAX);
    }
}

/// Reaps the supervisor if it has ended.
fn lives(supervisor: Pid) -> bool {
    matches!(waitpid(supervisor, Some(WaitPidFlag::WNOHANG)), Ok(WaitStatus::StillAlive) | Err(Errno::EINTR))
}

/// Waits for this instant of the boot-time clock, or for SIGCHLD. Returns false if the signal came first.
fn wait(until_ms: u64) -> bool {
    let polled = || -> io::Result<bool> {
        let children = SignalFd::with_flags(&Signal::SIGCHLD.into(), SfdFlags::SFD_NONBLOCK)?;
        let timer = lease::timer(until_ms)?;
        poll(&mut [children.as_fd(), timer.as_fd()].map(|fd| PollFd::new(fd, PollFlags::POLLIN)), PollTimeout::NONE)?;
        Ok(children.read_signal()?.is_none())
    };
    polled().unwrap_or_else(|_| {
        sleep(lease::LOOK_AGAIN);
        true
    })
}

fn end_the_rest() {
    let (began, mut pause) = (Instant::now(), ROUND_FIRST);
    while own_step::reap(|_, _, _| ()) {
        kill(&own_step::members(), began.elapsed());
        sleep(pause);
        pause = (pause * 2).min(ROUND_MAX);
    }
}
