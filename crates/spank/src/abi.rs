//! The numbers, names and layouts inside a compiled plug-in, and the conversion of its texts.

use std::ffi::{CStr, c_char, c_int};

use muster_dialect::errno::{ESPANK_BAD_ARG, SlurmError};
use muster_dialect::raw;

/// The kind of process that has loaded the plug-ins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Context {
    /// srun.
    Local = 1,
    /// The supervisor of a step, and its tasks.
    Remote = 2,
    /// sbatch and salloc.
    Allocator = 3,
    Slurmd = 4,
    /// Before the prolog or the epilog.
    JobScript = 5,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Callback {
    Init,
    InitPostOpt,
    LocalUserInit,
    UserInit,
    TaskInitPrivileged,
    TaskInit,
    TaskPostFork,
    TaskExit,
    Exit,
    JobProlog,
    JobEpilog,
    SlurmdExit,
}

impl Callback {
    pub(crate) const PREFIX: &str = "slurm_spank_";
    /// In the order of the variants.
    pub(crate) const NAMES: [&str; 12] = [
        "init",
        "init_post_opt",
        "local_user_init",
        "user_init",
        "task_init_privileged",
        "task_init",
        "task_post_fork",
        "task_exit",
        "exit",
        "job_prolog",
        "job_epilog",
        "slurmd_exit",
    ];

    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }
}

/// Of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// `slurm_spank_log`: for the user, without a prefix.
    User,
    Error,
    Info,
    Verbose,
    Debug,
}

pub(crate) type OptionCallback = unsafe extern "C" fn(c_int, *const c_char, c_int) -> c_int;

/// `struct spank_option`.
#[repr(C)]
pub(crate) struct RawOption {
    pub(crate) name: *const c_char,
    pub(crate) arginfo: *const c_char,
    pub(crate) usage: *const c_char,
    pub(crate) has_arg: c_int,
    pub(crate) val: c_int,
    pub(crate) callback: Option<OptionCallback>,
}

/// # Safety
/// `pointer` is null or a C string.
pub(crate) unsafe fn text(pointer: *const c_char) -> Result<String, SlurmError> {
    if pointer.is_null() {
        return Err(ESPANK_BAD_ARG);
    }
    // SAFETY: see above.
    Ok(raw::text(unsafe { CStr::from_ptr(pointer) }.to_bytes()).into_owned())
}

/// A C string that is never freed, because plug-ins keep such pointers.
pub(crate) fn c_text(text: &str) -> *mut c_char {
    [&raw::bytes(text)[..], &[0]].concat().leak().as_mut_ptr().cast()
}

/// The same for a list that ends with a null pointer.
pub(crate) fn c_list(texts: &[String]) -> *mut *mut c_char {
    let pointers: Vec<_> = texts.iter().map(|text| c_text(text)).chain([std::ptr::null_mut()]).collect();
    pointers.leak().as_mut_ptr()
}
