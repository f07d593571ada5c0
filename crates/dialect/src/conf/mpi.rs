//! mpi.conf(5): the settings of PMIx. A stored version may have faults in it, so these are only warnings.

use super::config::Config;
use super::diagnostics::{Findings, Place, Severity};
use super::extensions::MPI;
use super::fields::Fields;
use super::keys::Support::{self, Acted, Inert};
use super::keys::{self, Key};
use super::value::Kind::{self, Bool, Count, Text};
use super::value::Value;

/// The settings that act.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MpiConf {
    /// `PMIxEnv`: each is `NAME=value`.
    pub variables: Vec<String>,
    /// `PMIxCliTmpDirBase`; empty: not set.
    pub directory: String,
    /// `PMIxTimeout`; 0: not set. Slurm's default would fail programs that run today.
    pub timeout_s: u32,
}

const fn key(name: &'static str, kind: Kind, default: &'static str, support: Support) -> Key {
    Key { name, kind, default, support }
}

pub(super) const KEYS: &[Key] = &[
    key("PMIxCliTmpDirBase", Text, "", Acted),
    key("PMIxCollFence", Text, "", Inert),
    key("PMIxDebug", Count(u32::MAX as u64), "0", Inert),
    key("PMIxDirectConn", Bool, "yes", Inert),
    key("PMIxDirectConnEarly", Bool, "no", Inert),
    key("PMIxDirectConnUCX", Bool, "no", Inert),
    key("PMIxDirectSameArch", Bool, "no", Inert),
    key("PMIxEnv", Text, "", Acted),
    key("PMIxFenceBarrier", Bool, "no", Inert),
    key("PMIxNetDevicesUCX", Text, "", Inert),
    key("PMIxShareServerTopology", Bool, "no", Inert),
    key("PMIxTimeout", Count(u32::MAX as u64), "0", Acted),
    key("PMIxTlsUCX", Text, "", Inert),
];

impl Config {
    pub fn mpi(&self) -> MpiConf {
        let fields = read(self, &mut Findings::default()).unwrap_or_default();
        let text = |key| fields.text(key).unwrap_or_default();
        MpiConf {
            variables: text("PMIxEnv").split_terminator(';').map(|pair| pair.trim().to_owned()).collect(),
            directory: text("PMIxCliTmpDirBase").to_owned(),
            timeout_s: fields.number_u32("PMIxTimeout").unwrap_or(0),
        }
    }
}

/// The rows of `scontrol show config`. `None`: the site has no mpi.conf.
pub(super) fn show(config: &Config) -> Option<Vec<(String, String)>> {
    let fields = read(config, &mut Findings::default())?;
    let value = |key: &Key| match fields.get(key.name) {
        Some(flag @ Value::Bool(_)) => flag.to_string().to_lowercase(),
        Some(value) => value.to_string(),
        None if key.default.is_empty() => "(null)".to_owned(),
        None => key.default.to_owned(),
    };
    Some(KEYS.iter().map(|key| (key.name.to_owned(), value(key))).collect())
}

/// Adds the findings of the file, with warnings in place of errors.
pub(super) fn report(config: &Config, findings: &mut Findings) {
    let mut own = Findings::default();
    read(config, &mut own);
    for found in own.into_list() {
        // A finding beyond the limit counts as an error.
        if findings.is_full() {
            return;
        }
        let at = Place { file: findings.open(&found.file), line: found.line, column: found.column };
        match found.severity {
            Severity::Note | Severity::Warning => findings.add(found.severity, found.outcome, at, found.message),
            Severity::Error => findings.ignored(at, format!("{}: it is ignored", found.message)),
        }
    }
}

fn read(config: &Config, findings: &mut Findings) -> Option<Fields> {
    let lines = config.lines_of(config.extension(&MPI)?, &|name| keys::find(KEYS, name).is_some(), findings);
    Some(Fields::read(MPI.name, &lines.concat(), KEYS, findings))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conf::tests::site_with;

    #[test]
    fn a_bad_value_is_a_warning_and_the_other_keys_count() {
        let parsed = site_with("", &[("mpi.conf", "PMIxEnv=A=1;B=x,y\nPMIxTimeout=soon\nPMIxDebug=1")]);
        let found = parsed.diagnostics.iter().filter(|it| it.file == "/e/mpi.conf");
        let found: Vec<_> = found.map(|it| (it.line, it.severity)).collect();
        assert_eq!(found, [(2, Severity::Warning), (3, Severity::Note)]);
        let expected = MpiConf { variables: vec!["A=1".into(), "B=x,y".into()], ..MpiConf::default() };
        assert_eq!(parsed.config.unwrap().mpi(), expected);
    }
}
