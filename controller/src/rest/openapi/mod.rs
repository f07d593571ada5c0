//! The OpenAPI 3.0 document of all versions. It follows from the rows of the operations and the schemas of `crates/fields/`, and
//! must never have a list of operations or fields of its own.

mod document;
mod parameters;
mod paths;
mod record_fields;
mod schemas;

pub(super) use document::document;
pub(super) use record_fields::has_field;
