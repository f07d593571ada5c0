//! The hardware watchdog resets this machine if steps outlive the lease, also when the kernel hangs (`WatchdogDevice`).
//!
//! The device resets the machine when it was not written to for its time-out. It is written to only while that moment
//! comes before the leader starts the jobs elsewhere, or while no step can run. See the kernel's watchdog-api.rst.
//!
//! May wait: the watchdog has a thread of its own.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use muster_dialect::timing::{WATCHDOG_FEED_MS, watchdog_grace_ms, watchdog_timeout_s};
use nix::libc::{self, c_int};
use tracing::{error, info, warn};

use super::context::Context;
use crate::host::since_boot_ms;

/// `WDIOF_MAGICCLOSE`
const MAGIC_CLOSE: u32 = 0x0100;

nix::ioctl_readwrite!(set_timeout, b'W', 6, c_int);
// `watchdog_info` has 40 bytes, and begins with the flags.
nix::ioctl_read!(get_support, b'W', 0, [u32; 10]);

/// `WatchdogDevice`, and the lease that it guards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchdogSettings {
    /// Path of the device.
    pub device: String,
    /// `LeaseSec`.
    pub lease_s: u32,
}

impl WatchdogSettings {
    /// Whether a write at `now_ms` keeps the reset early enough. `lease_until_ms`: `None` if no step depends on a lease.
    fn may_feed(&self, timeout_ms: u64, now_ms: u64, lease_until_ms: Option<u64>) -> bool {
        let grace_ms = watchdog_grace_ms(self.lease_s);
        lease_until_ms.is_none_or(|until_ms| now_ms + timeout_ms <= until_ms.saturating_add(grace_ms))
    }
}

/// Feeds the device from a thread of its own. Dropping it stops the device.
pub struct Watchdog {
    stop: mpsc::Sender<()>,
    thread: Option<JoinHandle<()>>,
}

/// Why the configured device does not guard this node.
#[derive(Default)]
pub(super) struct WatchdogProblem(Mutex<Option<String>>);

impl WatchdogProblem {
    pub(super) fn check(&self) -> Result<(), String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone().map_or(Ok(()), Err)
    }

    fn set(&self, why: Option<String>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = why;
    }
}

impl Watchdog {
    pub(super) fn start(context: Arc<Context>) -> io::Result<Self> {
        let (stop, stopped) = mpsc::channel();
        let feed_loop = move || {
            let mut device = None;
            loop {
                let fed = feed(&mut device, context.settings().watchdog.as_ref(), context.lease_of_steps_ms());
                context.watchdog.set(fed.err().map(|why| format!("WatchdogDevice: {why}")));
                if stopped.recv_timeout(Duration::from_millis(WATCHDOG_FEED_MS)) != Err(RecvTimeoutError::Timeout) {
                    return;
                }
            }
        };
        Ok(Self { stop, thread: Some(std::thread::Builder::new().name("watchdog".into()).spawn(feed_loop)?) })
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        if self.stop.send(()).is_ok() {
            self.thread.take().map(JoinHandle::join);
        }
    }
}

/// Opens, closes or feeds the device, as `wanted` says.
fn feed(device: &mut Option<Device>, wanted: Option<&WatchdogSettings>, lease_until_ms: Option<u64>) -> io::Result<()> {
    device.take_if(|open| Some(&open.settings) != wanted);
    match (device, wanted) {
        (Some(open), _) => open.feed(since_boot_ms(), lease_until_ms),
        (closed, Some(settings)) => Device::open(settings).map(|open| *closed = Some(open)),
        (None, None) => Ok(()),
    }
}

struct Device {
    file: File,
    settings: WatchdogSettings,
    timeout_ms: u64,
    is_starved: bool,
}

