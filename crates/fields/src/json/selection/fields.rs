//! A choice of the members of a record.

use muster_dialect::errno;
use serde_json::Value as Json;

use crate::note::Problem;

/// Fields in one choice. A job has about 150.
const FIELDS_MAX: usize = 256;

/// Paths with dots. Without any, all members are chosen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fields(Vec<String>);

impl Fields {
    /// `parameter`: the name under which the request has `paths`.
    pub fn new<'a>(parameter: &str, paths: impl Iterator<Item = &'a str>) -> Result<Self, Problem> {
        let paths: Vec<String> = paths.map(str::to_owned).collect();
        if paths.len() > FIELDS_MAX {
            let why = format!("Name at most {FIELDS_MAX} fields");
            return Err(Problem::new(errno::ESLURM_REST_INVALID_QUERY, why, format!("#/{parameter}/")));
        }
        Ok(Self(paths))
    }

    pub(in crate::json) fn only(path: &str) -> Self {
        Self(vec![path.to_owned()])
    }

    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }

    pub(in crate::json) fn is_all(&self) -> bool {
        self.0.is_empty()
    }

    /// The choice within the member `name`. `None`: the member is left out.
    pub(in crate::json) fn below(&self, name: &str) -> Option<Self> {
        if self.is_all() || self.paths().any(|path| path == name) {
            return Some(Self::default());
        }
        let paths = self.paths().filter_map(|path| path.strip_prefix(name)?.strip_prefix('.'));
        Some(Self(paths.map(str::to_owned).collect())).filter(|below| !below.is_all())
    }

    /// Removes the members that are not chosen.
    pub(in crate::json) fn prune(&self, tree: &mut Json) {
        match tree {
            _ if self.is_all() => {}
            Json::Array(items) => items.iter_mut().for_each(|item| self.prune(item)),
            Json::Object(members) => members.retain(|name, it| self.below(name).map(|below| below.prune(it)).is_some()),
            _ => {}
        }
    }
}
