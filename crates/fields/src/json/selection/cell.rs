//! The value of one field of one record, as filters and sorting see it.

use std::cmp::Ordering;

use serde_json::Value as Json;

/// So much of a text counts for `sort` and `count_by`, which keep it for many records.
const KEY_BYTES_MAX: usize = 256;

/// The order of the variants is that of sorting: a missing value comes last.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::json) enum Cell {
    Flag(bool),
    Number(Real),
    Text(String),
    List(Vec<Cell>),
    Missing,
}

/// A number with a total order. No limit is infinity.
#[derive(Clone, Copy, Debug)]
pub(in crate::json) struct Real(pub(super) f64);

impl Cell {
    /// Slurm's `{set, infinite, number}`.
    pub(in crate::json) fn optional(number: Option<f64>, is_infinite: bool) -> Self {
        is_infinite.then_some(f64::INFINITY).or(number).map_or(Self::Missing, |number| Self::Number(Real(number)))
    }

    /// The value at `path` below `tree`. A path through a list gives the values of all its items.
    pub(in crate::json) fn at(tree: &Json, path: &str) -> Self {
        let (name, below) = path.split_once('.').unwrap_or((path, ""));
        match tree {
            Json::Array(items) => Self::List(items.iter().map(|item| Self::at(item, path)).collect()),
            _ if !name.is_empty() => Self::at(&tree[name], below),
            Json::Object(_) => {
                Self::optional(tree["number"].as_f64().filter(|_| tree["set"] == true), tree["infinite"] == true)
            }
            Json::Number(number) => Self::optional(number.as_f64(), false),
            Json::String(text) => Self::Text(text.clone()),
            Json::Bool(flag) => Self::Flag(*flag),
            Json::Null => Self::Missing,
        }
    }

    /// For sorting and counting. A list becomes a text.
    pub(super) fn into_key(self) -> Self {
        match self {
            Self::List(_) => Self::Text(self.text()).into_key(),
            Self::Text(text) if text.len() > KEY_BYTES_MAX => {
                Self::Text(text[..text.floor_char_boundary(KEY_BYTES_MAX)].to_owned())
            }
            other => other,
        }
    }

    /// Whether `test` holds for this value, or for an item of this list.
    pub(super) fn any(&self, test: &impl Fn(&Self) -> bool) -> bool {
        match self {
            Self::List(items) if items.is_empty() => test(&Self::Missing),
            Self::List(items) => items.iter().any(|item| item.any(test)),
            _ => test(self),
        }
    }

    /// How it compares with a value of a filter. `None`: they cannot be compared.
    pub(super) fn compare(&self, value: &str) -> Option<Ordering> {
        match self {
            Self::Flag(flag) => Some(flag.cmp(&value.parse().ok()?)),
            Self::Number(Real(number)) if value == "infinite" => number.partial_cmp(&f64::INFINITY),
            Self::Number(Real(number)) => number.partial_cmp(&value.parse().ok()?),
            Self::Text(text) => Some(text.as_str().cmp(value)),
            Self::List(_) | Self::Missing => value.is_empty().then_some(Ordering::Equal),
        }
    }

    /// As a filter names it. The items of a list have commas between them.
    pub(super) fn text(&self) -> String {
        match self {
            Self::Flag(flag) => flag.to_string(),
            Self::Number(Real(number)) if number.is_infinite() => "infinite".to_owned(),
            Self::Number(Real(number)) => number.to_string(),
            Self::Text(text) => text.clone(),
            Self::List(items) => items.iter().map(Self::text).collect::<Vec<_>>().join(","),
            Self::Missing => String::new(),
        }
    }
}

impl Ord for Real {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.total_cmp(&other.0)
    }
}

impl PartialOrd for Real {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Real {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Real {}
