//! The top level of the document.

use std::sync::LazyLock;

use muster_dialect::SLURM_VERSION;
use muster_fields::json::VERSIONS;
use serde_json::{Value as Json, json};

use super::paths;
use super::schemas::Schemas;

const ABOUT: &str = "The API of slurmrestd, and Muster's own below `/muster`. Every controller answers.\n\n\
    Unless a name or a description says otherwise, times are seconds since the epoch, time limits are minutes, and memory \
    is MiB. A list in a query has commas, or repeats its parameter. `application/x-yaml` and `text/yaml` are other names \
    of `application/yaml`. Later releases may add members, states and flags.\n\n\
    These errors are plain text. 400: the body cannot be parsed. 401: no token, or more than one. 403: a change from a \
    page of another origin. 404: no such path. 408, 413: the body is too slow or too large. 415: neither JSON nor YAML. \
    429: too many large bodies. 503: this controller is stopping.\n\n\
    These errors have the form of the result, with `errors`. 404: no such job. 422: refused. 429: too many requests; see \
    `Retry-After`. 502: no leader, and nothing was changed. 504: no answer in time, and a change may have been made. \
    511: the token is not valid.";

/// It is built for the first request.
pub(in crate::rest) fn document() -> &'static Json {
    static DOCUMENT: LazyLock<Json> = LazyLock::new(build);
    &DOCUMENT
}

fn build() -> Json {
    let mut document = json!({
        "openapi": "3.0.3",
        "info": info(),
        "servers": [{ "url": "/" }],
        "tags": [
            { "name": "slurm", "description": "Jobs, nodes, partitions and reservations" },
            { "name": "slurmdb", "description": "Accounts, and the history of jobs" },
            { "name": "util", "description": "Host lists" },
            { "name": "muster", "description": "The subjects that only Muster has" },
        ],
        "security": [{ "user": [], "token": [] }, { "token": [] }, { "bearerAuth": [] }],
        "components": { "securitySchemes": security_schemes() },
    });
    let mut schemas = Schemas::of(&VERSIONS);
    document["paths"] = paths::all(&mut schemas);
    document["components"]["schemas"] = schemas.used_by(&document["paths"]);
    document
}

/// Clients read Slurm's release from `version` or from `x-slurm`.
fn info() -> Json {
    let version: Json = ["major", "minor", "micro"].into_iter().zip(SLURM_VERSION.split('.')).collect();
    json!({
        "title": "Muster REST API",
        "description": ABOUT,
        "version": format!("Slurm-{SLURM_VERSION}"),
        "x-slurm": {
            "data_parsers": VERSIONS.map(|version| json!({ "plugin": version.to_string(), "flags": ["NONE"] })),
            "openapi": ["openapi/slurmctld", "openapi/slurmdbd", "openapi/util"],
            "release": SLURM_VERSION,
            "version": version,
        },
    })
}

fn security_schemes() -> Json {
    let header = |name, about| json!({ "type": "apiKey", "in": "header", "name": name, "description": about });
    json!({
        "user": header("X-SLURM-USER-NAME", "With a token of root or SlurmUser: the user to act as."),
        "token": header("X-SLURM-USER-TOKEN", "A token of `scontrol token`, or of the site's identity provider."),
        "bearerAuth": { "type": "http", "scheme": "bearer", "bearerFormat": "JWT", "description": "The same token. Send it once." },
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::super::schemas::references;
    use super::*;

    #[test]
    fn each_name_of_a_schema_resolves_in_each_version() {
        for reference in references(document()) {
            assert!(document().pointer(&reference[1..]).is_some(), "{reference}");
        }
    }

    #[test]
    fn no_two_operations_have_one_id() {
        let paths = document()["paths"].as_object().unwrap().values();
        let mut ids = BTreeSet::new();
        for operation in paths.flat_map(|path| path.as_object().unwrap().values()) {
            let id = operation["operationId"].as_str().unwrap();
            assert!(ids.insert(id), "{id}");
        }
        assert!(ids.contains("slurm_v0045_get_job_requeue") && !ids.contains("slurm_v0044_get_job_requeue"));
    }
}
