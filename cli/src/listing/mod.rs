//! The options that all listing commands share. Records, their fields and their texts are in `muster_fields`.

#[cfg(test)]
mod compatibility;
mod notation;
mod options;
mod parts;
mod query_error;

pub(crate) use notation::Notation;
pub(crate) use options::{Options, words};
pub(crate) use parts::in_parts;
pub(crate) use query_error::QueryError;
