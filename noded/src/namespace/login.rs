//! Gives a login the directories of its job.
//!
//! A program of pam_exec cannot move `sshd` into another namespace. But it shares the one that pam_namespace has made for
//! the login, and can mount the job's directories there.
//!
//! May wait: it runs in a process of its own.

use std::ffi::CString;
use std::fs;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::path::Path;

use anyhow::{Context, Result};
use nix::errno::Errno;
use nix::libc::{self, AT_FDCWD};

use super::directory::DIRS;
use super::mounts::{self, OWN_NAMESPACE};

/// `session`: the parent of this process. Returns false if it has no namespace of its own; then nothing has changed.
/// `guard`: the process above the job's extern step.
pub(crate) fn share_with_login(handle: &str, guard: i32, session: u32) -> Result<bool> {
    if !has_own_namespace(session)? {
        return Ok(false);
    }
    let text = fs::read_to_string(Path::new(handle).with_file_name(DIRS))?;
    let dirs = text.lines().map(CString::new).collect::<Result<Vec<_>, _>>()?;
    let copies: Vec<OwnedFd> = mounts::in_own_thread(|| {
        // Only the namespace of the node daemon has the handle: the kernel does not copy such mounts.
        mounts::enter(&format!("/proc/{guard}/ns/mnt"))?;
        mounts::enter(handle)?;
        dirs.iter().map(copy_mount).collect()
    })?;
    mounts::mount("", Path::new("/"), libc::MS_REC | libc::MS_SLAVE)?;
    copies.iter().zip(&dirs).try_for_each(|(copy, dir)| attach(copy, dir))?;
    Ok(true)
}

/// Otherwise the mounts would be those of the host, or of all logins.
fn has_own_namespace(session: u32) -> Result<bool> {
    let status = fs::read_to_string(format!("/proc/{session}/status"))?;
    let parent = status.lines().find_map(|line| line.strip_prefix("PPid:")).context("the login has no parent")?;
    let (own, of) = (fs::read_link(OWN_NAMESPACE)?, |pid: &str| fs::read_link(format!("/proc/{pid}/ns/mnt")));
    Ok(own != of(parent.trim())? && own != of("1")?)
}

fn copy_mount(dir: &CString) -> Result<OwnedFd> {
    let flags = libc::OPEN_TREE_CLONE | libc::OPEN_TREE_CLOEXEC | libc::AT_RECURSIVE.cast_unsigned();
    // SAFETY: the path outlives the call.
    let opened = Errno::result(unsafe { libc::syscall(libc::SYS_open_tree, AT_FDCWD, dir.as_ptr(), flags) });
    // SAFETY: the descriptor is new, so nothing else owns it.
    Ok(unsafe { OwnedFd::from_raw_fd(opened.context("open_tree")? as i32) })
}

fn attach(copy: &OwnedFd, dir: &CString) -> Result<()> {
    let flags = libc::MOVE_MOUNT_F_EMPTY_PATH | libc::MOVE_MOUNT_T_SYMLINKS;
    // SAFETY: the descriptor and the paths outlive the call.
    let result =
        unsafe { libc::syscall(libc::SYS_move_mount, copy.as_raw_fd(), c"".as_ptr(), AT_FDCWD, dir.as_ptr(), flags) };
    Errno::result(result).map(drop).context("move_mount")
}
