//! Makes, keeps and enters a mount namespace.

use std::ffi::CString;
use std::fs::{DirBuilder, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{DirBuilderExt, chown};
use std::path::Path;

use anyhow::{Context, Result};
use muster_dialect::conf::JobContainer;
use nix::NixPath;
use nix::errno::Errno;
use nix::libc::{self, MS_BIND, MS_NODEV, MS_NOSUID, MS_PRIVATE, MS_REC, MS_SLAVE};
use nix::sched::{CloneFlags, setns, unshare};
use nix::sys::statfs::{NSFS_MAGIC, statfs};

pub(super) const OWN_NAMESPACE: &str = "/proc/thread-self/ns/mnt";
/// It is a new tmpfs, and not a directory below `BasePath`.
const SHARED_MEMORY: &str = "/dev/shm";

/// Moves this process into a job's namespace, and into its `/`. It must be root, and have one thread.
/// Does nothing if `handle` is empty.
pub(crate) fn enter(handle: &str) -> io::Result<()> {
    if handle.is_empty() {
        return Ok(());
    }
    let entered = File::open(handle).and_then(|file| Ok(setns(file, CloneFlags::CLONE_NEWNS)?));
    entered.map_err(|e| io::Error::other(format!("cannot enter the namespace of the job: {e}")))
}

/// Runs `work` in a job's namespace, and returns to the `/` of the present one. Only runs it if `handle` is empty.
pub(crate) fn visit<T>(handle: &str, work: impl FnOnce() -> T) -> io::Result<T> {
    if handle.is_empty() {
        return Ok(work());
    }
    let outer = File::open(OWN_NAMESPACE)?;
    // A thread cannot change its namespace while it shares its root with others, and `work` may start one too.
    unshare(CloneFlags::CLONE_FS)?;
    enter(handle)?;
    let result = work();
    unshare(CloneFlags::CLONE_FS)?;
    setns(outer, CloneFlags::CLONE_NEWNS)?;
    Ok(result)
}

/// A new namespace, in which `Dirs` are empty directories of `uid` within `directory`.
pub(super) fn create(directory: &Path, conf: &JobContainer, uid: u32) -> Result<File> {
    in_own_thread(|| {
        super::order::unshare_mounts().context("unshare")?;
        mount("", Path::new("/"), MS_REC | if conf.shared { MS_SLAVE } else { MS_PRIVATE }).context("/")?;
        // One of the mounts may hide `BasePath`.
        nix::unistd::chdir(directory)?;
        conf.dirs.iter().try_for_each(|dir| replace(dir, uid).with_context(|| dir.clone()))?;
        Ok(File::open(OWN_NAMESPACE)?)
    })
}

/// Lets `namespace` live without a process.
pub(super) fn keep(namespace: &File, handle: &Path) -> io::Result<()> {
    let mount_point = File::create(handle)?;
    let bind = |file: &File| mount(&format!("/proc/self/fd/{}", file.as_raw_fd()), handle, MS_BIND);
    // The kernel refuses to mount a namespace where the mount would propagate.
    bind(&mount_point)?;
    mount("", handle, MS_PRIVATE)?;
    bind(namespace)
}

/// Undoes [`keep`], or the part of it that was done.
pub(super) fn release(handle: &Path) {
    // SAFETY: the path is a C string that outlives the call.
    let unmount = || {
        handle.with_nix_path(|path| unsafe { libc::umount2(path.as_ptr(), libc::MNT_DETACH | libc::UMOUNT_NOFOLLOW) })
    };
    while unmount() == Ok(0) {}
}

/// False if that is not known.
pub(super) fn is_gone(handle: &Path) -> bool {
    statfs(handle).map_or_else(|errno| errno == Errno::ENOENT, |about| about.filesystem_type() != NSFS_MAGIC)
}

/// `work` may change its namespace and working directory. No other thread is affected.
pub(super) fn in_own_thread<T: Send>(work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
    let detached = || unshare(CloneFlags::CLONE_FS).context("unshare").and_then(|()| work());
    std::thread::scope(|scope| {
        std::thread::Builder::new().spawn_scoped(scope, detached)?.join().expect("it does not panic")
    })
}

/// For a new file system, `source` is its type too.
pub(super) fn mount(source: &str, target: &Path, flags: libc::c_ulong) -> io::Result<()> {
    let source = CString::new(source)?;
    // SAFETY: the C strings outlive the call, and the data may be null.
    let result = target.with_nix_path(|target| unsafe {
        libc::mount(source.as_ptr(), target.as_ptr(), source.as_ptr(), flags, std::ptr::null())
    });
    Ok(Errno::result(result?).map(drop)?)
}

fn replace(dir: &str, uid: u32) -> io::Result<()> {
    if dir == SHARED_MEMORY {
        return mount("tmpfs", Path::new(dir), MS_NOSUID | MS_NODEV);
    }
    let name = dir.replace('_', "__").replace('/', "_");
    DirBuilder::new().mode(0o700).create(&name)?;
    chown(&name, Some(uid), None)?;
    mount(&name, Path::new(dir), MS_BIND)
}
