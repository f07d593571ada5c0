//! `cli_filter/lua`: runs cli_filter.lua in this process.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use muster_dialect::conf::Source as _;
use muster_dialect::conf::extensions::CLI_FILTER;
use muster_fields::script::ScriptValue;
use muster_lua::{CLI_FILTER_FUNCTIONS, Host, Level, Question, Script, Source};

use super::options::{Options, environment_json};
use crate::connect::{Disk, Reporter, Site};

const SETUP_DEFAULTS: &str = CLI_FILTER_FUNCTIONS[0];
const PRE_SUBMIT: &str = CLI_FILTER_FUNCTIONS[1];
const POST_SUBMIT: &str = CLI_FILTER_FUNCTIONS[2];

/// Its functions return whether the command may go on.
pub(super) struct LuaFilter {
    script: Script,
    host: Rc<CommandHost>,
}

struct CommandHost {
    options: Rc<RefCell<Options>>,
    reporter: Reporter,
    drops_writes: Cell<bool>,
}

impl LuaFilter {
    pub(super) fn load(site: &Site, options: &Rc<RefCell<Options>>) -> Result<Self, String> {
        let (path, text) = match site.config.cli_filter_path() {
            Some(path) => (path.clone(), Disk.read(&path).map_err(|why| format!("cannot read {path}: {why}"))?),
            None => Site::required_file(CLI_FILTER.name)?,
        };
        let functions = CLI_FILTER_FUNCTIONS.map(String::from).into();
        let version = site.config.word(&muster_dialect::conf::parameters::LUA_VERSION).unwrap_or_default().to_owned();
        let source = Source { path, text, version, cluster: site.config.cluster_name.clone(), functions };
        let reporter = options.borrow().reporter;
        let host = Rc::new(CommandHost { options: options.clone(), reporter, drops_writes: Cell::new(false) });
        Ok(Self { script: Script::load_cli_filter(&source, host.clone())?, host })
    }

    /// As `setup_defaults`, but sets no option except `wrap`.
    pub(super) fn early_pass(&self) -> bool {
        self.host.drops_writes.set(true);
        let goes_on = self.setup_defaults();
        self.host.drops_writes.set(false);
        goes_on
    }

    pub(super) fn setup_defaults(&self) -> bool {
        self.call(SETUP_DEFAULTS, vec![remote_options()])
    }

    pub(super) fn pre_submit(&self, offset: u32) -> bool {
        self.call(PRE_SUBMIT, vec![remote_options(), offset.into()])
    }

    pub(super) fn post_submit(&self, offset: u32, job_id: u32, step_id: u32) {
        self.call(POST_SUBMIT, vec![offset.into(), job_id.into(), step_id.into()]);
    }

    /// As in Slurm, an error in the script does not stop the command.
    fn call(&self, function: &str, arguments: Vec<ScriptValue>) -> bool {
        let results = self.script.call(function, arguments);
        // SAFETY: a null pointer means all streams. Lua writes through them, and the command ends with `_exit`.
        unsafe { nix::libc::fflush(std::ptr::null_mut()) };
        let results = results.inspect_err(|why| self.host.reporter.error(&format!("cli_filter/lua: {why}")));
        results.ok().and_then(|all| all.first()?.number()).is_none_or(|code| code == 0.0)
    }
}

impl Host for CommandHost {
    fn log(&self, level: Level, text: String) {
        let text = format!("lua: {text}");
        let reporter = self.reporter.verbatim();
        match level {
            Level::Error => reporter.error(&text),
            Level::User | Level::Info => reporter.info(&text),
            Level::Verbose => reporter.verbose(&text),
            Level::Debug => reporter.debug(&text),
        }
    }

    fn ask(&self, Question { object, key, written }: Question) -> Result<ScriptValue, String> {
        let mut options = self.options.borrow_mut();
        Ok(match (object.as_str(), written) {
            ("options", None) => options.get(&key),
            ("options", Some(value)) => {
                let text = value.as_text().ok_or_else(|| format!("the option {key} takes a text or a number"))?;
                if !self.drops_writes.get() || key == "wrap" {
                    options.set(&key, &text);
                }
                ScriptValue::Nil
            }
            ("json", _) if key == "options" => options.json().as_str().into(),
            ("json", _) => environment_json().as_str().into(),
            ("slurm", _) => ScriptValue::Nil,
            _ => return Err("this function is not available in cli_filter.lua".to_owned()),
        })
    }
}

fn remote_options() -> ScriptValue {
    ScriptValue::Remote { name: "options".to_owned(), known: Vec::new() }
}
