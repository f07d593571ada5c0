//! The end of the node's lease for one step, in memory that its guard, its supervisor and the node daemon share.
//!
//! The guard makes the memory with memfd_create(2) and keeps the descriptor. Any later run of the node daemon opens it
//! in `/proc/PID/fd`. No file system stores it, and it ends with its last user.
//!
//! Two versions share it during an upgrade: its name and the places of its words do not change. Times are those of the
//! boot-time clock, ms.
//!
//! May wait: it reads only files of the kernel.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::ptr::null_mut;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;

use nix::libc;
use rustix::fs::{MemfdFlags, SealFlags, fcntl_add_seals, fcntl_get_seals, memfd_create};

const BYTES: usize = 4096;
/// Its size cannot change, so no access raises SIGBUS.
const SEALS: SealFlags = SealFlags::SHRINK.union(SealFlags::GROW).union(SealFlags::SEAL);

#[repr(C)]
struct Words {
    until_ms: AtomicU64,
    /// Not 0: the lease has ended. Only a thaw revives it.
    has_ended: AtomicU64,
    /// When SIGKILL was first sent after that; 0: it was not.
    killed_ms: AtomicU64,
    /// The last end of the lease at which the supervisor has frozen the step, or `MUST_DIE`.
    frozen_at_ms: AtomicU64,
    /// The daemon knows that the step's attempt is the current one, and lets it run until then.
    thaw_until_ms: AtomicU64,
}

/// The step was not frozen in time, and is killed.
const MUST_DIE: u64 = u64::MAX;

/// See the module.
pub(crate) struct LeasePage(*mut Words);

// SAFETY: the mapping belongs to the process, and has only atomics.
unsafe impl Send for LeasePage {}
// SAFETY: the same.
unsafe impl Sync for LeasePage {}

impl LeasePage {
    /// For the step with this marker. The node daemon finds the page while the file is open. If the host refuses the
    /// file, only children share the page.
    pub(crate) fn create(marker: &str, until_ms: u64) -> io::Result<(Self, Option<File>)> {
        let file = sealed_file(marker).ok();
        let page = Self::map(file.as_ref())?;
        page.extend(until_ms);
        Ok((page, file))
    }

    /// That of the guard with this pid. `None` if it has none yet, or is of a version without one.
    pub(crate) fn of_guard(pid: i32, marker: &str) -> Option<Self> {
        let link = format!("/memfd:{} (deleted)", name(marker));
        let mut descriptors = fs::read_dir(format!("/proc/{pid}/fd")).ok()?.flatten().map(|entry| entry.path());
        let path = descriptors.find(|path| fs::read_link(path).is_ok_and(|it| it == Path::new(&link)))?;
        let file = OpenOptions::new().read(true).write(true).open(path).ok()?;
        // The pid may belong to a user's process by now.
        let is_sealed = fcntl_get_seals(&file).ok()?.contains(SEALS);
        let about = is_sealed.then(|| file.metadata().ok())??;
        let is_own = about.uid() == rustix::process::geteuid().as_raw() && about.len() >= BYTES as u64;
        // The guard writes the first end after it has made the file.
        is_own.then(|| Self::map(Some(&file)).ok())?.filter(|page| page.until_ms() != 0)
    }

    /// Children of this process do not get the page. They run with a user's rights.
    pub(crate) fn keep_from_children(&self) -> io::Result<()> {
        // SAFETY: the range is this mapping, and those children end in exec or _exit without using it.
        let advised = unsafe { libc::madvise(self.0.cast(), BYTES, libc::MADV_DONTFORK) };
        if advised == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
    }

    pub(crate) fn until_ms(&self) -> u64 {
        self.words().until_ms.load(SeqCst)
    }

    /// Never shortens the lease, and never revives it.
    pub(crate) fn extend(&self, until_ms: u64) {
        if self.words().has_ended.load(SeqCst) == 0 {
            self.words().until_ms.fetch_max(until_ms, SeqCst);
        }
    }

    /// Whether the lease has ended. Once one process has seen that, it holds for all.
    pub(crate) fn has_ended(&self, now_ms: u64) -> bool {
        if now_ms >= self.until_ms() {
            self.words().has_ended.store(1, SeqCst);
        }
        self.words().has_ended.load(SeqCst) != 0
    }

    /// The supervisor has frozen the step. Returns false if the guard has given up waiting for that.
    pub(crate) fn on_frozen(&self) -> bool {
        self.words().frozen_at_ms.fetch_max(self.until_ms(), SeqCst) != MUST_DIE
    }

    /// Decides that the step is killed, unless it was frozen at this end of the lease. Returns whether it is killed.
    pub(crate) fn condemn(&self, until_ms: u64) -> bool {
        let unless_frozen = |frozen_at_ms| if frozen_at_ms < until_ms { Some(MUST_DIE) } else { None };
        let _ = self.words().frozen_at_ms.try_update(SeqCst, SeqCst, unless_frozen);
        self.is_condemned()
    }

