//! The node's lease, as the guard and the supervisor of a step keep it.
//!
//! ```text
//! node daemon ─┬─► shared page ◄─┬── supervisor: at the end, freezes or kills everything
//!              │        ▲        └── guard: a moment later, kills what is not frozen. It waits for no file system
//!              └─► SPOOL/lease, read by a thread of the guard if the page is not renewed
//! ```
//!
//! The file serves where the daemon cannot reach the page. A read that fails or hangs never extends the lease.

use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use muster_dialect::timing::LEASE_MARGIN_MS;
use muster_model::agent::{AttemptKey, StepKey};
use rustix::process::{Pid, getpid, getppid};
use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create, timerfd_settime,
};
use tokio::io::unix::AsyncFd;
use tokio::time::sleep;

use crate::containment::own_step::marker;
use crate::host::{boot_id, since_boot_ms};
use crate::spool::lease_file;
use crate::step_protocol::lease_page::LeasePage;
use crate::step_protocol::messages::Launch;

/// Without a timer that counts suspension, the clock is read this often.
pub(super) const LOOK_AGAIN: Duration = Duration::from_millis(100);

/// The lease of one step.
#[derive(Clone)]
pub(crate) struct Lease {
    pub(super) page: Arc<LeasePage>,
    spool: PathBuf,
    boot_id: String,
    guard: Pid,
    /// Whether the supervisor tries to freeze the step at the end.
    pub(super) freezes: bool,
}

impl Lease {
    /// To be called by the guard before it forks. The guard keeps the file open. `None` if the node has no lease.
    pub(super) fn of(launch: &Launch) -> io::Result<(Option<Self>, Option<File>)> {
        if launch.lease_until_ms == 0 {
            return Ok((None, None));
        }
        let step = StepKey { attempt: AttemptKey { sluid: launch.sluid, attempt: launch.attempt }, step: launch.step };
        let (spool, boot_id) = (PathBuf::from(&launch.spool), boot_id());
        // The start may have taken long. No task runs yet, so this read may block.
        let until_ms = launch.lease_until_ms.max(lease_file::read(&spool, &boot_id).unwrap_or(0));
        let (page, file) = LeasePage::create(&marker(&launch.mark, step), until_ms)?;
        // Without the file, the daemon could not reach the page to allow a thaw.
        let freezes = file.is_some() && launch.cgroups().is_some() && launch.facts().is_some_and(|facts| facts.freezes);
        Ok((Some(Self { page: Arc::new(page), spool, boot_id, guard: getpid(), freezes }), file))
    }

    /// Takes a renewal from the spool. It may block for ever.
    pub(super) fn read_file(&self) {
        self.page.extend(lease_file::read(&self.spool, &self.boot_id).unwrap_or(0));
    }

    /// For the supervisor. It reads the file itself only if it has lost its guard.
    pub(super) fn has_ended(&self) -> bool {
        if since_boot_ms() >= self.page.until_ms() && getppid() != Some(self.guard) {
            self.read_file();
        }
        self.page.has_ended(since_boot_ms())
    }

    /// Whether the lease has ended, and the step is killed for that instead of frozen.
    pub(super) fn kills(&self) -> bool {
        self.has_ended() && (!self.freezes || self.page.is_condemned())
    }

    /// Returns when the lease has ended, however often it is renewed before.
    pub(super) async fn until_ended(&self) {
        while !self.has_ended() {
            if sleep_until_boot_time(self.page.until_ms()).await.is_err() {
                sleep(LOOK_AGAIN).await;
            }
        }
    }

    /// How long the step has outlived the lease, if its job may have started again meanwhile.
    pub(super) fn outlived_ms(&self) -> Option<u64> {
        if self.page.is_frozen() {
            return None;
        }
        Some(self.page.kill_delay_ms(since_boot_ms())).filter(|delay_ms| *delay_ms > LEASE_MARGIN_MS)
    }
}

/// Becomes readable at this instant of the boot-time clock, which counts time in suspension. Other clocks do not.
pub(super) fn timer(at_ms: u64) -> io::Result<OwnedFd> {
    let timer = timerfd_create(TimerfdClockId::Boottime, TimerfdFlags::NONBLOCK | TimerfdFlags::CLOEXEC)?;
    // 0 would disarm the timer.
    let (seconds, rest_ms) = ((at_ms / 1_000).min(i64::MAX as u64), (at_ms % 1_000).max(1));
    let at = Timespec { tv_sec: seconds as i64, tv_nsec: rest_ms as i64 * 1_000_000 };
    let once = Itimerspec { it_interval: Timespec { tv_sec: 0, tv_nsec: 0 }, it_value: at };
    timerfd_settime(&timer, TimerfdTimerFlags::ABSTIME, &once)?;
    Ok(timer)
}

async fn sleep_until_boot_time(until_ms: u64) -> io::Result<()> {
    // SAFETY: an OwnedFd names the same open file for as long as it lives, and it lives inside the AsyncFd.
    let timer = unsafe { AsyncFd::register(timer(until_ms)?) }?;
    let _passed = timer.readable().await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_instant_in_the_past_is_not_waited_for() {
        sleep_until_boot_time(0).await.unwrap();
        sleep_until_boot_time(since_boot_ms()).await.unwrap();
        let soon = since_boot_ms() + 20;
        sleep_until_boot_time(soon).await.unwrap();
        assert!(since_boot_ms() >= soon);
    }
}
