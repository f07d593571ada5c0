//! SPANK plug-ins in `sbatch`, `salloc`, `srun` and `scrontab`: their options and callbacks. Errors are exit codes.

use std::sync::atomic::{AtomicI8, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

use muster_dialect::conf::extensions::{PLUGSTACK, of_path};
use muster_dialect::options::{Found, Opt, Parsed, Table};
use muster_proto::wire::StepMade;
use muster_spank::{Callback, Context, Failure, GivenOption, Job, Level, PluginOption, Plugstack, Stack, Step, host};
use nix::unistd::{getgid, getuid};

use super::draft::Draft;
use crate::connect::{Reporter, Site, Variables};

/// Before the variable of an option of sbatch or salloc.
const OF_JOB: &str = "SLURM_SPANK_";
/// The text of such a variable if the option has no value.
const NO_VALUE: &str = "(null)";

// Plug-ins log without a handle.
static COMMAND: OnceLock<&str> = OnceLock::new();
static VERBOSITY: AtomicI8 = AtomicI8::new(0);
/// The options of plug-ins, except those whose name the command has itself.
static ADDED: OnceLock<Vec<(Opt, &PluginOption)>> = OnceLock::new();
/// What local_user_init has set: `NAME=value`.
static LATE_VARIABLES: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Loads the plug-ins and calls their init. Returns `table` with their options.
pub(crate) fn load(table: &Table, site: Option<&Site>) -> Result<Table, u8> {
    let Some(site) = site else { return Ok(*table) };
    COMMAND.get_or_init(|| table.command);
    let context = if table.command == "srun" { Context::Local } else { Context::Allocator };
    let mut plugstack = Plugstack::of(&site.config, Site::path().as_ref());
    if let Some((path, text)) = site.files.iter().find(|(path, _)| of_path(path, &site.files[0].0) == Some(&PLUGSTACK))
    {
        (plugstack.path, plugstack.fetched) = (path.clone(), Some(text.clone()));
    }
    if let Some(stack) = Stack::load(&plugstack, context, log).map_err(report)? {
        stack.call(Callback::Init).map_err(report)?;
        let new = stack.options().into_iter().filter(|it| table.find(&it.name).is_none());
        ADDED.get_or_init(|| {
            new.map(|it| (Opt::long(&it.name, it.takes).about(&it.value_name, &it.usage), it)).collect()
        });
    }
    Ok(extended(table))
}

pub(crate) fn extended(table: &Table) -> Table {
    match added() {
        [] => *table,
        _ => Table { options: table.options.iter().chain(options()).copied().collect::<Vec<_>>().leak(), ..*table },
    }
}

pub(super) fn options() -> impl Iterator<Item = &'static Opt> {
    added().iter().map(|(opt, _)| opt)
}

/// Adds the options of the job or step around this command, unless it has its own.
pub(crate) fn inherit(components: &mut [Parsed]) {
    for (opt, option) in added() {
        let names = [option.variable(), format!("{OF_JOB}{}", option.variable())];
        let Some(value) = names.iter().find_map(std::env::var_os).map(muster_dialect::raw::text_of) else { continue };
        for parsed in components.iter_mut().filter(|parsed| !parsed.has(opt.long)) {
            parsed.options.insert(0, Found { opt, value: Some(value.clone()).filter(|value| value != NO_VALUE) });
        }
    }
}

/// Calls the callbacks of the options, then init_post_opt. An option counts only in the first source that has it, because
/// plug-ins refuse a second value. The nodes check those of further components.
pub(crate) fn give_options<'a>(sources: impl IntoIterator<Item = &'a Parsed>, reporter: Reporter) -> Result<(), u8> {
    let Some(stack) = Stack::loaded() else { return Ok(()) };
    VERBOSITY.store(reporter.verbosity, Ordering::Relaxed);
    for source in sources {
        let earlier = given_options();
        for found in source.options.iter().filter(|found| earlier.iter().all(|it| it.option != found.means())) {
            let Some(option) = find(found.means()) else { continue };
            stack.give(option, found.value.as_deref().unwrap_or_default()).map_err(report)?;
        }
    }
    stack.call(Callback::InitPostOpt).map_err(report)
}

/// Calls the callbacks of the options of one job of a crontab. As in Slurm, no init_post_opt follows.
pub(crate) fn give_cron_options(parsed: &Parsed) -> Result<(), u8> {
    let Some(stack) = Stack::loaded() else { return Ok(()) };
    // These variables belong to the job before.
    host().job_control.clear();
    for found in &parsed.options {
        let Some(option) = find(found.means()) else { continue };
        stack.give(option, found.value.as_deref().unwrap_or_default()).map_err(report)?;
    }
    Ok(())
}

