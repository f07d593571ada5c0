//! `UsePAM`: one session of the service `slurm` around the tasks of a step on this node.
//!
//! As in Slurm, the supervisor opens it, so tasks inherit what modules give a process, such as a login id or a keyring.
//! A module that hangs therefore blocks the supervisor, as a SPANK plug-in does. The guard still keeps the lease, and
//! the node daemon kills the supervisor when the job is ended. Names and numbers are those of Linux-PAM's
//! `security/_pam_types.h`.

use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::mem::ManuallyDrop;
use std::ptr;

use libloading::Library;
use muster_dialect::raw;
use nix::sys::stat::{Mode, umask};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tracing::warn;

use crate::step_protocol::messages::Launch;

const LIBRARY: &str = "libpam.so.0";
const SERVICE: &CStr = c"slurm";

const PAM_SUCCESS: c_int = 0;
const PAM_CONV_ERR: c_int = 19;
const PAM_RHOST: c_int = 4;
const PAM_RUSER: c_int = 8;
const PAM_ESTABLISH_CRED: c_int = 0x2;
const PAM_DELETE_CRED: c_int = 0x4;
const PAM_SILENT: c_int = 0x8000;

/// All limits that `pam_limits` can set.
const RESOURCES: [Resource; 16] = {
    use Resource::*;
    [Cpu, Fsize, Data, Stack, Core, Rss, Nproc, Nofile, Memlock, As, Locks, Sigpending, Msgqueue, Nice, Rtprio, Rttime]
};

type Handle = *mut c_void;
type Start = unsafe extern "C" fn(*const c_char, *const c_char, *const Conversation, *mut Handle) -> c_int;
type SetItem = unsafe extern "C" fn(Handle, c_int, *const c_char) -> c_int;
type Describe = unsafe extern "C" fn(Handle, c_int) -> *const c_char;
/// `pam_setcred`, `pam_open_session`, `pam_close_session` and `pam_end`.
type Call = unsafe extern "C" fn(Handle, c_int) -> c_int;

/// `struct pam_conv`.
#[repr(C)]
struct Conversation {
    answer: extern "C" fn(c_int, *const c_void, *mut c_void, *mut c_void) -> c_int,
    data: *mut c_void,
}

/// Dropping it closes the session.
pub(crate) struct Session {
    /// It is never unloaded, because modules may have left handlers behind.
    library: ManuallyDrop<Library>,
    handle: Handle,
    has_credentials: bool,
    is_open: bool,
    /// The limits that the modules have changed.
    limits: Vec<(Resource, Rlimit)>,
}

impl Session {
    /// Returns `None` if the site does not use PAM.
    pub(super) fn of(launch: &Launch) -> Result<Option<Self>, String> {
        let uses_pam = launch.confinement.as_ref().is_some_and(|it| it.uses_pam);
        let (true, Some(job)) = (uses_pam, launch.job()) else { return Ok(None) };
        let user = c_string(&job.identity.user_name)?;
        let mut session = Self::start(&user)?;
        session.set_item(PAM_RUSER, &user)?;
        session.set_item(PAM_RHOST, &c_string(&job.alloc_host)?)?;
        // The user's limits and umask are not for the supervisor, which needs descriptors for all tasks.
        let own_limits = RESOURCES.map(getrlimit);
        let own_umask = umask(Mode::from_bits_truncate(0o022));
        let opened = session.open();
        let new_limits = RESOURCES.map(getrlimit);
        umask(own_umask);
        set_limits(RESOURCES.into_iter().zip(own_limits));
        for (at, resource) in RESOURCES.into_iter().enumerate() {
            if new_limits[at] != own_limits[at] {
                session.limits.push((resource, new_limits[at]));
            }
        }
        opened.map(|()| Some(session))
    }

    /// Gives this process the limits of the session. To be called before it becomes the user.
    pub(crate) fn limit_task(&self) {
        set_limits(self.limits.iter().copied());
    }

    fn start(user: &CStr) -> Result<Self, String> {
        // SAFETY: the initialisers of libpam have no preconditions.
        let library = unsafe { Library::new(LIBRARY) }.map_err(|e| format!("cannot load {LIBRARY}: {e}"))?;
        let library = ManuallyDrop::new(library);
        let mut session =
            Self { library, handle: ptr::null_mut(), has_credentials: false, is_open: false, limits: Vec::new() };
        let conversation = Conversation { answer: refuse_questions, data: ptr::null_mut() };
        let mut handle = ptr::null_mut();
        // SAFETY: the type is that of pam_start(3), which copies what its arguments point to.
        let status = unsafe {
            session.function::<Start>("pam_start")?(SERVICE.as_ptr(), user.as_ptr(), &conversation, &mut handle)
        };
        session.check("pam_start", status)?;
        session.handle = handle;
        Ok(session)
    }

    fn set_item(&self, item: c_int, value: &CStr) -> Result<(), String> {
        // SAFETY: the type is that of pam_set_item(3), the handle is live, and the item is a text, which is copied.
        let status = unsafe { self.function::<SetItem>("pam_set_item")?(self.handle, item, value.as_ptr()) };
        self.check("pam_set_item", status)
    }

    fn open(&mut self) -> Result<(), String> {
        self.call("pam_setcred", PAM_ESTABLISH_CRED)?;
        self.has_credentials = true;
        self.call("pam_open_session", 0)?;
        self.is_open = true;
        Ok(())
    }

    fn call(&self, name: &str, flags: c_int) -> Result<(), String> {
        // SAFETY: the callers name only functions of this type, and the handle is live.
        let status = unsafe { self.function::<Call>(name)?(self.handle, flags | PAM_SILENT) };
        self.check(name, status)
    }

    fn check(&self, name: &str, status: c_int) -> Result<(), String> {
        if status == PAM_SUCCESS {
            return Ok(());
        }
        // SAFETY: the type is that of pam_strerror(3), which ignores the handle and returns a static text for any
        // number.
        let text = unsafe { CStr::from_ptr(self.function::<Describe>("pam_strerror")?(self.handle, status)) };
        Err(format!("{name}: {}", text.to_string_lossy()))
    }

    /// # Safety
    /// `F` must be the type of the function.
    unsafe fn function<F: Copy>(&self, name: &str) -> Result<F, String> {
        // SAFETY: the caller vouches for the type, and the library stays loaded.
        let found = unsafe { self.library.get::<F>(name.as_bytes()) };
        found.map(|function| *function).map_err(|e| format!("{name}: {e}"))
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        if self.is_open
            && let Err(why) = self.call("pam_close_session", 0)
        {
            warn!("{why}");
        }
        if self.has_credentials
            && let Err(why) = self.call("pam_setcred", PAM_DELETE_CRED)
        {
            warn!("{why}");
        }
        // SAFETY: the type is that of pam_end(3), which refuses a null handle. Nothing uses the handle afterwards.
        unsafe {
            if let Ok(end) = self.function::<Call>("pam_end") {
                end(self.handle, PAM_SUCCESS);
            }
        }
    }
}

/// Nobody is there to answer a module.
extern "C" fn refuse_questions(_: c_int, _: *const c_void, _: *mut c_void, _: *mut c_void) -> c_int {
    PAM_CONV_ERR
}

fn set_limits(limits: impl Iterator<Item = (Resource, Rlimit)>) {
    for (resource, limit) in limits {
        // Without CAP_SYS_RESOURCE, a hard limit that was lowered stays so.
        let _ = setrlimit(resource, limit);
    }
}

fn c_string(text: &str) -> Result<CString, String> {
    CString::new(raw::bytes(text)).map_err(|e| e.to_string())
}
