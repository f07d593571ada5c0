//! Loads the plug-ins of this process, and calls them.

use std::error::Error;
use std::ffi::{c_char, c_int, c_void};
use std::path::Path;
use std::sync::OnceLock;

use libloading::os::unix::{Library, RTLD_LAZY, RTLD_NOW};
use muster_dialect::errno::ESPANK_JOB_FAILURE;

use crate::abi::{Callback, Context, Level, RawOption, c_list, text};
use crate::host::host;
use crate::libslurm;
use crate::options::PluginOption;
use crate::plugstack::{Entry, Plugstack};

type Function = unsafe extern "C" fn(*const c_void, c_int, *mut *mut c_char) -> c_int;

static STACK: OnceLock<Stack> = OnceLock::new();

#[derive(Debug, thiserror::Error)]
pub enum Failure {
    #[error("spank: cannot read {path}: {why}")]
    Unreadable { path: String, why: String },
    #[error("spank: {path}: {why}\nspank: {place}: Failed to load plugin {path}. Aborting.")]
    Load { place: String, path: String, why: String },
    /// `blames_job`: by its `slurm_spank_init_failure_mode`.
    #[error("spank: required plugin {file}: {}() failed with rc={code}", callback.name())]
    Callback { file: String, callback: Callback, code: c_int, blames_job: bool },
    #[error("Invalid --{name} argument: {value}")]
    Option { name: String, value: String },
}

/// The loaded plug-ins, in the order of their lines.
pub struct Stack {
    pub(crate) context: Context,
    pub(crate) log: fn(Level, &str),
    plugins: Vec<Plugin>,
}

/// Its address is the handle that its callbacks get.
pub(crate) struct Plugin {
    pub(crate) name: String,
    entry: Entry,
    library: Library,
}

impl Stack {
    /// To be called once. `None`: there are no plug-ins.
    pub fn load(from: &Plugstack, context: Context, log: fn(Level, &str)) -> Result<Option<&'static Self>, Failure> {
        let mut plugins = Vec::new();
        for entry in from.entries(&mut |line| log(Level::Error, &line))? {
            match from.find(&entry).ok_or_else(|| "Plugin file not found".to_owned()).and_then(|path| open(&path)) {
                Ok((name, library)) => plugins.push(Plugin { name, entry, library }),
                Err(why) if entry.is_required => {
                    return Err(Failure::Load { place: entry.place, path: entry.path, why });
                }
                Err(why) => log(Level::Verbose, &format!("spank: optional plugin {} is left out: {why}", entry.path)),
            }
        }
        if plugins.is_empty() {
            return Ok(None);
        }
        let stack = STACK.get_or_init(|| Self { context, log, plugins });
        // spank(8): sbatch and salloc have only the options that init registers.
        if context != Context::Allocator {
            stack.plugins.iter().flat_map(Plugin::option_table).for_each(|option| _ = stack.register(option));
        }
        Ok(Some(stack))
    }

    /// `None`: this process has no plug-ins.
    pub fn loaded() -> Option<&'static Self> {
        STACK.get()
    }

    /// Calls each plug-in, until a required one fails.
    pub fn call(&self, callback: Callback) -> Result<(), Failure> {
        host().callback = Some(callback);
        for plugin in &self.plugins {
            let code = plugin.call(callback);
            if code != 0 && plugin.entry.is_required {
                let file = plugin.entry.path.rsplit('/').next().unwrap_or_default().to_owned();
                return Err(Failure::Callback { file, callback, code, blames_job: plugin.blames_job() });
            }
        }
        Ok(())
    }

    /// The same for a callback whose failure changes nothing.
    pub fn notify(&self, callback: Callback) {
        if let Err(failure) = self.call(callback) {
            (self.log)(Level::Error, &failure.to_string());
        }
    }

    pub(crate) fn plugin(&self, handle: *const c_void) -> Option<&Plugin> {
        self.plugins.iter().find(|plugin| std::ptr::addr_eq(*plugin, handle))
    }
}

impl Plugin {
    fn call(&self, callback: Callback) -> c_int {
        let (name, arguments) = ([Callback::PREFIX, callback.name()].concat(), &self.entry.arguments);
        // SAFETY: spank(8) gives all callbacks this type.
        unsafe {
            let Ok(function) = self.library.get::<Function>(name.as_bytes()) else { return 0 };
            function(std::ptr::from_ref(self).cast(), arguments.len() as c_int, c_list(arguments))
        }
    }

    fn blames_job(&self) -> bool {
        // SAFETY: it is an int.
        unsafe {
            address::<u32>(&self.library, "slurm_spank_init_failure_mode").as_ref() == Some(&ESPANK_JOB_FAILURE.code)
        }
    }

    fn option_table(&self) -> impl Iterator<Item = PluginOption> {
        let first = address::<RawOption>(&self.library, "spank_options");
        // SAFETY: the table ends with an entry without a name, which `read` refuses.
        (0..).map_while(move |at| unsafe { PluginOption::read(&self.name, first.wrapping_add(at).as_ref()?).ok() })
    }
}

/// Returns its name too. Its version does not matter, because the numbers of the interface do not change.
fn open(path: &Path) -> Result<(String, Library), String> {
    let needs = |symbol: &str| format!("it needs {symbol} of libslurm");
    if let Some(symbol) = libslurm::linked_symbol(path) {
        return Err(needs(&symbol));
    }
    let bound = |when| {
        // SAFETY: the administrator has configured this code to run here.
        unsafe { Library::open(Some(path), when) }.map_err(|e| e.source().unwrap_or(&e).to_string())
    };
    let library = bound(RTLD_NOW).or_else(|why| match why.split_once("undefined symbol: ") {
        Some((_, symbol)) if symbol.starts_with("slurm") => Err(needs(symbol)),
        // As in Slurm, it works until it calls what is missing.
        Some(_) => bound(RTLD_LAZY),
        None => Err(why),
    })?;
    // SAFETY: both are C strings.
    match ["plugin_name", "plugin_type"].map(|name| unsafe { text(address(&library, name)) }) {
        [Ok(name), Ok(kind)] if kind == "spank" => Ok((name, library)),
        _ => Err("it is not a SPANK plugin".to_owned()),
    }
}

/// Null if there is no such symbol.
fn address<T>(library: &Library, name: &str) -> *const T {
    // SAFETY: the address is not read here.
    unsafe { library.get::<*const T>(name.as_bytes()) }.map_or(std::ptr::null(), |symbol| *symbol)
}
