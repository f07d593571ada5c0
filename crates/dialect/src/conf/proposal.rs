//! The checks of files that are to become a new version. They need no cluster.
//!
//! They are stricter than [`parse`](super::parse), which must accept every version that any release has stored.
//! `muster config check`, `apply`, `adopt`, `init` and the leader all use them.

use super::extensions::{
    BUFFER_CONF, CLUSTERS, ExtensionFile, FEATURE_HELPERS, JOB_CONTAINER, NAMESPACE_YAML, TOPOLOGY_YAML,
};
use super::{BufferConf, Config, Diagnostic, FeatureHelpers, JobContainerFile, Outcome, Parsed, Severity, file_name};

/// Finds the faults that a Lua script shows without being run.
pub type CheckScript = fn(&ExtensionFile) -> Result<(), String>;

impl Parsed {
    /// The same files as a new version: each fault is an error, and then there is no `config`.
    /// A fault that the version `in_force` has too stays a warning, so that it does not block other changes.
    #[must_use]
    pub fn proposed(mut self, in_force: Option<&Parsed>, check_script: CheckScript) -> Self {
        let known = in_force.map(|version| version.faults(check_script)).unwrap_or_default();
        let is_known = |fault: &Diagnostic| {
            known.iter().any(|it| it.refusal == fault.refusal && file_name(&it.file) == file_name(&fault.file))
        };
        let faults = self.faults(check_script);
        self.diagnostics.retain(|found| found.refusal.is_none());
        for mut fault in faults {
            if !is_known(&fault) {
                fault.severity = Severity::Error;
                fault.message = fault.refusal.take().unwrap_or(fault.message);
                self.partial = self.config.take().or(self.partial);
            }
            self.diagnostics.push(fault);
        }
        self
    }

    /// What a new version must not have, as warnings.
    pub fn faults(&self, check_script: CheckScript) -> Vec<Diagnostic> {
        let mut faults: Vec<_> = self.diagnostics.iter().filter(|found| found.refusal.is_some()).cloned().collect();
        let Some(config) = &self.config else { return faults };
        for file in &config.extensions {
            faults.extend(check_file(file, config, check_script).err().map(|why| fault(&file.path, why)));
        }
        let root = self.files.first().map_or("", |(path, _)| path);
        if let Some(Err(why)) = config.feed().map(|feed| feed.check()) {
            faults.push(fault(root, why));
        }
        if let Err(why) = config.check_topologies() {
            let file = config.extension(&TOPOLOGY_YAML);
            let (line, column) = file.and_then(|it| super::topology_yaml::place_of_fault(&it.text)).unwrap_or_default();
            faults.push(Diagnostic { line, column, ..fault(file.map_or(root, |file| &file.path), why) });
        }
        faults
    }
}

fn check_file(file: &ExtensionFile, config: &Config, check_script: CheckScript) -> Result<(), String> {
    match file.extension {
        it if it.name.ends_with(".lua") => check_script(file),
        it if *it == BUFFER_CONF => BufferConf::parse(&file.path, &file.text).map(drop),
        it if [JOB_CONTAINER, NAMESPACE_YAML].contains(it) => JobContainerFile::parse(file, config).map(drop),
        it if *it == CLUSTERS => super::clusters::check(&file.text),
        it if *it == FEATURE_HELPERS => FeatureHelpers::parse(file, config).map(drop),
        _ => Ok(()),
    }
}

/// The message names the line, if there is one.
fn fault(path: &str, message: String) -> Diagnostic {
    let refusal = Some(message.clone());
    Diagnostic {
        severity: Severity::Warning,
        file: path.to_owned(),
        line: 0,
        column: 0,
        message,
        refusal,
        outcome: Outcome::Kept,
    }
}