impl Device {
    /// Opening starts the device.
    fn open(settings: &WatchdogSettings) -> io::Result<Self> {
        let named = |why: &dyn std::fmt::Display| io::Error::other(format!("{}: {why}", settings.device));
        let file = File::options().write(true).open(&settings.device).map_err(|why| named(&why))?;
        let mut timeout_s = watchdog_timeout_s(settings.lease_s).cast_signed();
        // SAFETY: WDIOC_SETTIMEOUT reads and writes one int.
        unsafe { set_timeout(file.as_raw_fd(), &raw mut timeout_s) }.map_err(|why| match why {
            // Nothing may be written to a file that is no watchdog.
            nix::Error::ENOTTY => named(&"not a watchdog"),
            why => {
                disarm(&file);
                named(&format!("it refuses a time-out of a tenth of LeaseSec: {why}"))
            }
        })?;
        // The driver has written the time-out that the hardware can do.
        let timeout_ms = u64::from(timeout_s.unsigned_abs()) * 1_000;
        info!("the watchdog {} guards this node's lease, with a time-out of {timeout_s} s", settings.device);
        warn_if_closing_stops(&file, &settings.device);
        lock_memory();
        Ok(Self { file, settings: settings.clone(), timeout_ms, is_starved: false })
    }

    fn feed(&mut self, now_ms: u64, lease_until_ms: Option<u64>) -> io::Result<()> {
        let was_starved = self.is_starved;
        self.is_starved = !self.settings.may_feed(self.timeout_ms, now_ms, lease_until_ms);
        if self.is_starved && !was_starved {
            error!("the lease ends soon: the watchdog resets this machine unless it is renewed, or all steps stop");
        }
        if self.is_starved { Ok(()) } else { self.file.write_all(&[0]) }
    }
}

impl Drop for Device {
    fn drop(&mut self) {
        disarm(&self.file);
    }
}

fn warn_if_closing_stops(file: &File, device: &str) {
    let mut about = [0; 10];
    // SAFETY: WDIOC_GETSUPPORT writes one `watchdog_info`.
    if unsafe { get_support(file.as_raw_fd(), &raw mut about) }.is_ok() && about[0] & MAGIC_CLOSE == 0 {
        warn!("the watchdog {device} stops when this daemon is killed, unless its module has the option nowayout");
    }
}

/// If jobs made this daemon wait for its pages, a node with a valid lease would be reset.
fn lock_memory() {
    // SAFETY: the call touches no memory.
    if unsafe { libc::mlockall(libc::MCL_CURRENT | libc::MCL_ONFAULT) } != 0 {
        warn!("cannot lock the memory of this daemon for the watchdog: {}", io::Error::last_os_error());
    }
}

/// The device stops when it is closed after this character.
fn disarm(mut file: &File) {
    if let Err(why) = file.write_all(b"V") {
        error!("the watchdog was not stopped, and will reset this machine: {why}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(device: &std::path::Path) -> WatchdogSettings {
        WatchdogSettings { device: device.display().to_string(), lease_s: 300 }
    }

    #[test]
    fn the_reset_comes_after_the_lease_and_before_the_leader_requeues() {
        let written = tempfile::NamedTempFile::new().unwrap();
        let (file, settings) = (written.reopen().unwrap(), settings(written.path()));
        let mut device = Device { file, settings, timeout_ms: 30_000, is_starved: false };
        let mut is_fed = |now_ms, lease_until_ms| {
            let before = written.as_file().metadata().unwrap().len();
            device.feed(now_ms, lease_until_ms).unwrap();
            written.as_file().metadata().unwrap().len() > before
        };
        let last_ms = (0..400_000).step_by(500).filter(|now_ms| is_fed(*now_ms, Some(300_000))).last();
        // The leader waits until 332 s.
        assert_eq!(last_ms.map(|ms| ms + 30_000), Some(317_000));
        assert!(is_fed(301_000, None), "the steps have ended");
        assert!(is_fed(301_000, Some(600_000)), "the lease was renewed");
        drop(device);
        assert!(std::fs::read(written.path()).unwrap().ends_with(b"\0V"));
    }

    #[test]
    fn a_file_that_is_no_watchdog_is_refused_and_not_written_to() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let why = feed(&mut None, Some(&settings(file.path())), None).unwrap_err();
        assert!(why.to_string().ends_with("not a watchdog"), "{why}");
        assert_eq!(std::fs::read(file.path()).unwrap(), b"");
    }
}
