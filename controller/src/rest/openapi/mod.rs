//! The OpenAPI 3.0 document of all versions. It follows from the rows of the operations and the schemas of `fields/`, and
//! must never have a list of operations or fields of its own.

mod document;
mod parameters;
mod paths;
mod schemas;

pub(super) use document::document;