/// Complete after [`give_options`].
pub(crate) fn given_options() -> Vec<GivenOption> {
    Stack::loaded().map(Stack::given_options).unwrap_or_default()
}

pub(crate) fn are_loaded() -> bool {
    Stack::loaded().is_some()
}

/// Calls local_user_init. The step exists, and its tasks wait for srun.
pub(crate) fn before_tasks(step: &StepMade, command: &[String]) -> Result<(), u8> {
    let Some(stack) = Stack::loaded() else { return Ok(()) };
    let before = Variables::of_this_process();
    let (node_count, task_count) = (step.places.len() as u32, step.places.iter().map(|place| place.tasks).sum());
    host().job = Some(Job { uid: getuid().as_raw(), gid: getgid().as_raw(), id: step.job_id, restarts: None });
    host().step = Some(Step { id: step.step_id, node_count, task_count, argv: command.to_vec() });
    host().environment = before.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let called = stack.call(Callback::LocalUserInit);
    host().job = None;
    host().step = None;
    called.map_err(report)?;
    let after = Variables::of_this_process();
    let changed = after.iter().filter(|(name, value)| before.get(name) != Some(value));
    let mut late = LATE_VARIABLES.lock().unwrap_or_else(PoisonError::into_inner);
    late.extend(changed.map(|(name, value)| format!("{name}={value}")));
    Ok(())
}

/// For the nodes: the environment of the step was sent before [`before_tasks`].
pub(crate) fn late_variables() -> Vec<String> {
    LATE_VARIABLES.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

/// Calls exit, if init has succeeded.
pub(crate) fn finish() {
    if let Some(stack) = ADDED.get().and(Stack::loaded()) {
        stack.notify(Callback::Exit);
    }
}

impl Draft {
    /// Returns whether the option belongs to a plug-in.
    pub(super) fn apply_plugin_option(&mut self, name: &str, value: Option<&str>) -> bool {
        let Some(option) = find(name) else { return false };
        self.set_plugin_variable(&option.variable(), value.unwrap_or_default());
        true
    }

    pub(super) fn add_job_control(&mut self) {
        host().job_control.iter().for_each(|(name, value)| self.set_plugin_variable(name, value));
    }

    /// As in Slurm, a task sees only options that have a value.
    pub(super) fn name_plugin_options(&self, out: &mut Variables) {
        let given = self.job.exec.task_options.iter().flat_map(|options| &options.spank_variables);
        for (name, value) in given.filter_map(|variable| variable.split_once('=')) {
            match self.client.is_srun {
                true if value.is_empty() => {}
                true => out.set(name, value),
                false => out.set(&format!("{OF_JOB}{name}"), if value.is_empty() { NO_VALUE } else { value }),
            }
        }
    }

    fn set_plugin_variable(&mut self, name: &str, value: &str) {
        let variables = &mut self.job.exec.task_options.get_or_insert_default().spank_variables;
        variables.retain(|variable| variable.split('=').next() != Some(name));
        variables.push(format!("{name}={value}"));
    }
}

fn added() -> &'static [(Opt, &'static PluginOption)] {
    ADDED.get().map_or(&[], Vec::as_slice)
}

fn find(name: &str) -> Option<&'static PluginOption> {
    added().iter().find(|(opt, _)| opt.long == name).map(|(_, option)| *option)
}

fn report(failure: Failure) -> u8 {
    log(Level::Error, &failure.to_string());
    let is_srun = COMMAND.get() == Some(&"srun");
    let summary = match failure {
        Failure::Option { .. } => return 255,
        Failure::Callback { callback: Callback::InitPostOpt, .. } if is_srun => {
            "Plugin stack post-option processing failed."
        }
        Failure::Callback { callback: Callback::InitPostOpt, .. } => "Plugin stack post-option processing failed",
        Failure::Callback { callback: Callback::LocalUserInit, .. } => "Failure in local plugin stack",
        Failure::Callback { .. } | Failure::Load { .. } | Failure::Unreadable { .. } => {
            if is_srun {
                "Plug-in initialization failed"
            } else {
                "Failed to initialize plugin stack"
            }
        }
    };
    log(Level::Error, summary);
    1
}

fn log(level: Level, text: &str) {
    let program = COMMAND.get().copied().unwrap_or_default();
    let reporter = Reporter { program, verbosity: VERBOSITY.load(Ordering::Relaxed), is_verbatim: true };
    match level {
        Level::User => reporter.bare(text),
        Level::Error => reporter.error(text),
        Level::Info => reporter.info(text),
        Level::Verbose => reporter.verbose(text),
        Level::Debug => reporter.debug(text),
    }
}
