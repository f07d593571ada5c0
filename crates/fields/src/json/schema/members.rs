//! What the tables of fields say about the members of an object.

use crate::field::{Field, Record};
use crate::key::Key;
use crate::records::{HISTORY, JOBS, NODES};
use crate::request::{JsonForm, json_members};

/// A member with its description.
pub(super) struct Described {
    pub(super) path: &'static str,
    /// Its type. `None`: a specimen shows it.
    pub(super) kind: Option<&'static str>,
    pub(super) about: String,
}

pub(super) fn of_job() -> Vec<Described> {
    columns("squeue --Format", JOBS.fields, |field| field.json)
}

pub(super) fn of_node() -> Vec<Described> {
    columns("sinfo --Format", NODES.fields, |field| field.json)
}

pub(super) fn of_run() -> Vec<Described> {
    columns("sacct --format", &HISTORY, |field| field.json)
}

pub(super) fn of_step() -> Vec<Described> {
    columns("sacct --format", &HISTORY, |field| field.take.step_json)
}

pub(super) fn of_request() -> Vec<Described> {
    let described = |(path, form, about)| {
        let (kind, unit) = match form {
            JsonForm::Text => ("text", ""),
            JsonForm::Tres => ("text", " Each item begins with its type: `gres/gpu:2`."),
            JsonForm::Words => ("csv_string", ""),
            JsonForm::Number | JsonForm::Count => ("int", ""),
            JsonForm::Size => ("int", " In MiB."),
            JsonForm::Minutes => ("uint32", " In minutes."),
            JsonForm::Time => ("int", " In seconds since the epoch."),
            JsonForm::Flag => ("flag", ""),
        };
        Described { path, kind: Some(kind), about: format!("{about}{unit}") }
    };
    json_members().map(described).collect()
}

fn columns<R: Record>(option: &str, fields: &[Field<R>], key: fn(&Field<R>) -> Option<Key>) -> Vec<Described> {
    let described = |field: &Field<R>| {
        Some(Described {
            path: key(field)?.path,
            kind: None,
            about: format!("The value of `{option}={}`.", field.name),
        })
    };
    fields.iter().filter(|field| !field.name.is_empty()).filter_map(described).collect()
}
