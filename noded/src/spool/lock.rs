//! A lock on a file that no child process keeps.

use std::fs::File;
use std::time::Duration;

/// Tries to take the lock of the spool: for three seconds.
const TRIES_MAX: u32 = 60;
const PAUSE: Duration = Duration::from_millis(50);

/// An exclusive lock, which ends with this value.
pub(super) struct Lock(File);

impl Lock {
    /// `None`: the file is locked, or cannot be locked.
    pub(super) fn take(file: File) -> Option<Self> {
        file.try_lock().ok()?;
        Some(Self(file))
    }

    /// Like [`Self::take`], but waits a moment. A child of a killed daemon holds its lock until that child reaches exec.
    pub(super) fn take_when_free(file: &File) -> Option<Self> {
        for _ in 0..TRIES_MAX {
            if let Some(lock) = Self::take(file.try_clone().ok()?) {
                return Some(lock);
            }
            std::thread::sleep(PAUSE);
        }
        None
    }
}

impl Drop for Lock {
    /// Closing is not enough: between fork and exec, a child of another thread has a copy of the descriptor.
    fn drop(&mut self) {
        let _ = self.0.unlock();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_of_the_descriptor_does_not_keep_the_lock() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let take = || Lock::take(file.reopen().unwrap());
        let lock = take().unwrap();
        let _of_a_child = lock.0.try_clone().unwrap();
        assert!(take().is_none());
        drop(lock);
        assert!(take().is_some());
    }
}
