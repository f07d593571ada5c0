//! How an entry is handed to glibc: a struct, whose texts lie in a buffer of the caller.

use std::ffi::{c_char, c_int};
use std::sync::atomic::{AtomicUsize, Ordering};

const ENOENT: c_int = 2;
const ERANGE: c_int = 34;

/// `enum nss_status`.
#[repr(C)]
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Status {
    TryAgain = -2,
    NotFound = 0,
    Success = 1,
}

/// The part of the caller's buffer that is still free.
pub(crate) struct Buffer {
    next: *mut c_char,
    bytes_left: usize,
}

impl Buffer {
    /// Stores a text for C. `None` if there is no room.
    pub(crate) fn text(&mut self, text: &str) -> Option<*mut c_char> {
        let start = self.take(text.len() + 1)?;
        // SAFETY: `take` has reserved these bytes.
        unsafe {
            start.copy_from_nonoverlapping(text.as_ptr().cast(), text.len());
            start.add(text.len()).write(0);
        }
        Some(start)
    }

    /// Stores a list of one text, which ends with a null pointer. `None` if there is no room.
    pub(crate) fn list_of(&mut self, text: &str) -> Option<*mut *mut c_char> {
        let list = [self.text(text)?, std::ptr::null_mut()];
        self.take(self.next.align_offset(align_of_val(&list)))?;
        let start = self.take(size_of_val(&list))?.cast::<[*mut c_char; 2]>();
        // SAFETY: `take` has reserved these bytes, after those that align them.
        unsafe { start.write(list) };
        Some(start.cast())
    }

    fn take(&mut self, bytes: usize) -> Option<*mut c_char> {
        self.bytes_left = self.bytes_left.checked_sub(bytes)?;
        let start = self.next;
        self.next = start.wrapping_add(bytes);
        Some(start)
    }
}

/// A line of passwd(5) or group(5).
pub(crate) trait Entry {
    /// Its struct in C.
    type Record;
    /// `None` if the buffer is too small.
    fn store(&self, buffer: &mut Buffer) -> Option<Self::Record>;
}

/// Writes the entry, or the reason why it cannot. After `ERANGE`, glibc asks again with a larger buffer.
///
/// # Safety
/// `record` and `errno` can be written, and so can `length` bytes at `buffer`.
pub(crate) unsafe fn answer<E: Entry>(
    entry: Option<E>,
    record: *mut E::Record,
    buffer: *mut c_char,
    length: usize,
    errno: *mut c_int,
) -> Status {
    let mut buffer = Buffer { next: buffer, bytes_left: length };
    let (status, error) = match entry.map(|entry| entry.store(&mut buffer)) {
        None => (Status::NotFound, ENOENT),
        Some(None) => (Status::TryAgain, ERANGE),
        Some(Some(stored)) => {
            // SAFETY: the caller has promised it.
            unsafe { record.write(stored) };
            return Status::Success;
        }
    };
    // SAFETY: the caller has promised it.
    unsafe { errno.write(error) };
    status
}

/// The position of getpwent(3) or getgrent(3). glibc lets one thread at a time use it.
pub(crate) struct Cursor(AtomicUsize);

impl Cursor {
    pub(crate) const fn new() -> Self {
        Self(AtomicUsize::new(0))
    }

    pub(crate) fn rewind(&self) -> Status {
        self.0.store(0, Ordering::Relaxed);
        Status::Success
    }

    /// Moves on only if the entry was delivered.
    pub(crate) fn next<E>(&self, entries: Vec<E>, deliver: impl FnOnce(Option<E>) -> Status) -> Status {
        let status = deliver(entries.into_iter().nth(self.0.load(Ordering::Relaxed)));
        if status == Status::Success {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
        status
    }
}
