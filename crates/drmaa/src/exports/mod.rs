//! The functions of the C binding. Most end with a buffer and its size, for the diagnosis of an error.
//!
//! Safety, for all of them: each pointer is null or what the binding says.

mod jobs;
mod lists;
mod templates;
mod texts;
