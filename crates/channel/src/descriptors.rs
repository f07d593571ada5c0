//! Descriptors that a daemon inherited, such as the lock file of flock(1) or the log of a deployment script. Programs that the daemon
//! starts must not get them, because jobs of users are among those programs.
//!
//! May wait: it reads only a directory of the kernel.

use std::fs;
use std::io;
use std::os::fd::BorrowedFd;

use rustix::io::{FdFlags, fcntl_setfd};

/// The first descriptor after standard input, output and error, which children may have.
const STANDARD: i32 = 3;

/// Marks every open descriptor except standard input, output and error as close-on-exec. To be called first in `main`. Rust opens later
/// descriptors with this mark.
///
/// # Errors
/// `/proc` is not mounted.
pub fn close_on_exec() -> io::Result<()> {
    let open = fs::read_dir("/proc/self/fd")?.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    for number in open.filter(|number: &i32| *number >= STANDARD) {
        // SAFETY: the number was open a moment ago, and one that was closed since gives an error.
        let _closed = fcntl_setfd(unsafe { BorrowedFd::borrow_raw(number) }, FdFlags::CLOEXEC);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs::File;

    use rustix::io::fcntl_getfd;

    use super::*;

    #[test]
    fn an_inherited_descriptor_is_closed_on_exec() {
        let file = File::open("/dev/null").unwrap();
        fcntl_setfd(&file, FdFlags::empty()).unwrap();
        close_on_exec().unwrap();
        assert_eq!(fcntl_getfd(&file).unwrap(), FdFlags::CLOEXEC);
    }
}
