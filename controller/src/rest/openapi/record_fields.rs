//! Which fields the records of a list have, so that a selection can refuse an unknown one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use muster_fields::json::{VERSIONS, Version};
use serde_json::Value as Json;

use super::schemas::Schemas;
use crate::rest::operation::Operation;
use crate::rest::operations;

/// The paths of fields, by the path of their operation.
type Fields = BTreeMap<&'static str, BTreeSet<String>>;

/// Whether a record in the list of `operation` has this field. A dot goes into an object, or into the items of a list.
pub(in crate::rest) fn has_field(operation: &Operation, version: Version, path: &str) -> bool {
    static FIELDS: [OnceLock<Fields>; VERSIONS.len()] = [const { OnceLock::new() }; VERSIONS.len()];
    let Some(at) = VERSIONS.iter().position(|known| *known == version) else { return false };
    FIELDS[at].get_or_init(|| of_version(version)).get(operation.path).is_some_and(|all| all.contains(path))
}

fn of_version(version: Version) -> Fields {
    let mut schemas = Schemas::of(&[version]);
    let of_list = |operation: &Operation| {
        let key = operation.list?;
        let answer = schemas.answer(operation, operation.path, version);
        // The list `shares` is within an object of the same name.
        let list = std::iter::successors(Some(&answer), |it| schemas.resolve(it)["properties"].get(key)).last()?;
        Some((operation.path, paths(&schemas, list)))
    };
    operations::all().filter_map(of_list).collect()
}

fn paths(schemas: &Schemas, schema: &Json) -> BTreeSet<String> {
    let schema = schemas.resolve(schema);
    if let Some(items) = schema.get("items") {
        return paths(schemas, items);
    }
    let mut all = BTreeSet::new();
    for (key, member) in schema["properties"].as_object().into_iter().flatten() {
        all.extend(paths(schemas, member).iter().map(|below| format!("{key}.{below}")));
        all.insert(key.clone());
    }
    all
}

#[cfg(test)]
mod tests {
    use axum::http::Method;

    use super::*;

    #[test]
    fn a_field_is_known_in_the_versions_that_have_it() {
        let has = |url, path| {
            let found = operations::find(&Method::GET, url).unwrap();
            has_field(found.operation, found.version, path)
        };
        assert!(has("/slurm/v0.0.45/jobs", "job_resources.nodes.allocation.name"));
        assert!(has("/slurm/v0.0.45/shares", "fairshare.factor.number"));
        assert!(has("/slurm/v0.0.44/jobs", "power") && !has("/slurm/v0.0.45/jobs", "power"));
        assert!(!has("/slurm/v0.0.45/jobs", "name.first"));
    }
}