    pub(crate) fn is_condemned(&self) -> bool {
        self.words().frozen_at_ms.load(SeqCst) == MUST_DIE
    }

    /// Whether the step was frozen at the present end of its lease.
    pub(crate) fn is_frozen(&self) -> bool {
        self.words().frozen_at_ms.load(SeqCst) == self.until_ms() && !self.is_condemned()
    }

    /// For the daemon. The supervisor does the thaw.
    pub(crate) fn allow_thaw(&self, until_ms: u64) {
        self.words().thaw_until_ms.fetch_max(until_ms, SeqCst);
    }

    /// For the supervisor of a frozen step: takes the lease that the daemon has allowed. Returns whether there is one.
    pub(crate) fn revive(&self, now_ms: u64) -> bool {
        let until_ms = self.words().thaw_until_ms.load(SeqCst);
        if until_ms <= now_ms.max(self.until_ms()) {
            return false;
        }
        self.words().until_ms.store(until_ms, SeqCst);
        self.words().has_ended.store(0, SeqCst);
        true
    }

    /// Only the first call counts.
    pub(crate) fn on_killed(&self, now_ms: u64) {
        let _ = self.words().killed_ms.compare_exchange(0, now_ms, SeqCst, SeqCst);
    }

    /// From the end of the lease to the first SIGKILL, or to now if there was none.
    pub(crate) fn kill_delay_ms(&self, now_ms: u64) -> u64 {
        let killed_ms = Some(self.words().killed_ms.load(SeqCst)).filter(|at| *at != 0);
        killed_ms.unwrap_or(now_ms).saturating_sub(self.until_ms())
    }

    fn map(file: Option<&File>) -> io::Result<Self> {
        let (kind, fd) = file.map_or((libc::MAP_ANONYMOUS, -1), |file| (0, file.as_raw_fd()));
        let access = libc::PROT_READ | libc::PROT_WRITE;
        // SAFETY: the kernel chooses the address, so no other mapping changes.
        let address = unsafe { libc::mmap(null_mut(), BYTES, access, libc::MAP_SHARED | kind, fd, 0) };
        if address == libc::MAP_FAILED { Err(io::Error::last_os_error()) } else { Ok(Self(address.cast())) }
    }

    fn words(&self) -> &Words {
        // SAFETY: the mapping is aligned, large enough, and lives as long as `self`. Any bytes are valid atomics.
        unsafe { &*self.0 }
    }
}

impl Drop for LeasePage {
    fn drop(&mut self) {
        // SAFETY: no reference into the mapping outlives `self`.
        unsafe { libc::munmap(self.0.cast(), BYTES) };
    }
}

fn name(marker: &str) -> String {
    format!("muster-lease {marker}")
}

fn sealed_file(marker: &str) -> io::Result<File> {
    let file = File::from(memfd_create(name(marker), MemfdFlags::CLOEXEC | MemfdFlags::ALLOW_SEALING)?);
    file.set_len(BYTES as u64)?;
    fcntl_add_seals(&file, SEALS)?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt;

    use super::*;

    #[test]
    fn a_renewal_reaches_the_guard_until_the_lease_has_ended() {
        let (guards, _file) = LeasePage::create("m/1.1.0", 100).unwrap();
        assert!(LeasePage::of_guard(std::process::id() as i32, "m/1.1.1").is_none());
        let daemons = LeasePage::of_guard(std::process::id() as i32, "m/1.1.0").unwrap();
        daemons.extend(200);
        daemons.extend(150);
        assert_eq!([199, 200].map(|now_ms| guards.has_ended(now_ms)), [false, true]);
        daemons.extend(300);
        assert!(daemons.has_ended(0));
        assert_eq!(guards.until_ms(), 200);
    }

    #[test]
    fn a_frozen_step_is_revived_only_by_a_thaw_that_is_still_valid() {
        let (page, _file) = LeasePage::create("m/3.1.0", 100).unwrap();
        assert!(page.has_ended(100) && page.on_frozen() && !page.condemn(100));
        page.extend(900);
        page.allow_thaw(300);
        assert!(!page.revive(300) && page.is_frozen());
        assert!(page.revive(299) && !page.has_ended(299) && !page.is_frozen());
        assert!(!page.condemn(100), "a guard that has read the earlier end");
        assert!(page.condemn(300) && !page.on_frozen(), "the guard was first at the next end");
    }

    #[test]
    fn name_and_words_do_not_change_between_versions() {
        let (page, file) = LeasePage::create("m/2.1.0", 100).unwrap();
        assert!(page.has_ended(100));
        page.on_killed(107);
        page.on_killed(500);
        let mut bytes = [0; 24];
        file.unwrap().read_exact_at(&mut bytes, 0).unwrap();
        assert_eq!(bytes, [100_u64, 1, 107].map(u64::to_ne_bytes).as_flattened());
        assert_eq!((&*name("m/2.1.0"), page.kill_delay_ms(900)), ("muster-lease m/2.1.0", 7));
    }
}
