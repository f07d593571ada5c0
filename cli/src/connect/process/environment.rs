//! The environment that a job or step gets from the submitting process: `--export`, `--export-file`.

use std::collections::BTreeMap;

use muster_dialect::raw;
pub(crate) use muster_fields::request::Export;
use thiserror::Error;

/// Largest environment that is sent, bytes. Linux gives a process 128 KiB a string, 2 MiB in all by default.
pub(crate) const ENVIRONMENT_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Why there is no environment to send.
#[derive(Debug, Error, PartialEq, Eq)]
pub(crate) enum ExportError {
    /// `--export-file` cannot be read.
    #[error("Could not open user environment file {0}")]
    File(String),
    /// Above [`ENVIRONMENT_BYTES_MAX`].
    #[error("the environment is larger than {ENVIRONMENT_BYTES_MAX} bytes")]
    TooLarge,
}

/// Environment variables, one value a name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Variables(BTreeMap<String, String>);

impl Variables {
    /// The environment of this process.
    #[must_use]
    pub(crate) fn of_this_process() -> Self {
        Self(std::env::vars_os().map(|(name, value)| (raw::text_of(name), raw::text_of(value))).collect())
    }

    /// From pairs.
    #[cfg(test)]
    pub(crate) fn of(pairs: &[(&str, &str)]) -> Self {
        Self(pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect())
    }

    /// `NAME=VALUE`, each ended by a NUL byte: the format of `--export-file`, and of the wire.
    #[must_use]
    pub(crate) fn from_nul_separated(bytes: &[u8]) -> Self {
        let text = raw::text(bytes);
        let pair = |line: &str| line.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()));
        Self(text.split('\0').filter_map(pair).collect())
    }

    /// The value, unless it is not set.
    #[must_use]
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Sets a variable.
    pub(crate) fn set(&mut self, name: &str, value: impl Into<String>) {
        self.0.insert(name.to_owned(), value.into());
    }

    /// Unsets it.
    pub(crate) fn remove(&mut self, name: &str) {
        self.0.remove(name);
    }

    /// All, in order of name.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// The variables that `export` selects.
    #[must_use]
    pub(crate) fn exported(&self, export: &Export) -> Self {
        Self(export.select(&self.0))
    }

    /// As the wire has it.
    ///
    /// # Errors
    /// When it is too large.
    pub(crate) fn encoded(&self) -> Result<Vec<u8>, ExportError> {
        let mut out = Vec::new();
        for (name, value) in &self.0 {
            out.extend_from_slice(&raw::bytes(name));
            out.push(b'=');
            out.extend_from_slice(&raw::bytes(value));
            out.push(0);
        }
        if out.len() > ENVIRONMENT_BYTES_MAX { Err(ExportError::TooLarge) } else { Ok(out) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mine() -> Variables {
        Variables::of(&[("EDITOR", "vi"), ("SLURM_CONF", "/c"), ("SLURMX", "no"), ("PATH", "/bin")])
    }

    #[test]
    fn names_take_the_submitters_value_or_their_own() {
        let out = mine().exported(&Export::parse("EDITOR,ARG1=test,MISSING"));
        assert_eq!(out, Variables::of(&[("EDITOR", "vi"), ("ARG1", "test"), ("SLURM_CONF", "/c")]));
    }

    #[test]
    fn a_value_that_is_given_with_all_wins() {
        let out = mine().exported(&Export::parse("ALL,EDITOR=emacs,NEW=1"));
        assert_eq!(out.get("EDITOR"), Some("emacs"));
        assert_eq!(out.get("NEW"), Some("1"));
        assert_eq!(out.get("PATH"), Some("/bin"));
    }

    #[test]
    fn none_leaves_slurms_own_variables() {
        assert_eq!(mine().exported(&Export::parse("none")), Variables::of(&[("SLURM_CONF", "/c")]));
        assert!(Export::parse("NONE").wants_login() && !Export::parse("NIL").wants_login());
    }

    #[test]
    fn quoted_values_hold_commas() {
        let expected = vec![("A".to_owned(), Some("1,2".to_owned())), ("B".to_owned(), None)];
        assert_eq!(Export::parse("A='1,2',B"), Export::Names { all: false, names: expected });
    }

    #[test]
    fn the_wire_form_reads_back() {
        let bytes = mine().encoded().expect("small");
        assert_eq!(Variables::from_nul_separated(&bytes), mine());
        let mut huge = Variables::default();
        huge.set("X", "x".repeat(ENVIRONMENT_BYTES_MAX));
        assert_eq!(huge.encoded(), Err(ExportError::TooLarge));
    }
}
