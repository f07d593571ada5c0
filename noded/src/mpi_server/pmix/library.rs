//! libpmix, loaded at run time, so that only sites that use it need it.

use std::ffi::{CStr, CString, c_char};
use std::io;
use std::mem::ManuallyDrop;
use std::ptr::null_mut;

use libloading::os::unix::{self, RTLD_GLOBAL, RTLD_NOW, Symbol};
use nix::unistd::{getgid, getuid};

use super::abi::{
    Context, EventHandler, FetchCallback, Info, Infos, Module, OPERATION_SUCCEEDED, OpCallback, Proc, SUCCESS, Status,
};
use crate::mpi_server::report::{Variables, variable};

pub(super) const NAME: &str = "libpmix.so.2";
/// Older libraries have the same file name, but other numbers and signatures.
const MAJOR_MIN: u32 = 4;

/// It is never unloaded, because it has threads. Its functions block if they get no callback.
pub(in crate::mpi_server) struct Library(ManuallyDrop<unix::Library>);

impl Library {
    pub(super) fn load() -> io::Result<Self> {
        // SAFETY: the initialisers of libpmix have no preconditions. Its plug-ins need its symbols to be global.
        let loaded = unsafe { unix::Library::open(Some(NAME), RTLD_NOW | RTLD_GLOBAL) };
        let missing = |e: libloading::Error| {
            let why = std::error::Error::source(&e).map_or_else(|| e.to_string(), ToString::to_string);
            io::Error::other(format!("cannot load {NAME}: {why}"))
        };
        let library = Self(ManuallyDrop::new(loaded.map_err(missing)?));
        check_version(&library.version()?).map(|()| library)
    }

    fn version(&self) -> io::Result<String> {
        type Version = unsafe extern "C" fn() -> *const c_char;
        let mut text = String::new();
        // SAFETY: the type is that of pmix.h. The result is a static C string.
        unsafe {
            self.call::<Version>("PMIx_Get_version", |version| {
                text = CStr::from_ptr(version()).to_string_lossy().into_owned();
                SUCCESS
            })
        }
        .map(|()| text)
    }

    pub(super) fn init(&self, module: &'static Module, infos: &Infos) -> io::Result<()> {
        type Init = unsafe extern "C" fn(*const Module, *const Info, usize) -> Status;
        // SAFETY: here and below, the type is that of pmix_server.h, and the pointers are valid during the call.
        unsafe { self.call::<Init>("PMIx_server_init", |init| init(module, infos.array.as_ptr(), infos.array.len())) }
    }

    pub(super) fn watch(&self, event: Status, handler: EventHandler) -> io::Result<()> {
        type Watch =
            unsafe extern "C" fn(*const Status, usize, Context, usize, EventHandler, Context, Context) -> Status;
        let none = null_mut();
        // SAFETY: see `init`. A positive result is the number of the handler.
        unsafe {
            self.call::<Watch>("PMIx_Register_event_handler", |watch| {
                watch(&event, 1, none, 0, handler, none, none).min(SUCCESS)
            })
        }
    }

    /// Turns a list into the form of a map. `function` is `PMIx_generate_regex` for nodes, `PMIx_generate_ppn` for ranks.
    pub(super) fn map(&self, function: &str, list: &str) -> io::Result<String> {
        type Generate = unsafe extern "C" fn(*const c_char, *mut *mut c_char) -> Status;
        let (list, mut map) = (CString::new(list)?, null_mut());
        // SAFETY: see `init`. After a success, `map` is a C string.
        unsafe {
            self.call::<Generate>(function, |generate| generate(list.as_ptr(), &mut map))?;
            Ok(CStr::from_ptr(map).to_string_lossy().into_owned())
        }
    }

    pub(super) fn register_job(&self, job: &Proc, local_tasks: usize, infos: &Infos) -> io::Result<()> {
        type Register = unsafe extern "C" fn(*const c_char, i32, *const Info, usize, OpCallback, Context) -> Status;
        let (name, infos) = (job.namespace.as_ptr(), &infos.array);
        // SAFETY: see `init`.
        unsafe {
            self.call::<Register>("PMIx_server_register_nspace", |register| {
                register(name, local_tasks as i32, infos.as_ptr(), infos.len(), None, null_mut())
            })
        }
    }

    /// Allows a task of our user to connect. Returns the variables by which it finds the server.
    pub(super) fn register_task(&self, task: &Proc) -> io::Result<Variables> {
        type Register = unsafe extern "C" fn(*const Proc, u32, u32, Context, OpCallback, Context) -> Status;
        type Setup = unsafe extern "C" fn(*const Proc, *mut *mut *mut c_char) -> Status;
        let (uid, gid, none, mut list) = (getuid().as_raw(), getgid().as_raw(), null_mut(), null_mut());
        // SAFETY: see `init`. After a success, `list` is an array of C strings that ends with a null pointer.
        unsafe {
            self.call::<Register>("PMIx_server_register_client", |register| {
                register(task, uid, gid, none, None, none)
            })?;
            self.call::<Setup>("PMIx_server_setup_fork", |setup| setup(task, &mut list))?;
            let texts = (0..).map(|at| *list.add(at)).take_while(|text| !text.is_null());
            Ok(texts.filter_map(|text| variable(&CStr::from_ptr(text).to_string_lossy())).collect())
        }
    }

    /// Calls `callback` with the data of a task of this node, as soon as the task has published it.
    ///
    /// # Safety
    /// `context` is what `callback` expects.
    pub(super) unsafe fn fetch(&self, task: &Proc, callback: FetchCallback, context: Context) -> io::Result<()> {
        type Fetch = unsafe extern "C" fn(*const Proc, FetchCallback, Context) -> Status;
        // SAFETY: see `init`.
        unsafe { self.call::<Fetch>("PMIx_server_dmodex_request", |fetch| fetch(task, callback, context)) }
    }

    /// Also removes the files that tasks have registered for that, such as shared memory.
    pub(super) fn finalize(&self) -> io::Result<()> {
        // SAFETY: see `init`.
        unsafe { self.call::<unsafe extern "C" fn() -> Status>("PMIx_server_finalize", |finalize| finalize()) }
    }

    /// # Safety
    /// `F` is the type of the function.
    unsafe fn call<F>(&self, name: &str, call: impl FnOnce(Symbol<F>) -> Status) -> io::Result<()> {
        // SAFETY: the caller knows the type.
        let function = unsafe { self.0.get::<F>(name.as_bytes()) };
        match call(function.map_err(|_| io::Error::other(format!("{NAME} has no {name}")))?) {
            SUCCESS | OPERATION_SUCCEEDED => Ok(()),
            status => Err(io::Error::other(format!("{name} failed with status {status}"))),
        }
    }
}

/// `text`: `OpenPMIx 4.2.2 (PMIx Standard: 4.1, …)`, or `3.2.3`.
fn check_version(text: &str) -> io::Result<()> {
    let major = text.split(|letter: char| !letter.is_ascii_digit()).find_map(|digits| digits.parse::<u32>().ok());
    match major {
        Some(major) if major < MAJOR_MIN => {
            Err(io::Error::other(format!("{NAME} is PMIx {text}, and Muster needs PMIx {MAJOR_MIN} or newer")))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn libraries_before_version_4_are_refused_by_name() {
        let why = check_version("3.2.3").unwrap_err().to_string();
        assert_eq!(why, "libpmix.so.2 is PMIx 3.2.3, and Muster needs PMIx 4 or newer");
        assert!(check_version("OpenPMIx 4.2.2 (PMIx Standard: 4.1, Stable ABI: 0.0)").is_ok());
    }
}
