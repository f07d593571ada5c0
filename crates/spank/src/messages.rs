//! The functions with which plug-ins write a message.
//!
//! Safety, for all of them: the arguments are those of printf(3).

use std::ffi::{VaList, c_char, c_int};

use crate::abi::{Level, text};
use crate::stack::Stack;

/// A longer message is cut, bytes. It is formatted on the stack.
const MESSAGE_BYTES_MAX: usize = 8192;

unsafe extern "C" {
    fn vsnprintf(to: *mut c_char, size: usize, format: *const c_char, arguments: VaList<'_>) -> c_int;
    safe fn __errno_location() -> *mut c_int;
}

macro_rules! export {
    ($name:ident, $level:expr) => {
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name(format: *const c_char, arguments: ...) {
            unsafe { log($level, format, arguments) }
        }
    };
}

export!(slurm_spank_log, Level::User);
export!(slurm_error, Level::Error);
export!(slurm_info, Level::Info);
export!(slurm_verbose, Level::Verbose);
export!(slurm_debug, Level::Debug);
export!(slurm_debug2, Level::Debug);
export!(slurm_debug3, Level::Debug);

/// Keeps `errno`, which `%m` prints and which the plug-in may read afterwards.
unsafe fn log(level: Level, format: *const c_char, arguments: VaList<'_>) {
    let errno = unsafe { *__errno_location() };
    let mut buffer = [0; MESSAGE_BYTES_MAX];
    unsafe { vsnprintf(buffer.as_mut_ptr(), buffer.len(), format, arguments) };
    if let (Some(stack), Ok(message)) = (Stack::loaded(), unsafe { text(buffer.as_ptr()) }) {
        (stack.log)(level, message.trim_end_matches('\n'));
    }
    unsafe { *__errno_location() = errno };
}
