//! Reads a selection from the parameters of a query.

use std::cmp::Ordering;

use muster_dialect::errno;

use super::cell::Cell;
use super::fields::Fields;
use crate::json::allocation::SOCKETS_PATH;
use crate::note::Problem;

/// Filters, keys of the order and keys of counts together. Each is evaluated for every record.
const COLUMNS_MAX: usize = 16;
/// Keys of the order. They are kept for each record of the page, and of those before it.
const SORT_KEYS_MAX: usize = 4;
/// Values in one filter.
const ALTERNATIVES_MAX: usize = 256;

const PARAMETERS: [&str; 6] = ["fields", "filter", "sort", "limit", "offset", "count_by"];
/// An operator stands before those that it begins with.
const OPERATORS: [(&str, Operator); 7] = [
    ("!=", Operator::Differs),
    ("<=", Operator::Compares(Ordering::is_le)),
    (">=", Operator::Compares(Ordering::is_ge)),
    ("=", Operator::Equals),
    ("<", Operator::Compares(Ordering::is_lt)),
    (">", Operator::Compares(Ordering::is_gt)),
    ("~", Operator::Contains),
];

/// What a client wants of a list.
#[derive(Clone, Debug)]
pub struct Selection {
    /// The key of the list in its document.
    pub(in crate::json) list: &'static str,
    pub fields: Fields,
    pub(super) filters: Vec<Filter>,
    /// Paths, each with whether the order is descending.
    pub(super) sort: Vec<(String, bool)>,
    pub(super) count_by: Vec<String>,
    pub(super) offset: usize,
    pub limit: usize,
}

#[derive(Clone, Debug)]
pub(super) struct Filter {
    pub(super) path: String,
    operator: Operator,
    values: Vec<String>,
}

#[derive(Clone, Copy, Debug)]
enum Operator {
    Equals,
    Differs,
    Compares(fn(Ordering) -> bool),
    Contains,
}

impl Selection {
    /// `None`: the query has none of its parameters.
    pub fn read(list: &'static str, query: &[(String, String)]) -> Result<Option<Self>, Problem> {
        let values = |key: &'static str| query.iter().filter(move |(name, _)| name == key).map(|(_, it)| it.as_str());
        if PARAMETERS.into_iter().flat_map(values).next().is_none() {
            return Ok(None);
        }
        let paths = |key| values(key).flat_map(|value| value.split_terminator(','));
        let count = |key| {
            let parse = |text: &str| text.parse::<u32>().map_err(|_| invalid(key, "Expected a number of records"));
            values(key).next_back().map(parse).transpose()
        };
        let sort_key = |key: &str| (key.strip_prefix('-').unwrap_or(key).to_owned(), key.starts_with('-'));
        let selection = Self {
            list,
            fields: Fields::new("fields", paths("fields"))?,
            filters: values("filter").map(Filter::read).collect::<Result<_, _>>()?,
            sort: paths("sort").map(sort_key).collect(),
            count_by: paths("count_by").map(str::to_owned).collect(),
            offset: count("offset")?.unwrap_or(0) as usize,
            limit: count("limit")?.unwrap_or(u32::MAX) as usize,
        };
        if selection.columns().count() > COLUMNS_MAX {
            return Err(invalid(
                "filter",
                &format!("filter, sort and count_by have at most {COLUMNS_MAX} fields together"),
            ));
        }
        if selection.sort.len() > SORT_KEYS_MAX {
            return Err(invalid("sort", &format!("Sort by at most {SORT_KEYS_MAX} fields")));
        }
        if selection.columns().any(|path| path.starts_with(SOCKETS_PATH)) {
            return Err(invalid("filter", "The sockets and cores of jobs cannot be filtered, sorted or counted"));
        }
        Ok(Some(selection))
    }

    /// All records with all their fields.
    pub fn all(list: &'static str) -> Self {
        let (filters, sort, count_by) = Default::default();
        Self { list, fields: Fields::default(), filters, sort, count_by, offset: 0, limit: u32::MAX as usize }
    }

    /// Whether it reads or writes this member of a record.
    pub fn needs(&self, key: &str) -> bool {
        self.fields.below(key).is_some() || self.columns().any(|path| path == key)
    }

    /// The paths whose values it reads.
    pub fn columns(&self) -> impl Iterator<Item = &str> {
        let sorted = self.sort.iter().map(|(path, _)| path);
        self.filters.iter().map(|it| &it.path).chain(sorted).chain(&self.count_by).map(String::as_str)
    }

    /// The one value that all selected records have at `path`. A source of records may use it to read fewer.
    pub fn required(&self, path: &str) -> Option<&str> {
        let fixes = |it: &&Filter| it.path == path && matches!(it.operator, Operator::Equals) && it.values.len() == 1;
        self.filters.iter().find(fixes).map(|it| it.values[0].as_str())
    }
}

impl Filter {
    fn read(text: &str) -> Result<Self, Problem> {
        let (path, rest) = text.split_at(text.find(['!', '=', '<', '>', '~']).unwrap_or(0));
        let found = OPERATORS.iter().find_map(|(sign, operator)| Some((*operator, rest.strip_prefix(sign)?)));
        let (operator, value) =
            found.ok_or_else(|| invalid("filter", "A filter is a field, one of = != < <= > >= ~, and a value"))?;
        let values = match operator {
            Operator::Equals | Operator::Differs => value.split('|').map(str::to_owned).collect(),
            Operator::Compares(_) => vec![value.to_owned()],
            Operator::Contains => vec![value.to_lowercase()],
        };
        if values.len() > ALTERNATIVES_MAX {
            return Err(invalid("filter", &format!("A filter has at most {ALTERNATIVES_MAX} values")));
        }
        Ok(Self { path: path.to_owned(), operator, values })
    }

    pub(super) fn matches(&self, cell: &Cell) -> bool {
        let compares = |test: fn(Ordering) -> bool| {
            cell.any(&|it| self.values.iter().any(|value| it.compare(value).is_some_and(test)))
        };
        match self.operator {
            Operator::Equals => compares(Ordering::is_eq),
            Operator::Differs => !compares(Ordering::is_eq),
            Operator::Compares(test) => compares(test),
            Operator::Contains => cell.any(&|it| it.text().to_lowercase().contains(&self.values[0])),
        }
    }
}

fn invalid(parameter: &str, why: &str) -> Problem {
    Problem::new(errno::ESLURM_REST_INVALID_QUERY, why, format!("#/{parameter}/"))
}
