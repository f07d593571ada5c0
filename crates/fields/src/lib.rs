//! The fields of jobs, nodes and all other records, for every front end: the commands, and the controllers' own.
//!
//! ```text
//! answer ─► records ─► a table of fields: names, titles, typed values ─┬─► text: columns, order, `scontrol show`
//!                                                                      └─► json
//! options, variables, `scontrol update` ─► request: a table of what a job can request ─► job
//! ```
//!
//! Everything here is a pure function. The clock and the time zone are arguments.

mod field;
mod key;
mod value;

pub mod accounts;
pub mod completion;
pub mod early_end;
pub mod interruption;
pub mod json;
mod note;
pub mod own;
pub mod records;
pub mod request;
pub mod script;
pub mod text;

pub use field::{Columns, Field, Record};
pub use note::{Note, Problem};
pub use value::Value;
