//! The kernel mounts a mount namespace only within one that has a lower id. In Linux 6.18, each processor takes these ids from a
//! range of its own. So a new namespace can seem older than that of a daemon in a container.

use std::fs::File;
use std::os::fd::AsRawFd;

use anyhow::{Result, bail};
use nix::libc;
use nix::sched::{CloneFlags, unshare};

use super::mounts::OWN_NAMESPACE;

/// The length of a processor's range. Its next range is above all others.
const IDS_OF_A_PROCESSOR: usize = 4_096;
/// Tries to make a namespace with a high enough id. The second one fails only if the thread has changed its processor.
const TRIES_MAX: usize = 64;

/// Moves this thread into a new mount namespace, which can be mounted within its present one.
pub(super) fn unshare_mounts() -> Result<()> {
    let outer = own_id();
    for _ in 0..TRIES_MAX {
        unshare(CloneFlags::CLONE_NEWNS)?;
        if outer.is_none() || own_id() > outer {
            return Ok(());
        }
        // All kinds of namespaces share the ids, and this kind costs the least.
        (0..IDS_OF_A_PROCESSOR).try_for_each(|_| unshare(CloneFlags::CLONE_NEWUTS))?;
    }
    bail!("the kernel gives no id above that of the daemon's namespace")
}

/// `None` in kernels that do not tell it. They count in order.
fn own_id() -> Option<u64> {
    let (file, mut id) = (File::open(OWN_NAMESPACE).ok()?, 0_u64);
    // SAFETY: the file is open, and this request writes one u64.
    (unsafe { libc::ioctl(file.as_raw_fd(), libc::NS_GET_MNTNS_ID, &raw mut id) } == 0).then_some(id)
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::path::Path;

    use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
    use nix::unistd::Pid;

    use super::super::mounts::{in_own_thread, is_gone, keep, mount};
    use super::*;

    fn run_on(processor: usize) {
        let mut only = CpuSet::new();
        only.set(processor).unwrap();
        sched_setaffinity(Pid::from_raw(0), &only).unwrap();
    }

    #[test]
    fn a_namespace_is_kept_whichever_processor_made_that_of_the_daemon() {
        if in_own_thread(|| Ok(unshare(CloneFlags::CLONE_NEWNS)?)).is_err() {
            return writeln!(std::io::stderr(), "\nnot tried: namespace_ids: only root may make a namespace").unwrap();
        }
        let allowed = sched_getaffinity(Pid::from_raw(0)).unwrap();
        let processors: Vec<_> = (0..CpuSet::count()).filter(|it| allowed.is_set(*it).unwrap()).collect();
        let (first, last) = (processors[0], processors[processors.len() - 1]);
        for (of_daemon, of_job) in [(first, last), (last, first)] {
            let directory = tempfile::tempdir().unwrap();
            let handle = directory.path().join("handle");
            let is_kept = in_own_thread(|| {
                run_on(of_daemon);
                unshare(CloneFlags::CLONE_NEWNS)?;
                mount("", Path::new("/"), libc::MS_REC | libc::MS_PRIVATE)?;
                run_on(of_job);
                keep(&in_own_thread(|| unshare_mounts().and_then(|()| Ok(File::open(OWN_NAMESPACE)?)))?, &handle)?;
                Ok(!is_gone(&handle))
            });
            assert!(is_kept.unwrap());
        }
    }
}
