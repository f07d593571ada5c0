//! One operation of the API. Its row serves requests, and describes it in the OpenAPI document.

use futures::future::BoxFuture;
use muster_fields::Problem;
use muster_fields::json::Writer;
use schemars::{JsonSchema, Schema, SchemaGenerator};

use super::answer::Answer;
use super::call::RestCall;

type Handler = for<'a> fn(&'a mut RestCall) -> BoxFuture<'a, Result<Answer, Problem>>;

pub(super) struct Operation {
    pub(super) method: &'static str,
    /// As the document has it, without the version. A word in braces stands for a name or an id.
    pub(super) path: &'static str,
    pub(super) summary: &'static str,
    pub(super) run: Handler,
    /// The first version that has it.
    pub(super) since: u8,
    pub(super) query: &'static [Parameter],
    pub(super) body: Option<Form>,
    pub(super) answer: Form,
    /// The key of the list in its answer to which filters, fields and pages apply.
    pub(super) list: Option<&'static str>,
    /// The members of an answer with an error.
    pub(super) empty: fn(&mut Writer<'_>),
}

/// A parameter of the query: its name, and what it means.
pub(super) type Parameter = (&'static str, &'static str);

/// The schema of a body.
#[derive(Clone, Copy)]
pub(super) enum Form {
    /// By its name in slurmrestd's document, without the version.
    Slurm(&'static str),
    /// Of a type below `/muster`.
    Own(fn(&mut SchemaGenerator) -> Schema),
}

/// `operation!(GET "slurm/ping/" cluster::ping, "Summary")`
macro_rules! operation {
    ($method:ident $path:literal $run:path, $summary:literal) => {
        $crate::rest::operation::Operation::new(stringify!($method), $path, $summary, |call| Box::pin($run(call)))
    };
}
pub(super) use operation;

impl Operation {
    pub(super) const fn new(method: &'static str, path: &'static str, summary: &'static str, run: Handler) -> Self {
        let answer = Form::Slurm("openapi_resp");
        Self { method, path, summary, run, since: 0, query: &[], body: None, answer, list: None, empty: |_| {} }
    }

    pub(super) const fn since(self, since: u8) -> Self {
        Self { since, ..self }
    }

    pub(super) const fn query(self, query: &'static [Parameter]) -> Self {
        Self { query, ..self }
    }

    pub(super) const fn body(self, schema: &'static str) -> Self {
        Self { body: Some(Form::Slurm(schema)), ..self }
    }

    pub(super) const fn answer(self, schema: &'static str) -> Self {
        Self { answer: Form::Slurm(schema), ..self }
    }

    pub(super) const fn own_body<T: JsonSchema>(self) -> Self {
        Self { body: Some(Form::Own(T::json_schema)), ..self }
    }

    /// `T`: the members beside `meta`, `errors` and `warnings`.
    pub(super) const fn own_answer<T: JsonSchema>(self) -> Self {
        Self { answer: Form::Own(T::json_schema), ..self }
    }

    pub(super) const fn list(self, key: &'static str) -> Self {
        Self { list: Some(key), ..self }
    }

    pub(super) const fn empty(self, empty: fn(&mut Writer<'_>)) -> Self {
        Self { empty, ..self }
    }

    /// Whether it may change the cluster. Two operations of slurmrestd do so with GET.
    pub(super) fn changes(&self) -> bool {
        self.method != "GET" || self.path.ends_with("/requeue") || self.path.ends_with("/reconfigure/")
    }

    /// Whether it may change records that exist, so that a parameter without an effect could be meant to spare some.
    pub(super) fn selects_records(&self) -> bool {
        let others = ["slurm/job/submit", "slurm/job/allocate", "muster/config/check", "muster/session"];
        self.changes() && self.family() != "util" && !others.contains(&self.path)
    }

    pub(super) fn has_parameter(&self, name: &str) -> bool {
        self.query.iter().any(|(known, _)| known.eq_ignore_ascii_case(name))
    }

    /// The first word of its path.
    pub(super) fn family(&self) -> &'static str {
        self.path.split('/').next().unwrap_or_default()
    }

    /// For `meta`.
    pub(super) fn service(&self) -> &'static str {
        match self.family() {
            "slurm" => "slurmctld",
            "slurmdb" => "slurmdbd",
            other => other,
        }
    }
}
