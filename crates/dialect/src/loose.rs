//! A value of YAML or JSON whose type is not known beforehand.
//!
//! That of serde_json would do, but its comparisons with numbers spoil type inference in every crate above this one.

use std::collections::BTreeMap;
use std::fmt::{self, Write};

use serde::Deserialize;

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(untagged)]
pub(crate) enum Loose {
    #[default]
    Null,
    Flag(bool),
    Number(Number),
    Text(String),
    List(Vec<Self>),
    Members(BTreeMap<String, Self>),
}

/// Equal if its bits are.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct Number(pub(crate) f64);

impl PartialEq for Number {
    fn eq(&self, other: &Self) -> bool {
        self.0.to_bits() == other.0.to_bits()
    }
}

impl Eq for Number {}

impl Loose {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        serde_saphyr::from_str(text).ok()
    }
}

/// As YAML in one line.
impl fmt::Display for Loose {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => out.write_str("null"),
            Self::Flag(flag) => write!(out, "{flag}"),
            Self::Number(number) => write!(out, "{}", number.0),
            Self::Text(text) => write!(out, "'{}'", text.replace('\'', "''")),
            Self::List(items) => {
                out.write_char('[')?;
                items.iter().try_for_each(|item| write!(out, "{item}, "))?;
                out.write_char(']')
            }
            Self::Members(members) => {
                out.write_char('{')?;
                members.iter().try_for_each(|(key, value)| write!(out, "{}: {value}, ", Self::Text(key.clone())))?;
                out.write_char('}')
            }
        }
    }
}
