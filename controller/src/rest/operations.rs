//! Which operation a request means.

use axum::http::Method;
use muster_fields::Problem;
use muster_fields::json::{VERSIONS, Version};
use percent_encoding::percent_decode_str;

use super::answer::Answer;
use super::call::{RestCall, invalid_query};
use super::operation::{Operation, operation};
use super::{events, muster, openapi, session, slurm, slurmdb};

/// The version in the paths below `/muster`.
pub(super) const OWN_VERSION: &str = "v1";

static DOCUMENT: Operation = operation!(GET "openapi" document, "Read the OpenAPI document");

/// What a request means.
pub(super) struct Found {
    pub(super) operation: &'static Operation,
    pub(super) version: Version,
    /// What stands for the word in braces.
    pub(super) name: String,
}

/// The first that matches a request counts.
pub(super) fn all() -> impl Iterator<Item = &'static Operation> {
    [slurm::OPERATIONS, slurmdb::OPERATIONS, muster::OPERATIONS, session::OPERATIONS, &[events::OPERATION]]
        .into_iter()
        .flatten()
}

/// A slash at the end of `path` makes no difference.
pub(super) fn find(method: &Method, path: &str) -> Option<Found> {
    let mut words: Vec<&str> = path.strip_prefix('/')?.split_terminator('/').collect();
    if matches!(words[..], ["openapi" | "openapi.json" | "openapi.yaml"] | ["openapi", "v3"]) && method == Method::GET {
        return Some(Found { operation: &DOCUMENT, version: Version::NEWEST, name: String::new() });
    }
    let version = match words[..] {
        ["muster", version, ..] => (version == OWN_VERSION).then_some(Version::NEWEST)?,
        [_, version, ..] => VERSIONS.into_iter().find(|known| known.to_string() == version)?,
        _ => return None,
    };
    words.remove(1);
    let matches = |it: &&Operation| {
        let known = || it.path.split_terminator('/');
        let is_same = |(known, word): (&str, &&str)| known == *word || (known.starts_with('{') && !word.is_empty());
        *method == it.method
            && it.since <= version.number()
            && known().zip(&words).all(is_same)
            && known().count() == words.len()
    };
    let operation = all().find(matches)?;
    let name = operation.path.split('/').position(|word| word.starts_with('{')).map_or("", |at| words[at]);
    Some(Found { operation, version, name: percent_decode_str(name).decode_utf8_lossy().into_owned() })
}

/// Refuses a path that the records in the list of `operation` do not have. A misspelt filter would match nothing.
pub(super) fn check_fields<'a>(
    operation: &Operation,
    version: Version,
    mut paths: impl Iterator<Item = &'a str>,
) -> Result<(), Problem> {
    let unknown = paths.find(|path| !openapi::has_field(operation, version, path));
    unknown.map_or(Ok(()), |path| Err(invalid_query(format!("These records have no field \"{path}\""), "#/")))
}

async fn document(_: &mut RestCall) -> Result<Answer, Problem> {
    let members = || openapi::document().as_object().into_iter().flatten();
    Ok(Answer::bare(move |out| members().for_each(|(key, value)| out.key(key).tree(value))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_needs_its_method_and_a_version_that_has_it() {
        let found = |method, path| find(&method, path).map(|it| (it.operation.path, it.version.number(), it.name));
        assert_eq!(found(Method::GET, "/slurm/v0.0.42/jobs/"), Some(("slurm/jobs/", 42, String::new())));
        assert_eq!(found(Method::POST, "/slurm/v0.0.45/job/submit"), Some(("slurm/job/submit", 45, String::new())));
        assert_eq!(
            found(Method::GET, "/slurm/v0.0.45/job/7%2B1/requeue"),
            Some(("slurm/job/{job_id}/requeue", 45, "7+1".into()))
        );
        for path in [
            "/slurm/v0.0.44/job/7/requeue",
            "/slurm/v0.0.41/ping",
            "/slurm/v0.0.45/job/",
            "/slurm/v0.0.45/job//",
            "/",
            "",
        ] {
            assert_eq!(found(Method::GET, path), None, "{path}");
        }
        assert_eq!(found(Method::PUT, "/slurm/v0.0.45/ping"), None);
    }
}
