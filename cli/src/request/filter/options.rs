//! The options of one component, as filters read and write them.

use std::collections::BTreeMap;

use muster_dialect::options::{Opt, Table, Takes};
use muster_fields::request::{OptionError, directory};
use muster_fields::script::ScriptValue;
use serde_json::Value as Json;

use super::spelling;
use crate::connect::{Here, Reporter, Variables};
use crate::request::draft::{Draft, Source};
use crate::request::report::report;

/// The command has acted on these before a filter runs.
const READ_ONLY: [&str; 4] = ["help", "het-group", "usage", "version"];
/// sbatch has read its script before `slurm_cli_pre_submit` runs.
const ONLY_DEFAULTS: [&str; 2] = ["ignore-pbs", "wrap"];

pub(super) struct Options {
    pub table: &'static Table,
    pub reporter: Reporter,
    pub draft: Draft,
    /// The source of the options that are set now.
    pub source: Source,
    pub argv: Vec<String>,
}

impl Options {
    pub(super) fn new(table: &'static Table, reporter: Reporter) -> Self {
        Self { table, reporter, draft: Draft::new(0), source: Source::Default, argv: Vec::new() }
    }

    pub(super) fn get(&self, name: &str) -> ScriptValue {
        match name {
            "type" => self.table.command.into(),
            "argv" => ScriptValue::list(1, self.full_argv().iter().map(|word| word.as_str().into())),
            "spank" => spank_table(),
            _ => spelling::of(&self.draft, self.table, name).as_deref().into(),
        }
    }

    /// An invalid value is reported, and changes nothing. One filter serves three commands, so it may set an option that
    /// this command lacks.
    pub(super) fn set(&mut self, name: &str, text: &str) {
        match self.table.find(name).map(|option| self.with(option, text)) {
            Some(Ok(changed)) => self.draft = changed,
            Some(Err(bad)) => _ = report(&bad, self.reporter),
            None => self.reporter.verbose(&format!("cli_filter: this command has no option --{name}")),
        }
    }

    /// The options that were given.
    pub(super) fn json(&self) -> String {
        let member = |name: &&str| Some((name.to_string(), spelling::of(&self.draft, self.table, name)?.into()));
        let spank = spank_options().into_iter().map(|(_, option, value)| (format!("spank:{option}"), value.into()));
        let argv = ("argv".to_owned(), self.full_argv().into());
        json_object(self.draft.values.keys().filter_map(member).chain(spank).chain([argv]))
    }

    /// Slurm's sbatch completes the path of its script, unless that starts with a dot.
    fn full_argv(&self) -> Vec<String> {
        let mut argv = self.argv.clone();
        if let Some(script) = argv.first_mut().filter(|it| self.table.command == "sbatch" && !it.starts_with('.')) {
            *script = directory(Some(script.as_str()), &Here::look(&[]).directory);
        }
        argv
    }

    fn with(&self, option: &Opt, text: &str) -> Result<Draft, OptionError> {
        if READ_ONLY.contains(&option.means) {
            return Err(OptionError::Refused(format!("cli_filter cannot set --{}", option.long)));
        }
        if self.source == Source::Filter && ONLY_DEFAULTS.contains(&option.means) {
            return Err(OptionError::Refused(format!("cli_filter can set --{} only as a default", option.long)));
        }
        if option.refusal().is_some() {
            return Err(OptionError::NotBuilt(option.long.to_owned()));
        }
        let value = match option.takes {
            Takes::No => None,
            Takes::Optional => Some(text).filter(|text| !["", "set", option.long].contains(text)),
            Takes::Required => Some(text),
        };
        let mut changed = self.draft.clone();
        changed.apply(option.means, value, self.source).map(|()| changed)
    }
}

/// As in Slurm, without Slurm's own variables.
pub(super) fn environment_json() -> String {
    let variables = Variables::of_this_process();
    let others = variables.iter().filter(|(name, _)| !name.starts_with("SLURM_") && !name.starts_with("_SLURM_SPANK_"));
    json_object(others.map(|(name, value)| (name.to_owned(), value.into())))
}

/// Keeps the order of the members, and writes `/` as Slurm does: scripts search this text with patterns.
fn json_object(members: impl Iterator<Item = (String, Json)>) -> String {
    let members: Vec<_> = members.map(|(name, value)| format!("{}:{value}", Json::from(name))).collect();
    format!("{{{}}}", members.join(",")).replace('/', "\\/")
}

fn spank_table() -> ScriptValue {
    let mut plugins = BTreeMap::<_, Vec<_>>::new();
    for (plugin, option, value) in spank_options() {
        plugins.entry(plugin).or_default().push((option.as_str().into(), value.as_str().into()));
    }
    ScriptValue::Table(plugins.into_iter().map(|(name, all)| (name.as_str().into(), ScriptValue::Table(all))).collect())
}

/// Plug-in, name and value of each SPANK option that was given.
fn spank_options() -> Vec<(String, String, String)> {
    let given = crate::request::plugins::given_options().into_iter();
    given.map(|it| (it.plugin, it.option, it.value.unwrap_or_else(|| "set".into()))).collect()
}
