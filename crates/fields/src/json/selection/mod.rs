//! Filters, order, pages, counts and a choice of fields for the list in a document.
//!
//! ```text
//! query ─► Selection ─► Picker: sees the cells of each record, and keeps those of the page ─► Fields: what is written of them
//! ```
//!
//! A field is named by its path in the record's JSON, such as `time.start`.

mod cell;
mod fields;
mod picker;
mod query;
#[cfg(test)]
mod tests;

pub(super) use cell::Cell;
pub use fields::Fields;
pub(super) use picker::Picker;
pub use query::Selection;
