//! The schemas of the documents, for OpenAPI 3.0, under the names that slurmrestd gives them.
//!
//! ```text
//! specimen records ─► the real writers ─► members and their types ─┬─► schemas
//! tables of components: names, descriptions, bodies of requests ───┘
//! ```
//!
//! A new field of a record needs no change here, unless it is a list of objects that is empty in the specimen.

mod component;
mod derive;
mod members;
mod of_controller;
mod of_database;
mod of_values;
mod specimens;

pub use derive::{schema_reference, schemas};
