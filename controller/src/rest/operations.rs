//! The table of operations, and which one a request means.

use axum::http::Method;
use futures::future::BoxFuture;
use muster_fields::Problem;
use muster_fields::json::{self, VERSIONS, Version, Writer};
use percent_encoding::percent_decode_str;

use super::answer::Answer;
use super::call::RestCall;
use super::{cancel, cluster, hosts, jobs, nodes, submit};

type Handler = for<'a> fn(&'a mut RestCall) -> BoxFuture<'a, Result<Answer, Problem>>;

pub(super) struct Operation {
    method: Method,
    /// Without the version. `*` stands for a name or an id.
    path: &'static str,
    /// The first version that has it.
    since: u8,
    pub(super) run: Handler,
    /// The members of an answer with an error.
    pub(super) empty: fn(&mut Writer<'_>),
}

/// What a request means.
pub(super) struct Found {
    pub(super) operation: &'static Operation,
    pub(super) version: Version,
    /// What stands for the `*`.
    pub(super) name: String,
}

macro_rules! operations {
    ($($method:ident $path:literal $since:literal $run:path, $empty:expr;)*) => {
        &[$(Operation { method: Method::$method, path: $path, since: $since, run: |call| Box::pin($run(call)), empty: $empty },)*]
    };
}

/// The first that matches counts.
static OPERATIONS: &[Operation] = operations! {
    GET "slurm/ping" 42 cluster::ping, |out| json::pings(out, &[]);
    GET "slurm/diag" 42 cluster::statistics, nothing;
    GET "slurm/licenses" 42 cluster::licenses, |out| json::licenses(out, &[], 0);
    GET "slurm/shares" 42 cluster::shares, |out| json::shares(out, &[]);
    GET "slurm/partitions" 42 cluster::partitions, |out| json::partitions(out, Vec::new(), 0);
    GET "slurm/partition/*" 42 cluster::partitions, |out| json::partitions(out, Vec::new(), 0);
    GET "slurm/reservations" 42 cluster::reservations, |out| json::reservations(out, &[], 0);
    GET "slurm/reservation/*" 42 cluster::reservations, |out| json::reservations(out, &[], 0);
    GET "slurm/nodes" 42 nodes::list, |out| json::nodes(out, Vec::new(), 0);
    GET "slurm/node/*" 42 nodes::list, |out| json::nodes(out, Vec::new(), 0);
    POST "slurm/nodes" 42 nodes::update, nothing;
    POST "slurm/node/*" 42 nodes::update, nothing;
    GET "slurm/jobs" 42 jobs::list, |out| json::jobs(out, [], 0);
    GET "slurm/jobs/state" 42 jobs::states, |out| json::job_states(out, []);
    GET "slurm/job/*" 42 jobs::one, |out| json::jobs(out, [], 0);
    POST "slurm/job/submit" 42 submit::batch, nothing;
    POST "slurm/job/allocate" 42 submit::allocation, nothing;
    POST "slurm/job/*" 42 jobs::update, jobs::no_results;
    GET "slurm/job/*/requeue" 45 jobs::requeue_one, nothing;
    POST "slurm/jobs/requeue" 45 jobs::requeue_listed, nothing;
    DELETE "slurm/job/*" 42 cancel::one, cancel::no_status;
    DELETE "slurm/jobs" 42 cancel::matching, cancel::no_status;
    POST "util/hostlist" 44 hosts::fold, nothing;
    POST "util/hostnames" 44 hosts::expand, nothing;
};

/// A slash at the end of `path` makes no difference.
pub(super) fn find(method: &Method, path: &str) -> Option<Found> {
    let path = path.strip_prefix('/')?;
    let mut words: Vec<&str> = path.strip_suffix('/').unwrap_or(path).split('/').collect();
    let version = VERSIONS.into_iter().find(|version| words.get(1).is_some_and(|word| *word == version.to_string()))?;
    words.remove(1);
    let is_meant = |it: &&Operation| {
        let mut pairs = it.path.split('/').zip(&words);
        let is_same = pairs.all(|(known, word)| known == *word || (known == "*" && !word.is_empty()));
        it.method == *method && it.since <= version.number() && is_same && it.path.split('/').count() == words.len()
    };
    let operation = OPERATIONS.iter().find(is_meant)?;
    let name = operation.path.split('/').position(|word| word == "*").map_or("", |at| words[at]);
    Some(Found { operation, version, name: percent_decode_str(name).decode_utf8_lossy().into_owned() })
}

impl Operation {
    /// For `meta`.
    pub(super) fn service(&self) -> &'static str {
        if self.path.starts_with("util/") { "util" } else { "slurmctld" }
    }
}

fn nothing(_: &mut Writer<'_>) {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_needs_its_method_and_a_version_that_has_it() {
        let found = |method, path| find(&method, path).map(|it| (it.operation.path, it.version.number(), it.name));
        assert_eq!(found(Method::GET, "/slurm/v0.0.42/jobs/"), Some(("slurm/jobs", 42, String::new())));
        assert_eq!(found(Method::POST, "/slurm/v0.0.45/job/submit"), Some(("slurm/job/submit", 45, String::new())));
        assert_eq!(
            found(Method::GET, "/slurm/v0.0.45/job/7%2B1/requeue"),
            Some(("slurm/job/*/requeue", 45, "7+1".into()))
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
