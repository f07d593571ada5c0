//! Texts and results on their way to and from C.

use std::ffi::{CStr, c_char, c_int};

use crate::error::{Code, Error, Outcome};

pub(super) type Text = *const c_char;
pub(super) type Buffer = *mut u8;

/// Runs `work`. Returns the number of its error, and writes the diagnosis.
pub(super) unsafe fn answer(diagnosis: Buffer, room: usize, work: impl FnOnce() -> Outcome) -> c_int {
    let Err(error) = work() else { return 0 };
    // SAFETY: each buffer is null, or has the size that the caller names.
    let _ = unsafe { write(diagnosis, room, &error.diagnosis) };
    error.code as c_int
}

pub(super) fn set<T>(to: Option<&mut T>, value: T) -> Outcome {
    to.map(|to| *to = value).ok_or_else(null)
}

pub(super) unsafe fn read(text: Text) -> Outcome<String> {
    if text.is_null() {
        return Err(null());
    }
    // SAFETY: it is not null, and the caller has passed a text that ends with NUL.
    let text = unsafe { CStr::from_ptr(text) }.to_str();
    text.map(str::to_owned).map_err(|_| Code::InvalidArgument.because("a text is not UTF-8"))
}

/// A list that ends with null.
pub(super) unsafe fn read_all(list: *const Text) -> Outcome<Vec<String>> {
    if list.is_null() {
        return Err(null());
    }
    (0..)
        // SAFETY: the list ends with null, and nothing after that is read.
        .map(|at| unsafe { *list.add(at) })
        .take_while(|text| !text.is_null())
        // SAFETY: the caller has passed texts that end with NUL, or null.
        .map(|text| unsafe { read(text) })
        .collect()
}

/// A text that does not fit is cut, as the binding says.
pub(super) unsafe fn write(to: Buffer, room: usize, text: &str) -> Outcome {
    if to.is_null() || room == 0 {
        return Err(null());
    }
    let length = text.floor_char_boundary(room - 1);
    // SAFETY: the caller has passed `room` writable bytes at `to`, and `length` is below that.
    unsafe {
        to.copy_from(text.as_ptr(), length);
        to.add(length).write(0);
    }
    Ok(())
}

pub(super) fn null() -> Error {
    Code::InvalidArgument.because("a pointer is null")
}
