//! Reading files of which the absence is an answer. A read that fails for another reason is no answer.
//!
//! May wait: it reads only files of the kernel and of the spool.

use std::fs;
use std::io;
use std::path::Path;

use nix::libc;

/// A file of the kernel as text. Names in it may have any bytes; those that are not UTF-8 become U+FFFD.
pub(crate) fn text(path: impl AsRef<Path>) -> io::Result<String> {
    Ok(String::from_utf8_lossy(&fs::read(path)?).into_owned())
}

/// `None` if the file, or the process that it describes, does not exist.
pub(crate) fn unless_gone<T>(read: io::Result<T>) -> io::Result<Option<T>> {
    match read {
        Err(e) if matches!(e.raw_os_error(), Some(libc::ENOENT | libc::ESRCH)) => Ok(None),
        read => read.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_two_errors_mean_gone() {
        let is_gone = |number| unless_gone::<()>(Err(io::Error::from_raw_os_error(number))).is_ok();
        assert_eq!([libc::ENOENT, libc::ESRCH].map(is_gone), [true; 2]);
        assert_eq!([libc::EMFILE, libc::ENOMEM, libc::EIO, libc::EACCES].map(is_gone), [false; 4]);
    }
}
