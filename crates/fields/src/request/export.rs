//! Which variables a job gets: `--export`.

use std::collections::BTreeMap;

/// The value of `--export`.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub enum Export {
    /// Everything.
    #[default]
    All,
    /// Only `SLURM_*`: the node makes a login environment under it.
    None,
    /// Only `SLURM_*`, and nothing else.
    Nil,
    /// These, and `SLURM_*`; with `all`, everything else too.
    Names {
        /// `ALL,` was among them.
        all: bool,
        /// `NAME` or `NAME=VALUE`.
        names: Vec<(String, Option<String>)>,
    },
}

impl Export {
    /// Reads the option's value. Values may be quoted, so that they can hold commas.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        match text.to_ascii_uppercase().as_str() {
            "ALL" | "" => return Self::All,
            "NONE" => return Self::None,
            "NIL" => return Self::Nil,
            _ => {}
        }
        let mut all = false;
        let mut names = Vec::new();
        for word in words(text) {
            match word.split_once('=') {
                _ if word.eq_ignore_ascii_case("ALL") => all = true,
                Some((name, value)) => names.push((name.to_owned(), Some(value.to_owned()))),
                None => names.push((word, None)),
            }
        }
        Self::Names { all, names }
    }

    /// The variables that a job gets from a process that has `own`.
    #[must_use]
    pub fn select(&self, own: &BTreeMap<String, String>) -> BTreeMap<String, String> {
        let mut selected = own.clone();
        if !matches!(self, Self::All | Self::Names { all: true, .. }) {
            selected.retain(|name, _| name.starts_with("SLURM_"));
        }
        if let Self::Names { names, .. } = self {
            for (name, value) in names {
                if let Some(value) = value.as_ref().or(own.get(name)) {
                    selected.insert(name.clone(), value.clone());
                }
            }
        }
        selected
    }

    /// Whether the node is to make a login environment under what is sent.
    #[must_use]
    pub fn wants_login(&self) -> bool {
        matches!(self, Self::None | Self::Names { all: false, .. })
    }
}

/// Splits at commas outside of quotes, and takes the quotes off.
fn words(text: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut quote = None;
    for c in text.chars() {
        let word = words.last_mut().expect("it begins with one word and only grows");
        match (c, quote) {
            (c, Some(q)) if c == q => quote = None,
            ('\'' | '"', None) => quote = Some(c),
            (',', None) => words.push(String::new()),
            (c, _) => word.push(c),
        }
    }
    words.retain(|word| !word.is_empty());
    words
}
