//! Puts the three descriptors of a task in place, in the task's process before exec. Files that the user named are opened here, with
//! the user's rights, so that a call that blocks delays only this task.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use muster_dialect::pattern::PATH_BYTES_MAX;
use muster_dialect::raw;
use nix::errno::Errno;
use nix::libc;
use rustix::fs::{Mode, OFlags};
use rustix::process::{Resource, getrlimit};
use rustix::stdio::{dup2_stderr, dup2_stdin, dup2_stdout, stdout};

use crate::stepd::stdio::files::{Descriptor, TaskStreams};

/// The kernel's default for the highest limit of descriptors: `fs.nr_open`.
const NR_OPEN: u64 = 1 << 20;

/// A file that could not be opened.
#[derive(Debug, thiserror::Error)]
#[error("Could not open {what} file {path}: {}", reason(.error))]
pub(crate) struct OpenError {
    what: &'static str,
    path: String,
    error: io::Error,
}

fn reason(error: &io::Error) -> String {
    let number = error.raw_os_error().map(Errno::from_raw);
    number.map_or_else(|| error.to_string(), |number| number.desc().to_owned())
}

/// Puts the descriptors that the supervisor made in their places. Its own 0, 1 and 2 are `/dev/null`, so none of the others has such a
/// number.
pub(crate) fn place_made(streams: &TaskStreams) -> rustix::io::Result<()> {
    if let Descriptor::Made(fd) = &streams.stdin {
        dup2_stdin(fd)?;
    }
    if let Descriptor::Made(fd) = &streams.stdout {
        dup2_stdout(fd)?;
    }
    match &streams.stderr {
        Descriptor::Made(fd) => dup2_stderr(fd),
        Descriptor::AsOutput => dup2_stderr(stdout()),
        Descriptor::Named { .. } => Ok(()),
    }
}

/// Closes every descriptor from 3 on except `kept`. Otherwise a user could open them by name: `/proc/self/fd/7`.
pub(crate) fn close_others<'a>(kept: impl IntoIterator<Item = BorrowedFd<'a>>) {
    let listed = OnceCell::new();
    let close = |first: u32, last: u32| {
        // SAFETY: from here to exec or _exit, this process uses only `kept` and descriptors that it opens itself.
        unsafe {
            // Kernels before 5.9 do not have this call, and some children never reach an exec.
            if libc::syscall(libc::SYS_close_range, first, last, 0) != 0 {
                for fd in listed.get_or_init(open_descriptors).range(first..=last) {
                    libc::close(*fd as i32);
                }
            }
        }
    };
    let mut first = 3;
    for kept in kept.into_iter().map(|kept| kept.as_raw_fd() as u32).collect::<BTreeSet<_>>() {
        if kept > first {
            close(first, kept - 1);
        }
        first = first.max(kept + 1);
    }
    close(first, u32::MAX);
}

/// The numbers that may be in use. If none is free for reading the list, all are.
pub(super) fn open_descriptors() -> BTreeSet<u32> {
    match fs::read_dir("/proc/self/fd") {
        Ok(entries) => entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok()).collect(),
        Err(_) => (0..getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX).min(NR_OPEN) as u32).collect(),
    }
}

/// Opens the files that the user named. Relative names start at `dir`. This process has the user's rights and umask already.
pub(crate) fn open_named(streams: &TaskStreams, dir: &str) -> Result<(), OpenError> {
    if let Descriptor::Named { name, .. } = &streams.stdin {
        open("stdin", dir, name, |path| Ok(dup2_stdin(File::open(path)?)?))?;
    }
    if let Descriptor::Named { name, truncate } = &streams.stdout {
        open("stdout", dir, name, |path| Ok(dup2_stdout(create(path, *truncate)?)?))?;
    }
    match &streams.stderr {
        Descriptor::Named { name, truncate } => {
            open("stderr", dir, name, |path| Ok(dup2_stderr(create(path, *truncate)?)?))
        }
        Descriptor::AsOutput => open("stderr", dir, "", |_| Ok(dup2_stderr(stdout())?)),
        Descriptor::Made(_) => Ok(()),
    }
}

fn open(
    what: &'static str,
    dir: &str,
    name: &str,
    opened: impl FnOnce(&Path) -> io::Result<()>,
) -> Result<(), OpenError> {
    let path = Path::new(&raw::name(dir)).join(raw::name(name));
    opened(&path).map_err(|error| {
        let path = path.to_string_lossy().chars().take(PATH_BYTES_MAX).collect();
        OpenError { what, path, error }
    })
}

fn create(path: &Path, truncate: bool) -> io::Result<File> {
    // Always O_APPEND, because tasks, standard error and notices may share the file and must not overwrite each other.
    let file = muster_channel::open_with_directories(path, OpenOptions::new().append(true).create(true).mode(0o666))?;
    if truncate && file.metadata()?.is_file() {
        file.set_len(0)?;
    }
    Ok(file)
}

/// A handle of standard error that can neither read nor write. The supervisor keeps it.
pub(crate) fn error_handle() -> Option<OwnedFd> {
    rustix::fs::open("/proc/self/fd/2", OFlags::PATH | OFlags::CLOEXEC, Mode::empty()).ok()
}

/// Opens the file of a handle for writing, even if it was renamed. Never waits for the reader of a FIFO.
pub(crate) fn reopen(handle: &OwnedFd) -> io::Result<File> {
    let name = format!("/proc/self/fd/{}", handle.as_fd().as_raw_fd());
    let file = OpenOptions::new().append(true).custom_flags(libc::O_NONBLOCK | libc::O_NOCTTY).open(name)?;
    rustix::io::ioctl_fionbio(&file, false)?;
    Ok(file)
}
