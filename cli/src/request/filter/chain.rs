//! Calls the plug-ins of this process, in the order of `CliFilterPlugins`.

use std::cell::RefCell;
use std::rc::Rc;

use muster_dialect::options::Table;
use muster_fields::request::OptionError;
use muster_fields::script::NO_VAL;

use super::lua::LuaFilter;
use super::options::Options;
use super::{syslog, user_defaults};
use crate::connect::{Reporter, Site};
use crate::request::draft::{Draft, Source};

thread_local! {
    /// A command reads its options and submits on its main thread.
    static CHAIN: RefCell<Option<Chain>> = const { RefCell::new(None) };
}

struct Chain {
    plugins: Vec<Plugin>,
    options: Rc<RefCell<Options>>,
    /// The final options of each component so far, as JSON.
    components: Vec<String>,
}

enum Plugin {
    Lua(LuaFilter),
    Syslog,
    UserDefaults(Vec<(String, String)>),
}

/// Prints errors. `Err`: the exit code.
pub(crate) fn load(site: &Site, table: &'static Table, reporter: Reporter) -> Result<(), u8> {
    let names = site.config.plugins("CliFilterPlugins");
    if names.iter().all(|name| name == "none") {
        return Ok(());
    }
    let options = Rc::new(RefCell::new(Options::new(table, reporter)));
    let plugin = |name: &String| match name.as_str() {
        "lua" => Some(LuaFilter::load(site, &options).map(Plugin::Lua)),
        "syslog" => Some(Ok(Plugin::Syslog)),
        "user_defaults" => Some(Ok(Plugin::UserDefaults(user_defaults::read(&site.config.cluster_name, reporter)))),
        _ => None,
    };
    let plugins = names.iter().filter_map(plugin).collect::<Result<_, String>>().map_err(|why| {
        reporter.error(&format!("cli_filter/lua: {why}"));
        reporter.fatal("failed to initialize cli_filter plugin");
        1
    })?;
    CHAIN.set(Some(Chain { plugins, options, components: Vec::new() }));
    Ok(())
}

/// Slurm's sbatch asks for the defaults once more before it reads its script. Returns the default of `--wrap`.
pub(crate) fn early_pass() -> Result<Option<String>, OptionError> {
    CHAIN.with_borrow(|chain| {
        let Some(chain) = chain else { return Ok(None) };
        let mut draft = Draft::new(0);
        chain.run(&mut draft, Source::Default, &[], |plugin| match plugin {
            Plugin::Lua(script) => script.early_pass(),
            Plugin::Syslog | Plugin::UserDefaults(_) => true,
        })?;
        Ok(draft.client.wrap)
    })
}

/// Call it before any option is applied to `draft`.
pub(crate) fn setup_defaults(draft: &mut Draft) -> Result<(), OptionError> {
    CHAIN.with_borrow(|chain| {
        let Some(chain) = chain else { return Ok(()) };
        chain.run(draft, Source::Default, &[], |plugin| match plugin {
            Plugin::Lua(script) => script.setup_defaults(),
            Plugin::UserDefaults(defaults) => {
                defaults.iter().for_each(|(name, value)| chain.options.borrow_mut().set(name, value));
                true
            }
            Plugin::Syslog => true,
        })
    })
}

/// Call it once for each component, in their order. `argv`: the script or command, with its arguments.
pub(crate) fn pre_submit(draft: &mut Draft, argv: &[String]) -> Result<(), OptionError> {
    CHAIN.with_borrow_mut(|chain| {
        let Some(chain) = chain else { return Ok(()) };
        chain.run(draft, Source::Filter, argv, |plugin| match plugin {
            Plugin::Lua(script) => script.pre_submit(chain.components.len() as u32),
            Plugin::Syslog | Plugin::UserDefaults(_) => true,
        })?;
        chain.components.push(chain.options.borrow().json());
        Ok(())
    })
}

/// As in Slurm, all components get the ids of the first. A second call does nothing.
pub(crate) fn post_submit(job_id: u32, step_id: Option<u32>) {
    let step_id = step_id.unwrap_or(NO_VAL as u32);
    CHAIN.with_borrow_mut(|chain| {
        let Some(chain) = chain else { return };
        for (offset, json) in (0..).zip(chain.components.drain(..)) {
            chain.plugins.iter().for_each(|plugin| match plugin {
                Plugin::Lua(script) => script.post_submit(offset, job_id, step_id),
                Plugin::Syslog => syslog::write(job_id, step_id, &json),
                Plugin::UserDefaults(_) => {}
            });
        }
    });
}

impl Chain {
    fn run(
        &self,
        draft: &mut Draft,
        source: Source,
        argv: &[String],
        accepts: impl Fn(&Plugin) -> bool,
    ) -> Result<(), OptionError> {
        self.options.replace_with(|old| Options { draft: draft.clone(), source, argv: argv.to_vec(), ..*old });
        if !self.plugins.iter().all(accepts) {
            return Err(OptionError::Refused("cli_filter plugin terminated with error".into()));
        }
        draft.clone_from(&self.options.borrow().draft);
        Ok(())
    }
}
