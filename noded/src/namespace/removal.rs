//! Removes a user's files as root. It follows no link and enters no mount, and a tree may have any depth.
//!
//! `std::fs::remove_dir_all` enters mounts, and needs a descriptor and a stack frame for each level.

use std::ffi::CStr;
use std::os::fd::{AsFd, BorrowedFd};
use std::path::Path;

use rustix::fs::{AtFlags, Dir, Mode, OFlags, open, openat, renameat, unlinkat};
use rustix::io::{Errno, Result};

/// Levels of a job's `/tmp` that are open at a time. A deeper directory is moved to the top, and removed from there.
const OPEN_LEVELS_MAX: u32 = 32;
const DIRECTORY: OFlags = OFlags::DIRECTORY.union(OFlags::NOFOLLOW).union(OFlags::CLOEXEC);

/// Removes all that it can in the directory `path`, except its entry `kept`.
pub(super) fn empty(path: &Path, kept: &str) -> Result<()> {
    let top = open(path, DIRECTORY, Mode::empty())?;
    loop {
        let mut pass = Pass { top: top.as_fd(), kept, has_moved: false };
        let result = pass.empty(Dir::read_from(&top)?, 0);
        if !pass.has_moved {
            return result;
        }
    }
}

struct Pass<'a> {
    top: BorrowedFd<'a>,
    kept: &'a str,
    has_moved: bool,
}

impl Pass<'_> {
    fn empty(&mut self, mut directory: Dir, depth: u32) -> Result<()> {
        let mut result = Ok(());
        while let Some(entry) = directory.read().transpose()? {
            let name = entry.file_name();
            let is_kept = depth == 0 && name.to_bytes() == self.kept.as_bytes();
            if !is_kept && ![c".", c".."].contains(&name) {
                result = result.and(self.remove(directory.fd()?, name, depth));
            }
        }
        result
    }

    fn remove(&mut self, parent: BorrowedFd<'_>, name: &CStr, depth: u32) -> Result<()> {
        let remove_directory = || unlinkat(parent, name, AtFlags::REMOVEDIR);
        // A mount point gives EBUSY, whatever it contains.
        match unlinkat(parent, name, AtFlags::empty())
            .or_else(|e| if e == Errno::ISDIR { remove_directory() } else { Err(e) })
        {
            Err(Errno::NOTEMPTY) if depth < OPEN_LEVELS_MAX => {
                self.empty(Dir::new(openat(parent, name, DIRECTORY, Mode::empty())?)?, depth + 1)?;
                remove_directory()
            }
            Err(Errno::NOTEMPTY) => {
                renameat(parent, name, self.top, format!("{:x}", rand::random::<u64>())).map(|()| self.has_moved = true)
            }
            Err(Errno::NOENT) => Ok(()),
            result => result,
        }
    }
}
