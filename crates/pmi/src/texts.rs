//! The arguments and results of the C functions. Both interfaces number their errors alike.

use std::ffi::{CStr, c_char, c_int};

pub(crate) const FAIL: c_int = -1;
pub(crate) const NOT_INITIALIZED: c_int = 1;
pub(crate) const INVALID_ARG: c_int = 3;
pub(crate) const INVALID_KEY_LENGTH: c_int = 5;
pub(crate) const INVALID_VAL_LENGTH: c_int = 7;
pub(crate) const INVALID_LENGTH: c_int = 8;

pub(crate) type Outcome<T = ()> = Result<T, c_int>;
pub(crate) type Text = *const c_char;
/// Where a function writes a number.
pub(crate) type Number<'a> = Option<&'a mut c_int>;

pub(crate) fn status(outcome: Outcome) -> c_int {
    outcome.err().unwrap_or(0)
}

pub(crate) fn set(to: Number<'_>, value: c_int) -> Outcome {
    to.map(|to| *to = value).ok_or(INVALID_ARG)
}

pub(crate) unsafe fn read<'a>(text: Text) -> Outcome<&'a str> {
    if text.is_null() {
        return Err(INVALID_ARG);
    }
    // SAFETY: it is not null, and the caller has passed a text that ends with NUL.
    unsafe { CStr::from_ptr(text) }.to_str().map_err(|_| INVALID_ARG)
}

/// Fails if the text and its NUL byte do not fit.
pub(crate) unsafe fn write(to: *mut u8, room: c_int, text: &str) -> Outcome {
    // SAFETY: each buffer is null, or has the size that the caller names.
    unsafe { write_all(to, room, &[text.as_bytes(), &[0]].concat()) }
}

pub(crate) unsafe fn write_all<T: Copy>(to: *mut T, room: c_int, items: &[T]) -> Outcome {
    if to.is_null() {
        return Err(INVALID_ARG);
    }
    if usize::try_from(room).unwrap_or(0) < items.len() {
        return Err(INVALID_LENGTH);
    }
    // SAFETY: the caller has passed `room` writable items at `to`, and no more are written.
    unsafe { to.copy_from(items.as_ptr(), items.len()) };
    Ok(())
}

/// Defines functions that only fail. C lets a caller pass arguments that a function does not take.
macro_rules! unsupported {
    ($($name:ident)*) => {$(
        #[unsafe(no_mangle)]
        extern "C" fn $name() -> std::ffi::c_int {
            $crate::texts::FAIL
        }
    )*};
}
pub(crate) use unsupported;
