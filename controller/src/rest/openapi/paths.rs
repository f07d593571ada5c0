//! Describes each operation in each of its versions.

use muster_fields::json::{VERSIONS, Version};
use serde_json::{Value as Json, json};

use super::parameters;
use super::schemas::Schemas;
use crate::rest::events;
use crate::rest::operation::Operation;
use crate::rest::operations::{self, OWN_VERSION};

const STREAM_PATH: &str = events::OPERATION.path;

pub(super) fn all(schemas: &mut Schemas) -> Json {
    let mut paths = json!({});
    for operation in operations::all() {
        for (word, version) in versions(operation) {
            let path = format!("/{}", operation.path.replacen('/', &format!("/{word}/"), 1));
            paths[path][operation.method.to_lowercase()] = describe(operation, &id(operation, &word), version, schemas);
        }
    }
    paths
}

/// Each with its word in the path.
fn versions(operation: &Operation) -> Vec<(String, Version)> {
    if operation.family() == "muster" {
        return vec![(OWN_VERSION.to_owned(), Version::NEWEST)];
    }
    VERSIONS.into_iter().filter(|it| operation.since <= it.number()).map(|it| (it.to_string(), it)).collect()
}

/// As slurmrestd forms it: `slurm_v0045_post_job_submit`. `single` tells `qos/{qos}` from `qos/`.
fn id(operation: &Operation, version: &str) -> String {
    let list_path = operation.path.split_once('{').map(|(start, _)| start);
    let single = operations::all().any(|other| Some(other.path) == list_path).then_some("single");
    let subject = operation.path.split_terminator('/').skip(1).filter(|word| !word.starts_with('{'));
    let words: Vec<&str> =
        [operation.family(), version, operation.method].into_iter().chain(single).chain(subject).collect();
    words.join("_").replace('.', "").to_lowercase()
}

fn describe(operation: &Operation, id: &str, version: Version, schemas: &mut Schemas) -> Json {
    let mut described = json!({
        "operationId": id,
        "tags": [operation.family()],
        "summary": operation.summary,
        "parameters": parameters::of(operation, operation.path == STREAM_PATH),
        "responses": responses(operation, &schemas.answer(operation, id, version)),
    });
    if let Some(form) = operation.body {
        described["requestBody"]["content"] = content(&schemas.body(form, id, version));
    }
    described
}

fn responses(operation: &Operation, schema: &Json) -> Json {
    let mut all = json!({});
    all["200"] = match operation.path {
        STREAM_PATH => json!({
            "description": "The events `reset`, `change` and `synced`. The data of `change` has `jobs`, `nodes` and `gone`.",
            "content": { "text/event-stream": text() },
        }),
        _ => json!({ "description": "The result.", "content": content(schema) }),
    };
    let changes_accounts = operation.family() == "slurmdb" && operation.method != "GET";
    if changes_accounts || operation.query.iter().any(|(name, _)| *name == "update_time") {
        all["304"] = json!({ "description": "Nothing has changed." });
    }
    all["default"] = json!({ "description": "An error. The description of the API lists the statuses.", "content": content(schema) });
    all["default"]["content"]["text/plain"] = text();
    all
}

fn content(schema: &Json) -> Json {
    json!({ "application/json": { "schema": schema }, "application/yaml": { "schema": schema } })
}

fn text() -> Json {
    json!({ "schema": { "type": "string" } })
}
